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

// Engine changes the replication factors of one cluster. ChangeReplicas requests a change for a topic, and PollReplicas
// reports its progress. The work itself is done by Turn, which the owner of the Engine calls repeatedly, and which runs one
// iteration each time.
//
// Topics are changed in batches, by one of two backends. With the builtin backend, Sluice removes replicas itself, and package
// executor copies new replicas, with throttles and limits. If the cluster uses Cruise Control, Cruise Control does both.
//
// A batch is stored before the executor or Cruise Control starts on it, because Kafka does not show whether a throttle is left
// over from a batch or was set by a user. All other state may be lost in a restart: the caller requests a forgotten change
// again, and the change is planned from what Kafka reports then.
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
	// backend is apiv1.EngineBuiltin or apiv1.EngineCruiseControl. It is empty before the first change.
	backend string
	// cruiseControlBatch is the batch that Cruise Control is executing; nil if there is none. Only Turn changes it.
	cruiseControlBatch *cruiseControlBatch
	// waitMessage says why nothing is being copied; empty if something is.
	waitMessage string
	// topicWaits says, by topic, what its partitions wait for.
	topicWaits map[string]executor.Wait

	// resumeMu is held while a batch from before a restart is loaded from the Store. isResumed is set afterward.
	resumeMu  sync.Mutex
	isResumed bool
	// runningPlan is the batch that the builtin backend is executing; nil if there is none. Only Turn changes it.
	runningPlan *runningPlan
	// yieldLockUntil is when the Engine may take the cluster's lock again after giving it up for a rebalance.
	yieldLockUntil time.Time
	// stalledCopies is the number of new replicas that made no progress in the last call of Turn.
	stalledCopies int
	// batchRunner calls the builtin backend or Cruise Control, and limits how long an attempt to stop a batch may take.
	batchRunner *moves.Run
	// stopTimedOut reports that batchRunner gave up stopping a batch in this call of Turn. stopTimeoutReported keeps that from
	// being logged again in the following calls.
	stopTimedOut, stopTimeoutReported bool
	// settings are the cluster's settings that Turn last read from the Kubernetes resources, at settingsReadAt. The type
	// Limits holds all of them, such as cordons, demoted brokers and the address of Cruise Control.
	settings       Limits
	settingsReadAt time.Time
}

// New returns the Engine of a cluster.
func New(kafka Kafka, opts Options) *Engine {
	if opts.ClusterSettings == nil {
		opts.ClusterSettings = func(context.Context) (Limits, error) { return Limits{}, nil }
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
	return &Engine{kafka: kafka, opts: opts, requests: requests{}, batchRunner: moves.NewRun(moves.ReplicationFactor, opts.Clock)}
}

// Kafka has the calls that Engine makes.
type Kafka interface {
	proposal.Kafka
	executor.Kafka
	// TopicPartitions reads the partitions of topics, including their reassignments in flight. A topic that does not exist
	// is not in the answer. A topic that could not be read has an unknown value.
	TopicPartitions(ctx context.Context, topics []string) (map[string]observed.Value[observed.Topic], error)
}

// Store saves the current batch, so that another process can continue it after a crash.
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
	// ClusterSettings, if set, reads the cluster's settings, such as cordons, before each plan. If it fails, no change begins.
	ClusterSettings func(context.Context) (Limits, error)
	// CruiseControl returns the client of the Cruise Control whose address is in the cluster's settings.
	CruiseControl func(cruisecontrol.Location) ccexecutor.CruiseControl
	// Store saves the current batch. Without a Store, throttles stay set if the process crashes.
	Store Store
	// Locks keeps this Engine and the rebalances of this process from moving replicas at the same time. If it is nil, the
	// Engine uses locks that it shares with nobody.
	Locks *moves.Locks
	// ReportStalledReplicas, if set, is called at the end of Engine.Turn with the number of new replicas that make no progress.
	ReportStalledReplicas func(copies int)
	// OnIncompleteCleanup, if set, is called with a message about throttles or reassignments that a batch could not clean up. The
	// message cannot go into the status of a KafkaTopic, because the batch's KafkaTopics may have been deleted.
	OnIncompleteCleanup func(ctx context.Context, message string)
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
	// ErrCannotChangeNow means that none of a topic's partitions can be changed now; the message says
	// why, and what to do.
	ErrCannotChangeNow = errors.New("nothing can be changed now")

	errSwitchedToCruiseControl = errors.New("the cluster has changed its engine to Cruise Control")
)

