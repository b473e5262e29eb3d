// Package scaledown decides when brokers can be removed: it holds a removal back until
// all of its brokers are known to be empty, says which brokers to cordon and to drain
// meanwhile, and checks them again after they have stopped.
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
// A broker is known to be empty after two observations in which it holds no replica, is not the target of a reassignment,
// and reports no log. One of these cases must apply to both observations, and to all observations between them:
//   - The broker is cordoned, and an earlier observation already showed the cordon. They are at least Interval apart.
//   - The cluster does not support cordons. They are at least UncordonedInterval apart.
//   - The broker is fenced or not registered. They are at least UncordonedInterval apart.
//
// The evidence starts over if an observation shows a replica. It also starts over after an incomplete observation, because a
// replica could have arrived, or the cordon could have been lifted, unnoticed.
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
	guarded := brokerids.Union(in.Removing, in.LosingRole)
	d.Cordon = brokerids.Union(guarded, in.Leaving)
	if len(d.Cordon) == 0 {
		return d
	}
	var held map[int32]holding
	if d.Observed {
		held = holdings(partitions, d.Cordon)
	}
	v := in.view()
	d.Memory.brokers = make(map[int32]record, len(d.Cordon))
	d.RequeueAfter = in.interval(cordoned)
	drain := false
	for _, id := range d.Cordon {
		o := observation{id: id, at: in.Observed.At, observed: d.Observed, holding: held[id], view: v}
		_, guard := slices.BinarySearch(guarded, id)
		now, h := in.assess(o, guard)
		d.Memory.brokers[id] = now
		drain = drain || now.holding
		if h == nil {
			continue
		}
		if left := h.Until.Sub(in.Observed.At); h.Awaits == AwaitsConfirmation && left < d.RequeueAfter {
			d.RequeueAfter = left
		}
		d.Held = append(d.Held, *h)
	}
	if drain {
		d.Drain = slices.Clone(d.Cordon)
	}
	return d
}

// Input is the state on which Decide and FinishRemoval decide.
type Input struct {
	// Removing lists the brokers whose removal is requested but not committed. A removal is committed, once the brokers are
	// known to be empty, by taking their IDs out of the pool's status.nodeIds.
	Removing []int32
	// LosingRole lists the nodes that stay in the cluster but are to lose the broker role, until that change is committed.
	LosingRole []int32
	// Leaving lists the brokers whose removal or loss of the broker role is committed in the pool's status, but that are
	// still registered or still have a terminating pod.
	Leaving []int32
	// Pods has the existing pods by node ID, including terminating pods.
	Pods map[int32]Pod
	// Observed is the observed state of the Kafka cluster.
	Observed observed.Cluster
	// VersionCordons reports whether the running version of Kafka supports cordons, which requires 4.3.0 or later.
	VersionCordons bool
	// Skip turns the check off (annotation strimzi.io/skip-broker-scaledown-check).
	Skip bool
	// Interval and UncordonedInterval are the minimum times between the two observations that prove a broker empty, with and
	// without a cordon. If they are zero, DefaultInterval and DefaultUncordonedInterval apply.
	Interval, UncordonedInterval time.Duration
	// Memory is Decision.Memory of the previous decision, or the zero value after the operator has started.
	Memory Evidence
}

// Decision says what to do about the brokers that are being removed. All lists are sorted by broker ID.
type Decision struct {
	// Cordon are the brokers to cordon: all that are being removed, until they are gone.
	Cordon []int32
	// Held lists the brokers that are not yet known to be empty. No broker is removed until this list is empty.
	Held []Held
	// Drain lists the brokers to move replicas away from. It equals Cordon if any of those brokers holds a replica or is the
	// target of a reassignment in flight, and is empty otherwise.
	Drain []int32
	// Observed reports whether the partitions could be observed. If not, Drain is based on the last observation that
	// included them.
	Observed bool
	// Memory must be passed to the next decision as Input.Memory.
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

// Awaits is what a held broker waits for.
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
	// AwaitsAnswer means that the broker is not fenced, but did not answer whether it is cordoned.
	AwaitsAnswer Awaits = "Answer"
	// AwaitsConfirmation means that the broker was found empty, and a later observation must confirm that.
	AwaitsConfirmation Awaits = "Confirmation"
)

// Evidence is what earlier observations have shown of each broker. If it is lost, it is gathered again.
type Evidence struct {
	brokers map[int32]record
}

// Pod is the state of a node's pod.
type Pod struct {
	// Ready reports whether the pod's Ready condition is true.
	Ready bool
	// Broker reports whether the pod currently runs as a broker, according to its label strimzi.io/broker-role. The desired
	// roles may differ.
	Broker bool
}

// observation is the observed state of one broker.
type observation struct {
	id       int32
	at       time.Time
	observed bool // the partitions could be observed
	holding  holding
	view     view
}

// assess combines an observation of a broker with the earlier ones, and returns the new record. The Held result is nil if
// the broker may be removed. If guard is false, the removal is already committed, and only the record is updated.
func (in Input) assess(l observation, guard bool) (record, *Held) {
	m, awaits := l.view.of(l.id)
	before := in.Memory.brokers[l.id]
	now, unbroken := before.next(l.at, m)
	if l.observed {
		now.holding = !l.holding.empty()
	}
	if !guard {
		return now, nil
	}
	h := &Held{
		ID: l.id, LosesRole: slices.Contains(in.LosingRole, l.id), Awaits: awaits,
		Replicas: l.holding.replicas, Targets: l.holding.targets, Bytes: l.view.bytes(l.id),
	}
	switch {
	case !l.observed:
		h.Awaits = AwaitsPartitions
	case now.holding:
		h.Awaits = AwaitsDrain
	case l.view.logs(l.id) > 0:
		h.Awaits = AwaitsLogs
	case m == inconclusive:
	case now.countsAsEvidence():
		now.empty = l.at
		if unbroken && !before.empty.IsZero() {
			now.empty = before.empty
		}
		h.Until = now.empty.Add(in.interval(m))
		if !l.at.Before(h.Until) {
			return now, nil
		}
		h.Awaits = AwaitsConfirmation
	default:
		h.Awaits, h.Until = AwaitsConfirmation, l.at.Add(in.interval(m))
	}
	h.Message = in.message(*h, l, m)
	return now, h
}
