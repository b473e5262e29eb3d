package status

import (
	"cmp"
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/conditions"
	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/strimziscaling"
)

// addScaling adds to the report what Sluice is doing for a cluster that Strimzi runs: emptying or filling brokers after a node
// pool was scaled, or running a rebalance that a user has requested with an annotation on the Kafka. The operator keeps the state
// of that work in a ConfigMap, whose parsed content is called the record.
func (c *cluster) addScaling(r *Cluster) {
	name := strimziscaling.ConfigMapName(c.name)
	record, err := strimziscaling.ParseRecord(c.data(name))
	item := Item{Reason: cmp.Or(record.Reason, record.State), Message: record.Message, Since: record.Since}
	switch blocker := c.Blocker(moves.Scaling); {
	case err != nil:
		r.Waiting = append(r.Waiting, unreadable(name, err))
	case record.Running() || record.Operation.Mode != "":
		subject := record.Request.String()
		if record.Operation.Mode != "" {
			subject = record.Operation.String()
		}
		item.Message = subject + ": " + strings.TrimPrefix(item.Message, subject+": ")
		r.Moving = append(r.Moving, withProgress(item, c.data(name)))
	case blocker.Cause == moves.NotEnabled, blocker.Cause == moves.ReconciliationPaused, blocker.Cause == moves.NotStarted:
		// The conditions of the Kafka already report these cases.
	case blocker.Blocks():
		if record.State != strimziscaling.Paused {
			item = Item{Reason: strimziscaling.Paused}
		}
		item.Message = c.describePending(record) + blocker.Explain("no replica is moved")
		item.Next = c.resumeMoves(blocker)
		r.Waiting = append(r.Waiting, item)
	case c.isAheadOf(record):
		r.Waiting = append(r.Waiting, Item{Reason: "Pending", Message: c.describePending(record) + "the operator has not started on this yet"})
	case record.State == "", record.State == string(apiv1.RebalanceReady), record.State == strimziscaling.Idle && c.describePending(record) == "":
	default:
		switch record.State {
		case strimziscaling.CannotConnect:
			item.Message = c.describePending(record) + item.Message
		case string(apiv1.RebalanceProposalReady):
			item.Message = record.Request.String() + ": " + awaitsApproval + record.Request.Message
		case string(apiv1.RebalanceNotReady):
			item.Message = record.Request.String() + " has failed: " + item.Message
		}
		c.suggest(&item, c.nextForScaling(record)...)
		r.Waiting = append(r.Waiting, item)
	}
}

// isAheadOf reports whether the node pools were scaled after the operator last wrote its record, so that work is pending although
// the record says idle or ready.
//
// record.Known lists the brokers that the operator has already filled with replicas. A broker outside that list is a scale-up
// that the operator has not handled yet. A leaving broker that is still in the list is a scale-down that it has not seen yet,
// because it removes such brokers from the list at once, unless emptying brokers is turned off.
func (c *cluster) isAheadOf(record strimziscaling.Record) bool {
	pools := c.StrimziScaling(record.Known)
	isAtRest := record.State == strimziscaling.Idle || record.State == string(apiv1.RebalanceReady)
	isToBeEmptied := !pools.IsOff(apiv1.ModeRemoveBrokers) && len(brokerids.Both(pools.Leaving, record.Known)) > 0
	return isAtRest && (len(pools.Gained) > 0 || isToBeEmptied)
}

// describePending returns a message prefix that names the scaling that the node pools request, or an empty string if there is
// none.
func (c *cluster) describePending(record strimziscaling.Record) string {
	switch pools := c.StrimziScaling(record.Known); {
	case len(pools.Leaving) > 0:
		return autorebalance.Operation{Mode: apiv1.ModeRemoveBrokers, Brokers: pools.Leaving}.String() + ": "
	case len(pools.Gained) > 0:
		return autorebalance.Operation{Mode: apiv1.ModeAddBrokers, Brokers: pools.Gained}.String() + ": "
	}
	return ""
}

// nextForScaling returns the steps that the user can take when a scaling or a requested rebalance is not progressing.
func (c *cluster) nextForScaling(record strimziscaling.Record) []Step {
	switch {
	case record.State == strimziscaling.CannotConnect:
		return []Step{c.repairConnection()}
	case record.Reason == autorebalance.ReasonFailed:
		return c.cancelScaleDown()
	case record.Reason == strimziscaling.ReasonHeld:
		modes := apiv1.ModeRemoveBrokers
		if autorebalance.Enabled(c.Kafka, apiv1.ModeAddBrokers) {
			modes = apiv1.ModeAddBrokers + "," + modes
		}
		return []Step{c.annotate("To have Sluice empty the brokers:", apiv1.AnnotationAutoRebalance+"="+modes, "--overwrite")}
	case record.State == string(apiv1.RebalanceProposalReady):
		return []Step{
			c.step("Read the proposal:", "get", "configmap", strimziscaling.ConfigMapName(c.name), "-o", "jsonpath={.data.proposal}"),
			c.annotate("Approve it:", apiv1.AnnotationRebalanceApprove+"="+record.Request.ID, "--overwrite"),
		}
	case record.State == string(apiv1.RebalanceNotReady):
		mode, _, _ := strings.Cut(record.Request.Text, "@")
		return c.requestUnlessBusy("When the cause is fixed, ask for a new proposal:", mode)
	}
	return nil
}

// repairConnection returns the next step for when Sluice cannot connect to Kafka. It only suggests a KafkaUser with "sluice" in
// its name, because any other KafkaUser is the identity of another application.
func (c *cluster) repairConnection() Step {
	secret := c.Kafka.Annotations[apiv1.AnnotationTopicsCredentials]
	own := slices.IndexFunc(c.users, func(name string) bool { return strings.Contains(name, "sluice") })
	authenticates := slices.ContainsFunc(c.Kafka.Spec.Kafka.Listeners, func(l apiv1.KafkaListener) bool { return l.Authentication != nil })
	ofCluster := apiv1.LabelCluster + "=" + c.name
	switch {
	case !authenticates || !conditions.Ready(c.Kafka.Status.Conditions):
		return c.step("Check that the brokers run:", "get", "pods", "", "-l", ofCluster)
	case slices.Contains(c.users, secret):
		return c.step("Check the state and the ACLs of Sluice's user:", "describe", "kafkauser", secret)
	case own >= 0:
		return c.annotate("To connect as the KafkaUser "+c.users[own]+":", apiv1.AnnotationTopicsCredentials+"="+c.users[own], "--overwrite")
	}
	return c.step("Create a KafkaUser named sluice as in examples/beside-strimzi.yaml, unless one of these is meant for Sluice:", "get", "kafkausers", "", "-l", ofCluster)
}

// requestUnlessBusy returns a suggested kubectl command that requests a rebalance in the given mode, by annotating the Kafka. It
// returns nothing while an earlier request is still open, because a new request would stop the earlier one.
func (c *cluster) requestUnlessBusy(advice, mode string) []Step {
	record, _ := strimziscaling.ParseRecord(c.data(strimziscaling.ConfigMapName(c.name)))
	if record.Request.HasPlan() || record.Request.State == apiv1.RebalancePendingProposal {
		return nil
	}
	if c.Kafka.Annotations[apiv1.AnnotationRebalanceRequest] == mode {
		mode += "@again" // the operator sees a new request only if the annotation's value changes
	}
	return []Step{c.annotate(advice, apiv1.AnnotationRebalanceRequest+"="+mode, "--overwrite")}
}
