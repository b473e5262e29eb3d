package validation_test

import (
	"slices"
	"strconv"
	"testing"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

func reportingVersion(version string) mod[apiv1.Kafka] {
	return func(k *apiv1.Kafka) { k.Status.KafkaVersion = version }
}

func TestRunningKafkaDecidesOnConfigValuesIfItIsNewerThanSluice(t *testing.T) {
	t.Parallel()
	for version, refusals := range map[string]int{"9.0.0": 0, "4.3.1": 1, "": 1} {
		k := kafka(reportingVersion(version), brokerOption("compression.type", `"new"`))
		for _, o := range []validation.Object{k, topic(option("compression.type", `"new"`))} {
			if r := validation.Validate(o, nil, rule.Related{Kafka: k}, rule.Options{}); len(r.Refusals) != refusals {
				t.Errorf("%T on Kafka %q: got %v", o, version, said(r))
			}
		}
	}
}

func TestProtectedTopicCannotGetAnUnknownCleanupPolicy(t *testing.T) {
	t.Parallel()
	with := func(policy string) *apiv1.KafkaTopic {
		o := topic(option("cleanup.policy", strconv.Quote(policy)), option("retention.ms", "-1"))
		o.Annotations = map[string]string{apiv1.AnnotationDeletionPolicy: "protect"}
		return o
	}
	withDefault := func(policy string) *apiv1.Kafka {
		return kafka(reportingVersion("9.0.0"), brokerOption("log.cleanup.policy", strconv.Quote(policy)))
	}
	for before, refused := range map[string]bool{"delete": true, "compact": true, "compact,delete": true, "other": true, "new, compact": false} {
		r := validation.Validate(with("compact,new"), with(before), rule.Related{Kafka: kafka(reportingVersion("9.0.0"))}, rule.Options{})
		if slices.Contains(said(r), "refuse topic-protected-change spec.config[cleanup.policy]") != refused {
			t.Errorf("from %q: got %v", before, said(r))
		}
		inheriting := with("")
		delete(inheriting.Spec.Config, "cleanup.policy")
		r = validation.Validate(withDefault("compact,new"), withDefault(before), rule.Related{AllTopics: []apiv1.KafkaTopic{*inheriting}}, rule.Options{})
		if slices.Contains(said(r), "refuse topic-protected-change spec.kafka.config[log.cleanup.policy]") != refused {
			t.Errorf("from the default %q: got %v", before, said(r))
		}
	}
}
