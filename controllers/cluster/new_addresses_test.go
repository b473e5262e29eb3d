package cluster

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
)

// gotAddress has a pod report that its network was set up just now.
func (e *env) gotAddress(name string) {
	e.t.Helper()
	pod := e.podOf(name)
	pod.Status.Conditions = append(pod.Status.Conditions, corev1.PodCondition{
		Type: corev1.PodReadyToStartContainers, Status: corev1.ConditionTrue, LastTransitionTime: metav1.NewTime(e.clock.Now()),
	})
	e.must(e.store.Status().Update(e.byKubelet(), pod))
}

func TestBrokerRestartIsDelayedAfterAnotherPodGetsANewIP(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.opts.SettleTime = time.Minute
	e.clock.Step(time.Hour)
	e.gotAddress("c-brokers-0")
	e.requestRestart("c-brokers-1")
	e.turns(11)
	message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonRestartWaits)
	if count(e.eventReasons(), "Restarting") > 0 || !strings.Contains(message, "c-brokers-0 has a new address") {
		t.Fatalf("after 55 s:\n%s", e.describe())
	}
	e.turns(1)
	if count(e.eventReasons(), "Restarting") != 1 {
		t.Errorf("after a minute:\n%s", e.describe())
	}
}
