package validation_test

import (
	"slices"
	"strings"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	topicrules "github.com/sluice-kafka/sluice/internal/validation/topic"
)

func topicAnnotation(key, value string) mod[apiv1.KafkaTopic] {
	return func(t *apiv1.KafkaTopic) { metav1.SetMetaDataAnnotation(&t.ObjectMeta, key, value) }
}

var protectedTopic = topicAnnotation(apiv1.AnnotationDeletionPolicy, apiv1.DeletionPolicyProtect)

func withStrimziTopicOperator(k *apiv1.Kafka) {
	k.Spec.EntityOperator = &apiv1.EntityOperatorSpec{TopicOperator: &apiextensionsv1.JSON{Raw: []byte("{}")}}
}

// protectionRefusals returns the messages of the refusals that protect the records of a topic.
func protectionRefusals(r rule.Result) (messages []string) {
	for _, f := range r.Refusals {
		if f.Rule == topicrules.ProtectedChange {
			messages = append(messages, f.Message)
		}
	}
	return messages
}

func TestShorterDefaultInAnyUnitIsRefusedForEachProtectedTopicThatInheritsIt(t *testing.T) {
	t.Parallel()
	related := rule.Related{AllTopics: []apiv1.KafkaTopic{
		*topic(protectedTopic, created("orders", 1), option("retention.ms", "-1")),
		*topic(protectedTopic, created("ledger", 1), resourceName("kafka", "ledger")),
	}}
	for _, config := range []string{"log.retention.hours", "log.retention.minutes", "log.retention.ms"} {
		old, shorter := kafka(settled, withStrimziTopicOperator), kafka(settled, withStrimziTopicOperator, brokerOption(config, "1"))
		got := protectionRefusals(validation.Validate(shorter, old, related, rule.Options{}))
		if len(got) != 1 || !strings.Contains(got[0], "ledger") || strings.Contains(got[0], "orders") {
			t.Errorf("%s: got %q, want one refusal that names only ledger", config, got)
		}
	}
}

// Strimzi's Topic Operator does not write a value that equals the default of the brokers, which is unknown during a rollout.
func TestOwnRetentionDoesNotExemptATopicOfStrimziWhileTheKafkaIsBeingRolledOut(t *testing.T) {
	t.Parallel()
	related := rule.Related{AllTopics: []apiv1.KafkaTopic{*topic(protectedTopic, created("orders", 1), option("retention.ms", "2592000000"))}}
	for generation, wantRefusals := range map[int64]int{3: 0, 4: 1} {
		atGeneration := func(k *apiv1.Kafka) { k.Generation = generation }
		old := kafka(settled, atGeneration, withStrimziTopicOperator)
		shorter := kafka(settled, atGeneration, withStrimziTopicOperator, brokerOption("log.retention.hours", "1"))
		if got := protectionRefusals(validation.Validate(shorter, old, related, rule.Options{})); len(got) != wantRefusals {
			t.Errorf("at generation %d: got %q, want %d refusals", generation, got, wantRefusals)
		}
	}
}

func TestOneUpdateCannotLiftTheProtectionAndShortenTheRetention(t *testing.T) {
	t.Parallel()
	old := topic(protectedTopic, created("orders", 1), option("retention.ms", "2592000000"))
	shorter := topic(created("orders", 1), option("retention.ms", "86400000"))
	result := validation.Validate(shorter, old, rule.Related{Kafka: kafka(settled, withStrimziTopicOperator)}, rule.Options{})
	if len(protectionRefusals(result)) != 1 {
		t.Errorf("findings: %q", said(result))
	}
}

func TestOneUpdateCannotLiftTheProtectionAndLetTheOperatorWriteASpecThatIsNotApplied(t *testing.T) {
	t.Parallel()
	notReady := func(t *apiv1.KafkaTopic) { t.Status.Conditions = ready("False") }
	related := rule.Related{Kafka: kafka(settled, withStrimziTopicOperator)}
	for key, value := range map[string]string{
		apiv1.AnnotationManaged: "false", apiv1.AnnotationPauseReconciliation: "true",
		apiv1.AnnotationUnmanagedConfig: "retention.ms", apiv1.AnnotationKeptConfig: "retention.ms",
	} {
		old := topic(created("orders", 1), notReady, topicAnnotation(key, value), protectedTopic)
		got := protectionRefusals(validation.Validate(topic(created("orders", 1), notReady), old, related, rule.Options{}))
		if len(got) != 1 {
			t.Errorf("removing %s too: got %q, want one refusal", key, got)
		}
		got = protectionRefusals(validation.Validate(topic(created("orders", 1), notReady, topicAnnotation(key, value)), old, related, rule.Options{}))
		if len(got) > 0 {
			t.Errorf("keeping %s: %q", key, got)
		}
	}
}

func TestLiftingAProtectionWarnsIfTheOtherProtectorIsBeingDeleted(t *testing.T) {
	t.Parallel()
	for _, deletedAt := range []*metav1.Time{nil, new(metav1.Now())} {
		other := topic(resourceName("kafka", "other"), topicName("orders"), managed("false"), protectedTopic)
		other.DeletionTimestamp = deletedAt
		related := rule.Related{Kafka: kafka(settled, withStrimziTopicOperator), Topics: []apiv1.KafkaTopic{*other}}
		result := validation.Validate(topic(created("orders", 1)), topic(created("orders", 1), protectedTopic), related, rule.Options{})
		if warns := slices.ContainsFunc(result.Warnings, func(f rule.Finding) bool { return f.Rule == "topic-protection-lifted" }); warns != (deletedAt != nil) {
			t.Errorf("the other protector is being deleted: %v; findings: %q", deletedAt != nil, said(result))
		}
	}
}
