package goal_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	testingclock "k8s.io/utils/clock/testing"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

const gb = 1_000_000_000

// world is a simulated cluster.
type world struct {
	*simulated.Cluster
	t *testing.T
}

// newWorld has no topics. Its brokers are 0, 1 and 2, and 3 with the log directories /a and /b.
func newWorld(t *testing.T) world {
	return worldOf(t, simulated.Broker{ID: 0}, simulated.Broker{ID: 1}, simulated.Broker{ID: 2},
		simulated.Broker{ID: 3, LogDirs: []simulated.LogDir{{Path: "/a", Total: 1000 * gb}, {Path: "/b", Total: 1000 * gb}}})
}

func worldOf(t *testing.T, brokers ...simulated.Broker) world {
	clock := testingclock.NewFakeClock(time.Date(2026, 5, 4, 3, 2, 1, 0, time.UTC))
	return world{simulated.New(clock, simulated.Options{Brokers: brokers}), t}
}

// create makes a topic of some partitions with the same replicas.
func (w world) create(topic string, partitions int, bytes int64, replicas ...int32) {
	w.Create(topic, slices.Repeat([][]int32{replicas}, partitions), bytes)
}

// fence stops a broker, and waits until the controller knows.
func (w world) fence(id int32) {
	w.Kill(id)
	w.Step(time.Minute)
}

// reassign begins to move partition 0 of a topic.
func (w world) reassign(topic string, to ...int32) {
	w.t.Helper()
	w.reassignPartition(topic, 0, to)
}

func (w world) reassignPartition(topic string, id int32, to []int32) {
	w.t.Helper()
	refused, err := w.Reassign(w.t.Context(), map[string]map[int32][]int32{topic: {id: to}})
	if err != nil || refused[topic][id] != nil {
		w.t.Fatal(err, refused)
	}
}

// moveWithin begins to move partition 0 of a topic to a log directory of broker 3.
func (w world) moveWithin(topic, path string) {
	w.t.Helper()
	partition := observed.TopicPartition{Topic: topic}
	refused, err := w.AlterReplicaLogDirs(w.t.Context(), 3, map[observed.TopicPartition]string{partition: path})
	if err != nil || refused[partition] != nil {
		w.t.Fatal(err, refused)
	}
}

// failing has every call of a name time out.
func (w world) failing(name string) {
	w.Fail(func(c simulated.Call) simulated.Fault { return simulated.Fault{Lost: c.Name == name} })
}

// want describes a verdict. Its texts are parts of the verdict's; where one is empty, there must be none.
type want struct {
	answer       goal.Answer
	why, warning string
	// obstacle wants why among the obstacles, too.
	obstacle, settling bool
}

func (w world) check(g goal.Goal, want want) {
	w.t.Helper()
	writes := w.Writes()
	want.compare(w.t, goal.Check(w.t.Context(), w, g))
	if w.Writes() > writes {
		w.t.Error("the check has changed something")
	}
}

func (w want) compare(t *testing.T, v goal.Verdict) {
	t.Helper()
	has := func(text, part string) bool { return strings.Contains(text, part) && (text == "") == (part == "") }
	obstacle := ""
	if w.obstacle {
		obstacle = w.why
	}
	if v.Answer != w.answer || v.Settling != w.settling || !has(v.Why, w.why) ||
		!has(strings.Join(v.Warnings, "; "), w.warning) || !has(strings.Join(v.Obstacles, "; "), obstacle) {
		t.Errorf("got  %+v\nwant %+v", v, w)
	}
}
