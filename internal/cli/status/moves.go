package status

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/conditions"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/leadership"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file reports on operations that move replicas or partition leaders. An operation that is making progress goes into the
// section Moving of the report, and an operation that is blocked or needs the user goes into the section Waiting.

// addRebalances adds to the report the KafkaRebalances that have not succeeded yet, whether Sluice or Strimzi executes them.
func (c *cluster) addRebalances(r *ClusterReport) {
	for _, rebalance := range c.rebalances {
		object := apiv1.KindKafkaRebalance + "/" + rebalance.Name
		item := itemFromCondition(conditions.Find(rebalance.Status.Conditions, string(rebalance.State())))
		if item.Reason == "" {
			item = Item{Reason: "Pending", Message: "no operator has picked it up yet", Since: rebalance.CreationTimestamp.UTC()}
		}
		item.Object = object
		switch rebalance.State() {
		case apiv1.RebalanceReady:
		case apiv1.RebalanceRebalancing:
			if item.Reason != string(apiv1.RebalanceRebalancing) { // any other reason means that the rebalance is blocked
				r.Waiting = append(r.Waiting, item)
			} else {
				r.Moving = append(r.Moving, withProgress(item, c.configMapData(rebalance.Name)))
			}
		case apiv1.RebalanceProposalReady:
			if item.Message = awaitsApprovalPrefix + item.Message; kafkarebalance.IsApproved(rebalance) {
				item.Message = "the proposal is approved, but has not started yet"
			}
			fallthrough
		default:
			c.addSteps(&item, c.stepsForRebalance(rebalance)...)
			r.Waiting = append(r.Waiting, item)
		}
		for _, condition := range rebalance.Status.Conditions {
			if condition.Type == apiv1.ConditionWarning && rebalance.State() != apiv1.RebalanceReady {
				warning := itemFromCondition(condition)
				warning.Object = object
				r.Warnings = append(r.Warnings, warning)
			}
		}
	}
}

const awaitsApprovalPrefix = "the proposal waits for your approval. "

// stepsForRebalance returns the commands that get a waiting KafkaRebalance going, or nil if the user need not do anything.
func (c *cluster) stepsForRebalance(r *apiv1.KafkaRebalance) []Step {
	annotate := func(advice string, args ...string) Step {
		return c.step(advice, "annotate", "kafkarebalance", r.Name, args...)
	}
	refresh := []string{apiv1.AnnotationRebalance + "=" + apiv1.RebalanceRefresh, "--overwrite"}
	switch {
	case apiv1.Paused(r):
		return []Step{annotate("To continue:", apiv1.AnnotationPauseReconciliation+"-")}
	case r.State() == apiv1.RebalanceProposalReady && !kafkarebalance.IsApproved(r):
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

// withProgress adds the percentage and the remaining time of a rebalance to an item. data is the content of the ConfigMap in
// which the operator publishes that progress.
//
// Sluice's conditions already have these figures in their message. Strimzi's conditions have no message, so the item's message
// is just a copy of its reason. In that case, the figures are also appended to the message.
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

// addDemotionAndLeaderBalancing adds to the report the state of broker demotions, which move all leaders off a broker, and of
// automatic leader balancing. The operator records both in a ConfigMap.
func (c *cluster) addDemotionAndLeaderBalancing(r *ClusterReport) {
	name := leadership.ConfigMapName(c.name)
	record, err := leadership.ParseRecord(c.configMapData(name))
	if err != nil {
		r.Waiting = append(r.Waiting, unreadableConfigMapItem(name, err))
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
			// Ask what keeps Sluice from changing leaders, such as a pause annotation. Blocker applies the same rules to
			// demotions and to leader balancing, so moves.Demotion is the right argument for either item.
			item.Next = c.stepsToResumeMoves(c.Blocker(moves.Demotion))
			r.Waiting = append(r.Waiting, item)
		case leadership.Demoted:
			c.addSteps(&item, c.stepToAnnotateKafka("After the maintenance, give the leaders back:", apiv1.AnnotationDemote+"-"))
			r.Warnings = append(r.Warnings, item)
		default:
			r.Warnings = append(r.Warnings, item)
		}
	}
}

func unreadableConfigMapItem(configMap string, err error) Item {
	return Item{Reason: kafkarebalance.ReasonProposalUnreadable, Object: "ConfigMap/" + configMap, Message: err.Error(),
		Next: []Step{{Advice: "Use the version of Sluice that wrote the ConfigMap. If it was edited by hand, undo that edit."}}}
}

// stepsToResumeMoves returns the command that removes the pause annotation from the Kafka. It returns nil if b, the reason why
// nothing may be moved, is something other than that annotation.
func (c *cluster) stepsToResumeMoves(b moves.Blocker) []Step {
	if b.Cause != moves.MovesPaused {
		return nil
	}
	return []Step{c.stepToAnnotateKafka("To continue:", apiv1.AnnotationPauseRebalance+"-")}
}

// stepsToCancelScaleDown returns suggested kubectl commands that undo a pending scale-down, by setting the replicas of each shrinking
// node pool back to its current number of nodes.
func (c *cluster) stepsToCancelScaleDown() (steps []Step) {
	for _, p := range c.Pools {
		if size := int64(len(p.Status.NodeIDs)); ptr.Deref(p.Spec.Replicas, size) < size {
			steps = append(steps, c.step("Sluice keeps trying to empty the brokers. To keep the brokers instead:", "scale", "kafkanodepool", p.Name, fmt.Sprint("--replicas=", size)))
		}
	}
	return steps
}

// sluiceStep returns a step that runs a command of Sluice on this Kafka.
func (c *cluster) sluiceStep(advice, command string, flags ...string) Step {
	args := slices.Concat(c.connection.Program, []string{command, c.name, "-n", c.namespace}, c.connection.Args, flags)
	return Step{Advice: advice, Command: words.Command(args...), args: args}
}

// suggestedRebalance matches the command at the end of a message of the operator, also in the form of version 0.5.0.
var suggestedRebalance = regexp.MustCompile(`: sluice rebalance .* (--(?:add|remove)-brokers) ([\d,]+)$`)

// completeSuggestedRebalances moves such commands into steps, and adds the user's context, which the operator does not know.
func (c *cluster) completeSuggestedRebalances(items []Item) {
	for i, item := range items {
		if match := suggestedRebalance.FindStringSubmatch(item.Message); match != nil {
			items[i].Message = strings.TrimSuffix(item.Message, match[0]) + " sluice rebalance"
			items[i].Next = append(items[i].Next, c.sluiceStep("To move the replicas yourself:", "rebalance", match[1:]...))
		}
	}
}