// planInput is the state of Kafka and the cluster's settings, from which a plan is made.
type planInput struct {
	*proposal.Snapshot
	settings Limits
	// cordonedInKafka are the brokers that are cordoned in Kafka itself, not only by settings.Cordons. From 4.3.2 on, Kafka
	// refuses every assignment that names such a broker.
	cordonedInKafka map[int32]bool
}

func (e *Engine) readPlanInput(ctx context.Context, kafka proposal.Kafka) (planInput, error) {
	settings, err := e.opts.ClusterSettings(ctx)
	if err != nil {
		return planInput{}, err
	}
	snapshot, err := proposal.Observe(ctx, kafka, proposal.ObserveOptions{Clock: e.opts.Clock, Demoted: settings.Demoted})
	if err != nil {
		return planInput{}, err
	}
	input := planInput{Snapshot: snapshot, settings: settings, cordonedInKafka: map[int32]bool{}}
	for _, broker := range snapshot.Brokers {
		input.cordonedInKafka[broker.ID] = broker.Cordoned
	}
	addCordons(snapshot, settings.Cordons)
	return input, nil
}

// Started is the result of ChangeReplicas for one topic: the ID of the change, or the error that prevented the change.
type Started struct {
	// Session is the ID of the change, to pass to PollReplicas. It is never empty if Err is nil.
	Session string
	// Message says which partitions cannot be changed now, and why; empty if all can.
	Message string
	// Err is why the change could not be started. It may be possible later.
	Err error
}

// Progress describes how far the change of one topic has come.
type Progress struct {
	State State
	// Message describes the progress, or what went wrong.
	Message string
}

// State is the state of the change of one topic.
type State int

// Values of State.
const (
	// Unknown changes were lost, for instance with a restart, and have to be started again.
	Unknown State = iota
	// Running changes have replicas in flight.
	Running
	// Done changes are complete: Kafka reports the requested replication factor.
	Done
	// Failed changes have left the topic as it was.
	Failed
	// Waiting changes have no reassignment in flight at the moment, so the caller can still request another factor for the
	// topic. They are dropped if nobody asks for their progress for a while.
	Waiting
)

// changeID identifies the change of one topic to one replication factor. It has all that is needed to read the progress from
// Kafka, so it stays valid after a restart.
type changeID struct {
	topicID string
	factor  int16
}

// encode returns the ID as "<backend>:<topic ID>:<factor>". That string is Started.Session, and is stored in the status of the
// KafkaTopic.
func (id changeID) encode(backend string) string {
	return fmt.Sprintf("%s:%s:%d", backend, id.topicID, id.factor)
}

// parseChangeID parses a string from changeID.encode. ok is false for any other string.
func parseChangeID(text string) (id changeID, backend string, ok bool) {
	backend, rest, _ := strings.Cut(text, ":")
	topicID, factor, hasFactor := strings.Cut(rest, ":")
	n, err := strconv.ParseInt(factor, 10, 16)
	return changeID{topicID: topicID, factor: int16(n)}, backend,
		hasFactor && err == nil && (backend == apiv1.EngineBuiltin || backend == apiv1.EngineCruiseControl)
}

// selectedBackendOr returns the name of the backend that is in use, or fallback if none has been selected yet.
func (e *Engine) selectedBackendOr(fallback string) string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return cmp.Or(e.backend, fallback)
}

// selectBackend selects the backend for new changes from the settings, and reports whether it is Cruise Control. It
// also records the cluster ID.
func (e *Engine) selectBackend(clusterID string, settings Limits) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.clusterID = clusterID
	e.backend = apiv1.EngineBuiltin
	if settings.CruiseControl.URL != "" || e.cruiseControlBatch != nil {
		e.backend = apiv1.EngineCruiseControl
	}
	return e.backend == apiv1.EngineCruiseControl
}
