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

// Enabled reports whether a mode of auto-rebalance is on. The annotation sluice.dev/auto-rebalance decides if it is set, and
// otherwise spec.cruiseControl.autoRebalance. If neither lists modes, add-brokers and remove-brokers are on, and imbalance is
// off.
func Enabled(k *apiv1.Kafka, mode string) bool {
	if value, set := k.Annotations[apiv1.AnnotationAutoRebalance]; set {
		return slices.Contains(Modes(value), mode)
	}
	listed := configuredModes(k)
	return len(listed) == 0 && mode != apiv1.ModeImbalance || slices.ContainsFunc(listed, func(a apiv1.AutoRebalance) bool { return a.Mode == mode })
}

// Modes splits a value of the annotation sluice.dev/auto-rebalance into its modes.
func Modes(value string) []string {
	var modes []string
	for word := range strings.SplitSeq(value, ",") {
		modes = append(modes, strings.TrimSpace(word))
	}
	return modes
}

// CheckModes returns an error if sluice.dev/auto-rebalance lists an unknown mode. Otherwise a typo would silently turn a mode
// off.
func CheckModes(k *apiv1.Kafka) error {
	value, set := k.Annotations[apiv1.AnnotationAutoRebalance]
	if !set || value == apiv1.AutoRebalanceNone {
		return nil
	}
	known := []string{apiv1.ModeAddBrokers, apiv1.ModeRemoveBrokers, apiv1.ModeImbalance}
	for _, word := range Modes(value) {
		if !slices.Contains(known, word) {
			return fmt.Errorf("there is no mode %s: use one or more of %q, or %q", words.Quote(word), strings.Join(known, ","), apiv1.AutoRebalanceNone)
		}
	}
	return nil
}

// WhyOff names the setting that turns a mode off.
func WhyOff(k *apiv1.Kafka, mode string) string {
	if _, set := k.Annotations[apiv1.AnnotationAutoRebalance]; set {
		return "the annotation " + apiv1.AnnotationAutoRebalance + " of the Kafka lacks " + mode
	}
	return "spec.cruiseControl.autoRebalance of the Kafka lacks " + mode
}

func configuredModes(k *apiv1.Kafka) []apiv1.AutoRebalance {
	if k.Spec.CruiseControl == nil {
		return nil
	}
	return k.Spec.CruiseControl.AutoRebalance
}

// newBrokerPollInterval is how often to check the brokers that a rebalance waits for. Watching their pods is not
// enough, because a pod is ready before its broker can take replicas.
const newBrokerPollInterval = 5 * time.Second

// scalingOf returns the brokers to empty and to fill, for the enabled modes. status.autoRebalance lists these brokers until
// the work is done. A broker that is listed there for removal but now stays has had its removal canceled, and is filled like
// a new broker.
func scalingOf(in Input) Scaling {
	s := Scaling{Staying: brokerids.Union(in.Staying), Blocked: brokerids.Union(in.Blocked), Drained: true}
	before := in.Kafka.Status.AutoRebalance
	if Enabled(in.Kafka, apiv1.ModeRemoveBrokers) {
		s.Leaving = in.ScaleDown.Cordon
		s.Drained = len(in.ScaleDown.Drain) == 0
	}
	if !Enabled(in.Kafka, apiv1.ModeAddBrokers) {
		return s
	}
	gained := brokerids.Union(brokerIDs(before.BrokersOf(apiv1.ModeAddBrokers)), brokerIDs(before.BrokersOf(apiv1.ModeRemoveBrokers)))
	// The initial brokers of a new cluster need no filling. status.kafkaVersion is set only once all nodes have run, so
	// brokers count as gained only after that.
	if in.Kafka.Status.KafkaVersion != "" {
		gained = brokerids.Union(gained, in.Gained)
	}
	s.Gained = brokerids.Both(gained, s.Staying)
	return s
}

// continueScaling decides what happens to an existing KafkaRebalance that empties or fills brokers.
func (m *machine) continueScaling(r *apiv1.KafkaRebalance, mode string) {
	m.state = stateDuring(mode)
	running := m.operationOf(r, mode)
	outdated := m.scaling.Outdates(running, m.next)
	why := m.whyUnusable(r, mode)
	switch {
	case why != "":
		m.delete(r, Stopped, why)
	case len(m.in.ScaleDown.Cordon)+len(brokerids.Both(running.Brokers, m.scaling.Staying)) == 0:
		m.delete(r, "", "") // its brokers are gone
	case outdated && !m.hasBrokersLeft(mode):
		m.delete(r, Stopped, "it is not needed any more")
	case stoppedByUser(r):
		m.handleStoppedByUser(r)
	case outdated:
		m.replan(r)
	case stateOf(r) == apiv1.RebalanceNotReady:
		m.fail(r, running)
	case stateOf(r) == apiv1.RebalanceReady:
		m.finish(r, running)
	default:
		m.reportProgress(r)
	}
}

