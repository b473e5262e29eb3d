package policy

import (
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
)

func TestErrorSuggestsAnExceptionWhenRequiredDeletionProtectionIsRemoved(t *testing.T) {
	set, err := Parse("f", strings.NewReader("policies: [{name: p, protected: true}]"))
	if err != nil {
		t.Fatal(err)
	}
	protected := &apiv1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{apiv1.AnnotationDeletionPolicy: apiv1.DeletionPolicyProtect}}}
	for _, old := range []*apiv1.KafkaTopic{nil, protected} {
		found := set.Check(Request{Topic: &apiv1.KafkaTopic{}, Old: old, Cluster: effective.Cluster{Defaults: effective.BuiltIn}})
		if len(found) != 1 || strings.Contains(found[0].Message(), "except") != (old != nil) {
			t.Errorf("after %v: got %+v", old, found)
		}
	}
}

func TestErrorSuggestsAnExceptionWhenAnExistingResourceThatMustBeProtectedBecomesUnmanaged(t *testing.T) {
	set, err := Parse("f", strings.NewReader("policies: [{name: p, protected: true}]"))
	if err != nil {
		t.Fatal(err)
	}
	protected := &apiv1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{apiv1.AnnotationDeletionPolicy: apiv1.DeletionPolicyProtect}}}
	unmanaged := protected.DeepCopy()
	unmanaged.Annotations[apiv1.AnnotationManaged] = "false"
	for _, old := range []*apiv1.KafkaTopic{nil, protected} {
		found := set.Check(Request{Topic: unmanaged, Old: old, Cluster: effective.Cluster{Defaults: effective.BuiltIn}})
		if len(found) != 1 || found[0].Key != apiv1.AnnotationManaged || strings.Contains(found[0].Message(), `"except" list`) != (old != nil) {
			t.Errorf("after %v: got %+v", old, found)
		}
	}
}

func BenchmarkFiftyMatchingPolicies(b *testing.B) {
	text := "policies:\n"
	for i := range 50 {
		text += fmt.Sprintf(`- {name: p%d, match: {namespaces: ["*"], topics: ["team-*"]}, except: [legacy], topicName: '({namespace}|team-\d+)\..+', `+
			"partitions: {max: 48}, replicas: {min: 3}, config: {retention.ms: {min: 1h, max: 30d}, cleanup.policy: [delete, compact]}, budget: {partitions: 100}}\n", i)
	}
	set, err := Parse("f", strings.NewReader(text))
	topic := &apiv1.KafkaTopic{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "team-1.orders.10000", Labels: map[string]string{apiv1.LabelCluster: "my-cluster"}},
		Spec:       apiv1.KafkaTopicSpec{Partitions: new(int64(3)), Replicas: new(int64(3))},
	}
	ledger := &Ledger{}
	ledger.Set(topic.Name, set.BudgetShareOf(topic))
	for b.Loop() {
		if found := set.Check(Request{Topic: topic, Cluster: effective.Cluster{Defaults: effective.BuiltIn}, Usage: ledger.Without}); err != nil || found != nil {
			b.Fatal(err, found)
		}
	}
}
