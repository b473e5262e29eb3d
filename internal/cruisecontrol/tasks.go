package cruisecontrol

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"github.com/sluice-kafka/sluice/internal/words"
)

// Statuses of a task.
const (
	// Active means that Cruise Control is calculating the task's proposal, or finished doing so only a few seconds ago.
	Active      = "Active"
	InExecution = "InExecution"
	Completed   = "Completed"
	// CompletedWithError tasks were refused, were stopped, or failed during their execution.
	CompletedWithError = "CompletedWithError"
)

// Task is a request that Cruise Control remembers. Cruise Control forgets all tasks when it restarts.
type Task struct {
	ID, Status string
	// Reason and Verbose are the values from the Request that started the task.
	Reason  string
	Verbose bool
	// Started is when the task started, in milliseconds since the epoch.
	Started int64
}

// Ended reports whether the task is over. A task with an unknown status counts as still running.
func (t Task) Ended() bool { return t.Status == Completed || t.Status == CompletedWithError }

var (
	taskIDPattern = regexp.MustCompile(`^[0-9a-f-]{36}$`)
	// reasonInURL extracts the parameter "reason" from the request URL of a task. Cruise Control does not escape that URL, so
	// the value of excluded_topics could contain "reason=" too. The real parameter comes after excluded_topics, so the
	// pattern takes the last match.
	reasonInURL  = regexp.MustCompile(`(?s)^.*[?&]reason=([\w-]+)`)
	verboseInURL = regexp.MustCompile(`[?&]verbose=true`)
)

// Tasks returns the tasks of the endpoints that move replicas. It does not ask Cruise Control to include each task's result,
// because the whole request would then fail if any task has failed.
func (c *Client) Tasks(ctx context.Context) ([]Task, error) {
	var answer struct {
		UserTasks []struct {
			UserTaskID, Status, RequestURL string
			StartMs                        int64 `json:",string"`
		}
	}
	endpoints := strings.ToUpper(words.Join([]string{Rebalance, AddBroker, RemoveBroker, RemoveDisks, TopicConfiguration}, ","))
	if err := c.doFixedRequest(ctx, http.MethodGet, "user_tasks", url.Values{"endpoints": {endpoints}}, &answer); err != nil {
		return nil, err
	}
	if answer.UserTasks == nil {
		return nil, c.unavailableError(notCruiseControlMessage)
	}
	var tasks []Task
	for _, t := range answer.UserTasks {
		if !taskIDPattern.MatchString(t.UserTaskID) {
			return nil, c.unavailableError(notCruiseControlMessage)
		}
		task := Task{ID: t.UserTaskID, Status: t.Status, Started: t.StartMs, Verbose: verboseInURL.MatchString(t.RequestURL)}
		if m := reasonInURL.FindStringSubmatch(t.RequestURL); m != nil {
			task.Reason = m[1]
		}
		tasks = append(tasks, task)
	}
	return tasks, nil
}

// Executor is the state of Cruise Control's executor, which carries out one proposal at a time.
type Executor struct {
	Busy bool
	// Task is the ID of the task that is being executed. It is empty if Cruise Control started the execution itself.
	Task string
	// Movements is the number of partition moves in the current phase of the execution. Finished and InProgress count how
	// many of these moves are done and running. All three are zero in the phase that changes leaders.
	Movements, Finished, InProgress int
	// Bytes is the total size of these moves, and Copied is the number of bytes that have been moved so far.
	Bytes, Copied int64
}

// Executor returns the state of the executor.
func (c *Client) Executor(ctx context.Context) (Executor, error) {
	var answer struct {
		ExecutorState struct {
			State, TriggeredUserTaskID string

			NumTotalPartitionMovements, NumTotalIntraBrokerPartitionMovements           int
			NumFinishedPartitionMovements, NumFinishedIntraBrokerPartitionMovements     int
			NumInProgressPartitionMovements, NumInProgressIntraBrokerPartitionMovements int
			TotalDataToMove, TotalIntraBrokerDataToMove                                 int64
			FinishedDataMovement, FinishedIntraBrokerDataMovement                       int64
		}
	}
	if err := c.doFixedRequest(ctx, http.MethodGet, "state", url.Values{"substates": {"executor"}}, &answer); err != nil {
		return Executor{}, err
	}
	s := answer.ExecutorState
	if s.State == "" {
		return Executor{}, c.unavailableError(notCruiseControlMessage)
	}
	return Executor{
		Busy: s.State != "NO_TASK_IN_PROGRESS", Task: taskIDPattern.FindString(s.TriggeredUserTaskID),
		Movements:  s.NumTotalPartitionMovements + s.NumTotalIntraBrokerPartitionMovements,
		Finished:   s.NumFinishedPartitionMovements + s.NumFinishedIntraBrokerPartitionMovements,
		InProgress: s.NumInProgressPartitionMovements + s.NumInProgressIntraBrokerPartitionMovements,
		Bytes:      (s.TotalDataToMove + s.TotalIntraBrokerDataToMove) << 20,
		Copied:     (s.FinishedDataMovement + s.FinishedIntraBrokerDataMovement) << 20,
	}, nil
}

// Stop asks to stop the current execution, whoever started it. The executor stays busy for a while.
func (c *Client) Stop(ctx context.Context) error {
	// Without stop_external_agent=false, an idle Cruise Control would cancel the reassignments that other tools have started.
	return c.doFixedRequest(ctx, http.MethodPost, "stop_proposal_execution", url.Values{"stop_external_agent": {"false"}}, &struct{}{})
}

// doFixedRequest sends a request that contains no user input. If Cruise Control refuses such a request, the user is not at
// fault, so the error is ErrUnavailable instead of ErrRefused.
func (c *Client) doFixedRequest(ctx context.Context, method, endpoint string, query url.Values, into any) error {
	_, err := c.do(ctx, apiCall{method: method, endpoint: endpoint, query: query}, into)
	if errors.Is(err, ErrRefused) {
		return c.unavailableError(endpoint + ": " + err.Error())
	}
	return err
}
