package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/kafka"
)

func sorted(texts []string) []string {
	slices.Sort(texts)
	return texts
}

func TestBrokersAreCordonedWhileTheCordonAnnotationListsThem(t *testing.T) {
	t.Parallel()
	e := running(t, 5)
	e.spread(5)
	e.turns(1)
	e.kafka.TakeCalls()
	e.annotate("c", apiv1.AnnotationCordon, "1,4")
	e.turns(2)
	want := []string{"AlterBrokerConfig 1 (SET cordoned.log.dirs=*)", "AlterBrokerConfig 4 (SET cordoned.log.dirs=*)"}
	if diff := cmp.Diff(want, sorted(e.kafka.TakeWrites())); diff != "" {
		t.Errorf("calls: -want +got:\n%s", diff)
	}
	e.scale("brokers", 4) // removes broker 4, which is already cordoned
	e.turns(2)
	if w := e.kafka.TakeWrites(); len(w) > 0 {
		t.Errorf("broker 4 was cordoned twice: %v", w)
	}
	e.annotate("c", apiv1.AnnotationCordon, "")
	e.turns(2)
	if diff := cmp.Diff([]string{"AlterBrokerConfig 1 (DELETE cordoned.log.dirs)"}, e.kafka.TakeWrites()); diff != "" {
		t.Errorf("calls: -want +got:\n%s", diff)
	}
}

func TestScaleDownCordonsLogDirsOnlyOnceTheMetadataVersionAllowsIt(t *testing.T) {
	t.Parallel()
	e := runningAt(t, 5, "4.3.1", "4.2-IV1")
	e.spread(5)
	e.turns(1)
	e.kafka.TakeCalls()
	e.scale("brokers", 3)
	e.turns(3)
	if w := e.kafka.TakeWrites(); len(w) > 0 {
		t.Errorf("attempted what is refused: %v", w)
	}
	if _, ok := e.condition(apiv1.ConditionWarning, plan.ReasonCordonAwaitsMetadataVersion); !ok {
		t.Errorf("no condition says that the cordon waits:\n%s", e.describe())
	}
	if e.last.RequeueAfter != pollInterval {
		t.Errorf("is requeued after %v", e.last.RequeueAfter)
	}
	for id := range int32(5) {
		if e.kafka.Starts(id) != 1 {
			t.Errorf("broker %d was restarted", id)
		}
	}
	edit(e, "c", func(k *apiv1.Kafka) { k.Spec.Kafka.MetadataVersion = "4.3" })
	e.turns(3)
	want := []string{
		"AlterBrokerConfig 3 (SET cordoned.log.dirs=*)", "AlterBrokerConfig 4 (SET cordoned.log.dirs=*)", "UpdateMetadataVersion (4.3-IV0)",
	}
	if diff := cmp.Diff(want, sorted(e.kafka.TakeWrites())); diff != "" {
		t.Errorf("calls: -want +got:\n%s", diff)
	}
	if _, ok := e.condition(apiv1.ConditionWarning, plan.ReasonCordonAwaitsMetadataVersion); ok {
		t.Error("the condition stayed")
	}
	e.kafka.Drain(3, 4)
	e.until("brokers 3 and 4 are forgotten", func() bool { return len(e.kafka.Registered()) == 3 })
	e.turns(2)
	e.gone(3, 4)
}

func TestBrokerThatCannotBeCordonedMustStayEmptyLongerBeforeItsRemoval(t *testing.T) {
	t.Parallel()
	e := runningAt(t, 5, "4.2.1", "")
	e.spread(3)
	e.turns(1)
	e.kafka.TakeCalls()
	began := e.clock.Now()
	e.scale("brokers", 3)
	e.until("broker 4's pod is gone", func() bool { return len(e.brokerPods()) == 3 })
	if d := e.clock.Since(began); d < e.opts.EmptyForUncordoned {
		t.Errorf("removed after %v", d)
	}
	e.until("brokers 3 and 4 are forgotten", func() bool { return len(e.kafka.Registered()) == 3 })
	for _, w := range e.kafka.TakeWrites() {
		if strings.Contains(w, "cordoned.log.dirs=") {
			t.Errorf("called %s", w)
		}
	}
	e.turns(2)
	e.gone(3, 4)
	for id := range int32(3) {
		if e.kafka.Starts(id) != 1 {
			t.Errorf("broker %d was restarted", id)
		}
	}
}

