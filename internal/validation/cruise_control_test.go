package validation_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

func withCruiseControlURL(k *apiv1.Kafka) {
	k.Annotations[apiv1.AnnotationCruiseControlURL] = "https://cc"
}

func TestInvalidOrUnusedCruiseControlAnnotationsAreReported(t *testing.T) {
	t.Parallel()
	const (
		url, login              = apiv1.AnnotationCruiseControlURL, apiv1.AnnotationCruiseControlCredentials
		engine, scaling, topics = apiv1.AnnotationRebalanceEngine, apiv1.AnnotationSluiceRebalance, apiv1.AnnotationSluiceTopics
	)
	type annotations = map[string]string
	with := func(a annotations) *apiv1.Kafka {
		if a == nil {
			return nil
		}
		k := kafka()
		k.Annotations = annotations{topics: "true"}
		maps.Copy(k.Annotations, a)
		return k
	}
	finding := func(severity, name, annotation string) []string {
		return []string{severity + " kafka-cruise-control-" + name + " metadata.annotations[" + annotation + "]"}
	}
	for name, tc := range map[string]struct {
		old, now annotations
		want     []string
	}{
		"TLS and a login":           {now: annotations{url: "https://cc.kafka.svc:9090", login: "login"}},
		"neither":                   {now: annotations{url: "http://cc"}},
		"empty values":              {now: annotations{url: "", login: "", engine: "builtin"}},
		"another namespace":         {now: annotations{url: "http://cc.other"}, want: finding("refuse", "url", url)},
		"a password in the URL":     {now: annotations{url: "http://me:hunter2@cc"}, want: finding("refuse", "url", url)},
		"a bad URL that stays":      {old: annotations{url: "cc"}, now: annotations{url: "cc"}},
		"another bad URL":           {old: annotations{url: "cc"}, now: annotations{url: "cc:9090"}, want: finding("refuse", "url", url)},
		"a password as the Secret":  {now: annotations{url: "https://cc", login: "me:hunter2"}, want: finding("refuse", "secret", login)},
		"added to builtin":          {old: annotations{engine: "builtin"}, now: annotations{url: "http://cc", engine: "builtin"}, want: finding("refuse", "conflict", engine)},
		"scaling beside Strimzi":    {now: annotations{url: "http://cc", scaling: "true"}, want: finding("refuse", "conflict", scaling)},
		"annotations that agree":    {now: annotations{url: "http://cc", scaling: "false", engine: "cruise-control"}},
		"a login without TLS":       {now: annotations{url: "http://cc", login: "login"}, want: finding("warn", "unencrypted", url)},
		"a login without a URL":     {now: annotations{login: "login"}, want: finding("warn", "unused", login)},
		"nothing that Sluice moves": {now: annotations{url: "http://cc", topics: "false"}, want: finding("warn", "unused", url)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := validation.Validate(with(tc.now), with(tc.old), rule.Related{}, rule.Options{})
			wantFindings(t, r, tc.want...)
			waived, _ := validation.WarnOnly(r)
			if text := fmt.Sprint(r.Errors(), waived.WarningTexts()); strings.Contains(text, "hunter2") {
				t.Errorf("the password is shown: %s", text)
			}
		})
	}
}

func TestKafkaWithCruiseControlGetsAWarningIfSluiceRunsTheCluster(t *testing.T) {
	t.Parallel()
	empty := func(k *apiv1.Kafka) { k.Spec.CruiseControl = &apiv1.CruiseControlSpec{} }
	auto := func(k *apiv1.Kafka) {
		k.Spec.CruiseControl = &apiv1.CruiseControlSpec{AutoRebalance: []apiv1.AutoRebalance{{Mode: apiv1.ModeAddBrokers}}}
	}
	for want, k := range map[string]*apiv1.Kafka{
		"moves replicas itself: remove this field":   kafka(bySluice, empty),
		"moves replicas itself: autoRebalance works": kafka(bySluice, auto),
		"cruise-control-url: autoRebalance works":    kafka(bySluice, auto, withCruiseControlURL),
	} {
		r := validation.Validate(k, nil, rule.Related{}, rule.Options{})
		wantFindings(t, r, "warn kafka-field-without-effect spec.cruiseControl")
		wantText(t, r, want)
	}
	wantFindings(t, validation.Validate(kafka(empty), nil, rule.Related{}, rule.Options{}))
}

func TestKafkaRebalanceGetsAFindingIfItsEngineLacksAFeature(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		spec                           apiv1.KafkaRebalanceSpec
		annotation                     string
		wantBuiltin, wantCruiseControl []string
	}{
		"goals":       {spec: apiv1.KafkaRebalanceSpec{Goals: []string{"RackAwareGoal"}}},
		"disks":       {spec: apiv1.KafkaRebalanceSpec{RebalanceDisk: true}},
		"a lookahead": {spec: apiv1.KafkaRebalanceSpec{ExcludedTopics: "(?!orders).*"}, wantBuiltin: []string{"warn rebalance-excluded-topics spec.excludedTopics"}},
		"relieve":     {annotation: apiv1.AnnotationRelieve, wantCruiseControl: []string{"refuse rebalance-relieve-engine metadata.annotations[sluice.dev/relieve]"}},
		"balance":     {annotation: apiv1.AnnotationBalance, wantCruiseControl: []string{"warn rebalance-balance-ignored metadata.annotations[sluice.dev/balance]"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := &apiv1.KafkaRebalance{Spec: tc.spec}
			r.Labels = map[string]string{apiv1.LabelCluster: "my-cluster"}
			if tc.annotation != "" {
				r.Annotations = map[string]string{tc.annotation: "50%"}
			}
			wantFindings(t, validation.Validate(r, nil, rule.Related{}, rule.Options{}), tc.wantBuiltin...)
			wantFindings(t, validation.Validate(r, nil, rule.Related{Kafka: kafka(bySluice)}, rule.Options{}), tc.wantBuiltin...)
			wantFindings(t, validation.Validate(r, nil, rule.Related{Kafka: kafka(bySluice, withCruiseControlURL)}, rule.Options{}), tc.wantCruiseControl...)
		})
	}
}
