package autorebalance

import (
	"fmt"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// applyTemplate copies the template of a mode, if it has one. It returns false if that does not exist.
func (m *machine) applyTemplate(r *apiv1.KafkaRebalance, mode string, brokers []int32) bool {
	name := templateOf(m.in.Kafka, mode)
	if name == "" {
		return true
	}
	template := m.named(name)
	if template == nil || !template.IsTemplate() {
		m.Warning = Warning{ReasonTemplateMissing, fmt.Sprintf("cannot %s %s: there is no KafkaRebalance %s with the annotation %s: \"true\", "+
			"which spec.cruiseControl.autoRebalance names as the template; create it, or remove the template's name", verb(specMode(mode)), list(brokers), name, apiv1.AnnotationRebalanceTemplate)}
		return false
	}
	r.Spec = *template.Spec.DeepCopy()
	if balance, set := template.Annotations[apiv1.AnnotationBalance]; set {
		r.Annotations[apiv1.AnnotationBalance] = balance
	}
	return true
}

// templateOf is the name of the template of a mode; empty without one.
func templateOf(k *apiv1.Kafka, mode string) string {
	for _, a := range configured(k) {
		if a.Mode == mode && a.Template != nil {
			return a.Template.Name
		}
	}
	return ""
}
