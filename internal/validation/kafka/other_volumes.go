package kafka

import (
	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/component"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/untyped"
)

// otherContainers describes the containers that Strimzi runs in addition to the Kafka nodes. For each part of the spec, it maps
// the field that enables a container to the container's name in that part's template.
var otherContainers = map[string]map[string]string{
	"entityOperator": {"entityOperator.topicOperator": "topicOperatorContainer", "entityOperator.userOperator": "userOperatorContainer"},
	"cruiseControl":  {"cruiseControl": "cruiseControlContainer"},
	"kafkaExporter":  {"kafkaExporter": "container"},
}

func checkOtherVolumes(of apiv1.KafkaSpec) []rule.Finding {
	others := apiv1.KafkaSpec{EntityOperator: of.EntityOperator, CruiseControl: of.CruiseControl, KafkaExporter: of.KafkaExporter}
	spec := untyped.Spec(component.JSON(&others).Raw)
	var found []rule.Finding
	for part, containers := range otherContainers {
		template := spec.Get(part + ".template")
		var started []untyped.Value
		for field, name := range containers {
			if spec.Get(field).Exists() {
				started = append(started, template.Get(name))
			}
		}
		if len(started) > 0 {
			found = append(found, component.CheckVolumes(template.Get("pod"), nil, started...)...)
		}
	}
	return found
}
