package brokerpod_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

func partsOf(t *testing.T) (brokerpod.Input, brokerpod.Parts) {
	t.Helper()
	in, _ := read(t, "plain")
	pod, err := brokerpod.Pod(in)
	if err != nil {
		t.Fatal(err)
	}
	claims, err := brokerpod.Claims(in)
	if err != nil {
		t.Fatal(err)
	}
	return in, brokerpod.Parts{ConfigMap: brokerpod.ConfigMap(in, "node.id=4\n", "4.3-IV0", ptr.To("a")), Claims: claims, Pod: pod}
}

func TestObjectsStoredInAControllerRevisionCanBeReadBack(t *testing.T) {
	t.Parallel()
	in, parts := partsOf(t)
	stored, err := brokerpod.EncodeControllerRevision(in.Kafka, parts, 7)
	if err != nil {
		t.Fatal(err)
	}
	if stored.Name != brokerpod.ControllerRevisionName(parts.Pod) || stored.Revision != 7 || len(stored.OwnerReferences) != 1 {
		t.Errorf("stored as %+v", stored.ObjectMeta)
	}
	got, err := brokerpod.DecodeControllerRevision(stored)
	if err != nil {
		t.Fatal(err)
	}
	want := parts
	want.ConfigMap = brokerpod.WithRack(parts.ConfigMap, nil)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
	if parts.ConfigMap.Data[brokerpod.KeyRack] != "a" {
		t.Error("the live ConfigMap was changed")
	}
}

func TestSavedPVCIsRestoredWithoutItsUIDAndResourceVersion(t *testing.T) {
	t.Parallel()
	in, parts := partsOf(t)
	want := parts.Claims[0].DeepCopy()
	parts.Claims[0].UID, parts.Claims[0].ResourceVersion = "a", "1"
	stored, err := brokerpod.EncodeControllerRevision(in.Kafka, parts, 1)
	if err != nil {
		t.Fatal(err)
	}
	got, err := brokerpod.DecodeControllerRevision(stored)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, got.Claims[0]); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

func TestObjectsReadFromAControllerRevisionGetItsNamespace(t *testing.T) {
	t.Parallel()
	in, parts := partsOf(t)
	parts.Pod.Namespace, parts.ConfigMap.Namespace, parts.Claims[0].Namespace = "kube-system", "kube-system", "kube-system"
	stored, err := brokerpod.EncodeControllerRevision(in.Kafka, parts, 1)
	if err != nil {
		t.Fatal(err)
	}
	got, err := brokerpod.DecodeControllerRevision(stored)
	if err != nil {
		t.Fatal(err)
	}
	for _, namespace := range []string{got.Pod.Namespace, got.ConfigMap.Namespace, got.Claims[0].Namespace} {
		if namespace != in.Kafka.Namespace {
			t.Errorf("it is of namespace %s", namespace)
		}
	}
	for _, data := range []string{"", "[]", "{}", `{"pod": 3}`} {
		if _, err := brokerpod.DecodeControllerRevision(&appsv1.ControllerRevision{Data: runtime.RawExtension{Raw: []byte(data)}}); err == nil {
			t.Errorf("%q was read", data)
		}
	}
}

func TestPodIsRecreatedWithoutItsOldUIDNodeNameAndStatus(t *testing.T) {
	t.Parallel()
	_, parts := partsOf(t)
	running := parts.Pod.DeepCopy()
	running.UID, running.ResourceVersion, running.Finalizers = "a", "1", []string{"example.com/hold"}
	running.Spec.NodeName = "node-1"
	running.Spec.Priority = ptr.To[int32](0)
	running.Spec.PreemptionPolicy = ptr.To(corev1.PreemptLowerPriority)
	running.Spec.EphemeralContainers = []corev1.EphemeralContainer{{}}
	running.Status.Phase = corev1.PodRunning
	if diff := cmp.Diff(parts.Pod, brokerpod.CopyForRecreation(running)); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}
