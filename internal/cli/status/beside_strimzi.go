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

// This file covers Kafka clusters whose pods Strimzi runs, while Sluice only moves their replicas. Sluice then empties or fills
// brokers when a node pool is scaled, and runs the rebalances that users request with an annotation on the Kafka. Sluice's
// operator keeps the state of that work in a ConfigMap. A "record" is the parsed content of that ConfigMap.

// addScaling adds the current scaling or requested rebalance to r, the cluster's section of the report: to r.Moving if replicas
// are being moved, and to r.Waiting if the work is blocked, has not started yet, or needs the user.
func (c *cluster) addScaling(r *ClusterReport) {
	name := strimziscaling.ConfigMapName(c.name)
	record, err := strimziscaling.ParseRecord(c.configMapData(name))
	item := Item{Reason: cmp.Or(record.Reason, record.State), Message: record.Message, Since: record.Since}
	switch blocker := c.Blocker(moves.Scaling); {
	case err != nil:
		r.Waiting = append(r.Waiting, unreadableConfigMapItem(name, err))
	case record.Running() || record.Operation.Mode != "":
		subject := record.Request.String()
		if record.Operation.Mode != "" {
			subject = record.Operation.String()
		}
		item.Message = subject + ": " + strings.TrimPrefix(item.Message, subject+": ")
		r.Moving = append(r.Moving, withProgress(item, c.configMapData(name)))
	case blocker.Cause == moves.NotEnabled, blocker.Cause == moves.ReconciliationPaused, blocker.Cause == moves.ClusterNotStarted:
		// The conditions of the Kafka already report these cases: the feature is off, the Kafka is paused, or the cluster has not
		// started yet.
	case blocker.Blocks():
		if record.State != strimziscaling.Paused {
			item = Item{Reason: strimziscaling.Paused}
		}
		item.Message = c.describePendingScaling(record) + blocker.MessageWithEffect("no replica is moved")
		item.Next = c.stepsToResumeMoves(blocker)
		r.Waiting = append(r.Waiting, item)
	case c.hasUnhandledScaling(record):
		r.Waiting = append(r.Waiting,
			Item{Reason: "Pending", Message: c.describePendingScaling(record) + "the operator has not started on this yet"})
	// There is no record yet, or no work is left.
	case record.State == "", record.State == string(apiv1.RebalanceReady),
		record.State == strimziscaling.Idle && c.describePendingScaling(record) == "":
	default:
		switch record.State {
		case strimziscaling.CannotConnect:
			item.Message = c.describePendingScaling(record) + item.Message
		case string(apiv1.RebalanceProposalReady):
			item.Message = record.Request.String() + ": " + awaitsApprovalPrefix + record.Request.Message
		case string(apiv1.RebalanceNotReady):
			item.Message = record.Request.String() + " has failed: " + item.Message
		}
		c.addSteps(&item, c.stepsForScaling(record)...)
		r.Waiting = append(r.Waiting, item)
	}
}

// hasUnhandledScaling reports whether a node pool was scaled after the operator last wrote its record. Work is then pending,
// although the record says idle or ready.
//
// record.KnownBrokers lists the brokers that already have their share of the replicas. Comparing it with the node pools shows both
// cases:
//   - Scale-up: a broker of a node pool is missing from the list.
//   - Scale-down: a leaving broker is still in the list. The operator removes a leaving broker from the list as soon as it sees
//     the scale-down, unless the automatic emptying of brokers is turned off.
func (c *cluster) hasUnhandledScaling(record strimziscaling.Record) bool {
	scaling := c.StrimziScaling(record.KnownBrokers)
	isIdleOrReady := record.State == strimziscaling.Idle || record.State == string(apiv1.RebalanceReady)
	// scaling.Leaving has the IDs of the brokers that are being removed, and scaling.AwaitingReplicas those of the new brokers.
	// IsModeOff tells whether automatic rebalancing is turned off for a mode.
	hasUnhandledScaleDown := !scaling.IsModeOff(apiv1.ModeRemoveBrokers) && len(brokerids.Intersection(scaling.Leaving, record.KnownBrokers)) > 0
	return isIdleOrReady && (len(scaling.AwaitingReplicas) > 0 || hasUnhandledScaleDown)
}

// describePendingScaling names the brokers that the node pools are removing or adding, as a prefix for a message. It returns an
// empty string if no node pool is being scaled.
func (c *cluster) describePendingScaling(record strimziscaling.Record) string {
	switch scaling := c.StrimziScaling(record.KnownBrokers); {
	case len(scaling.Leaving) > 0:
		return autorebalance.Operation{Mode: apiv1.ModeRemoveBrokers, Brokers: scaling.Leaving}.String() + ": "
	case len(scaling.AwaitingReplicas) > 0:
		return autorebalance.Operation{Mode: apiv1.ModeAddBrokers, Brokers: scaling.AwaitingReplicas}.String() + ": "
	}
	return ""
}

