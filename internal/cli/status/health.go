package status

import (
	"fmt"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
)

// health returns the health of the Kafka cluster, which the operator publishes in a ConfigMap. If it is not certain that a
// running operator keeps that ConfigMap up to date, or if the report is too old, the state is Unknown, and the message says why.
func (c *cluster) health() Health {
	name := health.ConfigMapName(c.name)
	record, err := health.ParseRecord(c.configMapData(name))
	unknown := Health{State: health.Unknown, ObservedAt: record.ObservedAt, Message: c.whyNotMonitored()}
	if c.Kafka != nil && c.RebalanceOwner() == moves.Strimzi {
		unknown.Next = []Step{c.sluiceStep("To check the cluster now:", "check")}
	}
	if unknown.Message == "" && record.IsOutdated(c.podsReadAt) {
		unknown.Message = "the operator's report is too old"
	}
	switch {
	case unknown.Message != "" && err == nil:
		unknown.Message += ". The last report was " + string(record.State)
	case unknown.Message != "":
	case !c.configMaps[name].Known():
		unknown.Message = "ConfigMap " + name + " could not be read"
	case c.configMapData(name) == nil:
		unknown.Message = "the operator has not reported it yet"
	case err != nil:
		unknown.Message = fmt.Sprintf("ConfigMap %s cannot be read: %v", name, err)
	default:
		h := Health{State: record.State, Since: record.Since, ObservedAt: record.ObservedAt}
		for _, p := range record.Problems {
			h.Problems = append(h.Problems, Item{Reason: string(p.Kind), Message: p.Message, Since: p.Since, Next: c.stepsForProblem(p)})
		}
		return h
	}
	return unknown
}

// mergeWarning adds a Warning condition of the Kafka resource to the problems in h, and reports whether it did.
//
// The operator can report a health problem in two places: in the health ConfigMap, from which h was read, and in a Warning
// condition. Merging them shows the problem only once. The condition's message is kept, because it also names the pods or PVCs,
// and can be a few seconds newer.
//
// Nothing is merged if the warning is not about a health problem, or if the ConfigMap is missing or outdated, which h.Message
// indicates.
func (h *Health) mergeWarning(warning Item) bool {
	state := health.Kind(warning.Reason).State()
	if h.Message != "" || !state.IsWorseThan(health.Unknown) {
		return false
	}
	if state.IsWorseThan(h.State) {
		h.State = state
		h.Since = warning.Since
	}
	if i := slices.IndexFunc(h.Problems, func(p Item) bool { return p.Reason == warning.Reason }); i >= 0 {
		h.Problems[i].Message = warning.Message
	} else {
		h.Problems = slices.Insert(h.Problems, 0, warning)
	}
	return true
}

// whyNotMonitored returns the reason why the health ConfigMap may not be current, or an empty string if the operator keeps it up
// to date.
func (c *cluster) whyNotMonitored() string {
	switch {
	case !c.kafkaWasRead:
		return "the Kafka could not be read"
	case c.name == "":
		return "these resources lack the label " + apiv1.LabelCluster
	case c.Kafka == nil:
		return "this namespace has no Kafka of this name. For an external cluster, use sluice check"
	// Sluice neither runs the pods (runBy), nor moves the replicas of a cluster that Strimzi runs (RebalanceOwner).
	case c.runBy() != runBySluice && c.RebalanceOwner() != moves.SluiceBesideStrimzi:
		return "Sluice only monitors clusters that it runs or moves replicas for (" + apiv1.AnnotationSluiceRebalance + ")"
	case c.isOperatorDown():
		return "the operator is not running"
	case c.operator == nil || c.operator.state() != Running:
		return "it is not known whether the operator is running"
	case c.lacksController(rebalanceController) && (c.runBy() != runBySluice || c.lacksController(clusterController)):
		return "the controller that reports it is disabled"
	case c.operator.deployment.Annotations[apiv1.AnnotationReportsHealth] != "true":
		return "this version of the operator does not report it"
	}
	return ""
}

// stepsForProblem returns the general remedy for a kind of problem, followed by the kubectl commands that help with it.
func (c *cluster) stepsForProblem(p health.Problem) []Step {
	if p.Kind.Remedy() == "" {
		return nil // an unknown kind of problem: the operator is newer than this sluice CLI
	}
	steps := c.kubectlStepsForProblem(p)
	if len(steps) == 0 {
		return []Step{{Advice: p.Kind.Remedy()}}
	}
	// The remedy is merged into the first step, because scripts expect a command in the first step of the JSON output.
	steps[0].Advice = p.Kind.Remedy() + " " + steps[0].Advice
	return steps
}

// kubectlStepsForProblem returns the commands that help to inspect or fix a health problem, or nil if there are none.
func (c *cluster) kubectlStepsForProblem(p health.Problem) []Step {
	pool, pod := c.findBroker(p.Brokers)
	// If Sluice moves the replicas of a cluster that Strimzi runs, users request a rebalance by annotating the Kafka.
	canRequestRebalance := c.RebalanceOwner() == moves.SluiceBesideStrimzi && !c.UsesCruiseControl()
	switch {
	case p.Kind == health.NoActiveController:
		if pods := nodepool.ControllerPods(c.name, c.Pools); len(pods) > 0 {
			return c.stepsToDescribePods("Check the pods of the controllers:", pods...)
		}
	case p.Kind == health.DisksNearlyFull && canRequestRebalance:
		// The rebalance mode "relieve" moves just enough replicas to bring every disk below the usage limit.
		return c.stepsToRequestRebalance("To ask for a proposal that makes room:", "relieve")
	case p.Kind == health.DisksNearlyFull && pool != "":
		return []Step{c.step("To enlarge the disks, raise the size in spec.storage:", "edit", "kafkanodepool", pool)}
	case p.Kind == health.TooFewRacks && canRequestRebalance:
		return c.stepsToRequestRebalance("To ask for a proposal:", "full")
	case p.Kind == health.DependsOnOneMachine, p.Kind == health.NodesInOneRack:
		return []Step{c.step("To see where the pods run:", "get", "pods", "", "-l", apiv1.LabelCluster+"="+c.name, "--output=wide")}
	case p.Kind == health.LeftoverThrottles:
		return []Step{c.sluiceStep("To do so:", "rebalance", "--stop")}
	case p.Kind == health.CertificatesExpired, p.Kind == health.CertificatesExpiring:
		return []Step{c.step("Read the conditions of the Kafka:", "describe", "kafka", c.name)}
	case p.Kind == health.OffsetsTopicNotCreatable:
		return []Step{c.step("To lower it, set it in spec.kafka.config:", "edit", "kafka", c.name)}
	case p.Kind == health.NewConnectionsFail: // the pod runs
	case pod != "":
		return c.stepsToDescribePods("Unless the node is just restarting, check its pod:", pod)
	}
	return nil
}

// findBroker returns the node pool and the pod of the first of the given brokers that belongs to a pool.
func (c *cluster) findBroker(brokers []int32) (pool, pod string) {
	for _, id := range brokers {
		for _, p := range c.Pools {
			if slices.Contains(p.Status.NodeIDs, int64(id)) {
				return p.Name, fmt.Sprintf("%s-%s-%d", c.name, p.Name, id)
			}
		}
	}
	return "", ""
}