// operationOf returns the operation that a KafkaRebalance was planned for. The annotation sluice.dev/planned-for-brokers
// lists the brokers that the plan could use. If it is missing, these are assumed to be the staying brokers without the new
// ones.
func (m *machine) operationOf(r *apiv1.KafkaRebalance, mode string) Operation {
	op := Operation{Mode: mode, Brokers: brokerIDs(r.Spec.Brokers), Among: brokerids.Without(m.scaling.Staying, m.scaling.Gained)}
	if text, found := r.Annotations[apiv1.AnnotationPlannedFor]; found {
		op.Among = ParseIDs(text)
	}
	return op
}

// hasBrokersLeft reports whether any broker is left to empty or to fill.
func (m *machine) hasBrokersLeft(mode string) bool {
	if mode == apiv1.ModeAddBrokers {
		return len(m.scaling.Gained) > 0
	}
	return !m.scaling.Drained
}

// finish handles a KafkaRebalance that is Ready, which means that Kafka showed its goal to be met. It is planned again
// if emptied brokers have received new replicas since then, and deleted otherwise.
func (m *machine) finish(r *apiv1.KafkaRebalance, running Operation) {
	switch {
	case running.Mode == apiv1.ModeAddBrokers:
		m.scaling.Gained = brokerids.Without(m.scaling.Gained, running.Brokers)
	case m.scaling.Drained:
	case m.scheduleRetry(r):
		m.replan(r)
		return
	default:
		m.reportProgress(r)
		return
	}
	m.Memory.resetFailures()
	m.delete(r, Finished, "")
}

// replan refreshes a KafkaRebalance with the brokers of the next step. If that step has to wait or has another mode, it
// deletes the KafkaRebalance.
func (m *machine) replan(r *apiv1.KafkaRebalance) {
	if m.next.Mode == r.Spec.Mode && m.next.Waits == "" {
		m.refresh(r, m.next.Operation)
		return
	}
	m.delete(r, Stopped, cmp.Or(m.next.Waits, "it waits until "+describeBrokers(m.next.Brokers)+" can be removed"))
	m.reportWait()
}

// reportWait says what the next step waits for, if anything.
func (m *machine) reportWait() {
	if m.next.Waits == "" {
		return
	}
	what, reason := activity(m.next.Mode)
	text := fmt.Sprintf("%s %s: %s", what, describeBrokers(m.next.Brokers), m.next.Waits)
	if m.next.Overdue {
		m.Warning = Warning{ReasonAwaitsBrokers, text}
		m.RequeueAfter = progressInterval
		return
	}
	m.MovingFor = reason
	m.Moving = text
	m.RequeueAfter = newBrokerPollInterval
}

// balanceInterval is how long after the last rebalance of a cluster its balance is checked.
const balanceInterval = time.Hour

// balanceDue reports whether it is time to check the balance of a cluster. A KafkaRebalance that a user has created postpones
// the check, because the user may want an uneven cluster, for example to remove a broker.
func (m *machine) balanceDue() bool {
	before := m.in.Kafka.Status.AutoRebalance
	if !Enabled(m.in.Kafka, apiv1.ModeImbalance) || before == nil || before.State != apiv1.AutoRebalanceIdle || len(m.in.ScaleDown.Cordon) > 0 {
		return false
	}
	isRebalancing := slices.ContainsFunc(m.in.Rebalances, func(r *apiv1.KafkaRebalance) bool {
		state := r.State()
		return m.isOfCluster(r) && (state == apiv1.RebalanceNew || state == apiv1.RebalancePendingProposal || state == apiv1.RebalanceRebalancing)
	})
	return !isRebalancing && m.in.Observed.At.Sub(m.idleSince()) >= balanceInterval
}

