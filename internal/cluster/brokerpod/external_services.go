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

// listenerLabel returns the pod label that records a listener's encryption and authentication. Its key has the listener's
// port, and its value is, for example, "tls.scram-sha-512".
//
// External Services select pods by this label. When the user adds TLS or authentication to a listener, the Services therefore
// stop routing to brokers that have not restarted yet and still have the port open without that protection.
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

// HasLabelForListener reports whether a pod's labels, or a Service's selector, include the listenerLabel for a listener's port.
func HasLabelForListener(labels map[string]string, l apiv1.KafkaListener) bool {
	return labels[listenerLabelKey(l)] != ""
}

func listenerLabels(in Input) (labels map[string]string) {
	for _, l := range brokerconfig.Listeners(in.Kafka) {
		if in.Node.Broker && brokerconfig.IsExternalOrCustomized(l) {
			labels = merge(labels, listenerLabel(l))
		}
	}
	return labels
}

// HasLabelForAnyListener reports whether a pod's labels, or a Service's selector, include the listenerLabel of any listener.
func HasLabelForAnyListener(labels map[string]string) bool {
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
// template wins, as in Strimzi (ServiceUtils.createService). For the listeners that the parameter listenersOverridingTemplate
// names, the listener's configuration wins, which keeps the behavior of Sluice 0.3.0.
func ExternalServices(kafka *apiv1.Kafka, brokers []Input, listenersOverridingTemplate ...string) ([]*corev1.Service, error) {
	f := &faultCollector{}
	all := externalServices(kafka, brokers, f, listenersOverridingTemplate...)
	return all, f.err()
}

func externalServices(kafka *apiv1.Kafka, brokers []Input, f *faultCollector,
	listenersOverridingTemplate ...string) (all []*corev1.Service) {
	for _, l := range brokerconfig.Listeners(kafka) {
		if !brokerconfig.IsExternal(l) {
			continue
		}
		listenerConfig := brokerconfig.ConfigurationOf(l)
		kafkaTemplate, templateWins :=
			ptr.Deref(kafka.Spec.Kafka.Template, apiv1.KafkaTemplate{}), !slices.Contains(listenersOverridingTemplate, l.Name)
		if HasBootstrapService(l) {
			template := decodeServiceTemplate(kafkaTemplate.ExternalBootstrapService,
				f.kafkaTemplateField(kafka, "externalBootstrapService"))
			serviceConfig := withTemplate(listenerConfig.Bootstrap.ServiceConfiguration, template, templateWins)
			all = append(all, externalService(ObjectMetaForKafka(kafka, ExternalBootstrapName(kafka.Name, l)), l, listenerConfig, serviceConfig))
		}
		for _, in := range brokers {
			// An error would be about the advertised address, which is not needed here.
			brokerOverrides, _ := listenerConfig.ForBroker(in.Node)
			poolTemplate := ptr.Deref(in.Pool.Spec.Template, apiv1.KafkaTemplate{}).PerPodService
			isFromPool := poolTemplate != nil
			path := f.poolOrKafkaField(in, isFromPool, "template", "perPodService") // where errors in the template are reported
			template := decodeServiceTemplate(cmp.Or(poolTemplate, kafkaTemplate.PerPodService), path)
			serviceConfig := withTemplate(brokerOverrides.ServiceConfiguration, template, templateWins)
			s := externalService(ObjectMetaForKafkaNode(kafka, in.Node, BrokerServiceName(kafka.Name, in.Node, l)), l, listenerConfig, serviceConfig)
			s.Spec.Selector[apiv1.LabelPodName] = in.Node.Pod
			// Kafka sends clients to a broker some seconds before its pod is ready.
			s.Spec.PublishNotReadyAddresses = ptr.Deref(listenerConfig.PublishNotReadyAddresses, true)
			all = append(all, s)
		}
	}
	return all
}

// externalService returns one Service of an external listener. listenerConfig applies to all Services of the listener, and
// serviceConfig only to this Service.
func externalService(meta metav1.ObjectMeta, l apiv1.KafkaListener,
	listenerConfig brokerconfig.ListenerConfiguration, serviceConfig brokerconfig.ServiceConfiguration) *corev1.Service {
	s := &corev1.Service{ObjectMeta: meta, Spec: corev1.ServiceSpec{
		Type:                     corev1.ServiceTypeNodePort,
		Selector:                 merge(podLabels(meta.Labels[apiv1.LabelCluster]), listenerLabel(l)),
		Ports:                    []corev1.ServicePort{servicePort(portName(l), int(l.Port))},
		ExternalTrafficPolicy:    listenerConfig.ExternalTrafficPolicy,
		IPFamilyPolicy:           listenerConfig.IPFamilyPolicy,
		IPFamilies:               listenerConfig.IPFamilies,
		PublishNotReadyAddresses: ptr.Deref(listenerConfig.PublishNotReadyAddresses, false),
	}}
	s.Labels, s.Annotations = merge(serviceConfig.Labels, s.Labels), serviceConfig.Annotations
	s.Spec.Ports[0].NodePort = serviceConfig.NodePort
	if l.Type == apiv1.ListenerLoadBalancer {
		s.Finalizers = listenerConfig.Finalizers
		s.Spec.Type = corev1.ServiceTypeLoadBalancer
		s.Spec.LoadBalancerClass = listenerConfig.Class
		s.Spec.LoadBalancerIP = serviceConfig.LoadBalancerIP
		s.Spec.LoadBalancerSourceRanges = listenerConfig.SourceRanges
		s.Spec.AllocateLoadBalancerNodePorts = listenerConfig.AllocateNodePorts
	}
	return s
}

// decodeServiceTemplate returns the labels and annotations of a template.
func decodeServiceTemplate(raw *apiextensionsv1.JSON, path fieldRef) (c brokerconfig.ServiceConfiguration) {
	if t := decodeObject[apiv1.InternalServiceTemplate](raw, path); t != nil {
		c.Labels, c.Annotations = decodeMetadata(t.Metadata, path)
	}
	return c
}

// withTemplate returns serviceConfig with a template's labels and annotations merged in. templateWins says which value is
// kept if both have the same key.
func withTemplate(serviceConfig, template brokerconfig.ServiceConfiguration, templateWins bool) brokerconfig.ServiceConfiguration {
	winner, loser := serviceConfig, template
	if templateWins {
		winner, loser = template, serviceConfig
	}
	serviceConfig.Labels, serviceConfig.Annotations = merge(loser.Labels, winner.Labels), merge(loser.Annotations, winner.Annotations)
	return serviceConfig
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
	// Remove the hash of the last applied spec. The Service is only partly updated, so the full spec must be applied again.
	delete(s.Annotations, apiv1.AnnotationApplied)
	return s
}
