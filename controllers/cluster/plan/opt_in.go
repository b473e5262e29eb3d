package plan

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/words"
)

// optIn is a group of settings that Sluice 0.2.0 accepted and ignored. An upgrade must neither open a port nor restart a
// broker, so a cluster that already ran with such settings gets them only when its Kafka has an annotation.
type optIn struct {
	// annotation is the annotation with which a user opts in.
	annotation string
	// settings lists the settings of this group that a Kafka uses, and remove deletes them from the Kafka.
	settings func(*apiv1.Kafka) []string
	remove   func(*apiv1.Kafka)
	// usedBy reports whether a pod already runs with settings of this group.
	usedBy func(*corev1.Pod) bool
}

var optIns = []optIn{
	{
		annotation: apiv1.AnnotationExternalAccess,
		settings: func(k *apiv1.Kafka) (names []string) {
			for _, l := range brokerconfig.Listeners(k) {
				if brokerconfig.IsExternal(l) {
					names = append(names, "listener "+l.Name)
				} else if brokerconfig.NeedsExternalAccess(l) {
					names = append(names, "the configuration of listener "+l.Name)
				}
			}
			return names
		},
		remove: func(k *apiv1.Kafka) {
			for i := range k.Spec.Kafka.Listeners {
				l := &k.Spec.Kafka.Listeners[i]
				l.Configuration = nil
				if brokerconfig.IsExternal(*l) {
					keepClosed(l)
				}
			}
		},
		usedBy: func(pod *corev1.Pod) bool { return brokerpod.HasListenerLabel(pod.Labels) },
	},
	{
		annotation: apiv1.AnnotationBrokerMetrics,
		settings: func(k *apiv1.Kafka) []string {
			if brokerpod.MetricsOf(k).Type != brokerpod.JMXExporter {
				return nil
			}
			return []string{"metricsConfig"}
		},
		remove: func(k *apiv1.Kafka) { k.Spec.Kafka.MetricsConfig = nil },
		usedBy: func(pod *corev1.Pod) bool { return pod.Annotations[apiv1.AnnotationMetricsRulesHash] != "" },
	},
}

// decideOptIns sets p.kafka, from which all objects are rendered, to the Kafka without the settings that still need an opt-in.
// It lists the other groups in p.optedIn, including groups that the Kafka does not use at all. That list is recorded on the
// headless Service, so that a user who adds such settings later needs no annotation.
func (p *Plan) decideOptIns(s *State) {
	p.kafka = s.Kafka
	for _, o := range optIns {
		settings := o.settings(s.Kafka)
		if len(settings) == 0 || s.hasOptedIn(o) {
			p.optedIn = append(p.optedIn, o.annotation)
			continue
		}
		p.kafka = p.kafka.DeepCopy()
		o.remove(p.kafka)
		p.warn(apiv1.ReasonOptInRequired, "Sluice still ignores %s, so that it opens no port and restarts no node unasked. To opt in, with a rolling restart, run: %s",
			words.List(settings, words.Few), words.Kubectl("annotate", "kafka", []string{s.Kafka.Name}, s.Kafka.Namespace, "--overwrite", o.annotation+"=true"))
	}
}

func (s *State) hasOptedIn(o optIn) bool {
	headless := s.Services[brokerconfig.HeadlessService(s.Kafka.Name)]
	recorded := headless != nil && headless.Annotations[o.annotation] == "true"
	neverRan := len(s.Pods)+len(s.ConfigMaps) == 0 && s.Kafka.Status.KafkaVersion == ""
	return recorded || neverRan || s.Kafka.Annotations[o.annotation] == "true" || slices.ContainsFunc(slices.Collect(maps.Values(s.Pods)), o.usedBy)
}
