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

// Engine changes the replication factors of one cluster. ChangeReplicas requests the change of a topic, called a
// session, and PollReplicas reports its progress. The work happens in turns, which are repeated calls of Turn.
//
// There are two ways to execute changes, which are also called engines. The builtin engine removes replicas itself, and has
// new ones copied by a single executor, with throttles and limits. If the cluster uses Cruise Control, Cruise Control
// does both instead. With either engine, a run is one batch of topics that are changed together.
//
// A run is stored before it writes to Kafka, like the proposal of a KafkaRebalance. That is needed because Kafka does
// not show whether a throttle is left over from a run or was set by a user before. Everything else can be
// lost in a restart: the caller requests a forgotten change again, and it is planned from the observed state.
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
	// run drives the turns of both engines, and limits how long stopping them may take. stopAbandoned reports that it gave
	// up on a stop in this turn, and abandonmentReported that this has already been logged.
	run                                *moves.Run
	stopAbandoned, abandonmentReported bool
	// limits are the limits that Turn last read, at limitsReadAt.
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
	// TopicPartitions reads the partitions of topics, including their reassignments in flight. A topic that does not exist
	// is not in the answer. A topic that could not be read has an unknown value.
	TopicPartitions(ctx context.Context, topics []string) (map[string]observed.Value[observed.Topic], error)
}

// Store saves the state of a run, so that another process can continue it after a crash.
type Store interface {
	// Load returns the data that was saved last. It returns nil if nothing was saved, or if the last call of Save passed
	// nil.
	Load(ctx context.Context) ([]byte, error)
	Save(ctx context.Context, data []byte) error
}

// Options configure an Engine. All fields are optional.
type Options struct {
	// Name is the name of the cluster. It appears in the messages of rebalances that wait for this Engine.
	Name string
	// Limits, if set, is called before each plan. No change begins if it fails.
	Limits func(context.Context) (Limits, error)
	// CruiseControl returns the client of the Cruise Control that Limits selects.
	CruiseControl func(cruisecontrol.Location) ccexecutor.CruiseControl
	// Store saves the current run. Without a Store, throttles stay set if the process crashes.
	Store Store
	// Locks keeps this Engine and the rebalances of this process from moving replicas at the same time. If it is nil, the
	// Engine uses locks that it shares with nobody.
	Locks *moves.Locks
	// Stalled, if set, is called after each turn with the number of copies that make no progress.
	Stalled func(copies int)
	// LeftBehind, if set, is called with a message about throttles or reassignments that a run could not clean up. The
	// status of a KafkaTopic is no place for that message, because the run's topics may no longer have one.
	LeftBehind func(ctx context.Context, message string)
	// Clock defaults to the system clock.
	Clock clock.PassiveClock
}

type noStore struct{}

func (noStore) Load(context.Context) ([]byte, error) { return nil, nil }

func (noStore) Save(context.Context, []byte) error { return nil }

// These errors concern one topic, not the whole call.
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
	// cordonedInKafka are the brokers that are cordoned in Kafka itself, not only by limits.Cordons. From 4.3.2 on, Kafka
	// refuses every assignment that names such a broker.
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

// Progress describes how far a session, the change of one topic, has come.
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
	// Done sessions are complete: Kafka reports the requested replication factor.
	Done
	// Failed sessions did not change anything.
	Failed
	// Waiting sessions have no reassignment in flight at the moment, so the caller can still request another factor for the
	// topic. They are dropped if nobody asks for their progress for a while.
	Waiting
)

// session identifies a change of a replication factor. Its progress can be observed in Kafka by any
// process.
type session struct {
	topicID string
	factor  int16
}

// id returns the session as a string that includes the name of the engine. It is stored in the status of the KafkaTopic.
func (s session) id(engine string) string {
	return fmt.Sprintf("%s:%s:%d", engine, s.topicID, s.factor)
}

// parseSession parses a string from session.id. ok is false for any other string.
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
