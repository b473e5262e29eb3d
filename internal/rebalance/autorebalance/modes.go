package autorebalance

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Enabled reports whether a mode of auto-rebalance is on.
func Enabled(k *apiv1.Kafka, mode string) bool {
	if value, set := k.Annotations[apiv1.AnnotationAutoRebalance]; set {
		return slices.Contains(Modes(value), mode)
	}
	listed := configured(k)
	return len(listed) == 0 && mode != apiv1.ModeImbalance || slices.ContainsFunc(listed, func(a apiv1.AutoRebalance) bool { return a.Mode == mode })
}

// Modes returns the modes in the annotation.
func Modes(value string) []string {
	var words []string
	for word := range strings.SplitSeq(value, ",") {
		words = append(words, strings.TrimSpace(word))
	}
	return words
}

func configured(k *apiv1.Kafka) []apiv1.AutoRebalance {
	if k.Spec.CruiseControl == nil {
		return nil
	}
	return k.Spec.CruiseControl.AutoRebalance
}

// startingInterval is how often to check for brokers that a rebalance waits for: their pods are ready
// before Kafka gives them replicas.
const startingInterval = 5 * time.Second

// scalingOf returns the brokers to empty and to fill, of the modes that are on. The status lists them until
// that is done: a leaving broker that stays after all is filled like a new one.
func scalingOf(in Input) Scaling {
	s, before := Scaling{Staying: brokerids.Union(in.Staying), Drained: true}, in.Kafka.Status.AutoRebalance
	if Enabled(in.Kafka, apiv1.ModeRemoveBrokers) {
		s.Leaving, s.Drained = in.ScaleDown.Cordon, len(in.ScaleDown.Drain) == 0
	}
	if !Enabled(in.Kafka, apiv1.ModeAddBrokers) {
		return s
	}
	gained := brokerids.Union(brokerIDs(before.BrokersOf(apiv1.ModeAddBrokers)), brokerIDs(before.BrokersOf(apiv1.ModeRemoveBrokers)))
	// The initial brokers of a cluster do not count: its version is in the status once all of its nodes have run.
	if in.Kafka.Status.KafkaVersion != "" {
		gained = brokerids.Union(gained, in.Gained)
	}
	s.Gained = brokerids.Both(gained, s.Staying)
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
	case len(m.in.ScaleDown.Cordon)+len(brokerids.Both(begun.Brokers, m.scaling.Staying)) == 0:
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
	op := Operation{Mode: mode, Brokers: brokerIDs(r.Spec.Brokers), Among: brokerids.Without(m.scaling.Staying, m.scaling.Gained)}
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
		m.scaling.Gained = brokerids.Without(m.scaling.Gained, begun.Brokers)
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

// balanceInterval is how long after the last rebalance of a cluster its balance is checked.
const balanceInterval = time.Hour

// balanceDue reports whether it is time to check the balance of a cluster. A user who rebalances it may want
// it to be uneven, for example to remove a broker.
func (m *machine) balanceDue() bool {
	before := m.in.Kafka.Status.AutoRebalance
	if !Enabled(m.in.Kafka, apiv1.ModeImbalance) || before == nil || before.State != apiv1.AutoRebalanceIdle || len(m.in.ScaleDown.Cordon) > 0 {
		return false
	}
	runs := slices.ContainsFunc(m.in.Rebalances, func(r *apiv1.KafkaRebalance) bool {
		state := r.State()
		return m.isOfCluster(r) && (state == apiv1.RebalanceNew || state == apiv1.RebalancePendingProposal || state == apiv1.RebalanceRebalancing)
	})
	return !runs && m.in.Observed.At.Sub(m.restingSince()) >= balanceInterval
}

// restingSince is when a rebalance of the cluster last changed its state; zero if that does not matter or is
// not known. The status keeps it, because KafkaRebalances are deleted.
func (m *machine) restingSince() (last time.Time) {
	if !Enabled(m.in.Kafka, apiv1.ModeImbalance) {
		return last
	}
	last, _ = time.Parse(time.RFC3339, m.in.Kafka.Status.AutoRebalance.LastTransitionTime)
	for _, r := range m.in.Rebalances {
		at, _ := time.Parse(time.RFC3339, stateCondition(r).LastTransitionTime)
		if r.DeletionTimestamp != nil {
			at = r.DeletionTimestamp.Time
		}
		if m.isOfCluster(r) && at.After(last) && at.Before(m.in.Observed.At.Add(balanceInterval)) {
			last = at
		}
	}
	return last
}

// uneven reports whether the disk usage of the brokers differs by more than a rebalance
// leaves. Cordoned brokers do not count. It is false if the disks of one broker are not known.
func (m *machine) uneven() bool {
	var n, sum, squares float64
	byHand, _ := nodepool.ParseCordon(m.in.Kafka.Annotations[apiv1.AnnotationCordon])
	for _, id := range m.in.Staying {
		if cordoned, _ := m.in.Observed.Cordoned(id); cordoned || byHand.Contains(id) {
			continue
		}
		dirs, _ := m.in.Observed.LogDirs[id].Get()
		share, known := fullness(dirs)
		if !known {
			return false
		}
		n, sum, squares = n+1, sum+share, squares+share*share
	}
	mean := sum / n
	return n > 1 && mean > 0 && math.Sqrt(max(squares/n-mean*mean, 0))/mean > placement.DefaultDeviation
}

// fullness is the used share of a broker's disks.
func fullness(dirs []observed.LogDir) (share float64, known bool) {
	var total, used int64
	for _, d := range dirs {
		if d.Offline || d.Total <= 0 || d.Usable < 0 {
			return 0, false
		}
		total, used = total+d.Total, used+d.Total-d.Usable
	}
	if total == 0 {
		return 0, false
	}
	return float64(used) / float64(total), true
}

// balance continues with the rebalance of an uneven cluster. Adding and removing brokers
// comes first.
func (m *machine) balance(r *apiv1.KafkaRebalance) {
	m.state = stateDuring(apiv1.ModeImbalance)
	why := m.invalid(r, apiv1.ModeImbalance)
	if m.next.Mode != "" {
		why = cmp.Or(why, "brokers are being added or removed first")
	}
	switch {
	case why != "":
		m.delete(r, Stopped, why)
	case stoppedByUser(r):
		m.leaveStopped(r)
	case stateOf(r) == apiv1.RebalanceReady:
		m.delete(r, Finished, "")
	case stateOf(r) == apiv1.RebalanceNotReady:
		m.delete(r, Failed, "KafkaRebalance "+r.Name+" could not balance the brokers: "+cmp.Or(message(r), "it gives no reason"))
	case m.missedWindow(r):
		m.delete(r, Stopped, "the maintenance window has closed before it could start")
	default:
		m.reportProgress(r)
	}
}

// endingTime is how long the removal of brokers waits for a rebalance to end.
const endingTime = 2 * time.Minute

// removalWaits holds the removal of brokers back while a rebalance may still move replicas to
// them: one that fills them, or one that was planned before their removal. That does not take
// long, because such a rebalance is being stopped or planned again.
func (m *machine) removalWaits(rebalances ...*apiv1.KafkaRebalance) string {
	for _, r := range rebalances {
		if r == nil || !mayFill(r, m.in.ScaleDown.Cordon) {
			continue
		}
		if m.Memory.endingSince.IsZero() {
			m.Memory.endingSince = m.in.Observed.At
		}
		if m.in.Observed.At.Sub(m.Memory.endingSince) < endingTime {
			return "KafkaRebalance " + r.Name + " may still move replicas to them"
		}
		return ""
	}
	m.Memory.endingSince = time.Time{}
	return ""
}

func mayFill(r *apiv1.KafkaRebalance, going []int32) bool {
	brokers, terminating := brokerIDs(r.Spec.Brokers), r.DeletionTimestamp != nil
	switch {
	case terminating && !slices.Contains(r.Finalizers, apiv1.FinalizerRebalance):
		return false
	case !terminating && !slices.Contains(moving, r.State()):
		return false
	case r.Spec.Mode == apiv1.ModeRemoveBrokers:
		return len(brokerids.Without(going, brokers)) > 0 || len(going) > 0 && pending(r)
	case r.Spec.Mode == apiv1.ModeAddBrokers:
		return len(brokerids.Both(brokers, going)) > 0
	}
	return len(going) > 0
}

// withoutMover creates nothing, because a KafkaRebalance would wait for ever, and deletes
// those that have not begun. One in progress is left to the controller that began it.
func (m *machine) withoutMover(rebalances ...*apiv1.KafkaRebalance) {
	m.state = apiv1.AutoRebalanceIdle
	for _, r := range rebalances {
		if r != nil && slices.Contains(r.Finalizers, apiv1.FinalizerAutoRebalance) && !slices.Contains(r.Finalizers, apiv1.FinalizerRebalance) {
			m.delete(r, "", "")
			break
		}
	}
	mode, brokers := m.next.Mode, m.next.Brokers
	if len(brokers) == 0 {
		return
	}
	m.Warning = Warning{ReasonNobodyMoves, fmt.Sprintf("%s cannot be %s: Sluice runs without the controller rebalance, which moves replicas. "+
		"Add it to controllers in the chart's values. If you always move replicas yourself, annotate the Kafka with %s: none. To move them now, run: %s",
		list(brokers), pastTense(mode), apiv1.AnnotationAutoRebalance,
		words.Command("sluice", "rebalance", "--bootstrap-server", "HOST:PORT", "--"+mode, JoinIDs(brokers)))}
}
