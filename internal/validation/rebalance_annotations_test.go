package validation_test

import (
	"testing"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

func withCruiseControl(k *apiv1.Kafka) { k.Spec.CruiseControl = &apiv1.CruiseControlSpec{} }

func TestInvalidOrUnusedRebalanceAnnotationsOfAKafkaAreReported(t *testing.T) {
	t.Parallel()
	const (
		request, approve = apiv1.AnnotationRebalanceRequest, apiv1.AnnotationRebalanceApprove
		throttle, pause  = apiv1.AnnotationReplicationThrottle, apiv1.AnnotationPauseRebalance
	)
	with, moves := withAnnotation, withAnnotation(apiv1.AnnotationSluiceRebalance, "true")
	at := func(finding, annotation string) []string {
		return []string{finding + " metadata.annotations[" + annotation + "]"}
	}
	const invalid, unused = "refuse kafka-rebalance-value", "warn kafka-rebalance-unused"
	for name, tc := range map[string]struct {
		old, kafka *apiv1.Kafka
		want       []string
		text       string
	}{
		"valid values":   {kafka: kafka(moves, with(request, "relieve:70%@2"), with(approve, "p-0123456789abcdef"), with(throttle, "50MB"), with(pause, "False"))},
		"empty values":   {kafka: kafka(with(request, ""), with(pause, ""))},
		"a bad request":  {kafka: kafka(moves, with(request, "all")), want: at(invalid, request), text: "write full, leaders, relieve or"},
		"a bad approval": {kafka: kafka(moves, with(approve, "true")), want: at(invalid, approve), text: "proposalId"},
		"a bad throttle": {kafka: kafka(moves, with(throttle, "fast")), want: at(invalid, throttle)},
		"a bad pause":    {kafka: kafka(moves, with(pause, "yes")), want: at(invalid, pause)},
		"a bad value does not prevent other changes": {old: kafka(moves, with(pause, "yes")), kafka: kafka(moves, with(pause, "yes"), with("a", "b"))},
		"Sluice does not move replicas":              {kafka: kafka(with(request, "full")), want: at(unused, request), text: `add sluice.dev/rebalance: "true"`},
		"Sluice runs the cluster": {
			kafka: kafka(bySluice, moves, with(throttle, "50MB")), text: "use a KafkaRebalance",
			want: append(at(unused, throttle), at("warn annotation-without-effect", apiv1.AnnotationSluiceRebalance)...),
		},
		"nothing to pause":              {kafka: kafka(bySluice, with(pause, "true")), want: at(unused, pause)},
		"changes of leaders are paused": {kafka: kafka(bySluice, with(apiv1.AnnotationKeepBalanced, "true"), with(pause, "true"))},
		"Cruise Control is added": {
			old: kafka(moves), kafka: kafka(moves, withCruiseControl), want: at("warn kafka-rebalance-beside-cruise-control", apiv1.AnnotationSluiceRebalance),
		},
		"Cruise Control alone": {kafka: kafka(withCruiseControl)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := validation.Validate(tc.kafka, tc.old, rule.Related{}, rule.Options{})
			wantFindings(t, r, tc.want...)
			wantText(t, r, tc.text)
		})
	}
}

func TestRebalanceOfAStrimziClusterWithoutCruiseControlCausesAWarning(t *testing.T) {
	t.Parallel()
	warned := []string{"warn rebalance-without-cruise-control metadata.labels[strimzi.io/cluster]"}
	for name, tc := range map[string]struct {
		kafka *apiv1.Kafka
		mode  string
		want  []string
		text  string
	}{
		"without Cruise Control": {kafka: kafka(), want: warned, text: "annotate it with sluice.dev/rebalance=true and sluice.dev/rebalance-request=full"},
		"where Sluice moves replicas": {
			kafka: kafka(withAnnotation(apiv1.AnnotationSluiceRebalance, "true")), want: warned, text: "annotate it with sluice.dev/rebalance-request=full",
		},
		"of some brokers":               {kafka: kafka(), mode: apiv1.ModeRemoveBrokers, want: warned, text: "use the command sluice rebalance"},
		"with Cruise Control":           {kafka: kafka(withCruiseControl)},
		"of a cluster that Sluice runs": {kafka: kafka(bySluice)},
		"of an unknown Kafka":           {},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := &apiv1.KafkaRebalance{ObjectMeta: pool("rebalance", 0).ObjectMeta, Spec: apiv1.KafkaRebalanceSpec{Mode: tc.mode}}
			if tc.mode != "" {
				r.Spec.Brokers = []int64{3}
			}
			result := validation.Validate(r, nil, rule.Related{Kafka: tc.kafka}, rule.Options{})
			wantFindings(t, result, tc.want...)
			wantText(t, result, tc.text)
		})
	}
}
