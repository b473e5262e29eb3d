package validation_test

import (
	"testing"

	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/test/cases"
)

func TestHandoverToStrimziIsRefusedIfItWouldApplyARejectedTopicConfig(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		status  string
		refused bool
	}{
		"ready":                    {`{topicName: orders, conditions: [{type: Ready, status: "True"}]}`, false},
		"a config is held back":    {`{topicName: orders, conditions: [{type: Ready, status: "False", reason: ConfigHeldBack}]}`, true},
		"its takeover was refused": {`{conditions: [{type: Ready, status: "False", reason: InvalidConfig}]}`, true},
		"applied before its Kafka": {`{conditions: [{type: Ready, status: "False", reason: KafkaNotFound}]}`, false},
	} {
		var old, kafka apiv1.Kafka
		var topic apiv1.KafkaTopic
		for text, into := range map[string]any{
			cases.Short(`sluice.dev/topics: "true"`).Kafka():                   &old,
			cases.Short("entityOperator: {topicOperator: {}}").Kafka():         &kafka,
			cases.Short("sluice.dev/deletion-policy: protect").Topic("orders"): &topic,
		} {
			if err := yaml.Unmarshal([]byte(text), into); err != nil {
				t.Fatal(err)
			}
		}
		if err := yaml.Unmarshal([]byte(tc.status), &topic.Status); err != nil {
			t.Fatal(err)
		}
		result := validation.Validate(&kafka, &old, rule.Related{AllTopics: []apiv1.KafkaTopic{topic}}, rule.Options{})
		if (len(result.Refusals) > 0) != tc.refused {
			t.Errorf("%s: refusals: %+v", name, result.Refusals)
		}
	}
}
