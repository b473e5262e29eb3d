// Package replicationfactor changes replication factors. Package placement decides where replicas go, and
// package executor copies them, as for every other move of replicas; this package combines the changes of
// many topics, and reports the progress of each.
package replicationfactor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"k8s.io/utils/clock"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/ccexecutor"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// Engine changes the replication factors of one cluster, in calls of Turn. It removes replicas itself, and has
// new ones copied by a single executor, with throttles and limits. If the cluster has a Cruise Control, that
// does both instead.
//
// The state of a run is stored before it writes to Kafka, like the proposal of a KafkaRebalance: Kafka does
// not show whether a throttle is left over from a run or was set by a user before. Everything else can be
// lost: an unknown change is started again from the observed state.
//
// ChangeReplicas and PollReplicas can be called concurrently, but not for the same topic. Turn and Release
// must not be called concurrently.
type Engine struct {
	kafka Kafka
	opts  Options

	mu       sync.Mutex
	requests requests
	// clusterID is Kafka's cluster ID, once it is known.
	clusterID string
	// engineName is the name of the engine in use; empty before the first change.
	engineName string
	// delegation is the current run of Cruise Control; nil if there is none. Only Turn changes it.
	delegation *delegation
	// waitMessage says why nothing is being copied; empty if something is.
	waitMessage string
	// topicWaits says, by topic, what its partitions wait for.
	topicWaits map[string]executor.Wait

	// resuming is held while the store is read; resumed is set afterwards.
	resuming sync.Mutex
	resumed  bool
	// current is the plan of the builtin engine; nil if there is none. Only Turn changes it.
	current *runningPlan
	// yieldsUntil is when copies may continue after they were stopped for a rebalance.
	yieldsUntil time.Time
	// stalledCopies are the copies that made no progress in the last turn.
	stalledCopies int
	// run bounds the stops of both engines. stopAbandoned reports that it has given up in this turn.
	run                                *moves.Run
	stopAbandoned, abandonmentReported bool
	// limits are those that Turn has read last.
	limits       Limits
	limitsReadAt time.Time
}

// New returns the engine of a cluster.
func New(kafka Kafka, opts Options) *Engine {
	if opts.Limits == nil {
		opts.Limits = func(context.Context) (Limits, error) { return Limits{}, nil }
	}
	if opts.Store == nil {
		opts.Store = noStore{}
	}
	if opts.Locks == nil {
		opts.Locks = &moves.Locks{}
	}
	if opts.Clock == nil {
		opts.Clock = clock.RealClock{}
	}
	return &Engine{kafka: kafka, opts: opts, requests: requests{}, run: moves.NewRun(moves.ReplicationFactor, opts.Clock)}
}

// Kafka has the calls that Engine makes.
type Kafka interface {
	proposal.Kafka
	executor.Kafka
	// TopicPartitions reads partitions with what is in flight. A topic that does not
	// exist is not in the answer, one that could not be read is Unknown.
	TopicPartitions(ctx context.Context, topics []string) (map[string]observed.Value[observed.Topic], error)
}

// Store saves the state of a run, so that another process can continue it after a crash.
type Store interface {
	// Load returns what was saved last; nil if that was nil, or nothing.
	Load(ctx context.Context) ([]byte, error)
	Save(ctx context.Context, data []byte) error
}

// Options of Engine; all are optional.
type Options struct {
	// Name of the cluster, for the messages of rebalances that wait for this one.
	Name string
	// Limits, if set, is called before each plan. No change begins if it fails.
	Limits func(context.Context) (Limits, error)
	// CruiseControl returns the client of the Cruise Control that Limits selects.
	CruiseControl func(cruisecontrol.Location) ccexecutor.CruiseControl
	// Store of the cluster. Without one, throttles stay set if the process crashes.
	Store Store
	// Locks that are shared with the rebalances of this process; its own if nil.
	Locks *moves.Locks
	// Stalled, if set, is called after each turn with the number of copies that make no progress.
	Stalled func(copies int)
	// LeftBehind, if set, is called with the throttles or reassignments that remain after a run: its topics may have no status that
	// could say it.
	LeftBehind func(ctx context.Context, message string)
	// Clock is the system's if nil.
	Clock clock.PassiveClock
}

