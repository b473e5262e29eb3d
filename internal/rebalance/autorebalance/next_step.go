package autorebalance

import (
	"fmt"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

const (
	// startingTime is how long new brokers are waited for. Each may need a new Kubernetes node, a
	// disk and the image first.
	startingTime = 15 * time.Minute
	// applyTime is how long the last brokers of a rack keep their replicas. The pool that replaces them
	// is another resource, which may be applied after theirs.
	applyTime = time.Minute
	// leavingTime is how long new brokers wait until emptied ones are gone: a plan would count on these.
	// Strimzi removes them in its next reconciliation, after two minutes by default.
	leavingTime = 5 * time.Minute
	// unnamed stands for new brokers that have no ID yet.
	unnamed = -1
)

// Scaling is how the brokers of a cluster change, whoever runs it. All lists ascend.
type Scaling struct {
	// Staying are the brokers of the cluster as it will be. Gained are those of them that lack their
	// share, because they are new or stay after all.
	Staying, Gained []int32
	// Unconfirmed are staying brokers whose pool has changed since its operator last acted on it. That
	// operator may still be about to cordon or remove them.
	Unconfirmed []int32
	// Unnamed reports that the pools ask for more brokers, which have no ID yet.
	Unnamed bool
	// Leaving are being removed, and Drained reports that none of them holds a replica.
	Leaving []int32
	Drained bool
}

// Done reports that no broker has to be emptied or filled.
func (s Scaling) Done() bool { return len(s.Gained) == 0 && (s.Drained || len(s.Leaving) == 0) }

// Settled reports that the cluster has the brokers that it will have, and all of them have their share.
func (s Scaling) Settled() bool { return len(s.Gained) == 0 && len(s.Leaving) == 0 && !s.Unnamed }

// Cancels reports whether brokers that an operation empties stay after all, or those that it fills do not.
func (s Scaling) Cancels(begun Operation) bool {
	if begun.Mode == apiv1.ModeRemoveBrokers {
		return len(brokerids.Both(begun.Brokers, s.Staying)) > 0
	}
	return len(brokerids.Without(begun.Brokers, s.Gained)) > 0
}

// Operation empties or fills brokers; the zero value is none.
type Operation struct {
	// Mode is remove-brokers or add-brokers.
	Mode    string
	Brokers []int32
	// Among are the staying brokers that it is planned for: all but new ones that are overdue.
	Among []int32
}

// String describes the operation.
func (o Operation) String() string {
	if o.Mode == apiv1.ModeRemoveBrokers {
		return "Emptying " + list(o.Brokers)
	}
	return "Filling " + list(o.Brokers)
}

// Step is the operation that a scaling needs next.
type Step struct {
	Operation
	// Waits says why it cannot be planned yet; empty if it can.
	Waits string
	// Overdue reports that waiting is unlikely to help, and somebody has to act.
	Overdue bool
}

// Waiting is what Next remembers. If it is lost, the waits begin again.
type Waiting struct {
	// starting is since when each new broker has been unable to take replicas.
	starting map[int32]time.Time
	// leaving brokers have been to be emptied, or have been drained, since a time.
	leaving []int32
	drained bool
	since   time.Time
}

// Next decides which brokers to empty or to fill, and whether the cluster is ready for that. Plans are
// made from the brokers that Kafka shows, so it waits until these are the ones that the cluster will have.
// Otherwise replicas would be copied twice, and would share a rack in between.
//
// It needs the registration, and the log directories of the gained brokers.
func (s Scaling) Next(seen observed.Cluster, before Waiting) (Step, Waiting) {
	if s.Done() {
		return Step{}, Waiting{}
	}
	step := Step{Operation: Operation{Mode: apiv1.ModeAddBrokers, Brokers: s.Gained}}
	if len(s.Leaving) > 0 && !s.Drained {
		step.Operation = Operation{Mode: apiv1.ModeRemoveBrokers, Brokers: s.Leaving}
	}
	registration, known := seen.Registration.Get()
	if !known {
		step.Waits, step.Overdue = fmt.Sprintf("the brokers could not be listed: %v", seen.Registration.Err()), true
		return step, before
	}
	w := Waiting{leaving: s.Leaving, drained: s.Drained, since: seen.At}
	if slices.Equal(before.leaving, s.Leaving) && before.drained == s.Drained && !before.since.IsZero() {
		w.since = before.since
	}
	n := s.newcomers(seen, before)
	w.starting, step.Among = n.since, brokerids.Without(s.wanted(), n.overdue)
	if step.Mode == apiv1.ModeRemoveBrokers {
		return s.removal(step, n, s.lostRacks(registration, step.Among), seen.At.Sub(w.since)), w
	}
	return s.addition(step, n, seen.At.Sub(w.since)), w
}

func (s Scaling) removal(step Step, n newcomers, lostRacks []string, waited time.Duration) Step {
	switch {
	case len(n.overdue) < len(n.since):
		step.Waits = "waiting for new brokers, so that replicas are copied only once: " + n.String()
	case len(lostRacks) > 0 && len(n.overdue) > 0:
		step.Among, step.Overdue = s.wanted(), true
		step.Waits = fmt.Sprintf("waiting for new brokers, because no other is left in %s: %s. %s; to do without them, scale their pool down",
			strings.Join(lostRacks, " and "), n, checkPods)
	case len(lostRacks) > 0 && waited < applyTime:
		step.Waits = fmt.Sprintf("no other broker is left in %s; waiting a minute for a pool that replaces them", strings.Join(lostRacks, " and "))
	}
	return step
}

func (s Scaling) addition(step Step, n newcomers, waited time.Duration) Step {
	open := brokerids.Without(s.Gained, n.overdue)
	switch {
	case len(n.overdue) < len(n.since):
		step.Waits = "waiting for new brokers: " + n.String()
	case len(open) == 0:
		step.Waits, step.Overdue = fmt.Sprintf("waiting for new brokers: %s. %s", n, checkPods), true
	case len(s.Leaving) > 0 && waited < leavingTime:
		step.Waits = "waiting for the removal of " + list(s.Leaving)
	default:
		step.Brokers = open
	}
	return step
}

const checkPods = "Check their pods and cordons"

// Outdates reports whether an operation that has begun has to end, because it was planned for other brokers.
// A broker that it was planned for and that is down for a while is no reason.
func (s Scaling) Outdates(begun Operation, next Step) bool {
	if begun.Mode == apiv1.ModeRemoveBrokers {
		more := len(brokerids.Without(next.Brokers, begun.Brokers))+len(brokerids.Without(next.Among, begun.Among)) > 0
		return len(s.Leaving) == 0 || s.Cancels(begun) || next.Mode == begun.Mode && more
	}
	more := next.Waits == "" && len(brokerids.Without(next.Brokers, begun.Brokers)) > 0
	return begun.Mode == "" || next.Mode != begun.Mode || more || s.Cancels(begun)
}

func (s Scaling) wanted() []int32 {
	if s.Unnamed {
		return append([]int32{unnamed}, s.Staying...)
	}
	return s.Staying
}

// lostRacks names the racks of leaving brokers in which none of some staying brokers is registered. Brokers
// without a rack are replaced by any other.
func (s Scaling) lostRacks(registration observed.Registration, staying []int32) []string {
	kept := map[string]bool{}
	for _, b := range registration.Brokers {
		if slices.Contains(staying, b.ID) {
			kept[b.Rack], kept[""] = true, true
		}
	}
	var lost []string
	for _, b := range registration.Brokers {
		switch {
		case kept[b.Rack] || !slices.Contains(s.Leaving, b.ID):
			continue
		case b.Rack == "":
			lost = append(lost, "the cluster")
		default:
			lost = append(lost, fmt.Sprintf("rack %q", b.Rack))
		}
		kept[b.Rack] = true
	}
	return lost
}

// newcomers are the new brokers that cannot take replicas.
type newcomers struct {
	since map[int32]time.Time
	// overdue are those that have been waited for long enough.
	overdue []int32
	why     []string
}

// String says why, for the first few.
func (n newcomers) String() string {
	const few = 5
	if len(n.why) > few {
		return fmt.Sprintf("%s, and %d more", strings.Join(n.why[:few], ", "), len(n.why)-few)
	}
	return strings.Join(n.why, ", ")
}

func (s Scaling) newcomers(seen observed.Cluster, before Waiting) newcomers {
	n := newcomers{since: map[int32]time.Time{}}
	for _, id := range s.wanted() {
		since, wasStarting := before.starting[id]
		why := s.notOpen(seen, id, wasStarting)
		if why == "" {
			continue
		}
		if !wasStarting {
			since = seen.At
		}
		n.since[id], n.why = since, append(n.why, why)
		if seen.At.Sub(since) >= startingTime {
			n.overdue = append(n.overdue, id)
		}
	}
	return n
}

// notOpen says why a new broker cannot take replicas; empty if it can, or is not new. One that has never
// registered is new even if it is not going to be filled. A broker that gets the ID of a removed one, or
// that stays after all, may still have its cordon.
func (s Scaling) notOpen(seen observed.Cluster, id int32, wasStarting bool) string {
	registration, _ := seen.Registration.Get()
	b, registered := registration.Broker(id)
	gained := slices.Contains(s.Gained, id)
	cordoned, answered := seen.Cordoned(id)
	switch {
	case id == unnamed:
		return "some have no node ID yet"
	case !registered:
		return fmt.Sprintf("broker %d is not registered", id)
	case b.Fenced && (gained || wasStarting):
		return fmt.Sprintf("broker %d is fenced", id)
	case !gained:
		return ""
	case !answered:
		return fmt.Sprintf("broker %d reports no usable log directory", id)
	case cordoned:
		return fmt.Sprintf("broker %d is cordoned", id)
	case slices.Contains(s.Unconfirmed, id):
		return fmt.Sprintf("Strimzi has not acted on the last change of the pool of broker %d", id)
	}
	return ""
}
