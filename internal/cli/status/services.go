package status

import (
	"context"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
)

// readServicesAndQuotas reads the Services and ResourceQuotas of a Kafka that is not ready, because they can block pod creation.
func (c *cluster) readServicesAndQuotas(ctx context.Context, r *reader) {
	if c.isReady() {
		return
	}
	r.ignoringFailures().list(ctx, c.queryByKafkaNodeLabels("services"), &c.services)
	r.ignoringFailures().list(ctx, Query{Resource: "resourcequotas", Namespace: c.namespace}, &c.quotas)
}

// pendingService returns the name of a LoadBalancer Service that has no address yet, or an empty string. If pod is not empty,
// only that pod's Service counts.
//
// A missing address is not always a problem, because a broker with an advertisedHost does not need it. For a Kafka that Sluice
// runs, the operator sets the warning AddressPending when an address is really needed. Without that warning, no Service counts
// as pending.
func (c *cluster) pendingService(pod string) string {
	if c.runBy() == runBySluice && !c.hasWarning(reasonAddressPending) {
		return ""
	}
	for i := range c.services.Items {
		s := &c.services.Items[i]
		if s.Spec.Type == corev1.ServiceTypeLoadBalancer && len(s.Status.LoadBalancer.Ingress) == 0 && (pod == "" || s.Spec.Selector[apiv1.LabelPodName] == pod) {
			return s.Name
		}
	}
	return ""
}

// awaitsLoadBalancer reports whether a Warning condition of the Kafka already explains that a missing pod waits for its load
// balancer. There are two such warnings:
//   - AddressPending: the pod's Service exists, but has no address yet.
//   - LoadBalancerHeld: Sluice refuses to create a broker's Service, because the Service would lack an annotation that those of
//     the other brokers have. Without that annotation, the load balancer might be public.
func (c *cluster) awaitsLoadBalancer(pod string) bool {
	hasService := slices.ContainsFunc(c.services.Items, func(s corev1.Service) bool { return s.Spec.Selector[apiv1.LabelPodName] == pod })
	isController := slices.Contains(nodepool.ControllerPods(c.name, c.Pools), pod)
	return c.pendingService(pod) != "" && c.hasWarning(reasonAddressPending) || c.hasWarning(reasonLoadBalancerHeld) && !hasService && !isController
}

func (c *cluster) stepsForPendingService() []Step {
	name := c.pendingService("")
	if name == "" {
		return nil
	}
	return []Step{c.step("If this lasts, read the Events of the Service. If it has none, check that this Kubernetes cluster provides load balancers:",
		"describe", "service", name)}
}

func (c *cluster) stepToListServices(advice string) Step {
	return c.step(advice, "get", "services", "", "-l", apiv1.LabelCluster+"="+c.name)
}

// stepsForQuotaError returns a suggested `kubectl describe` command if message, which comes from a condition, says that a ResourceQuota
// has refused a request. It has to search the text for the quota's name, because a condition holds no structured error.
func (c *cluster) stepsForQuotaError(message string) []Step {
	for i := range c.quotas.Items {
		name := c.quotas.Items[i].Name
		if strings.Contains(message, "exceeded quota: "+name+",") || strings.Contains(message, "failed quota: "+name+":") {
			return []Step{c.step("Raise the quota, or change what the cluster requests. To see its limits and what is used:", "describe", "resourcequota", name)}
		}
	}
	return nil
}