// idleSince returns when a rebalance of the cluster last changed its state, or zero if that is unknown or the imbalance
// mode is off. The time is also kept in the status, because KafkaRebalances get deleted.
func (m *machine) idleSince() (last time.Time) {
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

// isDiskUsageUneven reports whether the disk usage of the brokers deviates by more than the planner tolerates. Cordoned
// brokers do not count. It returns false if the disk usage of any other broker is unknown.
func (m *machine) isDiskUsageUneven() bool {
	var n, sum, squares float64
	cordonedByUser, _ := nodepool.ParseCordon(m.in.Kafka.Annotations[apiv1.AnnotationCordon])
	for _, id := range m.in.Staying {
		if cordoned, _ := m.in.Observed.Cordoned(id); cordoned || cordonedByUser.Contains(id) {
			continue
		}
		dirs, _ := m.in.Observed.LogDirs[id].Get()
		share, known := diskUsage(dirs)
		if !known {
			return false
		}
		n++
		sum += share
		squares += share * share
	}
	mean := sum / n
	return n > 1 && mean > 0 && math.Sqrt(max(squares/n-mean*mean, 0))/mean > placement.DefaultDeviation
}

// diskUsage returns the fraction of the capacity of a broker's log directories that is in use.
func diskUsage(dirs []observed.LogDir) (share float64, known bool) {
	var total, used int64
	for _, d := range dirs {
		if d.Offline || d.Total <= 0 || d.Usable < 0 {
			return 0, false
		}
		total += d.Total
		used = used + d.Total - d.Usable
	}
	if total == 0 {
		return 0, false
	}
	return float64(used) / float64(total), true
}

// continueBalancing decides what happens to the existing KafkaRebalance of the imbalance mode. A scaling takes priority
// over it.
func (m *machine) continueBalancing(r *apiv1.KafkaRebalance) {
	m.state = stateDuring(apiv1.ModeImbalance)
	why := m.whyUnusable(r, apiv1.ModeImbalance)
	if m.next.Mode != "" {
		why = cmp.Or(why, "brokers are being added or removed first")
	}
	switch {
	case why != "":
		m.delete(r, Stopped, why)
	case stoppedByUser(r):
		m.handleStoppedByUser(r)
	case stateOf(r) == apiv1.RebalanceReady:
		m.delete(r, Finished, "")
	case stateOf(r) == apiv1.RebalanceNotReady:
		m.delete(r, Failed, "KafkaRebalance "+r.Name+" could not balance the brokers: "+cmp.Or(stateMessage(r), "it gives no reason"))
	case m.missedWindow(r):
		m.delete(r, Stopped, "the maintenance window has closed before it could start")
	default:
		m.reportProgress(r)
	}
}

// rebalanceStopTimeout is how long the removal of brokers waits for a rebalance to end.
const rebalanceStopTimeout = 2 * time.Minute

// whyRemovalWaits says why leaving brokers must not be removed yet, or returns an empty string. A rebalance may still
// move replicas to them if it fills them, or if it was planned before the scale-down. The wait is short, because such a
// rebalance is being stopped or planned again.
func (m *machine) whyRemovalWaits(rebalances ...*apiv1.KafkaRebalance) string {
	for _, r := range rebalances {
		if r == nil || !mayMoveReplicasTo(r, m.in.ScaleDown.Cordon) {
			continue
		}
		if m.Memory.removalDelayedSince.IsZero() {
			m.Memory.removalDelayedSince = m.in.Observed.At
		}
		if m.in.Observed.At.Sub(m.Memory.removalDelayedSince) < rebalanceStopTimeout {
			return "KafkaRebalance " + r.Name + " may still move replicas to them"
		}
		return ""
	}
	m.Memory.removalDelayedSince = time.Time{}
	return ""
}

func mayMoveReplicasTo(r *apiv1.KafkaRebalance, leaving []int32) bool {
	brokers := brokerIDs(r.Spec.Brokers)
	terminating := r.DeletionTimestamp != nil
	switch {
	case terminating && !slices.Contains(r.Finalizers, apiv1.FinalizerRebalance):
		return false
	case !terminating && !slices.Contains(activeStates, r.State()):
		return false
	case r.Spec.Mode == apiv1.ModeRemoveBrokers:
		return len(brokerids.Without(leaving, brokers)) > 0 || len(leaving) > 0 && hasUnprocessedChange(r)
	case r.Spec.Mode == apiv1.ModeAddBrokers:
		return len(brokerids.Both(brokers, leaving)) > 0
	}
	return len(leaving) > 0
}

// handleMissingController applies when the operator runs without the rebalance controller. It creates no
// KafkaRebalance, which would wait forever, and deletes those that have not started. A KafkaRebalance in progress is
// left to the controller that started it.
func (m *machine) handleMissingController(rebalances ...*apiv1.KafkaRebalance) {
	m.state = apiv1.AutoRebalanceIdle
	for _, r := range rebalances {
		if r != nil && slices.Contains(r.Finalizers, apiv1.FinalizerAutoRebalance) && !slices.Contains(r.Finalizers, apiv1.FinalizerRebalance) {
			m.delete(r, "", "")
			break
		}
	}
	mode := m.next.Mode
	brokers := m.next.Brokers
	if len(brokers) == 0 {
		return
	}
	m.Warning = Warning{ReasonNobodyMoves, fmt.Sprintf("%s cannot be %s: Sluice runs without the controller rebalance, which moves replicas. "+
		"Add it to controllers in the chart's values. If you always move replicas yourself, annotate the Kafka with %s: none. To move them now, run: %s",
		describeBrokers(brokers), pastTense(mode), apiv1.AnnotationAutoRebalance,
		words.Command("sluice", "rebalance", "--bootstrap-server", "HOST:PORT", "--"+mode, JoinIDs(brokers)))}
}
