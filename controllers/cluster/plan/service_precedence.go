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

// A listener's configuration and a Service template can set the same annotation or label to different values. These constants
// say which value takes precedence.
//
// Normally the template's value does, as in Strimzi. In Sluice 0.3.0 the listener's value did. Listeners that were created
// under 0.3.0 keep that behavior, because an upgrade must not change the annotations of their load balancers. For example, the
// listener may set a cloud's annotation to "internal", and the template to "internet-facing". Such listeners are recognized by
// their Services, which lack apiv1.AnnotationPrecedence.
const (
	precedenceTemplate = "template"
	precedenceListener = "listener"
)

// decidePrecedence decides whether a listener's Services get the values of the listener or of the template. conflicts names the
// annotations and labels that both set differently. While there is a conflict, the user gets a warning, and the decision is
// recorded on the cluster's headless Service, so that it is still known if all Services of the listener are deleted.
func (p *Plan) decidePrecedence(s *State, l apiv1.KafkaListener, services, conflicts []string) {
	precedence, known := s.precedenceOf(l, services)
	if precedence == precedenceListener {
		p.serviceDecisions.listenersOverridingTemplate = append(p.serviceDecisions.listenersOverridingTemplate, l.Name)
	}
	for _, name := range services {
		p.serviceDecisions.templateOverridesListener[name] = precedence == precedenceTemplate
	}
	if len(conflicts) == 0 {
		return
	}
	// Each conflict names its template, as in "annotation example.com/scheme in template.perPodService".
	conflict := fmt.Sprintf("listener %s has another value for the %s", l.Name, words.List(conflicts, words.DefaultListLimit))
	if !known {
		// Withhold (do not create) the Services, because the wrong value could make them public.
		for _, name := range services {
			p.serviceDecisions.withhold(name)
		}
		p.warn(reasonServiceWithheld, "%s. Its Services are not created again, because it is unknown which value they had. Remove one of the two values", conflict)
		return
	}
	p.serviceDecisions.precedences = append(p.serviceDecisions.precedences, l.Name+"="+precedence)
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
	case slices.Contains(recorded, l.Name+"="+precedenceTemplate),
		slices.ContainsFunc(existing, func(s *corev1.Service) bool { return s.Annotations[apiv1.AnnotationPrecedence] == precedenceTemplate }):
		return precedenceTemplate, true
	case slices.Contains(recorded, l.Name+"="+precedenceListener), len(existing) > 0:
		return precedenceListener, true
	}
	for _, pod := range s.Pods {
		if brokerpod.HasLabelForListener(pod.Labels, l) {
			return precedenceTemplate, false
		}
	}
	return precedenceTemplate, true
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
		if brokerpod.HasLabelForListener(service.Spec.Selector, l) {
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
