package cruisecontrol

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sluice-kafka/sluice/test/cruisecontrol/stub"
)

// moves are the replicas and megabytes of a proposal.
type moves struct {
	Replicas int
	MB       int64
}

const recordedTask = "299a7c24-370a-46d6-b138-a60eaa62b6ae"

var running = Executor{Busy: true, Task: recordedTask, Movements: 47, Bytes: 26 << 20}

// decoded is the expected result of the client for each recording.
var decoded = map[string]any{
	"add-broker-onto-cordoned-executor":   Executor{Busy: true, Task: "95e0ff64-d7a1-41fd-a1a3-d35ba6c33b65", Movements: 48, Bytes: 13 << 20},
	"add-broker-recently-removed":         moves{48, 13},
	"dryrun-during-execution":             moves{55, 62},
	"executor-idle-after-stop":            Executor{},
	"executor-running":                    running,
	"executor-running-verbose":            running,
	"executor-still-running-after-stop":   running,
	"fetch-failed-task":                   ErrUnavailable,
	"in-progress":                         ErrPending,
	"kafka-cluster-state":                 ErrUnavailable, // as an answer to another request
	"not-enough-windows":                  ErrNotReady,
	"rebalance-dryrun":                    moves{7, 63},
	"rebalance-excludes-recently-removed": moves{13, 62},
	"refused-destinations-add":            ErrRefused,
	"refused-execution-in-progress":       ErrBusy,
	"refused-get-on-post":                 ErrUnavailable,
	"refused-goals-with-cache-option":     ErrRefused,
	"refused-hard-goal-failed":            ErrRefused,
	"refused-hard-goals-missing":          ErrRefused,
	"refused-no-brokerid":                 ErrRefused,
	"refused-role":                        ErrUnavailable,
	"refused-too-many-active-tasks":       ErrTooManyRequests,
	"refused-unknown-broker-add":          ErrUnknownBroker,
	"refused-unknown-broker-remove":       ErrUnknownBroker,
	"refused-unknown-endpoint":            ErrUnavailable,
	"refused-unknown-goal":                ErrRefused,
	"refused-unknown-parameter":           ErrRefused,
	"refused-unknown-task-header":         ErrUnknownTask,
	"refused-verbose-remove-disks":        ErrRefused,
	"refused-wrong-password":              ErrUnavailable,
	"remove-broker-already-empty":         moves{4, 25},
	"remove-broker-dryrun":                moves{47, 26},
	"remove-broker-start":                 moves{47, 26},
	"remove-disks-dryrun":                 moves{4, 20},
	"repeated-failed-task":                ErrRefused,
	"restarted-old-task-header":           ErrUnknownTask,
	"restarted-state":                     Executor{},
	"restarted-task-forgotten":            []Task(nil),
	"state":                               Executor{},
	"stop":                                "stopped",
	"stop-when-idle":                      "stopped",
	"topic-configuration-rf-too-high":     ErrRefused,
	"topic-configuration-start":           moves{3, 15},
	"topic-configuration-unchanged":       ErrRefused,
	"topic-configuration-unknown-topic":   ErrRefused,
	"user-tasks-after-stop":               []Task{{ID: recordedTask, Status: CompletedWithError, Started: 1795981078978}},
	"user-tasks-completed":                []Task{{ID: "43b0fec5-7275-4909-bee0-886bafd80538", Status: Completed, Started: 1795981127533}},
	"user-tasks-in-execution":             []Task{{ID: recordedTask, Status: InExecution, Started: 1795981078978}},
	"user-tasks-with-reason":              []Task{{ID: "72ce53b1-7c2d-489f-8e87-2240fd16cf92", Status: InExecution, Reason: "r6", Started: 1798176608577}},
}

func clientOf(t *testing.T, handler http.Handler) *Client {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return &Client{URL: server.URL}
}

