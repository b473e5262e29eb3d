package brokerpod

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
)

// ExternalBootstrapName is the name of the Service through which outside clients reach any broker, as in Strimzi.
func ExternalBootstrapName(cluster string, l apiv1.KafkaListener) string {
	return cluster + "-kafka-" + l.Name + "-bootstrap"
}

// BrokerServiceName is the name of the Service through which they reach one broker, as in Strimzi (ListenersUtils).
func BrokerServiceName(cluster string, n nodepool.Node, l apiv1.KafkaListener) string {
	if l.Name == "external" && l.Port == 9094 {
		return n.Pod
	}
	return fmt.Sprintf("%s-%s-%s-%d", cluster, n.Pool, l.Name, n.ID)
}

// HasBootstrapService is false for a load balancer listener that saves the cost of one.
func HasBootstrapService(l apiv1.KafkaListener) bool {
	return l.Type != apiv1.ListenerLoadBalancer || ptr.Deref(brokerconfig.ConfigurationOf(l).CreateBootstrapService, true)
}

// listenerLabel says how a pod secures a listener. External Services select pods by it, so that they never lead to a
// broker that has not been restarted yet, and still has the port open without TLS or authentication.
func listenerLabel(l apiv1.KafkaListener) map[string]string {
	transport := "plain"
	if l.TLS {
		transport = "tls"
	}
	return map[string]string{apiv1.LabelListenerPrefix + strconv.FormatInt(l.Port, 10): transport + "." + cmp.Or(brokerconfig.AuthenticationType(l), "anonymous")}
}

func listenerLabels(in Input) (labels map[string]string) {
	for _, l := range brokerconfig.Listeners(in.Kafka) {
		if in.Node.Broker && brokerconfig.NeedsExternalAccess(l) {
			labels = merge(labels, listenerLabel(l))
		}
	}
	return labels
}

// HasListenerLabel reports whether the labels of a pod, or the selector of a Service, show external access.
func HasListenerLabel(labels map[string]string) bool {
	for key := range labels {
		if strings.HasPrefix(key, apiv1.LabelListenerPrefix) {
			return true
		}
	}
	return false
}

// ExternalServices returns the Services of the external listeners for the given brokers. An error is ErrInvalid.
func ExternalServices(kafka *apiv1.Kafka, brokers []Input) ([]*corev1.Service, error) {
	f := &faults{}
	all := externalServices(kafka, brokers, f)
	return all, f.err()
}

func externalServices(kafka *apiv1.Kafka, brokers []Input, f *faults) (all []*corev1.Service) {
	for _, l := range brokerconfig.Listeners(kafka) {
		if !brokerconfig.IsExternal(l) {
			continue
		}
		c := brokerconfig.ConfigurationOf(l)
		if HasBootstrapService(l) {
			s := externalService(ClusterObject(kafka, ExternalBootstrapName(kafka.Name, l)), l, c, c.Bootstrap.ServiceConfiguration)
			addTemplate(s, ptr.Deref(kafka.Spec.Kafka.Template, apiv1.KafkaTemplate{}).ExternalBootstrapService, f.inTemplate(kafka, "externalBootstrapService"))
			all = append(all, s)
		}
		for _, in := range brokers {
			own, _ := c.Of(in.Node) // the error concerns only the advertised address
			s := externalService(NodeObject(kafka, in.Node, BrokerServiceName(kafka.Name, in.Node, l)), l, c, own.ServiceConfiguration)
			s.Spec.Selector[apiv1.LabelPodName] = in.Node.Pod
			// Kafka sends clients to a broker some seconds before its pod is ready.
			s.Spec.PublishNotReadyAddresses = ptr.Deref(c.PublishNotReadyAddresses, true)
			ofPool := ptr.Deref(in.Pool.Spec.Template, apiv1.KafkaTemplate{}).PerPodService
			addTemplate(s, cmp.Or(ofPool, ptr.Deref(kafka.Spec.Kafka.Template, apiv1.KafkaTemplate{}).PerPodService), f.of(in, ofPool != nil, "template", "perPodService"))
			all = append(all, s)
		}
	}
	return all
}

func externalService(meta metav1.ObjectMeta, l apiv1.KafkaListener, c brokerconfig.ListenerConfiguration, own brokerconfig.ServiceConfiguration) *corev1.Service {
	s := &corev1.Service{ObjectMeta: meta, Spec: corev1.ServiceSpec{
		Type:                     corev1.ServiceTypeNodePort,
		Selector:                 merge(podLabels(meta.Labels[apiv1.LabelCluster]), listenerLabel(l)),
		Ports:                    []corev1.ServicePort{servicePort(portName(l), int(l.Port))},
		ExternalTrafficPolicy:    c.ExternalTrafficPolicy,
		IPFamilyPolicy:           c.IPFamilyPolicy,
		IPFamilies:               c.IPFamilies,
		PublishNotReadyAddresses: ptr.Deref(c.PublishNotReadyAddresses, false),
	}}
	s.Labels, s.Annotations = merge(own.Labels, s.Labels), own.Annotations
	s.Spec.Ports[0].NodePort = own.NodePort
	if l.Type == apiv1.ListenerLoadBalancer {
		s.Finalizers = c.Finalizers
		s.Spec.Type = corev1.ServiceTypeLoadBalancer
		s.Spec.LoadBalancerClass = c.Class
		s.Spec.LoadBalancerIP = own.LoadBalancerIP
		s.Spec.LoadBalancerSourceRanges = c.SourceRanges
		s.Spec.AllocateLoadBalancerNodePorts = c.AllocateNodePorts
	}
	return s
}

// addTemplate adds those labels and annotations of a template that the Service does not have yet.
func addTemplate(s *corev1.Service, raw *apiextensionsv1.JSON, at place) {
	if t := object[apiv1.InternalServiceTemplate](raw, at); t != nil {
		labels, annotations := metadata(t.Metadata, at)
		s.Labels, s.Annotations = merge(labels, s.Labels), merge(annotations, s.Annotations)
	}
}
