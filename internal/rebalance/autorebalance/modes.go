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

// Auto-rebalancing has three modes: add-brokers fills new brokers, remove-brokers empties leaving brokers, and imbalance evens
// out the disk usage. This file says which modes a Kafka enables, and what to do next with the KafkaRebalance of each mode.
// The methods of decider write their results into the Decision that Decide returns.

// Enabled reports whether a mode of auto-rebalance is on. The annotation sluice.dev/auto-rebalance decides if it is set, and
// otherwise spec.cruiseControl.autoRebalance. If neither lists modes, add-brokers and remove-brokers are on, and imbalance is
// off.
func Enabled(k *apiv1.Kafka, mode string) bool {
	if value, set := k.Annotations[apiv1.AnnotationAutoRebalance]; set {
		return slices.Contains(Modes(value), mode)
	}
	listedModes := ConfiguredModes(k)
	return len(listedModes) == 0 && mode != apiv1.ModeImbalance ||
		slices.ContainsFunc(listedModes, func(a apiv1.AutoRebalance) bool { return a.Mode == mode })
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

// ConfiguredModes returns the entries of spec.cruiseControl.autoRebalance.
func ConfiguredModes(k *apiv1.Kafka) []apiv1.AutoRebalance {
	if k.Spec.CruiseControl == nil {
		return nil
	}
	return k.Spec.CruiseControl.AutoRebalance
}

// newBrokerPollInterval is how often to check the brokers that a rebalance waits for. Watching their pods is not
// enough, because a pod is ready before its broker can take replicas.
const newBrokerPollInterval = 5 * time.Second

// scalingOf returns the brokers to empty and to fill, for the enabled modes. The Kafka's status.autoRebalance remembers these
// brokers until the work is done. If the status lists a broker for removal, but the broker is staying, then the user has
// canceled the scale-down. That broker is filled like a new broker.
func scalingOf(in Input) Scaling {
	// Scaling needs sorted lists, and the Union of a single list is a sorted copy.
	s := Scaling{Staying: brokerids.Union(in.Staying), UnableToStart: brokerids.Union(in.UnableToStart), Drained: true}
	status := in.Kafka.Status.AutoRebalance
	if Enabled(in.Kafka, apiv1.ModeRemoveBrokers) {
		// ScaleDown.Cordon lists all brokers that are being removed. ScaleDown.Drain lists the same brokers while any of them
		// has or is receiving a replica, and is empty otherwise.
		s.Leaving = in.ScaleDown.Cordon
		s.Drained = len(in.ScaleDown.Drain) == 0
	}
	if !Enabled(in.Kafka, apiv1.ModeAddBrokers) {
		return s
	}
	brokersToFill := brokerids.Union(brokerIDs(status.BrokersOf(apiv1.ModeAddBrokers)), brokerIDs(status.BrokersOf(apiv1.ModeRemoveBrokers)))
	// The initial brokers of a new cluster need no filling. A cluster counts as new until status.kafkaVersion is set, which
	// happens once all its nodes have run.
	if in.Kafka.Status.KafkaVersion != "" {
		brokersToFill = brokerids.Union(brokersToFill, in.JustAdded)
	}
	s.AwaitingReplicas = brokerids.Intersection(brokersToFill, s.Staying)
	return s
}

// continueScaling decides what happens to an existing KafkaRebalance that empties or fills brokers.
func (d *decider) continueScaling(r *apiv1.KafkaRebalance, mode string) {
	d.statusState = statusStateForMode(mode)
	running := d.operationOf(r, mode)
	// The running operation is outdated if the brokers have changed since it was planned.
	runningIsOutdated := d.scaling.Invalidates(running, d.nextStep)
	why := d.whyUnusable(r, mode)
	switch {
	case why != "":
		d.deleteRebalance(r, Stopped, why)
	case len(d.in.ScaleDown.Cordon)+len(brokerids.Intersection(running.Brokers, d.scaling.Staying)) == 0:
		d.deleteRebalance(r, "", "") // its brokers are gone
	case runningIsOutdated && !d.hasBrokersLeft(mode):
		d.deleteRebalance(r, Stopped, "it is not needed any more")
	case isStoppedByUser(r):
		d.handleStoppedByUser(r)
	case runningIsOutdated:
		d.refreshOrDelete(r)
	case stateOf(r) == apiv1.RebalanceNotReady:
		d.handleFailedRebalance(r, running)
	case stateOf(r) == apiv1.RebalanceReady:
		d.handleReadyRebalance(r, running)
	default:
		d.reportProgress(r)
	}
}

// operationOf returns the operation that a KafkaRebalance was planned for. Its field EligibleBrokers, the brokers that the plan could
// put replicas on, comes from the annotation sluice.dev/planned-for-brokers. Without that annotation, EligibleBrokers is assumed to be
// all staying brokers except the new ones.
func (d *decider) operationOf(r *apiv1.KafkaRebalance, mode string) Operation {
	op := Operation{Mode: mode, Brokers: brokerIDs(r.Spec.Brokers), EligibleBrokers: brokerids.Without(d.scaling.Staying, d.scaling.AwaitingReplicas)}
	if text, found := r.Annotations[apiv1.AnnotationPlannedFor]; found {
		op.EligibleBrokers = ParseIDs(text)
	}
	return op
}

// hasBrokersLeft reports whether any broker is left to empty or to fill.
func (d *decider) hasBrokersLeft(mode string) bool {
	if mode == apiv1.ModeAddBrokers {
		return len(d.scaling.AwaitingReplicas) > 0
	}
	return !d.scaling.Drained
}

// handleReadyRebalance handles a KafkaRebalance that has succeeded. Normally it is deleted. If the emptied brokers have
// received new replicas in the meantime, it is planned again after a backoff.
func (d *decider) handleReadyRebalance(r *apiv1.KafkaRebalance, running Operation) {
	switch {
	case running.Mode == apiv1.ModeAddBrokers:
		d.scaling.AwaitingReplicas = brokerids.Without(d.scaling.AwaitingReplicas, running.Brokers)
	case d.scaling.Drained:
	case d.scheduleRetry(r):
		d.refreshOrDelete(r)
		return
	default:
		d.reportProgress(r)
		return
	}
	d.Memory.resetFailures() // d.Memory is the retry state that is passed to the next call of Decide
	d.deleteRebalance(r, Finished, "")
}

// refreshOrDelete requests a new proposal for a KafkaRebalance, with the brokers that have to be emptied or filled next. It
// deletes the KafkaRebalance instead if that operation cannot start yet or has another mode.
func (d *decider) refreshOrDelete(r *apiv1.KafkaRebalance) {
	if d.nextStep.Mode == r.Spec.Mode && d.nextStep.WaitReason == "" {
		d.refreshRebalance(r, d.nextStep.Operation)
		return
	}
	d.deleteRebalance(r, Stopped, cmp.Or(d.nextStep.WaitReason, "it waits until "+describeBrokers(d.nextStep.Brokers)+" can be removed"))
	d.reportWait()
}

// reportWait reports why the next operation cannot start yet: in the Rebalancing condition, or in a warning if a user has to
// act. It does nothing if the operation can start.
func (d *decider) reportWait() {
	if d.nextStep.WaitReason == "" {
		return
	}
	activity, reason := describeActivity(d.nextStep.Mode)
	text := fmt.Sprintf("%s %s: %s", activity, describeBrokers(d.nextStep.Brokers), d.nextStep.WaitReason)
	if d.nextStep.WaitIsOverdue {
		d.Warning = Warning{ReasonAwaitsBrokers, text}
		d.RequeueAfter = progressInterval
		return
	}
	// MovingFor and Moving are the reason and the message of the Kafka's Rebalancing condition, which also reports a
	// rebalance that waits to start.
	d.MovingFor = reason
	d.Moving = text
	d.RequeueAfter = newBrokerPollInterval
}

// balanceCheckInterval is how long after the last rebalance the imbalance mode checks the disk usage.
const balanceCheckInterval = time.Hour

// isBalanceCheckDue reports whether it is time to check the disk usage for the imbalance mode. A KafkaRebalance that a user
// has created postpones the check, because the user may want an uneven cluster, for example to remove a broker.
func (d *decider) isBalanceCheckDue() bool {
	status := d.in.Kafka.Status.AutoRebalance
	if !Enabled(d.in.Kafka, apiv1.ModeImbalance) || status == nil ||
		status.State != apiv1.AutoRebalanceIdle || len(d.in.ScaleDown.Cordon) > 0 {
		return false
	}
	isRebalancing := slices.ContainsFunc(d.in.Rebalances, func(r *apiv1.KafkaRebalance) bool {
		state := r.State()
		return d.belongsToCluster(r) &&
			(state == apiv1.RebalanceNew || state == apiv1.RebalancePendingProposal || state == apiv1.RebalanceRebalancing)
	})
	return !isRebalancing && d.in.Observed.At.Sub(d.idleSince()) >= balanceCheckInterval
}

// idleSince returns when a rebalance of the cluster last changed its state, or zero if that is unknown or the imbalance mode
// is off. A KafkaRebalance may be deleted, so the time is also kept in the Kafka's status.autoRebalance.lastTransitionTime.
func (d *decider) idleSince() (lastChange time.Time) {
	if !Enabled(d.in.Kafka, apiv1.ModeImbalance) {
		return lastChange
	}
	lastChange, _ = time.Parse(time.RFC3339, d.in.Kafka.Status.AutoRebalance.LastTransitionTime)
	for _, r := range d.in.Rebalances {
		changedAt, _ := time.Parse(time.RFC3339, stateCondition(r).LastTransitionTime)
		if r.DeletionTimestamp != nil {
			changedAt = r.DeletionTimestamp.Time
		}
		if d.belongsToCluster(r) && changedAt.After(lastChange) && changedAt.Before(d.in.Observed.At.Add(balanceCheckInterval)) {
			lastChange = changedAt
		}
	}
	return lastChange
}

// isDiskUsageUneven reports whether the standard deviation of the brokers' disk usage, divided by the mean, exceeds
// placement.DefaultDeviation. For example, two brokers at 45% and 55% give 5/50 = 0.1. Cordoned brokers do not count. It
// returns false if the disk usage of any other broker is unknown.
func (d *decider) isDiskUsageUneven() bool {
	var brokerCount, sum, sumOfSquares float64
	cordonedByUser, _ := nodepool.ParseBrokerList(d.in.Kafka.Annotations[apiv1.AnnotationCordon])
	for _, id := range d.in.Staying {
		if cordoned, _ := d.in.Observed.Cordoned(id); cordoned || cordonedByUser.Contains(id) {
			continue
		}
		dirs, _ := d.in.Observed.LogDirs[id].Get()
		usage, known := diskUsage(dirs)
		if !known {
			return false
		}
		brokerCount++
		sum += usage
		sumOfSquares += usage * usage
	}
	mean := sum / brokerCount
	return brokerCount > 1 && mean > 0 && math.Sqrt(max(sumOfSquares/brokerCount-mean*mean, 0))/mean > placement.DefaultDeviation
}

// diskUsage returns the fraction of the capacity of a broker's log directories that is in use.
func diskUsage(dirs []observed.LogDir) (usedFraction float64, known bool) {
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

// continueBalancing decides what happens to the existing KafkaRebalance of the imbalance mode. That rebalance is stopped as
// soon as brokers have to be emptied or filled.
func (d *decider) continueBalancing(r *apiv1.KafkaRebalance) {
	d.statusState = statusStateForMode(apiv1.ModeImbalance)
	why := d.whyUnusable(r, apiv1.ModeImbalance)
	if d.nextStep.Mode != "" {
		why = cmp.Or(why, "brokers are being added or removed first")
	}
	switch {
	case why != "":
		d.deleteRebalance(r, Stopped, why)
	case isStoppedByUser(r):
		d.handleStoppedByUser(r)
	case stateOf(r) == apiv1.RebalanceReady:
		d.deleteRebalance(r, Finished, "")
	case stateOf(r) == apiv1.RebalanceNotReady:
		d.deleteRebalance(r, Failed,
			"KafkaRebalance "+r.Name+" could not balance the brokers: "+cmp.Or(stateMessage(r), "it gives no reason"))
	case d.wouldStartOutsideWindow(r):
		d.deleteRebalance(r, Stopped, "the maintenance window closed before the rebalance could start")
	default:
		d.reportProgress(r)
	}
}

// rebalanceStopTimeout is how long the removal of brokers waits for a rebalance to end.
const rebalanceStopTimeout = 2 * time.Minute

// whyRemovalWaits says why leaving brokers must not be removed yet, or returns an empty string. They must stay while a
// rebalance may still move replicas onto them: an add-brokers rebalance for these same brokers, or any rebalance that was
// planned before the scale-down. Such a rebalance is already being stopped or planned again, so the wait is limited to
// rebalanceStopTimeout.
func (d *decider) whyRemovalWaits(rebalances ...*apiv1.KafkaRebalance) string {
	for _, r := range rebalances {
		if r == nil || !mayMoveReplicasTo(r, d.in.ScaleDown.Cordon) {
			continue
		}
		if d.Memory.removalDelayedSince.IsZero() {
			d.Memory.removalDelayedSince = d.in.Observed.At
		}
		if d.in.Observed.At.Sub(d.Memory.removalDelayedSince) < rebalanceStopTimeout {
			return "KafkaRebalance " + r.Name + " may still move replicas to them"
		}
		return ""
	}
	d.Memory.removalDelayedSince = time.Time{}
	return ""
}

// mayMoveReplicasTo reports whether a KafkaRebalance may still put replicas on one of the leaving brokers.
func mayMoveReplicasTo(r *apiv1.KafkaRebalance, leaving []int32) bool {
	brokers := brokerIDs(r.Spec.Brokers)
	isBeingDeleted := r.DeletionTimestamp != nil
	switch {
	case isBeingDeleted && !slices.Contains(r.Finalizers, apiv1.FinalizerRebalance):
		return false
	case !isBeingDeleted && !slices.Contains(activeStates, r.State()):
		return false
	case r.Spec.Mode == apiv1.ModeRemoveBrokers:
		// The plan avoids the brokers in spec.brokers, but may put replicas on any other leaving broker. If a change is still
		// unprocessed, the plan may have been made for an older spec.brokers.
		return len(brokerids.Without(leaving, brokers)) > 0 || len(leaving) > 0 && hasUnprocessedChange(r)
	case r.Spec.Mode == apiv1.ModeAddBrokers:
		return len(brokerids.Intersection(brokers, leaving)) > 0
	}
	return len(leaving) > 0
}

// handleMissingReconciler is called when the operator runs without its Kubernetes controller for KafkaRebalances. A new
// KafkaRebalance would wait forever, so it warns instead of creating one. It deletes the KafkaRebalances that have not
// started, and leaves one that is in progress to the controller that started it.
func (d *decider) handleMissingReconciler(rebalances ...*apiv1.KafkaRebalance) {
	d.statusState = apiv1.AutoRebalanceIdle
	for _, r := range rebalances {
		if r != nil && slices.Contains(r.Finalizers, apiv1.FinalizerAutoRebalance) && !slices.Contains(r.Finalizers, apiv1.FinalizerRebalance) {
			d.deleteRebalance(r, "", "")
			break
		}
	}
	mode := d.nextStep.Mode
	brokers := d.nextStep.Brokers
	if len(brokers) == 0 {
		return
	}
	d.Warning = Warning{ReasonRebalanceControllerDisabled,
		fmt.Sprintf("%s cannot be %s: Sluice runs without its \"rebalance\" controller, which moves replicas. "+
			"Add it to the list \"controllers\" in the Helm chart's values. If you always move replicas yourself, annotate the Kafka with %s: none. To move them now, run: %s",
			describeBrokers(brokers), modeVerbPastTense(mode), apiv1.AnnotationAutoRebalance,
			words.Command("sluice", "rebalance", d.in.Kafka.Name, "-n", d.in.Kafka.Namespace, "--"+mode, JoinIDs(brokers)))}
}
