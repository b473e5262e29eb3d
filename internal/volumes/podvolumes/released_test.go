package podvolumes_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/volumes/podvolumes"
	"github.com/sluice-kafka/sluice/test/stored"
)

func TestVolumeHashMatchesTheHashOfAnEarlierRelease(t *testing.T) {
	pod := stored.Objects[corev1.Pod](t, stored.First, "templated-volumes.jsonl")[0]
	got, err := podvolumes.Hash(pod.Spec.Volumes)
	if want := pod.Annotations[apiv1.AnnotationTemplatedVolumesHash]; err != nil || got != want {
		t.Errorf("the hash is %q (%v), and the pod has %q", got, err, want)
	}
}
