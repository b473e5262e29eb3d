package brokerpod

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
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

// BrokerServiceName returns the name of the Service through which outside clients reach one broker, as in Strimzi
// (ListenersUtils).
func BrokerServiceName(cluster string, n nodepool.Node, l apiv1.KafkaListener) string {
	if l.Name == "external" && l.Port == 9094 {
		return n.Pod
	}
	return fmt.Sprintf("%s-%s-%s-%d", cluster, n.Pool, l.Name, n.ID)
}

// HasBootstrapService reports whether an external listener has a bootstrap Service. A load balancer listener can turn it off
// with createBootstrapService, to save the cost of a load balancer.
func HasBootstrapService(l apiv1.KafkaListener) bool {
	return l.Type != apiv1.ListenerLoadBalancer || ptr.Deref(brokerconfig.ConfigurationOf(l).CreateBootstrapService, true)
}

// listenerLabel returns the pod label that records a listener's encryption and authentication. External Services select pods
// by this label, so they never route to a broker that has not been restarted yet and still has the port open without TLS or
// authentication.
func listenerLabel(l apiv1.KafkaListener) map[string]string {
	transport := "plain"
	if l.TLS {
		transport = "tls"
	}
	return map[string]string{listenerLabelKey(l): transport + "." + cmp.Or(brokerconfig.AuthenticationType(l), "anonymous")}
}

func listenerLabelKey(l apiv1.KafkaListener) string {
	return apiv1.LabelListenerPrefix + strconv.FormatInt(l.Port, 10)
}

// HasLabelOf reports whether a pod's labels, or a Service's selector, include the listenerLabel for a listener's port.
func HasLabelOf(labels map[string]string, l apiv1.KafkaListener) bool {
	return labels[listenerLabelKey(l)] != ""
}

func listenerLabels(in Input) (labels map[string]string) {
	for _, l := range brokerconfig.Listeners(in.Kafka) {
		if in.Node.Broker && brokerconfig.NeedsExternalAccess(l) {
			labels = merge(labels, listenerLabel(l))
		}
	}
	return labels
}

// HasListenerLabel reports whether a pod's labels, or a Service's selector, include the listenerLabel of any listener.
func HasListenerLabel(labels map[string]string) bool {
	for key := range labels {
		if strings.HasPrefix(key, apiv1.LabelListenerPrefix) {
			return true
		}
	}
	return false
}

// ExternalServices returns the Services of the external listeners for the given brokers. Any error wraps ErrInvalid.
//
// A Service gets annotations and labels from both the listener's configuration and a Service template. If both set a key, the
// template wins, as in Strimzi (ServiceUtils.createService). For the listeners named in listenerFirst, the listener's
// configuration wins, as it did in Sluice 0.3.0.
func ExternalServices(kafka *apiv1.Kafka, brokers []Input, listenerFirst ...string) ([]*corev1.Service, error) {
	f := &faults{}
	all := externalServices(kafka, brokers, f, listenerFirst...)
	return all, f.err()
}

func externalServices(kafka *apiv1.Kafka, brokers []Input, f *faults, listenerFirst ...string) (all []*corev1.Service) {
	for _, l := range brokerconfig.Listeners(kafka) {
		if !brokerconfig.IsExternal(l) {
			continue
		}
		c := brokerconfig.ConfigurationOf(l)
		ofKafka, templateFirst := ptr.Deref(kafka.Spec.Kafka.Template, apiv1.KafkaTemplate{}), !slices.Contains(listenerFirst, l.Name)
		if HasBootstrapService(l) {
			template := serviceTemplate(ofKafka.ExternalBootstrapService, f.inTemplate(kafka, "externalBootstrapService"))
			own := withTemplate(c.Bootstrap.ServiceConfiguration, template, templateFirst)
			all = append(all, externalService(ClusterObject(kafka, ExternalBootstrapName(kafka.Name, l)), l, c, own))
		}
		for _, in := range brokers {
			entry, _ := c.Of(in.Node) // the error concerns only the advertised address
			ofPool := ptr.Deref(in.Pool.Spec.Template, apiv1.KafkaTemplate{}).PerPodService
			template := serviceTemplate(cmp.Or(ofPool, ofKafka.PerPodService), f.of(in, ofPool != nil, "template", "perPodService"))
			own := withTemplate(entry.ServiceConfiguration, template, templateFirst)
			s := externalService(NodeObject(kafka, in.Node, BrokerServiceName(kafka.Name, in.Node, l)), l, c, own)
			s.Spec.Selector[apiv1.LabelPodName] = in.Node.Pod
			// Kafka sends clients to a broker some seconds before its pod is ready.
			s.Spec.PublishNotReadyAddresses = ptr.Deref(c.PublishNotReadyAddresses, true)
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

// serviceTemplate returns the labels and annotations of a template.
func serviceTemplate(raw *apiextensionsv1.JSON, at fieldRef) (c brokerconfig.ServiceConfiguration) {
	if t := decodeObject[apiv1.InternalServiceTemplate](raw, at); t != nil {
		c.Labels, c.Annotations = metadata(t.Metadata, at)
	}
	return c
}

// withTemplate merges a template's labels and annotations into own. If both have a key, the template wins if templateFirst
// is true.
func withTemplate(own, template brokerconfig.ServiceConfiguration, templateFirst bool) brokerconfig.ServiceConfiguration {
	first, second := own, template
	if templateFirst {
		first, second = template, own
	}
	own.Labels, own.Annotations = merge(second.Labels, first.Labels), merge(second.Annotations, first.Annotations)
	return own
}

// WithNewRestrictions returns a copy of a live external Service in which only the source ranges and the selector are
// updated, or nil if they are up to date. These fields restrict who can connect, so they must take effect even while
// Kubernetes rejects another field, such as a node port that is in use.
func WithNewRestrictions(live, desired *corev1.Service) *corev1.Service {
	s := &corev1.Service{Spec: *live.Spec.DeepCopy(), ObjectMeta: metav1.ObjectMeta{
		Name: live.Name, Namespace: live.Namespace, Labels: live.Labels, Annotations: maps.Clone(live.Annotations),
		OwnerReferences: live.OwnerReferences, Finalizers: live.Finalizers,
	}}
	s.Spec.Selector = desired.Spec.Selector
	if live.Spec.Type == desired.Spec.Type {
		s.Spec.LoadBalancerSourceRanges = desired.Spec.LoadBalancerSourceRanges
	}
	if maps.Equal(s.Spec.Selector, live.Spec.Selector) && slices.Equal(s.Spec.LoadBalancerSourceRanges, live.Spec.LoadBalancerSourceRanges) {
		return nil
	}
	delete(s.Annotations, apiv1.AnnotationApplied) // the Service is only partly updated, so the full spec must be applied again
	return s
}
