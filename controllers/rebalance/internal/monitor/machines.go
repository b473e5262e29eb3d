package monitor

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/health"
)

// checkSingleMachineRisk checks whether the cluster depends on a single machine (Kubernetes node). It lists the pods again after
// relistInterval, or when a Kafka node has stopped or started, as it does when its pod moves.
//
// A pod that is being replaced has no machine for a while, which must not look as if the risk had ended. So a risk that was
// already published is repeated unchanged until the machines of all pods are known again.
func (r *Reconciler) checkSingleMachineRisk(ctx context.Context, resource *apiv1.Kafka, cluster *health.Cluster, h *history) []health.Finding {
	var err error
	nodeStates := fmt.Sprint(cluster.Registration.Brokers, cluster.VotersBehind())
	if h.machines == nil || h.nodeStates != nodeStates || r.env.Clock.Since(h.machinesReadAt) >= relistInterval {
		h.machines, err = r.readMachines(ctx, resource)
		h.nodeStates, h.machinesReadAt = nodeStates, r.env.Clock.Now()
	}
	findings, allMachinesKnown := cluster.JudgeMachines(h.machines)
	if i := slices.IndexFunc(h.published.Problems, func(p health.Problem) bool { return p.Kind == health.DependsOnOneMachine }); i >= 0 && !allMachinesKnown {
		p := h.published.Problems[i]
		findings = []health.Finding{{Kind: p.Kind, Message: p.Message, Brokers: p.Brokers}}
	}
	if err != nil {
		findings = append(findings, health.Finding{
			Kind: health.UnknownMachines, Message: "The machines are not known, because the pods could not be listed: " + err.Error(),
		})
	}
	return findings
}

// readMachines returns the name of the Kubernetes node of each Kafka node. It relies on what the pods of Sluice and Strimzi have
// in common: the same labels, and a name that ends with the node ID.
func (r *Reconciler) readMachines(ctx context.Context, resource *apiv1.Kafka) (health.Machines, error) {
	var pods corev1.PodList
	if err := r.env.Live.List(ctx, &pods, client.InNamespace(resource.Namespace),
		client.MatchingLabels{apiv1.LabelCluster: resource.Name, apiv1.LabelComponentType: apiv1.ComponentKafka}); err != nil {
		return nil, err
	}
	machines := health.Machines{}
	for i := range pods.Items {
		pod := &pods.Items[i]
		if id, err := strconv.ParseInt(pod.Name[strings.LastIndex(pod.Name, "-")+1:], 10, 32); err == nil {
			machines[int32(id)] = pod.Spec.NodeName
		}
	}
	return machines, nil
}
