package effective_test

import (
	"testing"

	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
)

func TestKafkaResourceDeterminesWhichOperatorManagesItsTopics(t *testing.T) {
	t.Parallel()
	const (
		topics        = `metadata: {generation: 2, annotations: {sluice.dev/topics: "true"}}` + "\n"
		managed       = `metadata: {annotations: {sluice.dev/managed: "true"}}` + "\n"
		topicOperator = "spec: {entityOperator: {topicOperator: {}}}\n"
	)
	for name, tc := range map[string]struct {
		manifest string
		want     effective.Operator
		guarded  bool
	}{
		"without an operator":                   {"{}", effective.NoKnownOperator, false},
		"Strimzi's":                             {topicOperator, effective.Strimzi, false},
		"Sluice's":                              {topics + "status: {observedGeneration: 2}", effective.Sluice, true},
		"in the middle of a handover":           {topics + topicOperator, effective.Strimzi, false},
		"before Strimzi has seen the handover":  {topics + "status: {observedGeneration: 1}", effective.Sluice, false},
		"run by Sluice from Strimzi's manifest": {managed + topicOperator, effective.Sluice, true},
		"annotated while Strimzi runs it":       {managed + topicOperator + "status: {conditions: [{reason: StrimziPodSetExists}]}", effective.Strimzi, false},
	} {
		var kafka apiv1.Kafka
		if err := yaml.Unmarshal([]byte(tc.manifest), &kafka); err != nil {
			t.Fatal(err)
		}
		if got, guarded := effective.AssumedOperator(&kafka), effective.SluiceIsOnlyTopicOperator(&kafka); got != tc.want || guarded != tc.guarded {
			t.Errorf("%s: operator %v and guarded %v, want %v and %v", name, got, guarded, tc.want, tc.guarded)
		}
	}
}
