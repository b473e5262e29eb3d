package cluster

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/google/go-cmp/cmp"
	ctrl "sigs.k8s.io/controller-runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/fake"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
)

func TestMain(m *testing.M) {
	ctrl.SetLogger(logr.Discard())
	os.Exit(m.Run())
}

// errKilled is the error of every write that a killed operator attempts.
var errKilled = errors.New("the operator was killed")

// killAt kills the operator before its nth write to Kubernetes or Kafka. A new operator takes over in the next turn. The
// returned function reports whether the operator was killed.
func (e *env) killAt(n int) (happened func() bool) {
	writes, dead := 0, false
	die := func() error {
		writes++
		if writes >= n {
			dead = true
			return errKilled
		}
		return nil
	}
	e.beforeWrite = func(string) error {
		if dead {
			return errKilled
		}
		return die()
	}
	e.kafka.BeforeWrite = func(fake.Call) error {
		e.mu.Lock()
		defer e.mu.Unlock()
		if dead {
			return errKilled
		}
		return die()
	}
	return func() bool { return dead }
}

// endState returns the final state of the cluster, for comparison between runs.
func (e *env) endState() map[string]any {
	dynamic := map[string]map[string]string{}
	for id := range int32(6) {
		if d := e.kafka.Dynamic(id); len(d) > 0 {
			dynamic[fmt.Sprint(id)] = d
		}
	}
	state := map[string]any{"registered": e.kafka.Registered(), "dynamic": dynamic}
	for what, names := range e.objectNames() {
		if what == "revisions" { // their names end with a hash that depends on the cluster ID
			for i := range names {
				names[i] = names[i][:strings.LastIndex(names[i], "-")]
			}
		}
		state[what] = names
	}
	for _, p := range e.poolResources() {
		state["pool "+p.Name] = fmt.Sprint(p.Status.NodeIDs, p.Status.Roles, p.Finalizers)
	}
	state["ready"] = e.isReady()
	return state
}

// runScaleDown scales a cluster down from 5 to 3 brokers, and moves the replicas once the brokers are cordoned. The turn in which
// the operator is killed fails, and a new operator takes over.
func runScaleDown(t *testing.T, killAt int) (state map[string]any, killed bool) {
	t.Helper()
	e := startedCluster(t, newKafka(), 1, 5)
	e.spread(5)
	e.turns(1)
	happened, began := e.killAt(killAt), e.clock.Now()
	e.scale("brokers", 3)
	for after := 0; after < 3; {
		if len(e.kafka.Registered()) == 3 || e.clock.Since(began) > 5*time.Minute {
			after++ // take more turns after the last broker is unregistered
		}
		err := e.turn()
		if happened() {
			killed = true
			e.beforeWrite, e.kafka.BeforeWrite = nil, nil
			happened = func() bool { return false }
			e.restartOperator()
		} else if err != nil {
			t.Fatalf("killed at write %d: %v", killAt, err)
		}
		if e.kafka.Cordoned(3) && e.kafka.Cordoned(4) {
			e.kafka.Drain(3, 4)
		}
	}
	if w := e.kafka.Wrong(); len(w) > 0 {
		t.Errorf("killed at write %d: %v", killAt, w)
	}
	return e.endState(), killed
}

func TestScaleDownReachesTheSameStateIfTheOperatorIsKilledAtAnyWrite(t *testing.T) {
	t.Parallel()
	want, killed := runScaleDown(t, 1<<30)
	if killed || !slices.Equal(want["registered"].([]int32), []int32{0, 1, 2}) {
		t.Fatalf("the story does not end well without a kill: %v", want)
	}
	for n := 1; ; n++ {
		got, killed := runScaleDown(t, n)
		if !killed {
			if n < 20 {
				t.Errorf("the story has only %d writes", n)
			}
			return
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("killed at write %d: -want +got:\n%s", n, diff)
		}
	}
}

