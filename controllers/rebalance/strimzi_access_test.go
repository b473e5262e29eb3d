package rebalance

import (
	"errors"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// failCalls fails all calls to Kafka but one.
func (e *strimziEnv) failCalls(err error, but string) {
	e.kafka.Fail(func(c simulated.Call) simulated.Fault {
		if c.Name == but {
			return simulated.Fault{}
		}
		return simulated.Fault{Err: err}
	})
}

// reconcileBlindly is reconcileFor while the test cannot read Kafka either.
func (e *strimziEnv) reconcileBlindly(d time.Duration) {
	e.t.Helper()
	for began := e.clock.Now(); e.clock.Since(began) < d; {
		e.must(e.reconcile())
	}
}

func TestFailureToAccessAStrimziClusterCausesOneWarningEventThatNamesTheFix(t *testing.T) {
	for name, test := range map[string]struct {
		secret string
		fail   func(*strimziEnv)
		says   string
	}{
		"no answer":      {"", func(e *strimziEnv) { e.failCalls(kafka.ErrUnreachable, "") }, "create a KafkaUser"},
		"a wrong login":  {"sluice", func(e *strimziEnv) { e.failCalls(kafka.ErrAuthentication, "") }, "another listener, set sluice.dev/topics-listener"},
		"no permissions": {"sluice", func(e *strimziEnv) { e.failCalls(kafka.ErrAuthorization, "DescribeCluster") }, "Alter on the cluster"},
		"no listener":    {"", func(e *strimziEnv) { e.undialled = SettingsError{Err: errors.New("add a listener")} }, "add a listener"},
	} {
		for when, replicas := range map[string]int64{"at rest": 3, "in a scale-down": 2} {
			t.Run(name+" "+when, func(t *testing.T) {
				e := newStrimziEnv(t)
				e.set(apiv1.AnnotationTopicsCredentials, test.secret)
				test.fail(e)
				e.scale(replicas)
				e.must(e.reconcile())
				e.wantSaid("CannotConnect: ")
				e.reconcileBlindly(10 * time.Minute)
				all := strings.Join(e.events, "\n")
				if e.reasons() != "CannotConnect" || !strings.Contains(all, test.says) || !strings.Contains(all, apiv1.AnnotationTopicsCredentials) {
					t.Errorf("events %s", all)
				}
				e.wantSaid(test.says)
				e.undialled = nil
				e.failCalls(nil, "")
				e.until("Idle: ")
			})
		}
	}
}

func TestScaleDownWaitsBrieflyForReplicaSizesBeforeItReportsAFailure(t *testing.T) {
	for slow, want := range map[time.Duration]string{30 * time.Second: "RebalanceStarted", 3 * time.Minute: "RebalanceFailed"} {
		e := newEvenEnv(t)
		e.resize(3)
		e.kafka.Fail(func(c simulated.Call) (f simulated.Fault) {
			if c.Name == "Replicas" {
				f.Err = kafka.ErrUnreachable
			}
			return f
		})
		e.must(e.reconcile())
		e.wantSaid("Waiting: Emptying broker 3: waiting for the sizes of the replicas on brokers 0, 1, 2, 3")
		e.reconcileBlindly(slow)
		e.failCalls(nil, "")
		e.until("it is empty")
		if got := e.reasons(); !strings.HasPrefix(got, want) {
			t.Errorf("after %s without answers: events %s", slow, got)
		}
	}
}

func TestShortOutageOfAStrimziClusterCausesNoWarningEvent(t *testing.T) {
	e := newStrimziEnv(t)
	e.failCalls(kafka.ErrUnreachable, "")
	e.reconcileBlindly(15 * time.Second)
	e.failCalls(nil, "")
	if e.until("Idle: "); len(e.events) > 0 {
		t.Errorf("events %q", e.events)
	}
}

func TestScaleDownReportsMissingCredentialsAndResumesWhenTheyReturn(t *testing.T) {
	e := newEvenEnv(t)
	e.resize(3)
	e.until("% of")
	e.restart()
	e.undialled = SettingsError{Err: errors.New("the Secret is gone")}
	if err := e.reconcile(); err == nil {
		t.Error("it is not tried again")
	}
	e.wantSaid("EmptyingBrokers: Sluice cannot move replicas: the Secret is gone")
	e.undialled = nil
	e.until("it is empty")
	if got := e.reasons(); got != "RebalanceStarted CannotConnect RebalanceFinished" {
		t.Errorf("events %s", got)
	}
}
