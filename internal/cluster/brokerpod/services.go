package brokerpod

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
)

// Names of ports of pods and services, which have at most 15 characters.
const (
	portControlPlane = "tcp-ctrlplane"
	portReplication  = "tcp-replication"
)

// portName is the name of a listener's port. The ports of three common listeners have special names, as in Strimzi
// (backwardsCompatiblePortName in its cluster operator).
func portName(l apiv1.KafkaListener) string {
	switch {
	case l.Name == "plain" && l.Port == 9092:
		return "tcp-clients"
	case l.Name == "tls" && l.Port == 9093:
		return "tcp-clientstls"
	case l.Name == "external" && l.Port == 9094:
		return "tcp-external"
	}
	return "tcp-" + l.Name
}

// Services returns a cluster's headless Service and its bootstrap Service, in this order. The headless Service publishes pods
// before they are ready, because nodes must resolve the controllers' names in order to become ready. If withTemporaryPorts is
// true, the headless Service also lists the extra ports that nodes use while a running cluster is switched to TLS. Istio needs
// that: its sidecars apply their mutual TLS only to ports that a headless Service lists. Any error wraps ErrInvalid.
func Services(kafka *apiv1.Kafka, withTemporaryPorts bool) ([]*corev1.Service, error) {
	f := &faultCollector{}
	all := internalServices(kafka, f)
	if err := f.err(); err != nil {
		return nil, err
	}
	if withTemporaryPorts {
		// These names cannot collide with a listener's port name, because a listener's name contains no dash.
		all[0].Spec.Ports = append(all[0].Spec.Ports,
			servicePort("tcp-temp-ctrl", brokerconfig.TemporaryControlPlanePort), servicePort("tcp-temp-repl", brokerconfig.TemporaryReplicationPort))
	}
	return all, nil
}

func internalServices(kafka *apiv1.Kafka, f *faultCollector) []*corev1.Service {
	template := ptr.Deref(kafka.Spec.Kafka.Template, apiv1.KafkaTemplate{})
	headless := clusterIPService(kafka, f, brokerconfig.HeadlessService(kafka.Name), "brokersService", template.BrokersService)
	headless.Spec.ClusterIP = corev1.ClusterIPNone
	headless.Spec.PublishNotReadyAddresses = true
	headless.Spec.Ports = append([]corev1.ServicePort{servicePort(portControlPlane, brokerconfig.ControlPlanePort)}, headless.Spec.Ports...)

	bootstrap := clusterIPService(kafka, f, BootstrapServiceName(kafka.Name), "bootstrapService", template.BootstrapService)
	bootstrap.Spec.Selector[apiv1.LabelBrokerRole] = "true"
	return []*corev1.Service{headless, bootstrap}
}

// clusterIPService returns a ClusterIP Service with the replication port and the ports of the listeners of type internal. t
// is the user's template for the Service, or nil, and templateField is its name in spec.kafka.template.
func clusterIPService(kafka *apiv1.Kafka, f *faultCollector, name, templateField string, t *apiv1.InternalServiceTemplate) *corev1.Service {
	s := &corev1.Service{
		ObjectMeta: ObjectMetaForKafka(kafka, name),
		Spec: corev1.ServiceSpec{
			Type:     corev1.ServiceTypeClusterIP,
			Selector: podLabels(kafka.Name),
			Ports:    []corev1.ServicePort{servicePort(portReplication, brokerconfig.ReplicationPort)},
		},
	}
	for _, l := range brokerconfig.Listeners(kafka) {
		if !brokerconfig.IsExternal(l) {
			s.Spec.Ports = append(s.Spec.Ports, servicePort(portName(l), int(l.Port)))
		}
	}
	if t == nil {
		return s
	}
	applyMetadataTemplate(&s.ObjectMeta, t.Metadata, f.kafkaTemplateField(kafka, templateField))
	if t.IPFamilyPolicy != "" {
		s.Spec.IPFamilyPolicy = ptr.To(corev1.IPFamilyPolicy(t.IPFamilyPolicy))
	}
	for _, family := range t.IPFamilies {
		s.Spec.IPFamilies = append(s.Spec.IPFamilies, corev1.IPFamily(family))
	}
	return s
}

func servicePort(name string, port int) corev1.ServicePort {
	return corev1.ServicePort{
		Name: name, Port: int32(port), TargetPort: intstr.FromInt(port), Protocol: corev1.ProtocolTCP,
	}
}

// applyMetadataTemplate adds a template's labels and annotations to an object. The object's own labels take precedence, because
// selectors rely on them.
func applyMetadataTemplate(o *metav1.ObjectMeta, m *apiv1.MetadataTemplate, path fieldRef) {
	labels, annotations := decodeMetadata(m, path)
	o.Labels = merge(labels, o.Labels)
	o.Annotations = annotations
}

// kafkaTemplateField returns a handle for reporting invalid values in a field of spec.kafka.template.
func (f *faultCollector) kafkaTemplateField(kafka *apiv1.Kafka, templateField string) fieldRef {
	return f.resourceField(apiv1.KindKafka, kafka.Name, field.NewPath("spec", "kafka", "template", templateField))
}

// BootstrapServiceName is the name of the service for connecting to any broker, as in Strimzi.
func BootstrapServiceName(cluster string) string { return cluster + "-kafka-bootstrap" }
