package validation_test

import (
	"strings"
	"testing"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var (
	imageRefused = []string{"refuse kafka-image-version spec.kafka.image"}
	imageWarned  = []string{"warn kafka-image-version spec.kafka.image"}
)

func runsImage(image, version, metadata string) mod[apiv1.Kafka] {
	return func(k *apiv1.Kafka) {
		k.Spec.Kafka.Image, k.Spec.Kafka.Version, k.Spec.Kafka.MetadataVersion = image, version, metadata
	}
}

func TestImageIsRefusedOnlyIfItsTagClearlyNamesAnOlderKafka(t *testing.T) {
	t.Parallel()
	digest := "@sha256:" + strings.Repeat("4", 64)
	for image, want := range map[string][]string{
		"apache/kafka:4.2.1":                        imageRefused,
		"apache/kafka:3.9.1":                        imageRefused,
		"apache/kafka:4.2.0-rc1":                    imageRefused,
		"example.com:5000/kafka:4.2.1":              imageRefused,
		"example.com/kafka:v4.2":                    imageRefused,
		"strimzi/kafka:0.48.0-kafka-4.1.0":          imageRefused,
		"strimzi/kafka:0.45.0-kafka-3.9.0-arm64":    imageRefused,
		"example.com/broker:4.3.2-kafka-4.2.1":      imageRefused,
		"apache/kafka:4.4.0":                        imageWarned,
		"apache/kafka:4.10.0":                       imageWarned,
		"apache/kafka:4.2.1" + digest:               imageWarned,
		"example.com/broker:4.2.1":                  imageWarned,
		"example.com/kafka:4.1.57":                  imageWarned,
		"apache/kafka:4.3.2":                        nil,
		"apache/kafka:4.3.0":                        nil,
		"apache/kafka:4.3.2-rc0":                    nil,
		"apache/kafka:latest":                       nil,
		"apache/kafka" + digest:                     nil,
		"example.com:4/kafka":                       nil,
		"confluentinc/cp-kafka:7.9.0":               nil,
		"example.com/kafka:1.2.3":                   nil,
		"example.com/kafka:3.9.1":                   nil,
		"example.com/kafka:4.1.0.7":                 nil,
		"example.com/kafka:4.1.0-kafka-4.3.2":       nil,
		"example.com/images:kafka-1.2.3":            nil,
		"example.com/kafka-4.1.0/kafka:build-4.1.0": nil,
	} {
		t.Run(image, func(t *testing.T) {
			t.Parallel()
			wantFindings(t, validation.Validate(kafka(bySluice, runsImage(image, "4.3.2", "")), nil, rule.Related{}, rule.Options{}), want...)
		})
	}
}

func TestImageOlderThanTheKafkaVersionIsRefusedOnlyIfItCannotRunTheMetadataVersion(t *testing.T) {
	t.Parallel()
	at := func(version, metadata string, more ...mod[apiv1.Kafka]) *apiv1.Kafka {
		return kafka(append(more, bySluice, runsImage("apache/kafka:4.3.2", version, metadata))...)
	}
	raised := func(k *apiv1.Kafka) { k.Status.KafkaMetadataVersion = "4.4-IV2" }
	for name, tc := range map[string]struct {
		old, kafka *apiv1.Kafka
		want       []string
	}{
		"only the version is raised":       {at("4.3.2", ""), at("4.4.0", ""), imageRefused},
		"the metadata version is pinned":   {at("4.3.2", "4.3"), at("4.4.0", "4.3"), imageWarned},
		"the metadata version is raised":   {at("4.4.0", "4.3-IV0"), at("4.4.0", "4.4"), imageRefused},
		"the cluster is past the pin":      {nil, at("4.4.0", "4.3-IV0", raised), imageRefused},
		"no version":                       {nil, at("", ""), imageRefused},
		"no version, but a pin":            {nil, at("", "4.3-IV0"), imageWarned},
		"the mismatch was accepted before": {at("4.4.0", ""), at("4.4.0", "", listeners(listener("other", 9094))), nil},
		"Strimzi runs the cluster":         {nil, kafka(runsImage("apache/kafka:4.3.2", "4.4.0", "")), nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			wantFindings(t, validation.Validate(tc.kafka, tc.old, rule.Related{}, rule.Options{}), tc.want...)
		})
	}
}
