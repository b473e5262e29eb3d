package objects

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

// This file reads objects that a cluster depends on, but that do not belong to the operator: Kubernetes Nodes, and the user's
// ConfigMaps and Secrets. They are not watched, so a change to one of them takes effect at the next periodic reconciliation.
//
// The operator may lack the permissions for these reads. If r.Namespaced is true, it has no cluster-wide permissions, and so
// cannot read Nodes. If r.Certificates is false, it is not permitted to manage certificates, and so does not read Secrets.

// readNodeAddresses reads the addresses of the Kubernetes Nodes that run brokers with a NodePort listener. Such a broker
// advertises the address of its Node.
func (r Reader) readNodeAddresses(ctx context.Context, s *plan.State) error {
	s.NodeAddresses = map[string][]corev1.NodeAddress{}
	for _, pod := range s.Pods {
		name := pod.Spec.NodeName
		if _, known := s.NodeAddresses[name]; known || name == "" || r.Namespaced || !s.NeedsNodeAddress(pod) {
			continue
		}
		var node corev1.Node
		if err := r.Live.Get(ctx, client.ObjectKey{Name: name}, &node); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("reading the addresses of node %s for pod %s/%s: %w", name, pod.Namespace, pod.Name, err)
		}
		s.NodeAddresses[name] = node.Status.Addresses
	}
	return nil
}

// readCordonedNodes finds out which of the Kubernetes Nodes that run the cluster's pods are cordoned, as they are during
// kubectl drain. It reads Nodes only if a cordon keeps one of the pods from being scheduled.
func (r Reader) readCordonedNodes(ctx context.Context, s *plan.State) error {
	if r.Namespaced || !slices.ContainsFunc(slices.Collect(maps.Values(s.Pods)), isBlockedByCordon) {
		return nil
	}
	s.CordonedMachines = map[string]bool{} // by Node name; a "machine" is a Kubernetes Node, as opposed to a Kafka node
	for _, pod := range s.Pods {
		name := pod.Spec.NodeName
		if _, known := s.CordonedMachines[name]; known || name == "" {
			continue
		}
		var node corev1.Node
		if err := r.Live.Get(ctx, client.ObjectKey{Name: name}, &node); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("reading whether node %s of pod %s/%s is cordoned: %w", name, pod.Namespace, pod.Name, err)
		}
		s.CordonedMachines[name] = node.Spec.Unschedulable
	}
	return nil
}

// isBlockedByCordon reports whether a cordoned Kubernetes node is among the scheduler's reasons for not placing a pod
// (ErrReasonUnschedulable in pkg/scheduler/framework/plugins/nodeunschedulable of Kubernetes).
func isBlockedByCordon(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodScheduled && strings.Contains(c.Message, "node(s) were unschedulable")
	})
}

// readMetricsRules reads the user's ConfigMap with the rules of the metrics exporter, if the Kafka names one and it exists.
func (r Reader) readMetricsRules(ctx context.Context, s *plan.State) error {
	name := brokerpod.MetricsOf(s.Kafka).ValueFrom.Rules.Name
	if !isValidObjectName(name) {
		return nil
	}
	rules := &corev1.ConfigMap{}
	if err := r.Live.Get(ctx, client.ObjectKey{Namespace: s.Kafka.Namespace, Name: name}, rules); err != nil {
		return client.IgnoreNotFound(fmt.Errorf("reading the metrics rules in ConfigMap %s/%s: %w", s.Kafka.Namespace, name, err))
	}
	s.MetricsRules = rules
	return nil
}

// readListenerSecrets reads the Secrets with the certificates that the user provides for listeners.
func (r Reader) readListenerSecrets(ctx context.Context, s *plan.State) (err error) {
	s.ListenerSecrets = map[string]*corev1.Secret{}
	for _, l := range brokerconfig.Listeners(s.Kafka) {
		source := brokerconfig.ConfigurationOf(l).Certificate
		if source == nil || !r.Certificates || !isValidObjectName(source.SecretName) {
			continue
		}
		if s.ListenerSecrets[source.SecretName], err = r.readSecret(ctx, s.Kafka.Namespace, source.SecretName); err != nil {
			return err
		}
	}
	return nil
}

// isValidObjectName reports whether a name is valid. A request for an invalid name would fail and stop the whole reconciliation.
func isValidObjectName(name string) bool { return len(validation.IsDNS1123Subdomain(name)) == 0 }
