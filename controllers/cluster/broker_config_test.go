package cluster

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/kafka"
)

func (e *env) setOptions(options map[string]string) {
	e.t.Helper()
	edit(e, "c", func(k *apiv1.Kafka) { k.Spec.Kafka.Config = config(options) })
}

func (e *env) hasOption(pod, line string) bool {
	e.t.Helper()
	return strings.Contains(e.mustConfigMap(pod)[brokerpod.KeyServerConfig], line+"\n")
}

// A node does not start with a value that Kafka refuses.
func TestRefusedBrokerConfigIsNotWrittenToAnyConfigFile(t *testing.T) {
	t.Parallel()
	k := newKafka()
	k.Spec.Kafka.Config = config(map[string]string{"log.cleaner.threads": "2"})
	e := startedCluster(t, k, 3, 3)
	e.kafka.Refused["log.cleaner.threads"] = true
	e.setOptions(map[string]string{"log.cleaner.threads": "9", "message.max.bytes": "2000000"})
	e.turns(2)
	e.scale("brokers", 4)
	e.lose("c-brokers-1")
	e.restartOperator()
	e.turns(3)
	e.addVolume()
	e.until("all are restarted", func() bool { return e.kafka.Starts(0) == 2 && e.kafka.Starts(2) == 2 && e.kafka.Starts(3) == 2 })
	e.turns(10)
	for _, pod := range e.podNames() {
		if !e.hasOption(pod, "log.cleaner.threads=2") || !e.hasOption(pod, "message.max.bytes=2000000") {
			t.Errorf("%s has the options %s", pod, e.mustConfigMap(pod)[brokerpod.KeyServerConfig])
		}
	}
	e.takeWrites()
	if e.turns(2); len(e.writes) > 0 {
		t.Errorf("the refusal has Kubernetes' objects written again and again: %v", e.writes)
	}
	delete(e.kafka.Refused, "log.cleaner.threads")
	e.turns(12)
	for _, pod := range e.podNames() {
		if !e.hasOption(pod, "log.cleaner.threads=9") {
			t.Errorf("%s did not get the accepted value", pod)
		}
	}
	e.settled()
}

func TestKafkaIsNotReadyWhileNoBrokerCanAcceptAConfigChange(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.kafka.Unreachable = kafka.ErrUnreachable
	e.setOptions(map[string]string{"message.max.bytes": "2000000"})
	e.turns(3)
	if message, _ := e.unready(apiv1.ReasonRollingUpdate); !strings.Contains(message, "have yet to be changed: message.max.bytes") {
		t.Errorf("condition %q\n%s", message, e.describe())
	}
	e.kafka.Unreachable = nil
	e.until("the option is taken", e.isReady)
	e.settled()
}

func TestChangingAConfigAndTheImageTogetherRestartsEachNodeOnce(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	edit(e, "c", func(k *apiv1.Kafka) {
		k.Spec.Kafka.Image, k.Spec.Kafka.Config = "other", config(map[string]string{"num.io.threads": "20"})
	})
	e.turns(20)
	if n := count(e.eventReasons(), "Restarting"); n != 6 {
		t.Errorf("6 nodes were restarted %d times", n)
	}
	for _, pod := range e.podNames() {
		if !e.hasOption(pod, "num.io.threads=20") {
			t.Errorf("%s lacks the option", pod)
		}
	}
	e.settled()
}

// No broker can be asked, because all brokers crash with the config value that they were created with.
func TestBrokerConfigThatKeepsAClusterDownCanBeCorrected(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		refused bool
		want    string
	}{
		"it is corrected":                  {false, "log.cleaner.threads=1"},
		"another value was refused before": {true, "log.cleaner.threads=2"},
	} {
		t.Run(name, func(t *testing.T) {
			k := newKafka()
			k.Spec.Kafka.Config = config(map[string]string{"log.cleaner.threads": "2"})
			e := startedCluster(t, k, 1, 3)
			e.kafka.Refused["log.cleaner.threads"] = true
			if !tc.refused {
				e.kafka.Unreachable = kafka.ErrUnreachable
			}
			e.setOptions(map[string]string{"log.cleaner.threads": "1"})
			e.turns(2)
			if !e.hasOption("c-brokers-0", "log.cleaner.threads=2") {
				t.Error("the file was changed although no broker took the option")
			}
			e.kafka.Unreachable = kafka.ErrUnreachable
			for _, name := range e.podNames() {
				e.ready(e.byKubelet(), e.podOf(name), false)
				pod := e.podOf(name)
				pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "kafka", RestartCount: 5, LastTerminationState: corev1.ContainerState{
					Terminated: &corev1.ContainerStateTerminated{ExitCode: 1},
				}}}
				e.must(e.store.Status().Update(e.byKubelet(), pod))
			}
			e.turns(8)
			for _, name := range e.podNames() {
				if !e.hasOption(name, tc.want) {
					t.Errorf("%s has not %s\n%s", name, tc.want, e.describe())
				}
			}
		})
	}
}
