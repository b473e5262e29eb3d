package volumes

import (
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// follow reconciles whenever the controller asks for it, and returns the times of its writes.
func (e *env) follow(t *testing.T) []time.Duration {
	t.Helper()
	var times []time.Duration
	start := e.time.Now()
	for range 20 {
		result, err := e.Reconcile(t.Context(), kafkaC)
		if err != nil {
			t.Fatal(err)
		}
		for _, write := range e.takeWrites() {
			if write != "patch StrimziPodSet c-brokers" {
				t.Errorf("wrote: %s", write)
			}
			times = append(times, e.time.Since(start))
		}
		if result.RequeueAfter == 0 {
			return times
		}
		e.time.Step(result.RequeueAfter)
	}
	t.Fatal("it never comes to rest")
	return nil
}

func TestSluiceAsksStrimziAtMostFourTimesToCreateAMissingPod(t *testing.T) {
	e := newEnv(t, cluster(ready("c-brokers-0", "creds-0"))...)
	if times, want := e.follow(t), []time.Duration{10 * time.Second, 30 * time.Second, time.Minute, 2 * time.Minute}; !slices.Equal(times, want) {
		t.Errorf("reminded after %v, want %v", times, want)
	}
	if len(e.events) == 0 || !strings.HasPrefix(e.events[0], "VolumesPodMissing on c: Pod c-brokers-1 is missing") {
		t.Errorf("Events %q", e.events)
	}
	pod := ready("c-brokers-1", "creds-1")
	if err := e.store.Create(t.Context(), pod); err != nil {
		t.Fatal(err)
	}
	e.follow(t)
	if err := e.store.Delete(t.Context(), pod); err != nil {
		t.Fatal(err)
	}
	e.takeWrites()
	if times := e.follow(t); len(times) != len(podCreationRetryTimes) {
		t.Errorf("the next time it reminded after %v", times)
	}
}

func TestSluiceIgnoresAMissingPodWhenItsWebhookIsNotTheCause(t *testing.T) {
	others := ready("c-brokers-1", "creds-1")
	others.OwnerReferences = nil
	withoutList := cluster(ready("c-brokers-0", "creds-0"))
	withoutList[1].SetAnnotations(nil)
	for name, objects := range map[string][]client.Object{
		"one that gets no volume from Sluice": withoutList,
		"one whose name another pod has":      cluster(ready("c-brokers-0", "creds-0"), others),
	} {
		if times := newEnv(t, objects...).follow(t); len(times) > 0 {
			t.Errorf("%s: reminded after %v", name, times)
		}
	}
}

func TestSluiceWaitsAMinuteBeforeWarningThatPodsNeedARestart(t *testing.T) {
	objects := cluster(ready("c-brokers-0", "old"), ready("c-brokers-1", "old"))
	objects[2].(*apiv1.KafkaNodePool).Spec.Template = &apiv1.KafkaTemplate{Pod: &apiv1.PodTemplate{TemplatedVolumes: []apiv1.TemplatedVolume{
		{Name: "creds", Secret: &corev1.SecretVolumeSource{SecretName: "creds-{nodeId}"}},
	}}}
	e := newEnv(t, objects...)
	result, err := e.Reconcile(t.Context(), kafkaC)
	if err != nil || len(e.events) > 0 || result.RequeueAfter != time.Minute {
		t.Fatalf("at first: %+v, Events %q, %v", result, e.events, err)
	}
	e.follow(t)
	if len(e.events) != 1 || !strings.HasPrefix(e.events[0], "VolumesWaitForRestart on brokers") {
		t.Errorf("after a minute: Events %q", e.events)
	}
}
