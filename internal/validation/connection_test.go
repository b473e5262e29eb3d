package validation_test

import (
	"testing"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

func TestKafkaWithoutAListenerOrCredentialsForSluiceGetsAWarning(t *testing.T) {
	t.Parallel()
	moves, topics := withAnnotation(apiv1.AnnotationSluiceRebalance, "true"), withAnnotation(apiv1.AnnotationSluiceTopics, "true")
	login := withAnnotation(apiv1.AnnotationTopicsCredentials, "sluice")
	named := func(name string) mod[apiv1.Kafka] { return withAnnotation(apiv1.AnnotationTopicsListener, name) }
	// The listener name has the maximum length, to check that no warning is truncated.
	scram, mutual, plain := secured("scramscram1", true, "scram-sha-512"), secured("tls", true, "tls"), secured("plain", false, "")
	external := secured("external", true, "")
	external.Type = "nodeport"
	secure := listeners(scram, mutual)
	warn := func(name, annotation string) []string {
		return []string{"warn kafka-topics-" + name + " metadata.annotations[sluice.dev/" + annotation + "]"}
	}
	const nextStep = "and name its Secret in the annotation sluice.dev/topics-credentials"
	for name, tc := range map[string]struct {
		old, kafka *apiv1.Kafka
		want       []string
		text       string
	}{
		"nothing without an annotation": {kafka: kafka(secure)},
		"a login to move replicas": {
			old: kafka(secure), kafka: kafka(secure, moves), want: warn("credentials", "rebalance"),
			text: "create a KafkaUser of type scram-sha-512 (see docs/guides/credentials.md), " + nextStep,
		},
		"a login for topics":                {kafka: kafka(listeners(mutual), topics), want: warn("credentials", "topics"), text: "a KafkaUser of type tls"},
		"once for both":                     {kafka: kafka(secure, moves, topics), want: warn("credentials", "rebalance")},
		"again for the second":              {old: kafka(secure, moves), kafka: kafka(secure, moves, topics), want: warn("credentials", "rebalance")},
		"not with each update":              {old: kafka(secure, moves), kafka: kafka(secure, moves, withAnnotation("a", "b"))},
		"when the open listener is removed": {old: kafka(listeners(scram, plain), moves), kafka: kafka(listeners(scram), moves), want: warn("credentials", "rebalance")},
		"nothing with a Secret":             {kafka: kafka(secure, moves, topics, login)},
		"nothing with an open listener":     {kafka: kafka(listeners(scram, plain), moves)},
		"unless another is named":           {kafka: kafka(listeners(mutual, plain), moves, named("tls")), want: warn("credentials", "rebalance")},
		"or authorization closes it": {
			old: kafka(listeners(scram, plain), authorized(`{"type":"simple"}`)), kafka: kafka(listeners(scram, plain), authorized(`{"type":"simple"}`), moves),
			want: warn("credentials", "rebalance"), text: nextStep,
		},
		"nothing where Sluice has its own certificate": {kafka: kafka(bySluice, secure, topics)},
		"unless a listener is named":                   {kafka: kafka(bySluice, secure, named("tls")), want: warn("listener", "topics-listener"), text: nextStep},
		"a listener that exists": {
			kafka: kafka(secure, named("sasl")), want: warn("listener", "topics-listener"),
			text: `no listener "sasl" (it has scramscram1, tls): correct the annotation sluice.dev/topics-listener, or remove it`,
		},
		"an internal one":                {kafka: kafka(listeners(external), moves), want: warn("listener", "rebalance"), text: "add one"},
		"also if it is named":            {kafka: kafka(listeners(external), moves, named("external")), want: warn("listener", "topics-listener"), text: "or remove it"},
		"one that protects the password": {kafka: kafka(listeners(plain), moves, login), want: warn("listener", "rebalance"), text: "name another in sluice.dev/topics-listener"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := validation.Validate(tc.kafka, tc.old, rule.Related{}, rule.Options{})
			wantFindings(t, r, tc.want...)
			wantText(t, r, tc.text)
		})
	}
}