// stepsForScaling returns the steps that the user can take when a scaling or a requested rebalance is not progressing.
func (c *cluster) stepsForScaling(record strimziscaling.Record) []Step {
	switch {
	case record.State == strimziscaling.CannotConnect:
		return []Step{c.stepToRepairConnection()}
	case record.Reason == autorebalance.ReasonFailed:
		return c.stepsToCancelScaleDown()
	// The scale-down is on hold, because the user has chosen to empty the brokers by hand.
	case record.Reason == strimziscaling.ReasonHeld:
		modes := apiv1.ModeRemoveBrokers
		if autorebalance.Enabled(c.Kafka, apiv1.ModeAddBrokers) {
			modes = apiv1.ModeAddBrokers + "," + modes
		}
		return []Step{c.stepToAnnotateKafka("To have Sluice empty the brokers:", apiv1.AnnotationAutoRebalance+"="+modes, "--overwrite")}
	case record.State == string(apiv1.RebalanceProposalReady):
		return []Step{
			c.step("Read the proposal:", "get", "configmap", strimziscaling.ConfigMapName(c.name), "-o", "jsonpath={.data.proposal}"),
			c.stepToAnnotateKafka("Approve it:", apiv1.AnnotationRebalanceApprove+"="+record.Request.ID, "--overwrite"),
		}
	case record.State == string(apiv1.RebalanceNotReady):
		mode, _, _ := strings.Cut(record.Request.Text, "@")
		return c.stepsToRequestRebalance("When the cause is fixed, ask for a new proposal:", mode)
	case record.State == strimziscaling.Waiting:
		scaling := c.StrimziScaling(record.KnownBrokers)
		for _, id := range slices.Concat(scaling.AwaitingReplicas, scaling.Staying, scaling.Leaving) {
			if _, pod := c.findBroker([]int32{id}); c.pods.isDownOrMissing(pod) {
				return c.stepsToDescribePods("If this lasts, check why the broker's pod is not ready:", pod)
			}
		}
	}
	return nil
}

// stepToRepairConnection returns the next step for when Sluice cannot connect to Kafka. It only suggests a KafkaUser with "sluice" in
// its name, because any other KafkaUser is the identity of another application.
func (c *cluster) stepToRepairConnection() Step {
	secret := c.Kafka.Annotations[apiv1.AnnotationTopicsCredentials]
	sluiceUserIndex := slices.IndexFunc(c.kafkaUserNames, func(name string) bool { return strings.Contains(name, "sluice") })
	needsAuthentication := slices.ContainsFunc(c.Kafka.Spec.Kafka.Listeners,
		func(l apiv1.KafkaListener) bool { return l.Authentication != nil })
	clusterSelector := apiv1.LabelCluster + "=" + c.name
	switch {
	case !needsAuthentication || !conditions.Ready(c.Kafka.Status.Conditions):
		return c.step("Check that the brokers run:", "get", "pods", "", "-l", clusterSelector)
	case slices.Contains(c.kafkaUserNames, secret):
		return c.step("Check the state and the ACLs of Sluice's user:", "describe", "kafkauser", secret)
	case sluiceUserIndex >= 0:
		return c.stepToAnnotateKafka("To connect as the KafkaUser "+c.kafkaUserNames[sluiceUserIndex]+":",
			apiv1.AnnotationTopicsCredentials+"="+c.kafkaUserNames[sluiceUserIndex], "--overwrite")
	}
	return c.step("Create a KafkaUser named sluice as in examples/beside-strimzi.yaml, unless one of these is meant for Sluice:",
		"get", "kafkausers", "", "-l", clusterSelector)
}

// stepsToRequestRebalance returns a suggested kubectl command that requests a rebalance in the given mode, by annotating the Kafka. It
// returns nothing while an earlier request is still open, because a new request would stop the earlier one.
func (c *cluster) stepsToRequestRebalance(advice, mode string) []Step {
	record, _ := strimziscaling.ParseRecord(c.configMapData(strimziscaling.ConfigMapName(c.name)))
	if record.Request.HasPlan() || record.Request.State == apiv1.RebalancePendingProposal {
		return nil
	}
	if c.Kafka.Annotations[apiv1.AnnotationRebalanceRequest] == mode {
		mode += "@again" // the operator sees a new request only if the annotation's value changes
	}
	return []Step{c.stepToAnnotateKafka(advice, apiv1.AnnotationRebalanceRequest+"="+mode, "--overwrite")}
}
