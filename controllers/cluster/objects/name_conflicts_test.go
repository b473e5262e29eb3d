package objects

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

func TestNameConflictMessageSaysWhoOwnsTheExistingObject(t *testing.T) {
	yes := true
	ours := map[string]string{apiv1.LabelCluster: "c", apiv1.LabelManagedBy: apiv1.FieldManager}
	owned := func(kind, name string) []metav1.OwnerReference {
		return []metav1.OwnerReference{{APIVersion: apiv1.GroupVersion.String(), Kind: kind, Name: name, UID: "1", Controller: &yes}}
	}
	by := func(manager string) []metav1.ManagedFieldsEntry {
		return []metav1.ManagedFieldsEntry{{Manager: manager}}
	}
	tests := map[string]struct {
		object client.Object
		want   string
	}{
		"of the Kafka":                            {&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{OwnerReferences: owned("Kafka", "c")}}, ""},
		"of another Kafka":                        {&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Labels: ours, OwnerReferences: owned("Kafka", "c-x")}}, "belongs to Kafka c-x"},
		"of the Kafka's connector":                {&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Labels: ours, OwnerReferences: owned("KafkaConnect", "c")}}, "belongs to KafkaConnect c"},
		"orphaned, and made by Sluice":            {&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Labels: ours, ManagedFields: by("sluice")}}, ""},
		"without an owner, as caches hold it":     {&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Labels: ours}}, ""},
		"without an owner, with copied labels":    {&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Labels: ours, ManagedFields: by("kubectl")}}, "has no owner and was not created by Sluice"},
		"without anything":                        {&corev1.ConfigMap{}, "has no owner and was not created by Sluice"},
		"a kept claim":                            {&corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Labels: ours, ManagedFields: by("sluice")}}, ""},
		"a claim that was restored from a backup": {&corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Labels: ours, ManagedFields: by("velero")}}, ""},
		"a kept claim of another Kafka": {&corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{
			Labels: map[string]string{apiv1.LabelCluster: "c-x", apiv1.LabelManagedBy: apiv1.FieldManager}}}, "belongs to Kafka c-x"},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			if got := describeOwnerConflict(tc.object, "c"); got != tc.want {
				t.Errorf("it %q, want %q", got, tc.want)
			}
		})
	}
}
