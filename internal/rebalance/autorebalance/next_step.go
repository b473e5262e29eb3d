package autorebalance

import (
	"fmt"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

const (
	// newBrokerTimeout is how long a scaling waits for a new broker, which may first need a Kubernetes node, a volume and
	// the image. After that time, the broker is overdue.
	newBrokerTimeout = 15 * time.Minute
	// replacementPoolTimeout is how long the last brokers of a rack keep their replicas. The node pool that replaces them
	// is a separate resource, which may be applied a little later.
	replacementPoolTimeout = time.Minute
	// brokerRemovalTimeout is how long the filling of new brokers waits for emptied brokers to be removed, because a plan
	// would still count those brokers. Strimzi removes them in its next reconciliation, after two minutes by default.
	brokerRemovalTimeout = 5 * time.Minute
	// unassignedID stands for new brokers that have no ID yet.
	unassignedID = -1
)

// Scaling describes how the set of brokers is changing, whichever operator runs the cluster. All lists are sorted in
// ascending order.
type Scaling struct {
	// Staying are the brokers that the cluster has after the scaling. Gained are the staying brokers that lack their share
	// of the replicas, because they are new or because their removal was canceled.
	Staying, Gained []int32
	// Unconfirmed are staying brokers whose node pool has changed since Strimzi last acted on it. Strimzi may still be about
	// to cordon or remove them.
	Unconfirmed []int32
	// Blocked are new brokers that do not start until a user acts. They are overdue at once.
	Blocked []int32
	// Unnamed reports that the pools ask for more brokers, which have no ID yet.
	Unnamed bool
	// Leaving are the brokers that are being removed. Drained reports that none of them has a replica.
	Leaving []int32
	Drained bool
	// Off are the modes in which users move the replicas themselves. See Under.
	Off []string
}

// Under returns the scaling restricted to the auto-rebalance modes that a Kafka enables. If add-brokers is off, no broker
// counts as gained, so a broker that is added during that time is not filled later either. If remove-brokers is off, the user
// has to empty the leaving brokers.
func (s Scaling) Under(k *apiv1.Kafka) Scaling {
	s.Off = slices.DeleteFunc([]string{apiv1.ModeAddBrokers, apiv1.ModeRemoveBrokers}, func(mode string) bool { return Enabled(k, mode) })
	if s.IsOff(apiv1.ModeAddBrokers) {
		s.Gained = nil
	}
	return s
}

// IsOff reports whether users move the replicas themselves in a mode.
func (s Scaling) IsOff(mode string) bool { return slices.Contains(s.Off, mode) }

// AwaitsUser reports that leaving brokers have replicas that only a user will move.
func (s Scaling) AwaitsUser() bool {
	return len(s.Leaving) > 0 && !s.Drained && s.IsOff(apiv1.ModeRemoveBrokers)
}

func (s Scaling) needsDrain() bool { return len(s.Leaving) > 0 && !s.Drained && !s.AwaitsUser() }

// Done reports that Sluice has no broker to empty or to fill.
func (s Scaling) Done() bool { return len(s.Gained) == 0 && !s.needsDrain() }

// Settled reports that no broker is being added or removed, and that all brokers have their share of the replicas.
func (s Scaling) Settled() bool { return len(s.Gained) == 0 && len(s.Leaving) == 0 && !s.Unnamed }

// Cancels reports whether the scaling contradicts a running operation: a broker that is being emptied is no longer
// leaving, a broker that is being filled no longer needs replicas, or the mode is off.
func (s Scaling) Cancels(running Operation) bool {
	if running.Mode == apiv1.ModeRemoveBrokers {
		return s.IsOff(running.Mode) || len(brokerids.Both(running.Brokers, s.Staying)) > 0
	}
	return len(brokerids.Without(running.Brokers, s.Gained)) > 0
}

// HasRemoved reports whether all brokers that an operation empties have left the pools.
func (s Scaling) HasRemoved(op Operation) bool {
	return op.Mode == apiv1.ModeRemoveBrokers && len(brokerids.Both(op.Brokers, brokerids.Union(s.Staying, s.Leaving))) == 0
}

// Operation empties or fills brokers. The zero value means that there is no operation.
type Operation struct {
	// Mode is remove-brokers or add-brokers.
	Mode    string
	Brokers []int32
	// Among are the brokers that the plan takes into account: all staying brokers except new ones that are overdue.
	Among []int32
}

// String describes the operation.
func (o Operation) String() string {
	if o.Mode == apiv1.ModeRemoveBrokers {
		return "Emptying " + describeBrokers(o.Brokers)
	}
	return "Filling " + describeBrokers(o.Brokers)
}

// Step is the operation that a scaling needs next.
type Step struct {
	Operation
	// Waits says why the operation cannot be planned yet. It is empty if the operation can be planned.
	Waits string
	// Overdue reports that waiting is unlikely to help, and somebody has to act.
	Overdue bool
}

// Waiting has the start times of waits, which each call of Next passes to the following call. If it is lost, the waits start
// again.
type Waiting struct {
	// unreadySince has the time since which each new broker has been unable to take replicas.
	unreadySince map[int32]time.Time
	// leaving and drained are copies of the fields of the Scaling, and since is when either of them last changed.
	leaving []int32
	drained bool
	since   time.Time
}

// Next decides which brokers to empty or to fill, and whether the cluster is ready for that. A plan can use only
// registered brokers, so the step waits until Kafka has all desired brokers. Otherwise replicas would be copied twice,
// and replicas of one partition could share a rack in between.
//
// The observation must include the registered brokers, and the log directories of the gained brokers.
func (s Scaling) Next(cluster observed.Cluster, before Waiting) (Step, Waiting) {
	if s.Done() {
		return Step{}, Waiting{}
	}
	step := Step{Operation: Operation{Mode: apiv1.ModeAddBrokers, Brokers: s.Gained}}
	if s.needsDrain() {
		step.Operation = Operation{Mode: apiv1.ModeRemoveBrokers, Brokers: s.Leaving}
	}
	registration, known := cluster.Registration.Get()
	if !known {
		step.Waits = fmt.Sprintf("the brokers could not be listed: %v", cluster.Registration.Err())
		step.Overdue = true
		return step, before
	}
	w := Waiting{leaving: s.Leaving, drained: s.Drained, since: cluster.At}
	if slices.Equal(before.leaving, s.Leaving) && before.drained == s.Drained && !before.since.IsZero() {
		w.since = before.since
	}
	n := s.unreadyNewBrokers(cluster, before)
	w.unreadySince = n.since
	step.Among = brokerids.Without(s.desiredBrokers(), n.overdue)
	if step.Mode == apiv1.ModeRemoveBrokers {
		return s.removalStep(step, n, s.lostRacks(registration, step.Among), cluster.At.Sub(w.since)), w
	}
	return s.additionStep(step, n, cluster.At.Sub(w.since)), w
}

// removalStep adds to a remove-brokers step what it has to wait for.
func (s Scaling) removalStep(step Step, n unreadyBrokers, lostRacks []string, waited time.Duration) Step {
	switch {
	case len(n.overdue) < len(n.since):
		step.Waits = "waiting for new brokers, so that replicas are copied only once: " + n.String()
	case len(lostRacks) > 0 && len(n.overdue) > 0:
		step.Among = s.desiredBrokers()
		step.Overdue = true
		step.Waits = fmt.Sprintf("waiting for new brokers, because no other is left in %s: %s. %s; to do without them, scale their pool down",
			strings.Join(lostRacks, " and "), n, s.advice(n))
	case len(lostRacks) > 0 && waited < replacementPoolTimeout:
		step.Waits = fmt.Sprintf("no other broker is left in %s; waiting a minute for a pool that replaces them", strings.Join(lostRacks, " and "))
	}
	return step
}

// additionStep adds to an add-brokers step what it has to wait for. If the step can start, overdue brokers are left
// out.
func (s Scaling) additionStep(step Step, n unreadyBrokers, waited time.Duration) Step {
	ready := brokerids.Without(s.Gained, n.overdue)
	switch {
	case len(n.overdue) < len(n.since):
		step.Waits = "waiting for new brokers: " + n.String()
	case len(ready) == 0:
		step.Waits = fmt.Sprintf("waiting for new brokers: %s. %s", n, s.advice(n))
		step.Overdue = true
	case len(s.Leaving) > 0 && !s.AwaitsUser() && waited < brokerRemovalTimeout:
		step.Waits = "waiting for the removal of " + describeBrokers(s.Leaving)
	default:
		step.Brokers = ready
	}
	return step
}

func (s Scaling) advice(n unreadyBrokers) string {
	if len(brokerids.Without(n.overdue, s.Blocked)) == 0 {
		return "See the other warnings" // blocked brokers have no pods
	}
	return "Check their pods and cordons"
}

// Outdates reports whether a running operation has to end because it was planned for a different set of brokers. A
// broker that is only down for a while does not make an operation outdated.
func (s Scaling) Outdates(running Operation, next Step) bool {
	if running.Mode == apiv1.ModeRemoveBrokers {
		hasMoreBrokers := len(brokerids.Without(next.Brokers, running.Brokers))+len(brokerids.Without(next.Among, running.Among)) > 0
		return len(s.Leaving) == 0 || s.Cancels(running) || next.Mode == running.Mode && hasMoreBrokers
	}
	hasMoreBrokers := next.Waits == "" && len(brokerids.Without(next.Brokers, running.Brokers)) > 0
	return running.Mode == "" || next.Mode != running.Mode || hasMoreBrokers || s.Cancels(running)
}

func (s Scaling) desiredBrokers() []int32 {
	if s.Unnamed {
		return append([]int32{unassignedID}, s.Staying...)
	}
	return s.Staying
}

// lostRacks names the racks that have a leaving broker but none of the given staying brokers. Any staying broker can
// replace a broker without a rack.
func (s Scaling) lostRacks(registration observed.Registration, staying []int32) []string {
	covered := map[string]bool{}
	for _, b := range registration.Brokers {
		if slices.Contains(staying, b.ID) {
			covered[b.Rack] = true
			covered[""] = true
		}
	}
	var lost []string
	for _, b := range registration.Brokers {
		switch {
		case covered[b.Rack] || !slices.Contains(s.Leaving, b.ID):
			continue
		case b.Rack == "":
			lost = append(lost, "the cluster")
		default:
			lost = append(lost, fmt.Sprintf("rack %q", b.Rack))
		}
		covered[b.Rack] = true
	}
	return lost
}

// unreadyBrokers are the new brokers that cannot take replicas.
type unreadyBrokers struct {
	since map[int32]time.Time
	// overdue are the brokers that have been unready for newBrokerTimeout.
	overdue []int32
	reasons []string
}

// String lists the reasons for the first few brokers.
func (n unreadyBrokers) String() string {
	const few = 5
	return strings.Join(words.AtMost(n.reasons, few), ", ")
}

func (s Scaling) unreadyNewBrokers(cluster observed.Cluster, before Waiting) unreadyBrokers {
	n := unreadyBrokers{since: map[int32]time.Time{}}
	for _, id := range s.desiredBrokers() {
		since, wasUnready := before.unreadySince[id]
		why := s.whyUnready(cluster, id, wasUnready)
		if why == "" {
			continue
		}
		blocked := slices.Contains(s.Blocked, id)
		if !wasUnready || blocked { // the timeout begins when the broker may start
			since = cluster.At
		}
		n.since[id] = since
		n.reasons = append(n.reasons, why)
		if blocked || cluster.At.Sub(since) >= newBrokerTimeout {
			n.overdue = append(n.overdue, id)
		}
	}
	return n
}

// whyUnready says why a new broker cannot take replicas. It returns an empty string if the broker can take them or is
// not new. A broker that has never registered counts as new even if it will not be filled. A broker may still be
// cordoned if it reuses the ID of a removed broker, or if its removal was canceled.
func (s Scaling) whyUnready(cluster observed.Cluster, id int32, wasUnready bool) string {
	registration, _ := cluster.Registration.Get()
	b, registered := registration.Broker(id)
	gained := slices.Contains(s.Gained, id)
	cordoned, answered := cluster.Cordoned(id)
	switch {
	case id == unassignedID:
		return "some have no node ID yet"
	case !registered:
		return fmt.Sprintf("broker %d is not registered", id)
	case b.Fenced && (gained || wasUnready):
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
