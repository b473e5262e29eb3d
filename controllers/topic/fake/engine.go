package fake

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/replicationfactor"
)

// Engine is a fake of the topic controller's connection.Engine, which changes replication factors. It moves no replicas: it
// records the calls, and returns the answers that a test has put in its fields. The fields may be set between calls.
type Engine struct {
	mu           sync.Mutex
	sessionCount int
	changes      []map[string]int16
	polls        []map[string]string

	// Each of these errors makes the next call of ChangeReplicas or PollReplicas, respectively, fail entirely, and is then
	// cleared.
	NextChangeErr, NextPollErr error
	// Errs has the errors with which ChangeReplicas refuses single topics, by topic. An error applies until the test removes
	// it.
	Errs map[string]error
	// Progress is what PollReplicas returns, by session ID. A session is the set of changes that one call of ChangeReplicas
	// started. A session without an entry is reported as unknown.
	Progress map[string]replicationfactor.Progress
	// Withdrawn lists the topics whose replication factor changes were canceled with Withdraw.
	Withdrawn []string
	// Left is the number of iterations that are left until the simulated reassignments are done. The controller runs one iteration
	// with each call of the method Turn.
	Left int
	// NextTurnErr makes the next call of Turn fail, and is then cleared.
	NextTurnErr  error
	turnStopArgs []bool
	releaseCount int
}

// NewEngine returns an engine that starts every requested change.
func NewEngine() *Engine {
	return &Engine{Errs: map[string]error{}, Progress: map[string]replicationfactor.Progress{}}
}

// ChangeReplicas implements the controller's Engine. The session IDs are session-1, session-2 and so on. A session is reported
// as running until a test changes its entry in Progress.
func (e *Engine) ChangeReplicas(_ context.Context, targets map[string]int16) (map[string]replicationfactor.Started, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.changes = append(e.changes, maps.Clone(targets))
	if err := e.NextChangeErr; err != nil {
		e.NextChangeErr = nil
		return nil, err
	}
	e.sessionCount++
	session := fmt.Sprintf("session-%d", e.sessionCount)
	answer := map[string]replicationfactor.Started{}
	for topic := range targets {
		if err := e.Errs[topic]; err != nil {
			answer[topic] = replicationfactor.Started{Err: err}
			continue
		}
		answer[topic] = replicationfactor.Started{Session: session}
		e.Progress[session] = replicationfactor.Progress{State: replicationfactor.Running, Message: "moving"}
	}
	return answer, nil
}

// PollReplicas implements the controller's Engine.
func (e *Engine) PollReplicas(_ context.Context, sessions map[string]string) (map[string]replicationfactor.Progress, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.polls = append(e.polls, maps.Clone(sessions))
	if err := e.NextPollErr; err != nil {
		e.NextPollErr = nil
		return nil, err
	}
	answer := map[string]replicationfactor.Progress{}
	for topic, session := range sessions {
		answer[topic] = e.Progress[session]
	}
	return answer, nil
}

// Withdraw implements the controller's Engine. A real engine cancels the topic's replication factor change; the fake only
// records the topic.
func (e *Engine) Withdraw(topic string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.Withdrawn = append(e.Withdrawn, topic)
}

// Turn implements the controller's Engine. It runs one iteration of the simulated reassignments, and returns the time until the
// next iteration, or zero if they are done.
func (e *Engine) Turn(_ context.Context, stop bool) (time.Duration, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.turnStopArgs = append(e.turnStopArgs, stop)
	if err := e.NextTurnErr; err != nil {
		e.NextTurnErr = nil
		return 0, err
	}
	if e.Left = max(0, e.Left-1); e.Left > 0 {
		return time.Second, nil
	}
	return 0, nil
}

// Release implements the controller's Engine. A real engine gives up its lock on moving replicas in the cluster; the fake only
// counts the call.
func (e *Engine) Release() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.releaseCount++
}

// Turns returns two records of the calls so far: the stop argument of each call of Turn, and the number of calls of Release.
func (e *Engine) Turns() (stopArgs []bool, releaseCalls int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.turnStopArgs), e.releaseCount
}

// SetLeft sets how many iterations (calls of Turn) are left until the simulated reassignments are done.
func (e *Engine) SetLeft(n int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.Left = n
}

// TakeChanges returns the calls of ChangeReplicas since TakeChanges was last called.
func (e *Engine) TakeChanges() []map[string]int16 {
	e.mu.Lock()
	defer e.mu.Unlock()
	taken := e.changes
	e.changes = nil
	return taken
}

// TakePolls returns the calls of PollReplicas since TakePolls was last called.
func (e *Engine) TakePolls() []map[string]string {
	e.mu.Lock()
	defer e.mu.Unlock()
	taken := e.polls
	e.polls = nil
	return taken
}
