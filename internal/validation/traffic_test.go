package validation_test

import (
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

func atAnnotation(finding, annotation string) []string {
	return []string{finding + " metadata.annotations[" + annotation + "]"}
}

func TestInvalidSettingsForLeaderBalancingOrMaintenanceWindowsAreReported(t *testing.T) {
	t.Parallel()
	const traffic, keep, demote = apiv1.AnnotationTraffic, apiv1.AnnotationKeepBalanced, apiv1.AnnotationDemote
	with, at, imbalance := withAnnotation, atAnnotation, withAnnotation(apiv1.AnnotationAutoRebalance, "imbalance")
	window := func(text string) func(*apiv1.Kafka) {
		return func(k *apiv1.Kafka) {
			k.Spec.MaintenanceTimeWindows = &apiextensionsv1.JSON{Raw: []byte(`["` + text + `"]`)}
		}
	}
	for name, tc := range map[string]struct {
		kafka *apiv1.Kafka
		want  []string
		text  string
	}{
		"all of them":                  {kafka: kafka(bySluice, with(traffic, "true"), with(keep, "true"), with(demote, "1"))},
		"beside Strimzi":               {kafka: kafka(with(apiv1.AnnotationSluiceRebalance, "true"), with(keep, "true"), with(demote, "1"))},
		"measuring needs nothing else": {kafka: kafka(withCruiseControl, with(traffic, "true"), with(keep, "false"))},
		"a bad value":                  {kafka(bySluice, with(keep, "yes")), at("warn kafka-annotation-value", keep), ""},
		"a huge range":                 {kafka(bySluice, with(demote, "0-2147483647")), at("refuse kafka-demote-unreadable", demote), "more than 1000"},
		"every broker":                 {kafka(bySluice, with(demote, "0-5")), at("warn kafka-demote-brokers", demote), "all brokers"},
		"an unknown broker":            {kafka(bySluice, with(demote, "1,7")), at("warn kafka-demote-brokers", demote), "no broker 7"},
		"Sluice moves nothing":         {kafka(with(demote, "1")), at("warn kafka-leaders-unchanged", demote), "add sluice.dev/rebalance"},
		"Strimzi's Cruise Control":     {kafka(withCruiseControl, with(keep, "true")), at("warn kafka-leaders-unchanged", keep), "spec.cruiseControl"},
		"a window":                     {kafka: kafka(bySluice, imbalance, window("* * 22-2 ? * SAT-SUN"))},
		"an unreadable window":         {kafka(bySluice, imbalance, window("* * 24 * * ?")), []string{"warn kafka-maintenance-window spec.maintenanceTimeWindows"}, "0 to 23"},
		"a window that nothing heeds":  {kafka(bySluice, window("* * 2 * * ?")), []string{"warn kafka-field-without-effect spec.maintenanceTimeWindows"}, "imbalance"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := validation.Validate(tc.kafka, nil, rule.Related{SluiceClusterFacts: &facts.Cluster{Brokers: []facts.Broker{{ID: 0}, {ID: 1}}}}, rule.Options{})
			wantFindings(t, r, tc.want...)
			wantText(t, r, tc.text)
		})
	}
}

func TestRebalanceAnnotationsAreCheckedForBadValuesAndConflicts(t *testing.T) {
	t.Parallel()
	const traffic, leaders, relieve = apiv1.AnnotationTraffic, apiv1.AnnotationLeadersOnly, apiv1.AnnotationRelieve
	refused, ignored := atAnnotation("refuse rebalance-leaders-only", leaders), atAnnotation("warn rebalance-traffic-ignored", traffic)
	remote := kafka(bySluice, withAnnotation(apiv1.AnnotationCruiseControlURL, "https://cruise-control"))
	for name, tc := range map[string]struct {
		kafka       *apiv1.Kafka
		annotations map[string]string
		want        []string
	}{
		"both":                        {kafka(bySluice), map[string]string{traffic: "true", leaders: "true"}, nil},
		"neither, to relieve":         {nil, map[string]string{traffic: "false", leaders: "false", relieve: "80%"}, nil},
		"a mistake would copy data":   {nil, map[string]string{leaders: "True"}, refused},
		"leaders relieve no disk":     {nil, map[string]string{leaders: "true", relieve: "80%"}, refused},
		"leaders with Cruise Control": {remote, map[string]string{leaders: "true"}, refused},
		"Strimzi would copy data":     {kafka(withCruiseControl), map[string]string{leaders: "true"}, refused},
		"a bad value for traffic":     {nil, map[string]string{traffic: "on"}, ignored},
		"traffic with Cruise Control": {remote, map[string]string{traffic: "false"}, ignored},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := &apiv1.KafkaRebalance{ObjectMeta: pool("rebalance", 0).ObjectMeta}
			r.Annotations = tc.annotations
			wantFindings(t, validation.Validate(r, nil, rule.Related{Kafka: tc.kafka}, rule.Options{}), tc.want...)
		})
	}
}
