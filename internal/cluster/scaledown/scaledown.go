// Package scaledown decides when brokers can be removed: it holds a removal back until
// all of its brokers are known to be empty, says which brokers to cordon and to drain
// meanwhile, and checks them again after they have stopped.
//
// It works on values alone. What could not be observed never counts as empty.
package scaledown

import (
	"iter"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Decide guards a removal. Call it once for each observation of Kafka, in order.
//
// A broker is known to be empty after two observations in which it holds no replica, no
// reassignment in flight adds it, and it reports no log; both, and all between them, either
//   - after an earlier observation showed its cordon in effect, and with it in effect still,
//     Interval apart at least; or
//   - where nothing can be cordoned, UncordonedInterval apart at least; or
//   - with the broker fenced or not registered, UncordonedInterval apart at least.
//
// This starts over with an observation that shows a replica, and with an incomplete one: a
// replica could have arrived, or the cordon have been removed, meanwhile.
func Decide(in Input) Decision {
	partitions, known := in.Observed.Partitions.Get()
	if !known {
		return decide(in, nil)
	}
	return decide(in, slices.Values(partitions))
}

// decide gets nil where the partitions were not observed.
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

// Input is what a decision is made from.
type Input struct {
	// Removing are the brokers to be removed whose removal is not committed: their
	// IDs still stand in status.nodeIds.
	Removing []int32
	// LosingRole are nodes that stay and are to lose the role of a broker, as long
	// as that is not committed.
	LosingRole []int32
	// Leaving are those, of either kind, whose removal is committed and that are not
	// gone yet: in no status.nodeIds (or there without the role), but with a pod that
	// terminates, or still registered.
	Leaving []int32
	// Pods by node ID; a node without a pod is not in it. Terminating pods are.
	Pods map[int32]Pod
	// Observed is the observed state of the Kafka cluster.
	Observed observed.Cluster
	// VersionCordons reports whether the version of Kafka that runs is 4.3.0 or later.
	VersionCordons bool
	// Skip lifts the guard (annotation strimzi.io/skip-broker-scaledown-check).
	Skip bool
	// Interval and UncordonedInterval replace the defaults where they are above zero.
	Interval, UncordonedInterval time.Duration
	// Memory of the last decision; the zero value after a start.
	Memory Evidence
}

// Decision says what to do about a removal. All lists ascend.
type Decision struct {
	// Cordon are the brokers to cordon: all that are being removed, until they are gone.
	Cordon []int32
	// Held are those of them that are not known to be empty. While there is one, no broker
	// is removed.
	Held []Held
	// Drain is all of Cordon while one of it was observed to hold a replica or to be
	// the target of a reassignment in flight; else it is empty.
	Drain []int32
	// Observed reports whether partitions could be observed. Without it Drain is
	// what the last observation with partitions gave.
	Observed bool
	// Memory is for the next decision.
	Memory Evidence
	// RequeueAfter is when to check again; zero when nothing is awaited here.
	RequeueAfter time.Duration
}

// Held says why a broker is not removed yet.
type Held struct {
	// ID of the broker.
	ID int32
	// LosesRole reports whether the node stays, and only its role is held.
	LosesRole bool
	// Awaits is what it waits for.
	Awaits Awaits
	// Replicas that it was observed to hold, those that a reassignment adds left out.
	Replicas int
	// Targets are the partitions whose reassignment in flight adds it.
	Targets int
	// Bytes in its log directories, as it reports them.
	Bytes observed.Value[int64]
	// Until is the earliest time of the observation that completes the evidence; only with
	// AwaitsConfirmation.
	Until time.Time
	// Message says this to a user.
	Message string
}

// Awaits is what a held broker waits for.
type Awaits string

// What there is to wait for.
const (
	// AwaitsPartitions: the partitions could not be observed.
	AwaitsPartitions Awaits = "Partitions"
	// AwaitsDrain: it holds replicas, or a reassignment adds some.
	AwaitsDrain Awaits = "Drain"
	// AwaitsLogs: no partition names it, but it reports logs.
	AwaitsLogs Awaits = "Logs"
	// AwaitsRegistration: whether it is fenced could not be observed.
	AwaitsRegistration Awaits = "Registration"
	// AwaitsFeatures: whether the cluster can cordon could not be observed.
	AwaitsFeatures Awaits = "Features"
	// AwaitsCordon: its log directories are not cordoned, as it reports them.
	AwaitsCordon Awaits = "Cordon"
	// AwaitsAnswer: it is not fenced, and did not say whether it is cordoned.
	AwaitsAnswer Awaits = "Answer"
	// AwaitsConfirmation: it was observed to be empty, which has to be confirmed.
	AwaitsConfirmation Awaits = "Confirmation"
)

// Evidence is what earlier observations have shown of each broker. If it is lost, it is gathered again.
type Evidence struct {
	brokers map[int32]record
}

// Pod is the state of a node's pod.
type Pod struct {
	// Ready as its condition says.
	Ready bool
	// Broker reports whether it runs with the role of a broker (label
	// strimzi.io/broker-role of the running pod, not what is desired).
	Broker bool
}

// observation is the observed state of one broker.
type observation struct {
	id       int32
	at       time.Time
	observed bool // partitions were
	holding  holding
	view     view
}

// assess compares an observation with earlier ones; the broker may go if the second result
// is nil. For one that is not guarded it only updates the memory.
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
	case now.proves():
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
