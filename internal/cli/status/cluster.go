package status

import (
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/conditions"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
)

func (c *cluster) report() Cluster {
	r := Cluster{Namespace: c.namespace, Name: c.name, Health: c.health()}
	c.addRebalances(&r)
	if c.Kafka != nil {
		r.RunBy = c.runBy()
		r.Ready = conditions.Ready(c.Kafka.Status.Conditions) && c.Kafka.Status.ObservedGeneration >= c.Kafka.Generation
		c.addFeatures(&r)
		c.addScaling(&r)
		c.addLeaders(&r)
		c.addConditions(&r)
	}
	c.addTopics(&r)
	if c.isOperatorDown() && c.Kafka != nil && c.Owner() != moves.Strimzi && !c.StrimziRunsCruiseControl() {
		// Kafka finishes the copies in flight, but nothing starts the next ones, or updates the progress.
		for _, item := range r.Moving {
			r.Waiting = append(r.Waiting, Item{Reason: "OperatorDown", Object: item.Object, Message: "The moves continue when the operator runs. Its last report: " + item.Message})
		}
		r.Moving = nil
	}
	return r
}

func (c *cluster) isOperatorDown() bool {
	return c.noOperator || c.operator != nil && c.operator.state() == Down
}

func (c *cluster) runBy() string {
	switch {
	case len(c.PodSets) > 0:
		return runByStrimzi
	case c.Kafka.HandedOver():
		return runBySluice
	case len(c.Kafka.Status.Conditions) > 0 && (c.ObservedAt.IsZero() || c.Kafka.Status.ClusterID == ""):
		return runByStrimzi // its pod sets could not be read, or it has not come as far as creating them
	}
	return runByNobody
}

// Names of the controllers, as in the chart's value.
const (
	topicController     = "topic"
	clusterController   = "cluster"
	rebalanceController = "rebalance"
)

// lacks reports whether a controller is known not to run for this cluster.
func (c *cluster) lacks(controller string) bool {
	if c.operator == nil {
		return c.noOperator
	}
	return !slices.Contains(c.operator.values("controllers"), controller) || controller == clusterController && !c.operator.allows("cluster-namespaces", c.namespace)
}

func (c *cluster) topicOperator() effective.Operator {
	return effective.OperatorOf(c.Kafka, c.runBy() == runByStrimzi)
}

// addFeatures lists what the annotations ask of Sluice, and warns of what no controller does.
func (c *cluster) addFeatures(r *Cluster) {
	if c.operator != nil && c.operator.admits(c.namespaceObject) {
		r.Features = append(r.Features, "admission")
	}
	movesReplicas := r.RunBy == runBySluice || c.Owner() == moves.SluiceBesideStrimzi && !c.UsesCruiseControl()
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
		case c.lacks(f.controller):
			r.Warnings = append(r.Warnings, Item{Reason: "ControllerDisabled", Message: fmt.Sprintf(
				"The Kafka asks Sluice for %s, but the controller %s does not run for this namespace. Enable it in the values of the chart", f.name, f.controller)})
		default:
			r.Features = append(r.Features, f.name)
		}
	}
}

// addConditions adds what Strimzi or Sluice has written to the Kafka.
func (c *cluster) addConditions(r *Cluster) {
	if apiv1.Paused(c.Kafka) {
		item := Item{Reason: apiv1.ConditionReconciliationPaused, Message: "The Kafka is paused, so no change is applied and no replica is moved"}
		item.Since = itemOf(findCondition(c.Kafka.Status.Conditions, apiv1.ConditionReconciliationPaused)).Since
		c.suggest(&item, c.annotate("To continue:", apiv1.AnnotationPauseReconciliation+"-"))
		r.Waiting = append(r.Waiting, item)
	} else if !r.Ready || r.RunBy == runByNobody {
		r.Waiting = append(r.Waiting, c.whyNotReady())
	}
	for _, condition := range c.Kafka.Status.Conditions {
		switch item := itemOf(condition); condition.Type {
		case apiv1.ConditionEvictionsWait:
			r.Warnings = append(r.Warnings, item)
		case apiv1.ConditionRebalancing:
			if len(r.Moving) == 0 { // otherwise it repeats its KafkaRebalance
				r.Waiting = append(r.Waiting, item)
			}
		case apiv1.ConditionWarning:
			c.addWarning(r, item)
		}
	}
}

func findCondition(all []apiv1.Condition, kind string) (found apiv1.Condition) {
	if i := slices.IndexFunc(all, func(c apiv1.Condition) bool { return c.Type == kind }); i >= 0 {
		found = all[i]
	}
	return found
}

// unreadyCondition is Ready with another status than True, or else Strimzi's NotReady.
func unreadyCondition(all []apiv1.Condition) (_ apiv1.Condition, found bool) {
	c := findCondition(all, apiv1.ConditionReady)
	if c.Type == "" || c.Status == string(metav1.ConditionTrue) {
		c = findCondition(all, apiv1.ConditionNotReady)
	}
	return c, c.Type != ""
}

func (c *cluster) whyNotReady() Item {
	if c.runBy() == runByNobody {
		return Item{Reason: "NoOperator", Message: "Neither Strimzi nor Sluice runs this Kafka. If Strimzi should, check that it watches this namespace",
			Next: []Step{c.annotate("To have Sluice run it instead:", apiv1.AnnotationSluiceManaged+"=true", "--overwrite")}}
	}
	condition, found := unreadyCondition(c.Kafka.Status.Conditions)
	if !found {
		return Item{Reason: "Pending", Message: c.runBy() + " has not applied the last change of the Kafka yet"}
	}
	item := itemOf(condition)
	switch item.Reason {
	case apiv1.ReasonRollingUpdate:
	case apiv1.ReasonInvalidResourceException:
		item.Next = []Step{{Advice: "Correct the manifest as the message says, and apply it again."}}
	default:
		c.suggest(&item, c.step("If this lasts, check the pods:", "get", "pods", "", "-l", apiv1.LabelCluster+"="+c.name))
	}
	return item
}

func (c *cluster) addWarning(r *Cluster, item Item) {
	if r.Health.mergeWarning(item) {
		return
	}
	switch item.Reason {
	case apiv1.ReasonScaleDownPreventionCheck:
		if len(r.Moving) > 0 || c.Owner() == moves.SluiceBesideStrimzi && len(r.Waiting) > 0 {
			return // these say more
		}
		if c.Owner() == moves.Strimzi && !c.UsesCruiseControl() && !c.lacks(rebalanceController) {
			c.suggest(&item, c.annotate("To have Sluice empty the brokers:", apiv1.AnnotationSluiceRebalance+"=true", "--overwrite"))
		}
		r.Waiting = append(r.Waiting, item)
	case autorebalance.ReasonFailed:
		c.suggest(&item, c.cancelScaleDown()...)
		r.Waiting = append(r.Waiting, item)
	default:
		r.Warnings = append(r.Warnings, item)
	}
}

func (c *cluster) annotate(advice string, args ...string) Step {
	return c.step(advice, "annotate", "kafka", c.name, args...)
}
