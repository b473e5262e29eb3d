package validation_test

import (
	"slices"
	"testing"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

func TestInvalidPauseAnnotationValueIsReportedOnEveryKind(t *testing.T) {
	t.Parallel()
	path := rule.AnnotationPath(apiv1.AnnotationPauseReconciliation).String()
	for _, kind := range []string{
		apiv1.KindKafka, apiv1.KindKafkaNodePool, apiv1.KindKafkaTopic, apiv1.KindKafkaRebalance, apiv1.KindKafkaConnect, apiv1.KindKafkaMirrorMaker2,
		apiv1.KindKafkaConnector, apiv1.KindKafkaBridge, apiv1.KindKafkaUser,
	} {
		for value, want := range map[string]bool{"true": false, "True": false, "FALSE": false, "yes": true, "": true} {
			o := validation.NewObject(kind)
			o.SetName("a")
			o.SetAnnotations(map[string]string{apiv1.AnnotationPauseReconciliation: value})
			found := validation.Validate(o, nil, rule.Related{}, rule.Options{}).Warnings
			if got := slices.ContainsFunc(found, func(f rule.Finding) bool { return f.Path.String() == path }); got != want {
				t.Errorf("%s with %q: warned %t, want %t", kind, value, got, want)
			}
		}
	}
}