func TestRefusedCordonIsRetriedWithoutFailingTheReconciliation(t *testing.T) {
	t.Parallel()
	e := running(t, 5)
	e.spread(5)
	e.turns(1)
	e.kafka.Refused["cordoned.log.dirs"] = true
	e.scale("brokers", 3)
	e.turns(3)
	if _, ok := e.condition(apiv1.ConditionWarning, plan.ReasonCordonRefused); !ok || !e.isReady() {
		t.Errorf("want a warning and Ready:\n%s", e.describe())
	}
	if n := count(e.eventReasons(), "CordonRefused"); n != 1 {
		t.Errorf("reported %d times", n)
	}
	delete(e.kafka.Refused, "cordoned.log.dirs")
	e.turns(2)
	if !e.kafka.Cordoned(3) || !e.kafka.Cordoned(4) {
		t.Error("not tried again")
	}
	for id := range int32(5) {
		if e.kafka.Starts(id) != 1 {
			t.Errorf("broker %d was restarted", id)
		}
	}
}

func count(texts []string, text string) int {
	n := 0
	for _, t := range texts {
		if t == text {
			n++
		}
	}
	return n
}

func TestScaleDownWaitsUntilTheBrokerHasCordonedItsLogDirs(t *testing.T) {
	t.Parallel()
	e := running(t, 5)
	e.spread(3)
	e.turns(1)
	e.kafka.ApplyLate = true
	e.scale("brokers", 3)
	e.turns(12)
	if got := e.brokerPods(); !slices.Equal(got, podsOf(0, 1, 2, 3, 4)) {
		t.Fatalf("removed on the strength of an answer: %v", got)
	}
	e.kafka.ApplyLate = false
	e.kafka.ApplyNow()
	e.until("brokers 3 and 4 are forgotten", func() bool { return len(e.kafka.Registered()) == 3 })
	e.turns(2)
	e.gone(3, 4)
}

func TestCordonRequestThatTimesOutButTakesEffectEmitsOneCordonedEvent(t *testing.T) {
	t.Parallel()
	e := running(t, 5)
	e.spread(5)
	e.turns(1)
	e.kafka.TakeWrites()
	e.eventReasons()
	const call = "AlterBrokerConfig 4"
	e.kafka.CallErrs[call] = kafka.ErrTimeout
	e.scale("brokers", 4)
	e.turns(1)
	if reasons := e.eventReasons(); count(reasons, "Cordoned")+count(reasons, "CordonRefused") != 0 {
		t.Errorf("without an answer: events %v", reasons)
	}
	if message, ok := e.condition(apiv1.ConditionWarning, plan.ReasonCordonRefused); !ok || !strings.Contains(message, "not known yet") {
		t.Errorf("condition: %q", message)
	}
	delete(e.kafka.CallErrs, call)
	if err := e.kafka.AlterBrokerConfig(t.Context(), 4, []kafka.ConfigOp{{Name: "cordoned.log.dirs", Value: "*"}}); err != nil {
		t.Fatal(err)
	}
	e.kafka.TakeWrites()
	e.turns(2)
	if w := e.kafka.TakeWrites(); len(w) > 0 {
		t.Errorf("the call was made again: %v", w)
	}
	if n := count(e.eventReasons(), "Cordoned"); n != 1 {
		t.Errorf("reported the cordon %d times", n)
	}
}

