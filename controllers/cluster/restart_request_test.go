package cluster

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

func (e *env) requestRestart(pods ...string) {
	e.t.Helper()
	for _, name := range pods {
		edit(e, name, func(p *corev1.Pod) { p.Annotations[apiv1.AnnotationManualRollingUpdate] = "true" })
	}
}

func TestPodsWithTheManualRollingUpdateAnnotationAreRestartedOnceAndOneByOne(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.beforeWrite = func(write string) error {
		if strings.HasPrefix(write, "delete Pod") && slices.ContainsFunc(e.podNames(), func(name string) bool { return !isReady(e.podOf(name)) }) {
			t.Errorf("%s while another pod is not ready", write)
		}
		return nil
	}
	e.requestRestart("c-brokers-0", "c-brokers-2", "c-controllers-101")
	if e.turns(1); e.isReady() {
		t.Error("Ready before the pods were restarted")
	}
	if !strings.Contains(strings.Join(e.events, "\n"), apiv1.AnnotationManualRollingUpdate) {
		t.Errorf("no Event says why: %v", e.events)
	}
	e.turns(12)
	e.settled()
	for id, want := range map[int32]int{0: 2, 1: 1, 2: 2} {
		if got := e.kafka.Starts(id); got != want {
			t.Errorf("broker %d was started %d times, want %d", id, got, want)
		}
	}
	if n := count(e.eventReasons(), "Restarting"); n != 3 {
		t.Errorf("%d restarts were reported", n)
	}
}

func TestManualRollingUpdateAnnotationDoesNotCauseARestartLoop(t *testing.T) {
	t.Parallel()
	annotated := &apiextensionsv1.JSON{Raw: []byte(`{"strimzi.io/manual-rolling-update": "true"}`)}
	for name, change := range map[string]func(*env){
		"the template has it too": func(e *env) {
			edit(e, "brokers", func(p *apiv1.KafkaNodePool) {
				p.Spec.Template = &apiv1.KafkaTemplate{Pod: &apiv1.PodTemplate{Metadata: &apiv1.MetadataTemplate{Annotations: annotated}}}
			})
		},
		"the pod is recreated as it was, for the resources are refused": func(e *env) {
			e.requestRestart("c-brokers-1")
			e.deleteRevisions()
			edit(e, "c", addDuplicateListener)
			e.turns(1)
			e.lose("c-brokers-1")
			e.turns(2)
			edit(e, "c", func(k *apiv1.Kafka) { k.Spec.Kafka.Listeners = k.Spec.Kafka.Listeners[:1] })
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := running(t, 3)
			change(e)
			e.turns(12)
			e.settled()
			for id := range int32(3) {
				if n := e.kafka.Starts(id); n > 2 {
					t.Errorf("broker %d was started %d times", id, n)
				}
			}
		})
	}
}
