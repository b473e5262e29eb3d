package validation_test

import (
	"slices"
	"strings"
	"testing"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// listing sets the annotations sluice.dev/unmanaged-config and sluice.dev/kept-config; "-" leaves one out.
func listing(unmanaged, kept string) mod[apiv1.KafkaTopic] {
	return func(t *apiv1.KafkaTopic) {
		t.Annotations = map[string]string{}
		for annotation, value := range map[string]string{apiv1.AnnotationUnmanagedConfig: unmanaged, apiv1.AnnotationKeptConfig: kept} {
			if value != "-" {
				t.Annotations[annotation] = value
			}
		}
	}
}

func TestVendorSpecificTopicConfigsAndValuesOnlyWarnOnAnExternalCluster(t *testing.T) {
	t.Parallel()
	const value, unknown = "warn topic-option-value", "warn topic-option-unknown"
	for _, tc := range []struct{ option, value, want, says string }{
		{"delete.retention.ms", "-1", value, "a service may accept it"},
		{"segment.ms", "-1", value, "a service may accept it"},
		{"segment.bytes", "2147483648", value, "a service may accept it"},
		{"compression.type", `"none"`, value, "a service may accept it"},
		{"redpanda.remote.write", "true", unknown, "check that this cluster has it"},
		{"confluent.value.schema.validation", "true", unknown, "check that this cluster has it"},
		{"message.timestamp.difference.max.ms", "3600000", unknown, "check that this cluster has it"},
		{"retnetion.ms", "1", unknown, "did you mean retention.ms?"},
		{"log.retention.hours", "1", unknown, "did you mean retention.ms, in milliseconds?"},
		{"retention.ms", `"7d"`, "refuse topic-option-value", "write 604800000"},
		{"min.cleanable.dirty.ratio", `"half"`, "refuse topic-option-value", "must be a number"},
		{"max.compaction.lag.ms", "9223372036854776000", "refuse topic-option-value", `too large: write "9223372036854775807" or less, in quotes`},
		{"redpanda.remote", `{"write":true}`, "refuse topic-config-shape", "not a map"},
	} {
		t.Run(tc.option+"="+tc.value, func(t *testing.T) {
			t.Parallel()
			// Options.KafkaVersion applies to topics whose Kafka is missing, and not to an external cluster.
			r := validation.Validate(topic(option(tc.option, tc.value)), nil, rule.Related{External: true}, rule.Options{KafkaVersion: "4.3.2"})
			if got := said(r); len(got) == 0 || got[0] != tc.want+" spec.config["+tc.option+"]" {
				t.Fatalf("got %q, want %s first", got, tc.want)
			}
			if got := slices.Concat(r.Refusals, r.Warnings)[0].Message; !strings.Contains(got, tc.says) || strings.Contains(got, "remove") {
				t.Errorf("%q should say %q, and not advise a removal", got, tc.says)
			}
		})
	}
}

func TestVendorConfigsCauseNoWarningWhenAnAnnotationPreservesThem(t *testing.T) {
	t.Parallel()
	const own = "confluent.placement.constraints"
	external := rule.Related{External: true}
	wantFindings(t, validation.Validate(topic(listing(own, own)), nil, external, rule.Options{}))
	wantFindings(t, validation.Validate(topic(listing("-", own+",retnetion.ms")), nil, rule.Related{}, rule.Options{}))
	wantFindings(t, validation.Validate(topic(listing("retnetion.ms", "-")), nil, external, rule.Options{}),
		"warn topic-option-left-alone metadata.annotations[sluice.dev/unmanaged-config]")
}

func TestWarningAnnouncesAResetWhenSluiceStartsManagingATopicConfig(t *testing.T) {
	t.Parallel()
	none, err := topicplan.ParseAlterable("NONE")
	if err != nil {
		t.Fatal(err)
	}
	const (
		unmanaged = "warn topic-option-reset metadata.annotations[sluice.dev/unmanaged-config]"
		kept      = "warn topic-option-reset metadata.annotations[sluice.dev/kept-config]"
	)
	old := topic(listing("Cleanup.Policy, remote.storage.enable", "segment.ms"))
	for name, tc := range map[string]struct {
		now       *apiv1.KafkaTopic
		alterable *topicplan.Alterable
		want      []string
		deletes   bool
	}{
		"nothing changes":                {now: old},
		"one that decides about records": {now: topic(listing("", "segment.ms")), want: []string{unmanaged}, deletes: true},
		"a kept one":                     {now: topic(listing("cleanup.policy", "")), want: []string{kept}},
		"it moves to the other list":     {now: topic(listing("segment.ms", "cleanup.policy"))},
		"it moves to spec.config":        {now: topic(listing("", "segment.ms"), option("cleanup.policy", `"compact"`))},
		"the annotations are restored":   {now: topic(listing("-", "-"))},
		"it may not be altered":          {now: topic(listing("", "")), alterable: &none},
		"the topic is not managed": {now: topic(listing("", ""), func(t *apiv1.KafkaTopic) {
			t.Annotations[apiv1.AnnotationManaged] = "false"
		})},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := validation.Validate(tc.now, old, rule.Related{External: true, AlterableConfigs: tc.alterable}, rule.Options{})
			wantFindings(t, r, tc.want...)
			for _, f := range r.Warnings {
				if strings.Contains(f.Message, "can delete records") != tc.deletes {
					t.Errorf("got %q", f.Message)
				}
			}
		})
	}
}