func TestRecordedCruiseControlResponsesAreDecoded(t *testing.T) {
	if len(stub.Recordings()) != len(decoded) {
		t.Errorf("%d recordings, but %d are expected", len(stub.Recordings()), len(decoded))
	}
	for name, recording := range stub.Recordings() {
		t.Run(name, func(t *testing.T) {
			got, err := replay(t, recording)
			if err != nil {
				got, _ = errors.AsType[Error](err)
				if strings.Contains(err.Error(), "Exception: ") || len(err.Error()) > 800 {
					t.Errorf("the error is hard to read: %v", err)
				}
			}
			if diff := cmp.Diff(decoded[name], got); diff != "" {
				t.Errorf("%v; -want +got:\n%s", err, diff)
			}
		})
	}
}

func replay(t *testing.T, r stub.Recording) (any, error) {
	c := clientOf(t, r)
	switch endpoint, _, _ := strings.Cut(r.Request.Path[1:], "?"); {
	case endpoint == "user_tasks":
		return c.Tasks(t.Context())
	case endpoint == "stop_proposal_execution":
		return "stopped", c.Stop(t.Context())
	case r.Request.Method == http.MethodGet:
		return c.Executor(t.Context())
	default:
		result, err := c.Submit(t.Context(), Request{Endpoint: endpoint}, r.Request.Headers[taskHeader])
		if want := r.Response.Headers[taskHeader]; result.Task != want {
			t.Errorf("task %q, want %q", result.Task, want)
		}
		s := result.Summary
		return moves{s.ReplicaMovements + s.IntraBrokerMovements, s.DataToMoveMB + s.IntraBrokerDataToMoveMB}, err
	}
}

func TestRequestParametersMatchThoseCapturedWithARealCruiseControl(t *testing.T) {
	for name, request := range map[string]Request{
		"remove-broker-dryrun":            {Endpoint: RemoveBroker, Brokers: []int32{5}, Destinations: []int32{1, 2, 3, 4}},
		"remove-broker-start":             {Endpoint: RemoveBroker, Brokers: []int32{5}, Execute: true, Throttle: 2_000_000, MovesPerBroker: 2},
		"add-broker-recently-removed":     {Endpoint: AddBroker, Brokers: []int32{5}},
		"refused-unknown-goal":            {Endpoint: Rebalance, Goals: []string{"NoSuchGoal"}},
		"topic-configuration-rf-too-high": {Endpoint: TopicConfiguration, Factors: map[string]int16{"t0-8": 9}},
		"topic-configuration-start":       {Endpoint: TopicConfiguration, Factors: map[string]int16{"small": 3}, Execute: true, Reason: "r6"},
		"remove-disks-dryrun":             {Endpoint: RemoveDisks, LogDirs: map[int32][]string{0: {"/var/lib/kafka/data-1/kafka-log0"}}, Reason: "r1"},
	} {
		recorded := stub.Recordings()[name].Request
		want, _ := url.Parse(recorded.Path)
		for parameter := range want.Query() {
			if got := request.Query().Get(parameter); parameter != "json" && got != want.Query().Get(parameter) {
				t.Errorf("%s: %s is %q", name, parameter, got)
			}
		}
		body, _ := request.body()
		if want.Path != "/"+request.Endpoint || string(body) != strings.TrimSuffix(strings.Join(strings.Fields(string(recorded.Body)), ""), "null") {
			t.Errorf("%s: %s with %s", name, request.Endpoint, body)
		}
	}
}

func TestPartitionMovesAreDecodedFromARealCruiseControlProposal(t *testing.T) {
	result, err := clientOf(t, stub.Recordings()["rebalance-dryrun"]).Submit(t.Context(), Request{Endpoint: Rebalance, Verbose: true}, "")
	want := Move{OldReplicas: []int32{3}, NewReplicas: []int32{2}}
	want.TopicPartition.Topic, want.TopicPartition.Partition = "t0-2", 2
	if err != nil || len(result.Moves) != 6 || !cmp.Equal(result.Moves[0], want) {
		t.Errorf("%+v, %v", result.Moves, err)
	}
	for _, list := range []string{"", "{}", "[{}]", `[{"topicPartition": {"topic": "a"}, "oldReplicas": [1], "newReplicas": []}]`} {
		if got := decodeMoves([]byte(list)); got != nil {
			t.Errorf("%s is read as %+v", list, got)
		}
	}
}
