package status

import (
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/conditions"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// report builds the section of `sluice status` for one Kafka cluster. c holds the objects that were read from Kubernetes, and
// each add method appends its findings to the result, r.
func (c *cluster) report() ClusterReport {
	r := ClusterReport{Namespace: c.namespace, Name: c.name, Health: c.health(), hasNoKafka: c.hasNoKafka()}
	c.addRebalances(&r)
	if c.Kafka != nil {
		r.RunBy = c.runBy()
		r.Ready, r.KafkaStatusIsStale = c.isReady(), c.isKafkaStatusStale()
		c.addPodDownCauses(&r)
		c.addFeatures(&r)
		c.addScaling(&r)
		c.addDemotionAndLeaderBalancing(&r)
		c.addConditions(&r)
		c.addMismatches(&r)
	}
	c.addPoolsWithoutKafka(&r)
	c.addDeletions(&r)
	c.addTopics(&r)
	c.completeSuggestedRebalances(r.Waiting)
	c.completeSuggestedRebalances(r.Warnings)
	// RebalanceOwner is the operator that moves the replicas, which need not be the operator that runs the pods (runBy). With
	// SluiceBesideStrimzi, Strimzi runs the pods, and Sluice moves the replicas.
	if c.isOperatorDown() && c.Kafka != nil && c.RebalanceOwner() != moves.Strimzi && !c.StrimziRunsCruiseControl() {
		// Kafka finishes the reassignments in flight, but without the operator nothing starts further moves or updates the
		// progress.
		for _, item := range r.Moving {
			r.Waiting = append(r.Waiting, Item{Reason: "OperatorDown", Object: item.Object, Message: "The moves continue when the operator runs. Its last report: " + item.Message})
		}
		r.Moving = nil
	}
	return r
}

func (c *cluster) isReady() bool {
	return conditions.Ready(c.Kafka.Status.Conditions) && c.Kafka.Status.ObservedGeneration >= c.Kafka.Generation
}

// isKafkaStatusStale reports whether the status of the Kafka may be outdated: Sluice is responsible for running the Kafka, but
// the operator is down, or its cluster controller is disabled for this namespace.
func (c *cluster) isKafkaStatusStale() bool {
	return c.runBy() == runBySluice && (c.isOperatorDown() || c.lacksController(clusterController))
}

func (c *cluster) isOperatorDown() bool {
	return c.noOperator || c.operator != nil && c.operator.state() == Down
}

// runBy returns which operator runs the Kafka's pods: Strimzi, Sluice or nobody.
func (c *cluster) runBy() string {
	switch {
	case len(c.PodSets) > 0:
		return runByStrimzi
	case c.Kafka.HandedOver(): // handed over to Sluice, with the annotation sluice.dev/managed
		return runBySluice
	// Assume that Strimzi runs a Kafka that has a status but was not handed over to Sluice, if there is a reason why no
	// StrimziPodSets were found: either listing them failed (c.ObservedAt is zero), or the cluster is so new (it has no
	// cluster ID) that they may not exist yet.
	case len(c.Kafka.Status.Conditions) > 0 && (c.ObservedAt.IsZero() || c.Kafka.Status.ClusterID == ""):
		return runByStrimzi
	}
	return runByNobody
}

// The names of the controllers, as written in the Helm chart's values.
const (
	topicController     = "topic"
	clusterController   = "cluster"
	rebalanceController = "rebalance"
)

// lacksController reports whether it is certain that one of the Sluice operator's controllers, such as topicController, does not
// run for this cluster.
func (c *cluster) lacksController(controller string) bool {
	if c.operator == nil {
		return c.noOperator
	}
	return !slices.Contains(c.operator.listFlag("controllers"), controller) ||
		controller == clusterController && !c.operator.flagIncludesNamespace("cluster-namespaces", c.namespace)
}

func (c *cluster) topicOperator() effective.Operator {
	return effective.OperatorOf(c.Kafka, c.runBy() == runByStrimzi)
}

// addFeatures lists the features of Sluice that are active for the Kafka, and warns about each requested feature whose controller
// is disabled.
func (c *cluster) addFeatures(r *ClusterReport) {
	if c.operator != nil && c.operator.webhooksCover(c.namespaceObject) {
		r.Features = append(r.Features, "admission")
	}
	movesReplicas := r.RunBy == runBySluice || c.RebalanceOwner() == moves.SluiceBesideStrimzi && !c.UsesCruiseControl()
	for _, f := range []struct {
		name, controller string
		isRequested      bool
	}{
		{"brokers", clusterController, r.RunBy == runBySluice},
		{"topics", topicController, c.topicOperator() == effective.Sluice},
		{"rebalancing", rebalanceController, movesReplicas},
		{"traffic", rebalanceController, c.Kafka.MeasuresTraffic()},
		{"keep-balanced", rebalanceController, movesReplicas && !c.UsesCruiseControl() && c.Kafka.KeepsBalanced()},
	} {
		switch {
		case !f.isRequested || c.noOperator:
		case c.lacksController(f.controller):
			r.Warnings = append(r.Warnings, Item{Reason: "ControllerDisabled", Message: fmt.Sprintf(
				"The Kafka turns on Sluice's %s feature, but the controller %s does not run for this namespace. Enable it in the values of the chart", f.name, f.controller)})
		default:
			r.Features = append(r.Features, f.name)
		}
	}
}

// Reasons of the conditions that the cluster controller writes.
const (
	reasonPodsNotReady         = "PodsNotReady"
	reasonKafkaUnreachable     = "KafkaUnreachable"
	reasonAddressPending       = "AddressPending"
	reasonAddressShared        = "AddressShared"
	reasonAddressOutdated      = "AddressOutdated"
	reasonLoadBalancerHeld     = "LoadBalancerHeld" // Sluice refuses to create a load balancer that might be public
	reasonReconciliationFailed = "ReconciliationFailed"
	reasonResourceMismatch     = "ResourceMismatch"
	reasonClusterNotStarted    = "ClusterNotStarted"
	reasonUnsupportedVersion   = "UnsupportedVersion"
)

// addConditions turns the status conditions of the Kafka, which Strimzi or Sluice has written, into entries of r.Waiting and
// r.Warnings. An entry that repeats another entry is marked as redundant, which hides it in the text output.
func (c *cluster) addConditions(r *ClusterReport) {
	if apiv1.Paused(c.Kafka) {
		item := Item{Reason: apiv1.ConditionReconciliationPaused, Message: "The Kafka is paused, so no change is applied and no replica is moved"}
		item.Since = itemFromCondition(conditions.Find(c.Kafka.Status.Conditions, apiv1.ConditionReconciliationPaused)).Since
		c.addSteps(&item, c.stepToAnnotateKafka("To continue:", apiv1.AnnotationPauseReconciliation+"-"))
		r.Waiting = append(r.Waiting, item)
	} else if !r.Ready || r.RunBy == runByNobody {
		item := c.explainNotReady()
		item.isRedundant = item.Reason == reasonPodsNotReady && r.allDownPodsHaveACause ||
			item.Reason == string(health.NoActiveController) && c.hasWarning(item.Reason) // the health section shows that warning
		r.Waiting = append(r.Waiting, item)
	}
	for _, condition := range c.Kafka.Status.Conditions {
		switch item := itemFromCondition(condition); condition.Type {
		case apiv1.ConditionEvictionsWait:
			item.isRedundant = c.reportsPodsNotReady() || r.allDownPodsHaveACause
			r.Warnings = append(r.Warnings, item)
		case apiv1.ConditionRebalancing:
			if len(r.Moving) == 0 { // otherwise the report already lists the running KafkaRebalance
				r.Waiting = append(r.Waiting, item)
			}
		case apiv1.ConditionWarning:
			c.addWarning(r, item)
		}
	}
}

// addMismatches warns of the faults between the Kafka and its pools, unless Sluice's conditions already report them.
func (c *cluster) addMismatches(r *ClusterReport) {
	unready, _ := unreadyCondition(c.Kafka.Status.Conditions)
	isReported := c.hasWarning(reasonResourceMismatch) || (r.RunBy == runBySluice && unready.Reason == apiv1.ReasonInvalidResourceException)
	if isReported || !c.poolsWereRead || c.Kafka.DeletionTimestamp != nil {
		return
	}
	for _, message := range validation.Mismatches(validation.ValidateCluster(c.Kafka, c.Pools, rule.Options{})) {
		r.Warnings = append(r.Warnings, Item{Reason: reasonResourceMismatch, Message: message})
	}
}

func (c *cluster) hasWarning(reason string) bool {
	return slices.ContainsFunc(c.Kafka.Status.Conditions, func(c apiv1.Condition) bool { return c.Type == apiv1.ConditionWarning && c.Reason == reason })
}

// reportsPodsNotReady reports whether the Kafka's Ready condition has the reason PodsNotReady. Sluice always delays evictions of
// Kafka pods in that state, so an EvictionsWait warning would tell the user nothing new.
func (c *cluster) reportsPodsNotReady() bool {
	condition, _ := unreadyCondition(c.Kafka.Status.Conditions)
	return condition.Reason == reasonPodsNotReady
}

// hasTooFewPodsToAnswer reports whether so many pods are down that Kafka cannot answer requests even if the network works. That
// is the case if all brokers are down, or if the KRaft controllers have lost their majority.
func (c *cluster) hasTooFewPodsToAnswer() bool {
	var brokersUp, controllersUp, controllers int
	for _, pool := range c.Pools {
		for _, id := range nodepool.ValidIDs(pool.Status.NodeIDs) {
			isUp := !c.pods.isDownOrMissing(nodepool.PodName(c.name, pool.Name, id))
			if isUp && nodepool.IsBroker(pool) {
				brokersUp++
			}
			if nodepool.IsController(pool) {
				if controllers++; isUp {
					controllersUp++
				}
			}
		}
	}
	return c.pods.wereRead && controllers > 0 && (brokersUp == 0 || 2*controllersUp <= controllers)
}

// unreadyCondition returns the condition that says why a resource is not ready: the Ready condition if its status is not True, or
// else the NotReady condition that Strimzi uses.
func unreadyCondition(all []apiv1.Condition) (_ apiv1.Condition, found bool) {
	c := conditions.Find(all, apiv1.ConditionReady)
	if c.Type == "" || c.Status == string(metav1.ConditionTrue) {
		c = conditions.Find(all, apiv1.ConditionNotReady)
	}
	return c, c.Type != ""
}

// explainNotReady returns the report entry that says why the Kafka is not ready, and what the user can do next.
func (c *cluster) explainNotReady() Item {
	if c.runBy() == runByNobody {
		next := c.stepToAnnotateKafka("To have Sluice run it instead:", apiv1.AnnotationSluiceManaged+"=true", "--overwrite")
		if c.lacksController(clusterController) {
			next = Step{Advice: "Sluice cannot run it instead, because its cluster controller does not run for this namespace. To enable that controller, see docs/reference/installation.md."}
		}
		return Item{Reason: "NoOperator", Message: "Neither Strimzi nor Sluice runs this Kafka. If Strimzi should, check that it watches this namespace", Next: []Step{next}}
	}
	condition, found := unreadyCondition(c.Kafka.Status.Conditions)
	if !found {
		return Item{Reason: "Pending", Message: c.runBy() + " has not applied the last change of the Kafka yet"}
	}
	item := itemFromCondition(condition)
	c.addSteps(&item, c.stepsForNotReady(item)...)
	return item
}

func (c *cluster) stepsForNotReady(item Item) []Step {
	if steps := c.stepsForListenerOrQuota(item); len(steps) > 0 {
		return steps
	}
	clusterSelector := apiv1.LabelCluster + "=" + c.name
	switch item.Reason {
	case apiv1.ReasonRollingUpdate:
		return nil
	case apiv1.ReasonInvalidResourceException, reasonUnsupportedVersion:
		return []Step{{Advice: "Correct the manifest as the message says, and apply it again."}}
	case reasonClusterNotStarted:
		return []Step{c.step("If this lasts, compare the PVCs with the node pools, as described in docs/guides/recovery.md:",
			"get", "pvc,kafkanodepools", "", "-l", clusterSelector)}
	case reasonReconciliationFailed:
		return []Step{c.step("Sluice keeps trying. If this lasts, correct what the message names. Events may say more:", "get", "events", "", "--field-selector", "type=Warning")}
	}
	if steps := slices.Concat(c.stepsToInspectPod(), c.stepsForPendingService()); len(steps) > 0 {
		return steps
	}
	return []Step{c.step("If this lasts, check the pods and their machines:", "get", "pods", "", "-l", clusterSelector, "-o", "wide")}
}

// stepsForListenerOrQuota returns the steps to suggest for a problem with a listener or a ResourceQuota, and nil for any other
// problem. The Kafka can report these problems in a Warning condition as well as in its Ready condition.
func (c *cluster) stepsForListenerOrQuota(item Item) []Step {
	switch item.Reason {
	case reasonLoadBalancerHeld, "ServiceTemplateConflict", "ListenerEntryUnused":
		return []Step{c.step("Correct the listener in the manifest, or in the resource itself:", "edit", "kafka", c.name)}
	case reasonAddressShared, reasonAddressOutdated:
		return []Step{c.stepToListServices("To see the address of each Service:")}
	case reasonAddressPending:
		if steps := c.stepsForPendingService(); len(steps) > 0 {
			return steps
		}
		return []Step{c.step("If this lasts, read the Events of the Service or the Certificate that the message names:", "get", "events", "", "--field-selector", "involvedObject.kind!=Pod")}
	}
	return c.stepsForQuotaError(item.Message)
}

// addWarning adds a Warning condition of the Kafka to the right section of the report: a health problem goes to r.Health, a
// blocked scale-down to r.Waiting, and anything else to r.Warnings.
func (c *cluster) addWarning(r *ClusterReport, item Item) {
	if r.Health.mergeWarning(item) {
		return
	}
	switch item.Reason {
	case apiv1.ReasonScaleDownPreventionCheck:
		if len(r.Moving) > 0 || c.RebalanceOwner() == moves.SluiceBesideStrimzi && len(r.Waiting) > 0 {
			return // the report already describes the scale-down, in more detail
		}
		if c.RebalanceOwner() == moves.Strimzi && !c.UsesCruiseControl() && !c.lacksController(rebalanceController) {
			c.addSteps(&item, c.stepToAnnotateKafka("To have Sluice empty the brokers:", apiv1.AnnotationSluiceRebalance+"=true", "--overwrite"))
		}
		r.Waiting = append(r.Waiting, item)
	case autorebalance.ReasonFailed:
		c.addSteps(&item, c.stepsToCancelScaleDown()...)
		r.Waiting = append(r.Waiting, item)
	default:
		c.addSteps(&item, c.stepsForListenerOrQuota(item)...)
		item.isRedundant = item.Reason == reasonKafkaUnreachable && c.reportsPodsNotReady() && c.hasTooFewPodsToAnswer() ||
			slices.ContainsFunc(r.Waiting, func(other Item) bool { return other.Reason == item.Reason && other.Message == item.Message })
		r.Warnings = append(r.Warnings, item)
	}
}

func (c *cluster) stepToAnnotateKafka(advice string, args ...string) Step {
	return c.step(advice, "annotate", "kafka", c.name, args...)
}
