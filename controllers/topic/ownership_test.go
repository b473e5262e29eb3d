package topic

import (
	"testing"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
)

func withStrimzisOperator(k *apiv1.Kafka) {
	k.Spec.EntityOperator = &apiv1.EntityOperatorSpec{TopicOperator: &apiextensionsv1.JSON{Raw: []byte("{}")}}
}

func TestTopicOwnershipDependsOnAnnotationsStrimziAndExternalClusters(t *testing.T) {
	now := metav1.NewTime(time.Unix(1, 0))
	for name, test := range map[string]struct {
		kafka   *apiv1.Kafka
		byTable bool
		podSets []string
		want    action
		reason  string
	}{
		"a missing one":                                    {nil, false, nil, forgetDeletedKafka, ""},
		"one that is being deleted":                        {fake.Kafka("k", func(k *apiv1.Kafka) { k.DeletionTimestamp = &now }), false, nil, forgetDeletedKafka, ""},
		"one without annotations":                          {fake.Kafka("k", func(k *apiv1.Kafka) { k.Annotations = nil }), false, nil, removeFinalizers, ""},
		"one with the value false":                         {fake.Kafka("k", fake.Annotated(apiv1.AnnotationSluiceTopics, "false")), false, nil, removeFinalizers, ""},
		"one with the annotation":                          {fake.Kafka("k"), false, nil, manageTopics, ""},
		"one that Sluice runs":                             {fake.Kafka("k", func(k *apiv1.Kafka) { k.Annotations = map[string]string{apiv1.AnnotationSluiceManaged: "true"} }), false, nil, manageTopics, ""},
		"one with the name of an external cluster":         {fake.Kafka("k"), true, nil, leaveToOtherManager, reasonTopicsInExternalClusters},
		"one that Strimzi runs without its topic operator": {fake.Kafka("k"), false, []string{"k-brokers"}, manageTopics, ""},
		"one that Strimzi does not run yet":                {fake.Kafka("k", withStrimzisOperator), false, nil, manageTopics, ""},
		"one that Strimzi runs with its topic operator":    {fake.Kafka("k", withStrimzisOperator), false, []string{"k-brokers"}, leaveToOtherManager, reasonTopicsLeftToStrimzi},
	} {
		t.Run(name, func(t *testing.T) {
			got, others := decideAction(test.kafka, test.byTable, test.podSets)
			if got != test.want || (others != nil) != (test.reason != "") || others != nil && others.Reason != test.reason {
				t.Errorf("action %v (%v), want %v (%s)", got, others, test.want, test.reason)
			}
		})
	}
}
