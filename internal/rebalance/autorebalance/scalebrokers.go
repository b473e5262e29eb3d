package autorebalance

import (
	"cmp"
	"fmt"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// startingInterval is how often to check for brokers that a rebalance waits for: their pods are ready
// before Kafka gives them replicas.
const startingInterval = 5 * time.Second

// scalingOf returns the brokers to empty and to fill, of the modes that are on. The status lists them until
// that is done: a leaving broker that stays after all is filled like a new one.
func scalingOf(in Input) Scaling {
	s, before := Scaling{Staying: sorted(in.Staying), Drained: true}, in.Kafka.Status.AutoRebalance
	if Enabled(in.Kafka, apiv1.ModeRemoveBrokers) {
		s.Leaving, s.Drained = in.ScaleDown.Cordon, len(in.ScaleDown.Drain) == 0
	}
	if !Enabled(in.Kafka, apiv1.ModeAddBrokers) {
		return s
	}
	gained := sorted(brokerIDs(before.BrokersOf(apiv1.ModeAddBrokers)), brokerIDs(before.BrokersOf(apiv1.ModeRemoveBrokers)))
	// The initial brokers of a cluster do not count: its version is in the status once all of its nodes have run.
	if in.Kafka.Status.KafkaVersion != "" {
		gained = sorted(gained, in.Gained)
	}
	s.Gained = both(gained, s.Staying)
	return s
}

// scale continues with the rebalance that empties or fills brokers.
func (m *machine) scale(r *apiv1.KafkaRebalance, mode string) {
	m.state = stateDuring(mode)
	begun := m.operationOf(r, mode)
	outdated := m.scaling.Outdates(begun, m.next)
	switch why := m.invalid(r, mode); {
	case why != "":
		m.delete(r, Stopped, why)
	case len(m.in.ScaleDown.Cordon)+len(both(begun.Brokers, m.scaling.Staying)) == 0:
		m.delete(r, "", "") // its brokers are gone
	case outdated && !m.needs(mode):
		m.delete(r, Stopped, "it is not needed any more")
	case stoppedByUser(r):
		m.leaveStopped(r)
	case outdated:
		m.planAgain(r)
	case stateOf(r) == apiv1.RebalanceNotReady:
		m.fail(r, begun)
	case stateOf(r) == apiv1.RebalanceReady:
		m.finish(r, begun)
	default:
		m.reportProgress(r)
	}
}

// operationOf returns what a rebalance was planned for. One without the annotation counts as planned without
// the new brokers.
func (m *machine) operationOf(r *apiv1.KafkaRebalance, mode string) Operation {
	op := Operation{Mode: mode, Brokers: brokerIDs(r.Spec.Brokers), Among: without(m.scaling.Staying, m.scaling.Gained)}
	if text, there := r.Annotations[apiv1.AnnotationPlannedFor]; there {
		op.Among = ParseIDs(text)
	}
	return op
}

// needs reports whether any broker is left to empty or to fill.
func (m *machine) needs(mode string) bool {
	if mode == apiv1.ModeAddBrokers {
		return len(m.scaling.Gained) > 0
	}
	return !m.scaling.Drained
}

// finish ends a rebalance that is Ready, which it only is after its goal was observed. Replicas may have
// come to emptied brokers since then.
func (m *machine) finish(r *apiv1.KafkaRebalance, begun Operation) {
	switch {
	case begun.Mode == apiv1.ModeAddBrokers:
		m.scaling.Gained = without(m.scaling.Gained, begun.Brokers)
	case m.scaling.Drained:
	case m.retry(r):
		m.planAgain(r)
		return
	default:
		m.reportProgress(r)
		return
	}
	m.Memory.succeed()
	m.delete(r, Finished, "")
}

// planAgain gives a rebalance the brokers of the next step, or stops it until the cluster is ready for that.
func (m *machine) planAgain(r *apiv1.KafkaRebalance) {
	if m.next.Mode == r.Spec.Mode && m.next.Waits == "" {
		m.refresh(r, m.next.Operation)
		return
	}
	m.delete(r, Stopped, cmp.Or(m.next.Waits, "it waits until "+list(m.next.Brokers)+" can be removed"))
	m.reportWait()
}

// reportWait says what the next step waits for, if anything.
func (m *machine) reportWait() {
	if m.next.Waits == "" {
		return
	}
	what, reason := activity(m.next.Mode)
	text := fmt.Sprintf("%s %s: %s", what, list(m.next.Brokers), m.next.Waits)
	if m.next.Overdue {
		m.Warning, m.RequeueAfter = Warning{ReasonAwaitsBrokers, text}, progressInterval
		return
	}
	m.MovingFor, m.Moving, m.RequeueAfter = reason, text, startingInterval
}
