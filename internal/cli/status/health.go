package status

import (
	"fmt"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
)

// health returns the health of the Kafka cluster, as the operator has published it in a ConfigMap. The state is Unknown unless an
// operator is known to keep that ConfigMap up to date.
func (c *cluster) health() Health {
	name := health.ConfigMapName(c.name)
	record, err := health.ParseRecord(c.data(name))
	unknown := Health{State: health.Unknown, Message: c.whyNotMonitored()}
	switch {
	case unknown.Message != "" && err == nil:
		unknown.Message += ". The last report was " + string(record.State)
	case unknown.Message != "":
	case !c.configMaps[name].Known():
		unknown.Message = "ConfigMap " + name + " could not be read"
	case c.data(name) == nil:
		unknown.Message = "the operator has not reported it yet"
	case err != nil:
		unknown.Message = fmt.Sprintf("ConfigMap %s cannot be read: %v", name, err)
	default:
		h := Health{State: record.State, Since: record.Since}
		for _, p := range record.Problems {
			h.Problems = append(h.Problems, Item{Reason: string(p.Kind), Message: p.Message, Since: p.Since, Next: c.remedy(p)})
		}
		return h
	}
	return unknown
}

// mergeWarning merges a Warning condition of the Kafka resource into h, which was read from the operator's health ConfigMap, and
// reports whether it did. It merges only warnings about health problems, and only if that ConfigMap is current. If both describe
// the same problem, the warning's message wins, because it also names the pods or PVCs, and can be a few seconds newer.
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
	case c.runBy() != runBySluice && c.Owner() != moves.SluiceBesideStrimzi:
		return "Sluice only monitors clusters that it runs or moves replicas for (" + apiv1.AnnotationSluiceRebalance + "). For others, use sluice check"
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

// remedy returns the general remedy for a kind of problem, followed by the kubectl commands that help with it.
func (c *cluster) remedy(p health.Problem) []Step {
	if p.Kind.Remedy() == "" {
		return nil // an unknown kind of problem: the operator is newer than this sluice CLI
	}
	steps := c.commands(p)
	if len(steps) == 0 {
		return []Step{{Advice: p.Kind.Remedy()}}
	}
	// The remedy is merged into the first step, because scripts expect a command in the first step of the JSON output.
	steps[0].Advice = p.Kind.Remedy() + " " + steps[0].Advice
	return steps
}

func (c *cluster) commands(p health.Problem) []Step {
	pool, pod := c.findBroker(p.Brokers)
	canRequest := c.Owner() == moves.SluiceBesideStrimzi && !c.UsesCruiseControl()
	switch {
	case p.Kind == health.NoActiveController:
		if pods := nodepool.ControllerPods(c.name, c.Pools); len(pods) > 0 {
			return []Step{c.step("Check the pods of the controllers:", "describe", "pod", pods[0], pods[1:]...)}
		}
	case p.Kind == health.DisksNearlyFull && canRequest:
		return c.requestUnlessBusy("To ask for a proposal that makes room:", "relieve")
	case p.Kind == health.DisksNearlyFull && pool != "":
		return []Step{c.step("To enlarge the disks, raise the size in spec.storage:", "edit", "kafkanodepool", pool)}
	case p.Kind == health.TooFewRacks && canRequest:
		return c.requestUnlessBusy("To ask for a proposal:", "full")
	case p.Kind == health.DependsOnOneMachine:
		return []Step{c.step("To see where the pods run:", "get", "pods", "", "-l", apiv1.LabelCluster+"="+c.name, "--output=wide")}
	case p.Kind == health.LeftoverThrottles:
		return []Step{{Advice: "sluice rebalance --stop removes them."}}
	case pod != "":
		return []Step{c.step("Unless the node is just restarting, check its pod:", "describe", "pod", pod)}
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
