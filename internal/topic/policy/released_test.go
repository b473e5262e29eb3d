package policy

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	appsv1 "k8s.io/api/apps/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/test/stored"
)

// releasedPolicies use every field and every short form that release 0.3.0 has.
func releasedPolicies() Set {
	named := func(name string) configdef.Option { return configdef.Option{Name: name} }
	return Set{
		{
			Name: "production", Help: "ask the platform team",
			match: selector{
				clusters: patterns{"prod"}, namespaces: patterns{"team-*"}, topics: patterns{"*.v?"}, labels: map[string]patterns{"tier": {"gold"}},
			},
			except: []selector{
				{topics: patterns{"legacy.v1"}},
				{clusters: patterns{"prod"}, namespaces: patterns{"team-old"}, topics: patterns{"tmp.*"}},
			},
			topicName: &namePattern{text: `{namespace}\..+`, usesNamespace: true},
			labels: []labelBound{
				{key: "owner", required: true}, {key: "region", oneOf: []string{"eu"}}, {key: "tier", oneOf: []string{"gold", "basic"}, required: true},
			},
			partitions: &bound{Option: named("partitions"), policyMin: "3", policyMax: "48", required: true},
			replicas:   &bound{Option: named("replicas"), oneOf: []string{"3"}},
			configs: []*bound{
				{Option: named("cleanup.policy"), noneOf: []string{"compact"}},
				{Option: named("compression.type"), oneOf: []string{"lz4", "zstd"}},
				{Option: named("confluent.value.schema.validation"), oneOf: []string{"true"}},
				{Option: named("retention.bytes"), policyMin: "1000000000", policyMax: "-1"},
				{Option: named("retention.ms"), policyMin: "3600000", policyMax: "2592000000"},
				{Option: named("segment.bytes"), policyMax: "536870912"},
			},
			onlyListedConfigs: true, requiresProtection: true, partitionBudget: new(int64(500)),
		},
		{Name: "advice", Warn: true, partitions: &bound{Option: named("partitions"), oneOf: []string{"6", "12"}}},
	}
}

// The operator does not start with policies that it cannot read.
func TestTopicPoliciesKeepTheirMeaningAfterAnUpgrade(t *testing.T) {
	operator := stored.Objects[appsv1.Deployment](t, stored.Fourth, "policies.jsonl")[0]
	got, err := Parse("policies.yaml", strings.NewReader(operator.Spec.Template.Annotations[apiv1.AnnotationPolicies]))
	if err != nil {
		t.Fatal(err)
	}
	onlyWhatTheFileSays := cmp.Options{
		cmp.AllowUnexported(Policy{}, selector{}, namePattern{}, labelBound{}, bound{}),
		cmpopts.IgnoreFields(namePattern{}, "compiled"),
		cmpopts.IgnoreFields(bound{}, "lowest", "highest"),
		cmp.Comparer(func(a, b configdef.Option) bool { return a.Name == b.Name }),
		cmpopts.EquateEmpty(),
	}
	if diff := cmp.Diff(releasedPolicies(), got, onlyWhatTheFileSays); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