func TestCordonRequestIsNotRepeatedWhileTheBrokerHasYetToApplyIt(t *testing.T) {
	t.Parallel()
	e := running(t, 5)
	e.spread(3)
	e.turns(1)
	e.kafka.TakeWrites()
	e.kafka.ApplyLate = true
	e.scale("brokers", 4)
	e.turns(3)
	if diff := cmp.Diff([]string{"AlterBrokerConfig 4 (SET cordoned.log.dirs=*)"}, e.kafka.TakeWrites()); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
	if e.last.RequeueAfter != pollInterval {
		t.Errorf("is requeued after %v for an answer that is late", e.last.RequeueAfter)
	}
	e.scale("brokers", 5) // a cordon is lifted even if no broker reports it yet
	e.turns(3)
	if diff := cmp.Diff([]string{"AlterBrokerConfig 4 (DELETE cordoned.log.dirs)"}, e.kafka.TakeWrites()); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

func TestBrokerStaysCordonedWhenItIsRestartedDuringAScaleDown(t *testing.T) {
	t.Parallel()
	e := blockedScaleDown(t)
	e.kafka.TakeCalls()
	e.must(e.store.Delete(e.byKubelet(), e.podOf("c-brokers-3"))) // somebody evicts it
	e.until("broker 3 runs again", func() bool { return e.kafka.Starts(3) == 2 })
	e.turns(2)
	if w := e.kafka.TakeWrites(); len(w) > 0 || !e.kafka.Cordoned(3) {
		t.Errorf("calls %v, cordoned %v", w, e.kafka.Cordoned(3))
	}
	e.scale("brokers", 5)
	e.turns(2)
	// Broker 3 read the cordon from its file, so deleting the dynamic config would not lift the cordon.
	want := []string{"AlterBrokerConfig 3 (SET cordoned.log.dirs=)", "AlterBrokerConfig 4 (DELETE cordoned.log.dirs)"}
	if diff := cmp.Diff(want, sorted(e.kafka.TakeWrites())); diff != "" {
		t.Errorf("calls: -want +got:\n%s", diff)
	}
	e.settled()
	if e.kafka.Cordoned(3) {
		t.Error("broker 3 is cordoned still")
	}
	e.must(e.store.Delete(e.byKubelet(), e.podOf("c-brokers-3")))
	e.until("broker 3 runs again", func() bool { return e.kafka.Starts(3) == 3 })
	e.turns(2)
	if diff := cmp.Diff([]string{"AlterBrokerConfig 3 (DELETE cordoned.log.dirs)"}, e.kafka.TakeWrites()); diff != "" {
		t.Errorf("calls after another restart: -want +got:\n%s", diff)
	}
}

func TestDeadBrokerDoesNotBlockTheCordonOfOtherBrokers(t *testing.T) {
	t.Parallel()
	e := running(t, 5)
	e.spread(5)
	e.turns(1)
	e.kill(4, "c-brokers-4")
	e.kafka.TakeCalls()
	e.scale("brokers", 3)
	e.turns(2)
	if diff := cmp.Diff([]string{"AlterBrokerConfig 3 (SET cordoned.log.dirs=*)"}, e.kafka.TakeWrites()); diff != "" {
		t.Errorf("calls: -want +got:\n%s", diff)
	}
	if len(e.brokerPods()) != 5 {
		t.Errorf("pods %v", e.brokerPods())
	}
	e.kafka.Drain(3, 4)
	e.until("brokers 3 and 4 are forgotten", func() bool { return len(e.kafka.Registered()) == 3 })
	e.turns(2)
	e.gone(3, 4)
}

func TestCordonIsDelayedUntilTheBrokerIsDemoted(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*env){
		"until it is demoted": func(e *env) { e.kafka.Place("data", 4, 0, 4) },
		"for two minutes":     func(e *env) { e.clock.Step(2 * time.Minute) },
		"unless it leaves":    func(e *env) { e.scale("brokers", 4) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := running(t, 5)
			e.spread(5)
			e.annotate("c", apiv1.AnnotationCordon, "4")
			e.annotate("c", apiv1.AnnotationDemote, "4")
			e.turns(3)
			if _, says := e.condition(apiv1.ConditionWarning, plan.ReasonCordonAwaitsDemotion); !says || e.kafka.Cordoned(4) {
				t.Fatalf("the cordon does not wait:\n%s", e.describe())
			}
			e.kafka.TakeCalls()
			end(e)
			e.turns(2)
			e.kafka.Place("data", 4, 4, 0) // this does not lift the cordon
			e.turns(3)
			if diff := cmp.Diff([]string{"AlterBrokerConfig 4 (SET cordoned.log.dirs=*)"}, e.kafka.TakeWrites()); diff != "" {
				t.Errorf("calls: -want +got:\n%s", diff)
			}
		})
	}
}

