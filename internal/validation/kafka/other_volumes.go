package kafka

import (
	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/component"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/untyped"
)

// componentContainers lists the containers that Strimzi runs in addition to the Kafka nodes. The outer key is a component in
// the Kafka's spec. Each inner key is a spec field, and the container runs only if that field is set. The inner value is the
// container's field in the component's template.
var componentContainers = map[string]map[string]string{
	"entityOperator": {"entityOperator.topicOperator": "topicOperatorContainer", "entityOperator.userOperator": "userOperatorContainer"},
	"cruiseControl":  {"cruiseControl": "cruiseControlContainer"},
	"kafkaExporter":  {"kafkaExporter": "container"},
}

// checkComponentVolumes checks the volumes and mounts in the pod templates of the entity operator, Cruise Control and Kafka
// Exporter. Containers that are not enabled are skipped.
func checkComponentVolumes(kafkaSpec apiv1.KafkaSpec) []rule.Finding {
	componentsOnly := apiv1.KafkaSpec{EntityOperator: kafkaSpec.EntityOperator, CruiseControl: kafkaSpec.CruiseControl,
		KafkaExporter: kafkaSpec.KafkaExporter}
	spec := untyped.Spec(component.JSON(&componentsOnly).Raw)
	var found []rule.Finding
	for part, containers := range componentContainers {
		template := spec.Get(part + ".template")
		var enabledContainers []untyped.Value
		for field, name := range containers {
			if spec.Get(field).Exists() {
				enabledContainers = append(enabledContainers, template.Get(name))
			}
		}
		if len(enabledContainers) > 0 {
			var strimziVolumes []string // names are not compared with the volumes that Strimzi itself adds to these pods
			found = append(found, component.CheckVolumes(template.Get("pod"), strimziVolumes, enabledContainers...)...)
		}
	}
	return found
}