func TestScaleDownCompletesAlthoughTheOperatorKeepsRestarting(t *testing.T) {
	t.Parallel()
	e := running(t, 5)
	e.spread(5)
	e.turns(1)
	e.scale("brokers", 3)
	e.turns(3)
	e.kafka.Drain(3, 4)
	// Evidence that a broker is empty takes two reconciliations by the same operator, so the operator is replaced in every
	// third.
	for i := range 30 {
		e.turns(1)
		if i%3 == 2 {
			e.restartOperator()
		}
	}
	e.gone(3, 4)
}

func TestRefusedBrokerConfigDoesNotBlockOtherConfigs(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.kafka.Refused["log.cleaner.threads"] = true
	edit(e, "c", func(k *apiv1.Kafka) {
		k.Spec.Kafka.Config = config(map[string]string{"log.cleaner.threads": "2", "message.max.bytes": "2000000"})
	})
	e.turns(2)
	if got := e.kafka.Defaults(); got["message.max.bytes"] != "2000000" {
		t.Errorf("defaults %v", got)
	}
	message, ok := e.condition(apiv1.ConditionWarning, plan.ReasonInvalidConfig)
	if !ok || !strings.Contains(message, "log.cleaner.threads") || strings.Contains(message, "message.max.bytes") {
		t.Errorf("condition %q\n%s", message, e.describe())
	}
	for id := range int32(3) {
		if n := e.kafka.Starts(id); n != 1 {
			t.Errorf("broker %d was restarted", id)
		}
	}
	delete(e.kafka.Refused, "log.cleaner.threads")
	e.turns(12)
	e.settled()
}

func TestDynamicConfigIsChangedWithOneRequestThatIsNotRepeated(t *testing.T) {
	t.Parallel()
	tests := map[string]struct {
		option, value string
		want          []string
	}{
		"for all brokers":            {"message.max.bytes", "2000000", []string{"AlterDefaultConfig (SET message.max.bytes=2000000)"}},
		"that controllers decide by": {"min.insync.replicas", "2", []string{"AlterDefaultConfig (SET min.insync.replicas=2)"}},
		"of a listener": {"listener.name.plain-9092.max.connections", "7",
			[]string{"AlterDefaultConfig (SET listener.name.plain-9092.max.connections=7)"}},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			e := running(t, 3)
			edit(e, "c", func(k *apiv1.Kafka) { k.Spec.Kafka.Config = config(map[string]string{tc.option: tc.value}) })
			e.turns(2)
			if diff := cmp.Diff(tc.want, sorted(e.kafka.TakeWrites())); diff != "" {
				t.Errorf("-want +got:\n%s\n%s", diff, e.describe())
			}
			e.turns(12)
			if w := e.kafka.TakeWrites(); len(w) > 0 {
				t.Errorf("repeated: %v", w)
			}
			e.settled()
			if n := count(e.eventReasons(), "Restarting"); n > 0 {
				t.Errorf("%d nodes were restarted", n)
			}
		})
	}
}

func TestThreadCountAtMostDoublesInEachReconciliation(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	edit(e, "c", func(k *apiv1.Kafka) { k.Spec.Kafka.Config = config(map[string]string{"num.io.threads": "40"}) })
	for _, threads := range []string{"16", "32", "40"} {
		e.turns(1)
		want := []string{"AlterDefaultConfig (SET num.io.threads=" + threads + ")"}
		if diff := cmp.Diff(want, e.kafka.TakeWrites()); diff != "" {
			t.Errorf("-want +got:\n%s", diff)
		}
		if e.last.RequeueAfter != pollInterval {
			t.Errorf("at %s the cluster is reconciled again after %v", threads, e.last.RequeueAfter)
		}
	}
	e.turns(12)
	if w := e.kafka.TakeWrites(); len(w) > 0 {
		t.Errorf("repeated: %v", w)
	}
	e.settled()
}

func config(options map[string]string) apiv1.Config {
	c := apiv1.Config{}
	for _, name := range slices.Sorted(maps.Keys(options)) {
		v := c[name]
		v.Raw = fmt.Appendf(nil, "%q", options[name])
		c[name] = v
	}
	return c
}