// wantCordons checks the cordons of the first brokers, in Kafka and in their config files.
func (e *env) wantCordons(want ...bool) {
	e.t.Helper()
	for id, cordoned := range want {
		if inKafka, inFile := e.kafka.Cordoned(int32(id)), e.cordonInFile(id); inKafka != cordoned || inFile != cordoned {
			e.t.Errorf("broker %d: cordoned in Kafka %v, in its file %v; want %v", id, inKafka, inFile, cordoned)
		}
	}
}

func TestLastBrokersAreCordonedOnlyOnceTheirReplacementsRun(t *testing.T) {
	t.Parallel()
	for name, remove := range map[string]func(*env){
		"scaled to zero": func(e *env) { e.scale("brokers", 0) },
		"deleted":        func(e *env) { e.must(e.store.Delete(e.byKubelet(), get[apiv1.KafkaNodePool](e, "brokers"))) },
		"without the broker role": func(e *env) {
			edit(e, "brokers", func(p *apiv1.KafkaNodePool) { p.Spec.Roles = []string{apiv1.RoleController} })
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := running(t, 2)
			if name == "without the broker role" {
				e = newEnv(t, newKafka(), newPool("brokers", 2, apiv1.RoleBroker, apiv1.RoleController))
				e.until("the cluster is ready", e.isReady)
			}
			e.spread(2)
			remove(e)
			e.turns(3)
			e.quiet()
			e.wantCordons(false, false)
			if message, _ := e.condition(apiv1.ConditionWarning, apiv1.ReasonScaleDownPreventionCheck); !strings.Contains(message, "no other broker") {
				t.Errorf("the status does not say why:\n%s", e.describe())
			}
			e.busy = func(pod string) bool { return pod == "c-next-3" }
			e.addPool(newPool("next", 2, apiv1.RoleBroker))
			e.turns(4)
			e.wantCordons(false, false)
			e.busy = nil
			e.turns(3)
			e.wantCordons(true, true)
			e.kafka.Drain(0, 1)
			e.movingUntil("only the new brokers are left", func() bool { return slices.Equal(e.kafka.Registered(), []int32{2, 3}) })
		})
	}
}

func TestExistingCordonsAreLiftedIfTooFewOtherBrokersAreLeft(t *testing.T) {
	t.Parallel()
	e := blockedScaleDown(t)
	e.must(e.store.Delete(e.byKubelet(), e.podOf("c-brokers-4")))
	e.until("broker 4 has started with the cordon in its file", func() bool { return e.kafka.Starts(4) == 2 })
	e.annotate("c", apiv1.AnnotationCordon, "1,2")
	e.restartOperator()
	e.turns(3)
	e.wantCordons(false, true, true, false, false)
	e.quiet()
}

func TestCordonsInTheConfigFilesDoNotChangeWhileKafkaIsUnreachable(t *testing.T) {
	t.Parallel()
	e := blockedScaleDown(t)
	e.kafka.Unreachable = kafka.ErrUnreachable
	e.scale("brokers", 0)
	e.restartOperator()
	e.turns(3)
	e.wantCordons(false, false, false, true, true)
}
