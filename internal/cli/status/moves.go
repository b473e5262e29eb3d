package status

import (
	"fmt"
	"strconv"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/leadership"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
)

// addRebalances adds to the report the KafkaRebalances that have not succeeded yet, whether Sluice or Strimzi executes them.
func (c *cluster) addRebalances(r *Cluster) {
	for _, one := range c.rebalances {
		object := apiv1.KindKafkaRebalance + "/" + one.Name
		item := itemOf(findCondition(one.Status.Conditions, string(one.State())))
		if item.Reason == "" {
			item = Item{Reason: "Pending", Message: "no operator has picked it up yet", Since: one.CreationTimestamp.UTC()}
		}
		item.Object = object
		switch one.State() {
		case apiv1.RebalanceReady:
		case apiv1.RebalanceRebalancing:
			if item.Reason != string(apiv1.RebalanceRebalancing) { // any other reason means that the rebalance is blocked
				r.Waiting = append(r.Waiting, item)
			} else {
				r.Moving = append(r.Moving, withProgress(item, c.data(one.Name)))
			}
		case apiv1.RebalanceProposalReady:
			if item.Message = awaitsApproval + item.Message; isApproved(one) {
				item.Message = "the proposal is approved, but has not started yet"
			}
			fallthrough
		default:
			c.suggest(&item, c.nextForRebalance(one)...)
			r.Waiting = append(r.Waiting, item)
		}
		for _, condition := range one.Status.Conditions {
			if condition.Type == apiv1.ConditionWarning && one.State() != apiv1.RebalanceReady {
				warning := itemOf(condition)
				warning.Object = object
				r.Warnings = append(r.Warnings, warning)
			}
		}
	}
}

const awaitsApproval = "the proposal waits for your approval. "

func isApproved(r *apiv1.KafkaRebalance) bool {
	return r.Annotations[apiv1.AnnotationRebalanceAutoApproval] == "true" || r.Annotations[apiv1.AnnotationRebalance] == apiv1.RebalanceApprove
}

func (c *cluster) nextForRebalance(r *apiv1.KafkaRebalance) []Step {
	annotate := func(advice string, args ...string) Step {
		return c.step(advice, "annotate", "kafkarebalance", r.Name, args...)
	}
	refresh := []string{apiv1.AnnotationRebalance + "=" + apiv1.RebalanceRefresh, "--overwrite"}
	switch {
	case apiv1.Paused(r):
		return []Step{annotate("To continue:", apiv1.AnnotationPauseReconciliation+"-")}
	case r.State() == apiv1.RebalanceProposalReady && !isApproved(r):
		return []Step{
			c.step("Read the proposal:", "describe", "kafkarebalance", r.Name),
			annotate("Approve it:", apiv1.AnnotationRebalance+"="+apiv1.RebalanceApprove, "--overwrite"),
		}
	case r.State() == apiv1.RebalanceStopped:
		return []Step{annotate("It was stopped. To plan what is left:", refresh...)}
	case r.State() == apiv1.RebalanceNotReady && metav1.GetControllerOf(r) == nil: // automatic rebalances retry by themselves
		return []Step{annotate("When the cause is fixed, ask for a new proposal:", refresh...)}
	}
	return nil
}

// withProgress adds the percentage and the remaining time to an item. data is the content of the ConfigMap in which the operator
// publishes the progress of a rebalance. Sluice also puts these figures into the condition's message, but Strimzi writes no
// message. So if the item's message is just its reason, the figures are appended to the message too.
func withProgress(item Item, data map[string]string) Item {
	var figures string
	if percent, err := strconv.Atoi(data[kafkarebalance.KeyPercent]); err == nil {
		item.Percent = &percent
		figures += fmt.Sprintf(", %d%% copied", percent)
	}
	if minutes, err := strconv.Atoi(data[kafkarebalance.KeyMinutes]); err == nil {
		item.MinutesLeft = &minutes
		figures += fmt.Sprintf(", about %dm left", minutes)
	}
	if item.Message == item.Reason {
		item.Message += figures
	}
	return item
}

// addLeaders adds to the report the state of broker demotions, which move all leaders off a broker, and of automatic leader
// balancing. The operator records both in a ConfigMap.
func (c *cluster) addLeaders(r *Cluster) {
	name := leadership.ConfigMapName(c.name)
	record, err := leadership.ParseRecord(c.data(name))
	if err != nil {
		r.Waiting = append(r.Waiting, unreadable(name, err))
	}
	for _, item := range []Item{
		{Reason: string(record.Demotion.State), Message: "Demotion: " + record.Demotion.Message, Since: record.DemotionSince},
		{Reason: string(record.Balance.State), Message: "Leader balancing: " + record.Balance.Message, Since: record.BalanceSince},
	} {
		switch leadership.State(item.Reason) {
		case "", leadership.Watching:
		case leadership.ChangingLeaders:
			r.Moving = append(r.Moving, item)
		case leadership.Waiting, leadership.Incomplete, leadership.Uneven:
			item.Next = c.resumeMoves(c.Blocker(moves.Demotion))
			r.Waiting = append(r.Waiting, item)
		case leadership.Demoted:
			c.suggest(&item, c.annotate("After the maintenance, give the leaders back:", apiv1.AnnotationDemote+"-"))
			r.Warnings = append(r.Warnings, item)
		default:
			r.Warnings = append(r.Warnings, item)
		}
	}
}

func unreadable(configMap string, err error) Item {
	return Item{Reason: kafkarebalance.ReasonRecordUnreadable, Object: "ConfigMap/" + configMap, Message: err.Error(),
		Next: []Step{{Advice: "Use the version of Sluice that wrote it, or correct the value."}}}
}

// resumeMoves returns the step that removes the pause annotation from the Kafka, if that annotation is what blocks the moves.
func (c *cluster) resumeMoves(b moves.Blocker) []Step {
	if b.Cause != moves.MovesPaused {
		return nil
	}
	return []Step{c.annotate("To continue:", apiv1.AnnotationPauseRebalance+"-")}
}

// cancelScaleDown returns suggested kubectl commands that undo a pending scale-down, by setting the replicas of each shrinking
// node pool back to its current number of nodes.
func (c *cluster) cancelScaleDown() (steps []Step) {
	for _, p := range c.Pools {
		if size := int64(len(p.Status.NodeIDs)); ptr.Deref(p.Spec.Replicas, size) < size {
			steps = append(steps, c.step("Sluice tries again by itself. To keep the brokers instead:", "scale", "kafkanodepool", p.Name, fmt.Sprint("--replicas=", size)))
		}
	}
	return steps
}