type noStore struct{}

func (noStore) Load(context.Context) ([]byte, error) { return nil, nil }

func (noStore) Save(context.Context, []byte) error { return nil }

// Errors of single topics.
var (
	// ErrNoTopic means that a topic does not exist, as far as the broker knows.
	ErrNoTopic = errors.New("the topic does not exist")
	// ErrLeftOut means that none of a topic's partitions can be changed now; the message says
	// why, and what to do.
	ErrLeftOut = errors.New("nothing can be changed now")

	errDelegated = errors.New("the cluster has changed its engine to Cruise Control")
)

// planInput is what a plan is made from.
type planInput struct {
	*proposal.Snapshot
	limits Limits
	// cordonedInKafka are the brokers whose cordon Kafka knows of. From 4.3.2 on it refuses every assignment that names such a broker.
	cordonedInKafka map[int32]bool
}

func (e *Engine) observe(ctx context.Context, kafka proposal.Kafka) (planInput, error) {
	limits, err := e.opts.Limits(ctx)
	if err != nil {
		return planInput{}, err
	}
	s, err := proposal.Observe(ctx, kafka, proposal.ObserveOptions{Clock: e.opts.Clock, Demoted: limits.Demoted})
	if err != nil {
		return planInput{}, err
	}
	v := planInput{Snapshot: s, limits: limits, cordonedInKafka: map[int32]bool{}}
	for _, broker := range s.Brokers {
		v.cordonedInKafka[broker.ID] = broker.Cordoned
	}
	addCordons(s, limits.Cordons)
	return v, nil
}

// Started is an engine's answer to the request for another replication factor of one
// topic.
type Started struct {
	// Session identifies the change, to ask for its progress. It is never empty if Err is nil.
	Session string
	// Message says which partitions cannot be changed now, and why; empty if all can.
	Message string
	// Err is why the change could not be started. It may be possible later.
	Err error
}

// Progress of a session.
type Progress struct {
	State State
	// Message describes the progress, or what went wrong.
	Message string
}

// State of a session.
type State int

// States of a session.
const (
	// Unknown sessions were lost, for instance with a restart, and have to be started again.
	Unknown State = iota
	// Running sessions have replicas in flight.
	Running
	// Done sessions have met their goal, as Kafka shows it.
	Done
	// Failed sessions did not change anything.
	Failed
	// Waiting sessions have nothing in flight at the moment: another factor can still be
	// requested. They are dropped if nobody asks for their progress for a while.
	Waiting
)

// session identifies a change of a replication factor. Its progress can be observed in Kafka by any
// process.
type session struct {
	topicID string
	factor  int16
}

// id names a session in the status of a topic, with its engine.
func (s session) id(engine string) string {
	return fmt.Sprintf("%s:%s:%d", engine, s.topicID, s.factor)
}

// parseSession reads what id wrote; false for anything else.
func parseSession(text string) (s session, engine string, ok bool) {
	engine, rest, _ := strings.Cut(text, ":")
	id, factor, both := strings.Cut(rest, ":")
	n, err := strconv.ParseInt(factor, 10, 16)
	return session{topicID: id, factor: int16(n)}, engine, both && err == nil && (engine == apiv1.EngineBuiltin || engine == apiv1.EngineCruiseControl)
}

// engineOr returns the name of the engine that is in use, or else the given one.
func (e *Engine) engineOr(otherwise string) string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return cmp.Or(e.engineName, otherwise)
}

// selectEngine records the engine for new changes, and reports whether it is Cruise Control.
func (e *Engine) selectEngine(cluster string, limits Limits) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.clusterID = cluster
	e.engineName = apiv1.EngineBuiltin
	if limits.CruiseControl.URL != "" || e.delegation != nil {
		e.engineName = apiv1.EngineCruiseControl
	}
	return e.engineName == apiv1.EngineCruiseControl
}
