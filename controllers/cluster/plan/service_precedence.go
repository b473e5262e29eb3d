package plan

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/words"
)

// If a listener and a Service template set the same annotation or label, the template takes precedence, as in Strimzi. In
// Sluice 0.3.0 the listener took precedence. The listeners that 0.3.0 opened keep that behavior, because otherwise an
// upgrade could make their load balancers public. They are recognized by their Services, which lack AnnotationPrecedence.
const (
	ofTemplate = "template"
	ofListener = "listener"
)

// decidePrecedence decides whose values a listener's Services get, and reports the conflicts. While there is a conflict, the
// decision is also recorded on the cluster's headless Service, so that it is still known if all Services of the listener are
// deleted.
func (p *Plan) decidePrecedence(s *State, l apiv1.KafkaListener, services, conflicts []string) {
	precedence, known := s.precedenceOf(l, services)
	if precedence == ofListener {
		p.services.listenerFirst = append(p.services.listenerFirst, l.Name)
	}
	for _, name := range services {
		p.services.templateFirst[name] = precedence == ofTemplate
	}
	if len(conflicts) == 0 {
		return
	}
	conflict := fmt.Sprintf("listener %s has another value for the %s", l.Name, words.List(conflicts, words.Few))
	if !known {
		for _, name := range services {
			p.services.hold(name)
		}
		p.warn(reasonLoadBalancerHeld, "%s. Its Services are not created again, because it is unknown which value they had. Remove one of the two values", conflict)
		return
	}
	p.services.precedences = append(p.services.precedences, l.Name+"="+precedence)
	p.warn(reasonServiceTemplateConflict, "%s. The Services get the value of the %s. Remove the other value", conflict, precedence)
}

// precedenceOf returns whether the listener or the template takes precedence. known is false if that can no longer be
// determined: brokers have opened the listener, but its Services are gone, and the headless Service has no record for it.
func (s *State) precedenceOf(l apiv1.KafkaListener, services []string) (_ string, known bool) {
	var recorded []string
	if headless := s.Services[brokerconfig.HeadlessService(s.Kafka.Name)]; headless != nil {
		recorded = strings.Fields(headless.Annotations[apiv1.AnnotationPrecedence])
	}
	existing := s.servicesOf(l, services)
	switch {
	case slices.Contains(recorded, l.Name+"="+ofTemplate),
		slices.ContainsFunc(existing, func(s *corev1.Service) bool { return s.Annotations[apiv1.AnnotationPrecedence] == ofTemplate }):
		return ofTemplate, true
	case slices.Contains(recorded, l.Name+"="+ofListener), len(existing) > 0:
		return ofListener, true
	}
	for _, pod := range s.Pods {
		if brokerpod.HasLabelOf(pod.Labels, l) {
			return ofTemplate, false
		}
	}
	return ofTemplate, true
}

// servicesOf returns the existing Services of a listener. The Services of a renamed listener are found by the listener's
// port.
func (s *State) servicesOf(l apiv1.KafkaListener, names []string) (all []*corev1.Service) {
	for _, name := range names {
		if service := s.Services[name]; service != nil {
			all = append(all, service)
		}
	}
	if len(all) > 0 {
		return all
	}
	for _, service := range s.Services {
		if brokerpod.HasLabelOf(service.Spec.Selector, l) {
			all = append(all, service)
		}
	}
	return all
}

func (e *externalServices) recordPrecedence(headless *corev1.Service) {
	if len(e.precedences) > 0 {
		metav1.SetMetaDataAnnotation(&headless.ObjectMeta, apiv1.AnnotationPrecedence, strings.Join(e.precedences, " "))
	}
}
