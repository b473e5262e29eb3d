package policy

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
)

var mistakes = []string{
	"replica: 3", "name: again", "action: deny", "protected: yes please", "<<: {replicas: 3}", "help: [a]",
	"match:", "match: {namespace: a}", "match: {namespaces: []}", "match: {namespaces: ['team-.*']}", "match: {topics: ['^a$']}",
	"except: [{labels: {exempt: 'true'}}]", "except: [{}]",
	"topicName: '*.orders'", "topicName: '{team}.+'", "topicName: {namespace}",
	"topicName: team-*", "topicName: ${namespace}.+",
	"labels: {owner: required}", "labels: [owner]", "labels: {'a b': {}}", "labels: {tier: ['a b']}",
	"partitions: {max: many}", "partitions: {min: 6, max: 3}", "replicas: {min: 0}", "replicas: 3d", "replicas: 1.5",
	"config: {retention.mss: {}}", "config: {log.retention.hours: {max: 5}}", "config: {retention.ms: {max: 5MiB}}", "config: {retention.ms: {max: 1M}}",
	"config: {retention.ms: {max: }}", "config: {retention.ms: {min: unlimited, max: 1d}}", "config: {retention.ms: {max: 99999999999999y}}",
	"config: {cleanup.policy: {max: delete}}", "config: {cleanup.policy: [delet]}", "config: {max.message.bytes: {max: 5GiB}}",
	"budget: 500", "budget: {partitions: -1}", "budget: {topics: 5}",
}

func TestPolicyFileErrorsNameTheFileLineAndPolicy(t *testing.T) {
	t.Parallel()
	for _, mistake := range mistakes {
		_, err := Parse("values.yaml", strings.NewReader("replicas: 2\npolicies:\n  - name: a\n    "+mistake+"\n"))
		if t.Log(err); err == nil || !strings.HasPrefix(err.Error(), "values.yaml:4: policies[0].") {
			t.Errorf("%s: got %v", mistake, err)
		}
	}
}

func TestMalformedOrOversizedPolicyFileIsRejected(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		"", "- name: a", "polices: []", "policies:", "policies: {name: a}", "policies: [", "policies: []\n---\npolicies: []",
		"policies: [{replicas: 3}]", "policies: [{name: a}, {name: a}]", "policies: []\n#" + strings.Repeat("x", maxFileSize),
		"a: &a [" + strings.Repeat("x,", 1000) + "]\nb: &b [" + strings.Repeat("{topics: *a},", 1000) + "]\npolicies: [" + strings.Repeat("{except: *b},", 1000) + "]",
	} {
		if _, err := Parse("f", strings.NewReader(text)); err == nil {
			t.Errorf("%.50q is accepted", text)
		}
	}
}

func TestDurationsAndSizesInPoliciesAreConvertedToMillisecondsAndBytes(t *testing.T) {
	t.Parallel()
	for written, want := range map[string]string{
		"retention.ms: 30d": "2592000000", "retention.ms: 1.5h": "5400000", "retention.ms: 2.592e+09": "2592000000", "retention.ms: unlimited": "-1",
		"retention.bytes: 5MiB": "5242880", "retention.bytes: 5 MB": "5000000", "min.cleanable.dirty.ratio: 0.25": "0.25", "retention.ms: 010": "10",
	} {
		set, err := Parse("f", strings.NewReader("policies: [{name: a, config: {"+written+"}}]"))
		if err != nil || set[0].configs[0].oneOf[0] != want {
			t.Errorf("%s is not read as %s: %v", written, want, err)
		}
	}
}

// A policy that is accepted must not make admission panic.
func FuzzPolicies(f *testing.F) {
	for _, fields := range append(mistakes, `topicName: '({namespace}|x)[.]\w{2,}-v\d+'`, "config: {retention.ms: {min: 1h, noneOf: [-1]}}", "budget: {partitions: 1}") {
		f.Add(fields, "orders")
	}
	f.Fuzz(func(t *testing.T, fields, name string) {
		set, err := Parse("f", strings.NewReader("policies:\n  - name: a\n    "+fields))
		if err != nil {
			return
		}
		topic := &apiv1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name}}
		for _, v := range set.Check(Request{Topic: topic, Cluster: effective.Cluster{Defaults: effective.BuiltIn}, Used: func(*Policy) int64 { return 1 }}) {
			if v.problem == "" || v.requirement == "" || v.fix == "" {
				t.Errorf("a part is missing from %q", v.Message())
			}
		}
	})
}
