// Package scaledown decides when brokers can be removed. It holds a scale-down back until all affected brokers are known to
// be empty, and says which brokers to cordon and to drain meanwhile. It checks the brokers again after they have stopped.
// A cordoned broker accepts no new replicas (KIP-1066).
//
// The package performs no I/O. A broker that could not be observed never counts as empty.
package scaledown

import (
	"iter"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Decide determines which brokers may be removed. Call it once for each observation of Kafka, in order.
//
// A broker is known to be empty after two observations in which it holds no replica, is not the target of a reassignment, and
// reports no log. The broker's state must stay the same throughout, and determines which field of Input gives the minimum time
// between the two observations:
//
//   - If the broker is cordoned, and an earlier observation already showed the cordon, in.Interval applies.
//   - If the cluster does not support cordons, in.UncordonedInterval applies.
//   - If the broker is fenced or not registered, in.UncordonedInterval applies too.
//
// Earlier observations are discarded if an observation shows a replica. They are also discarded after an incomplete
// observation, because a new replica or a lifted cordon could have gone unnoticed.
func Decide(in Input) Decision {
	partitions, known := in.Observed.Partitions.Get()
	if !known {
		return decide(in, nil)
	}
	return decide(in, slices.Values(partitions))
}

// decide implements Decide. partitions is nil if the partitions could not be observed.
func decide(in Input, partitions iter.Seq[observed.Partition]) Decision {
	d := Decision{Observed: partitions != nil}
	if in.Skip {
		return d
	}
	uncommitted := brokerids.Union(in.RemovalRequested, in.LosingRole)
	d.Cordon = brokerids.Union(uncommitted, in.RemovalCommitted)
	if len(d.Cordon) == 0 {
		return d
	}
	var counts map[int32]replicaCount
	if d.Observed {
		counts = countReplicas(partitions, d.Cordon)
	}
	index := in.indexBrokers()
	d.Memory.brokers = make(map[int32]brokerHistory, len(d.Cordon))
	d.RequeueAfter = in.confirmationInterval(stateCordoned)
	needsDrain := false
	for _, id := range d.Cordon {
		obs := brokerObservation{id: id, at: in.Observed.At, partitionsKnown: d.Observed, count: counts[id], index: index}
		_, awaitsCommit := slices.BinarySearch(uncommitted, id)
		history, held := in.assess(obs, awaitsCommit)
		d.Memory.brokers[id] = history
		needsDrain = needsDrain || history.hasReplicas
		if held == nil {
			continue
		}
		if remaining := held.Until.Sub(in.Observed.At); held.Awaits == AwaitsConfirmation && remaining < d.RequeueAfter {
			d.RequeueAfter = remaining
		}
		d.Held = append(d.Held, *held)
	}
	if needsDrain {
		d.Drain = slices.Clone(d.Cordon)
	}
	return d
}

// Input is the state on which Decide and FinishRemoval decide.
type Input struct {
	// RemovalRequested lists the brokers whose removal is requested but not committed. A removal is committed, once the brokers are
	// known to be empty, by taking their IDs out of the pool's status.nodeIds.
	RemovalRequested []int32
	// LosingRole lists the nodes that stay in the cluster but are to lose the broker role, if that change is not committed
	// yet.
	LosingRole []int32
	// RemovalCommitted lists the brokers whose removal or loss of the broker role is committed in the pool's status, but that are
	// still registered or still have a terminating pod.
	RemovalCommitted []int32
	// Pods has the existing pods by node ID, including terminating pods.
	Pods map[int32]Pod
	// Observed is the observed state of the Kafka cluster.
	Observed observed.Cluster
	// VersionSupportsCordons reports whether the running version of Kafka supports cordons, which requires 4.3.0 or later.
	VersionSupportsCordons bool
	// Skip turns off the check that brokers are empty (annotation strimzi.io/skip-broker-scaledown-check).
	Skip bool
	// Interval and UncordonedInterval are the minimum times between the two observations that prove a broker empty, with and
	// without a cordon. If they are zero, DefaultInterval and DefaultUncordonedInterval apply.
	Interval, UncordonedInterval time.Duration
	// PreviousEvidence is what earlier observations have shown: Decision.Memory of the previous decision, or the zero value after the
	// operator has started.
	PreviousEvidence Evidence
}

// Decision says what to do about the brokers that are being removed. All lists are sorted by broker ID.
type Decision struct {
	// Cordon lists every broker that is being removed, until it is gone. All but those in Postponed are to be cordoned.
	Cordon, Postponed []int32
	// Shortage says why the remaining brokers are too few for the cordons, if that is known.
	Shortage string
	// Held lists the brokers that are not yet known to be empty. No broker is removed until this list is empty.
	Held []Held
	// Drain lists the brokers to move replicas away from. It equals Cordon if any of those brokers holds a replica or is the
	// target of a reassignment in flight, and is empty otherwise.
	Drain []int32
	// Observed reports whether the partitions could be observed. If not, Drain is based on the last observation that
	// included the partitions.
	Observed bool
	// Memory must be passed to the next decision as Input.PreviousEvidence.
	Memory Evidence
	// RequeueAfter is when to check again; zero if no broker is being removed, or the check is turned off.
	RequeueAfter time.Duration
}

// Held says why a broker is not removed yet.
type Held struct {
	// ID of the broker.
	ID int32
	// LosesRole is true if the node stays in the cluster, and only the removal of its broker role is held back.
	LosesRole bool
	// Awaits is what the removal is waiting for.
	Awaits Awaits
	// Replicas is the number of replicas on the broker, not counting those that a reassignment is adding.
	Replicas int
	// Targets is the number of replicas that reassignments in flight are adding to the broker.
	Targets int
	// Bytes is the total size of the logs that the broker reports.
	Bytes observed.Value[int64]
	// Until is the earliest time at which an observation can confirm that the broker is empty. It is set only with
	// AwaitsConfirmation.
	Until time.Time
	// Message explains to a user why the removal is held back.
	Message string
}

// Awaits is what the removal of a broker is waiting for.
type Awaits string

// Reasons for which the removal of a broker waits.
const (
	// AwaitsPartitions means that the partitions could not be observed.
	AwaitsPartitions Awaits = "Partitions"
	// AwaitsDrain means that the broker holds replicas, or that a reassignment is adding replicas to it.
	AwaitsDrain Awaits = "Drain"
	// AwaitsLogs means that no partition is assigned to the broker, but it still reports logs.
	AwaitsLogs Awaits = "Logs"
	// AwaitsRegistration means that it could not be observed whether the broker is fenced.
	AwaitsRegistration Awaits = "Registration"
	// AwaitsFeatures means that it could not be observed whether the metadata version supports cordons.
	AwaitsFeatures Awaits = "Features"
	// AwaitsCordon means that the broker does not yet report its log directories as cordoned.
	AwaitsCordon Awaits = "Cordon"
	// AwaitsLogDirsResponse means that the broker is not fenced, but did not answer whether it is cordoned.
	AwaitsLogDirsResponse Awaits = "Answer"
	// AwaitsConfirmation means that the broker was found empty, and a later observation must confirm that.
	AwaitsConfirmation Awaits = "Confirmation"
)

// Evidence is what earlier observations have shown of each broker. Losing it is safe: the observations are then repeated.
type Evidence struct {
	brokers map[int32]brokerHistory
}

// Pod is the state of a node's pod.
type Pod struct {
	// Ready reports whether the pod's Ready condition is true.
	Ready bool
	// Broker reports whether the pod currently runs as a broker, according to its label strimzi.io/broker-role. The desired
	// roles may differ.
	Broker bool
}

// brokerObservation is the observed state of one broker.
type brokerObservation struct {
	id              int32
	at              time.Time
	partitionsKnown bool // the partitions could be observed
	count           replicaCount
	index           brokerIndex
}

// assess adds an observation to a broker's history, and returns the new history. It also returns why the removal has to wait, or
// nil if the broker may be removed. awaitsCommit is true until the removal is committed. After the commit, assess only updates
// the history.
func (in Input) assess(obs brokerObservation, awaitsCommit bool) (brokerHistory, *Held) {
	// The state says whether the broker is cordoned, cannot be cordoned, or is fenced. If that is undetermined, awaits says why.
	state, awaits := obs.index.cordonStateOf(obs.id)
	previous := in.PreviousEvidence.brokers[obs.id]
	history, isContinuous := previous.afterObservation(obs.at, state)
	if obs.partitionsKnown {
		history.hasReplicas = !obs.count.isEmpty()
	}
	if !awaitsCommit {
		return history, nil
	}
	held := &Held{
		ID: obs.id, LosesRole: slices.Contains(in.LosingRole, obs.id), Awaits: awaits,
		Replicas: obs.count.replicas, Targets: obs.count.incoming, Bytes: obs.index.logBytes(obs.id),
	}
	switch {
	case !obs.partitionsKnown:
		held.Awaits = AwaitsPartitions
	case history.hasReplicas:
		held.Awaits = AwaitsDrain
	case obs.index.logCount(obs.id) > 0:
		held.Awaits = AwaitsLogs
	case state == stateUndetermined: // held.Awaits already says why
	case history.countsAsEvidence():
		history.emptySince = obs.at
		if isContinuous && !previous.emptySince.IsZero() {
			history.emptySince = previous.emptySince
		}
		held.Until = history.emptySince.Add(in.confirmationInterval(state))
		if !obs.at.Before(held.Until) {
			return history, nil
		}
		held.Awaits = AwaitsConfirmation
	default: // the cordon has only just appeared, so this observation does not count
		held.Awaits, held.Until = AwaitsConfirmation, obs.at.Add(in.confirmationInterval(state))
	}
	held.Message = in.describeHeldBroker(*held, obs, state)
	return history, held
}
