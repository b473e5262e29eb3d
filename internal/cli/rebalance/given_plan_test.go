package rebalance_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

const stepsShow = "Kafka confirms that every step of the plan is complete."

func executing(path string) rebalance.Options { return rebalance.Options{Execute: path, Yes: true} }

// given returns the options that run a file. It has to be unchanged when the test ends.
func (w *world) given(text string) rebalance.Options {
	w.Helper()
	path := filepath.Join(w.TempDir(), "given.json")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		w.Fatal(err)
	}
	w.Cleanup(func() {
		if now, err := os.ReadFile(path); err != nil || string(now) != text {
			w.Errorf("the user's file has changed: %v", err)
		}
	})
	return executing(path)
}

// review prints a plan, and returns the options that run it.
func (w *world) review(opts rebalance.Options, format string) rebalance.Options {
	w.Helper()
	opts.Yes, opts.DryRun, opts.Output = false, true, format
	w.ends(opts, nil)
	return w.given(w.out.String())
}

func assignment(entries ...string) string {
	return `{"version":1,"partitions":[` + strings.Join(entries, ",") + `]}`
}

func entry(topic string, partition int, replicas string, dirs ...string) string {
	text := fmt.Sprintf(`{"topic":%q,"partition":%d,"replicas":[%s]`, topic, partition, replicas)
	if len(dirs) > 0 {
		text += `,"log_dirs":["` + strings.Join(dirs, `","`) + `"]`
	}
	return text + "}"
}

// layout has the replicas of each partition, and the log directory of each replica on broker 9.
func (w *world) layout() map[string]string {
	out := map[string]string{}
	for _, p := range w.partitions() {
		out[fmt.Sprint(p.Topic, "-", p.ID)] = fmt.Sprint(p.Replicas)
	}
	dirs, _ := w.kafka.Replicas(w.Context(), 9) // most clusters have no such broker
	for _, dir := range dirs {
		for _, log := range dir.Held {
			out[fmt.Sprint(log.Topic, "-", log.Partition)] += dir.Path
		}
	}
	return out
}

func (w *world) hasLayout(want map[string]string) {
	w.Helper()
	if diff := cmp.Diff(want, w.layout()); diff != "" {
		w.Errorf("(-want +got):\n%s", diff)
	}
}

// shows wants the replicas of a file.
func (w *world) shows(opts rebalance.Options) {
	w.Helper()
	data, err := os.ReadFile(opts.Execute)
	if err != nil {
		w.Fatal(err)
	}
	given, err := proposal.ReadUserPlan(strings.NewReader(string(data)))
	if err != nil || len(given.TargetAssignments) == 0 {
		w.Fatal(given, err)
	}
	partitions := w.partitions()
	for _, t := range given.TargetAssignments {
		if p := observed.FindPartition(partitions, observed.TopicPartition{Topic: t.Topic, Partition: t.Partition}); !slices.Equal(p.Replicas, t.Replicas) {
			w.Errorf("%s-%d has %v, want %v", t.Topic, t.Partition, p.Replicas, t.Replicas)
		}
	}
}

func (w *world) writesNothing(do func()) {
	w.Helper()
	writes, files := w.kafka.Writes(), w.rollbacks()
	if do(); w.kafka.Writes() > writes || !slices.Equal(files, w.rollbacks()) {
		w.Errorf("%d writes, and the files %v", w.kafka.Writes()-writes, w.rollbacks())
	}
}

func TestExecutingASavedPlanTwiceChangesKafkaOnlyOnce(t *testing.T) {
	for _, format := range []string{rebalance.FormatJSON, rebalance.FormatKafka} {
		for name, opts := range map[string]rebalance.Options{
			"remove":  removal(1),
			"disk":    diskRemoval("/a"),
			"add":     {Operation: placement.Operation{Mode: placement.AddBrokers, Brokers: []int32{3}}},
			"balance": {Operation: placement.Operation{Mode: placement.Full}},
			"relieve": {Operation: placement.Operation{Mode: placement.RelieveDisks, DiskLimit: 0.1}},
		} {
			t.Run(name+" as "+format, func(t *testing.T) {
				w := newWorld(t)
				if name != "add" {
					w.addTwoDisks()
				}
				before := w.layout()
				given := w.review(opts, format)
				w.ends(given, nil)
				w.shows(given)
				w.throttled()
				w.hasPlan(false)
				w.writesNothing(func() { w.ends(given, nil) })
				w.kafka.Step(2 * time.Minute)
				w.ends(executing(w.rollback()), nil, stepsShow)
				w.hasLayout(before)
			})
		}
	}
}

func TestSavedPlanRunsUnchangedAfterABrokerIsAdded(t *testing.T) {
	w := newWorld(t)
	given := w.review(removal(1), rebalance.FormatJSON)
	w.kafka.Add(simulated.Broker{ID: 4, Rack: "4"})
	w.ends(given, nil, emptied)
	w.shows(given)
}

func TestSavedPlanIsRefusedWithTheReasonIfTopicsOrBrokersHaveChangedSince(t *testing.T) {
	for want, change := range map[string]func(*world){
		"entry 1 (orders-0): its replicas have changed from [0 1] to [2 1]": func(w *world) { w.reassign("orders", 2, 1) },
		"entry 1 (orders-0): its replicas have changed from [0 1] to [1 0]": func(w *world) { w.reassign("orders", 1, 0) },
		"the topic was deleted since":                                       func(w *world) { w.kafka.Delete("orders") },
		"deleted and created again":                                         func(w *world) { w.kafka.Delete("orders"); w.create("orders", 30) },
		"broker 3 gets no replicas: it is down":                             func(w *world) { w.kafka.Kill(3) },
		"there is no broker 3":                                              func(w *world) { w.kafka.Unregister(3) },
		"broker 3 gets no replicas: it is cordoned":                         func(w *world) { w.kafka.Cordon(3, w.onlyDir(3)) },
		"broker 0 keeps its replica, but is cordoned":                       func(w *world) { w.kafka.Cordon(0, w.onlyDir(0)) },
		"the limit is 80%":                                                  func(w *world) { w.kafka.Fill(3, w.onlyDir(3), 875*gb) },
		`the rack of broker 3 has changed from "3" to "0"`: func(w *world) {
			w.kafka.Unregister(3)
			w.kafka.Add(simulated.Broker{ID: 3, Rack: "0"})
		},
	} {
		t.Run(want, func(t *testing.T) {
			w := newWorld(t)
			given := w.review(removal(1), rebalance.FormatJSON)
			change(w)
			w.kafka.Step(time.Minute)
			w.writesNothing(func() { w.fails(given, want) })
			w.hasPlan(false)
		})
	}
}

func TestSavedPlanOnKafka3IsRefusedWhileItsTargetBrokerIsStopped(t *testing.T) {
	for mode, release := range simulated.Kafka3 {
		t.Run(mode, func(t *testing.T) {
			w := newWorld(t)
			w.kafka = simulated.New(w.FakeClock, simulated.Options{
				Release: release, Brokers: []simulated.Broker{{ID: 0, Rack: "a"}, {ID: 1, Rack: "b"}, {ID: 2, Rack: "b"}, {ID: 3, Rack: "c"}},
			})
			w.kafka.Create("orders", [][]int32{{0, 1, 3}}, gb)
			w.kafka.Kill(3)
			w.kafka.Step(time.Minute)
			given := w.review(removal(1), rebalance.FormatJSON)
			w.kafka.Start(3)
			w.kafka.Kill(2)
			w.kafka.Step(time.Minute)
			w.writesNothing(func() { w.fails(given, "there is no broker 2, or it does not run") })
			w.kafka.Start(2)
			w.kafka.Step(time.Minute)
			w.ends(given, nil, emptied)
		})
	}
}

func (w *world) onlyDir(broker int32) string {
	w.Helper()
	dirs, err := w.kafka.Replicas(w.Context(), broker)
	if err != nil {
		w.Fatal(err)
	}
	return dirs[0].Path
}

func TestPlanFromAFileIsCheckedAgainAfterConfirmation(t *testing.T) {
	w := newWorld(t)
	given := w.review(removal(1), rebalance.FormatJSON)
	given.Yes, w.answers, w.canAnswer = false, "y\n", true
	w.duringQuestion = func() { w.kafka.Cordon(3, w.onlyDir(3)); w.kafka.Step(time.Minute) }
	w.writesNothing(func() { w.fails(given, "it is cordoned") })
}

func TestSavedPlanDoesNotMovePartitionsThatWereCreatedLater(t *testing.T) {
	w := newWorld(t)
	given := w.review(removal(1), rebalance.FormatJSON)
	w.kafka.Create("new", [][]int32{{1, 0}}, gb)
	given.DryRun = true
	if w.ends(given, rebalance.ErrIncomplete); !strings.Contains(w.out.String(), "new-0: it is not in the reviewed plan") {
		t.Error("the plan does not name the new partition")
	}
	given.DryRun = false
	w.ends(given, rebalance.ErrIncomplete, "broker 1 still holds 1 replica (new-0)")
	w.shows(given)
	w.writesNothing(func() { w.ends(given, rebalance.ErrIncomplete, "new-0") })
}

func TestRelieveFlagYieldsAnIncompleteResultIfADiskFillsUpAfterPlanning(t *testing.T) {
	w := newWorld(t)
	given := w.review(rebalance.Options{Operation: placement.Operation{Mode: placement.RelieveDisks}}, rebalance.FormatJSON)
	w.kafka.Fill(0, w.onlyDir(0), 900*gb)
	w.ends(given, rebalance.ErrIncomplete, "broker 0 would be 83.7% full")
}

func TestPlanFromAFileIsNotReplannedWhenItBecomesOutdated(t *testing.T) {
	w := newWorld(t)
	w.create("short-lived", 30)
	given := w.review(removal(1), rebalance.FormatJSON)
	given.Throttle = gb / 100
	w.duringEveryWait = func() {
		w.duringEveryWait = nil
		w.kafka.Delete("short-lived")
	}
	w.ends(given, rebalance.ErrIncomplete, "no longer applies")
	if n := strings.Count(w.out.String(), "BROKER"); n != 1 || w.on(1) == 0 {
		t.Errorf("%d plans, and %d replicas are left", n, w.on(1))
	}
	w.atRest()
}

func TestExecutingASavedPlanPreservesThrottleRatesThatChangedAfterPlanning(t *testing.T) {
	w := newWorld(t)
	set := func(id int32, rate *int64) {
		if err := w.kafka.SetThrottleRates(t.Context(), id, observed.ThrottleRates{Leader: rate}); err != nil {
			t.Fatal(err)
		}
	}
	set(0, new(int64(7*gb)))
	given := w.review(removal(1), rebalance.FormatJSON)
	set(0, nil)
	set(2, new(int64(9*gb)))
	today := w.kafka.Throttled()
	w.ends(given, nil)
	w.throttled(today...)
}

func TestInterruptedExecutionOfAPlanFileResumesOnlyWithTheSameFile(t *testing.T) {
	for _, format := range []string{rebalance.FormatJSON, rebalance.FormatKafka} {
		for _, lost := range []bool{false, true} {
			t.Run(fmt.Sprint(format, ", stored plan lost: ", lost), func(t *testing.T) {
				w := newWorld(t)
				w.kafka.Add(simulated.Broker{ID: 4, Rack: "4"})
				given := w.review(removal(0, 1), format)
				w.stopWhen(given, func() bool { return w.on(0)+w.on(1) < 15 })
				w.fails(w.given(assignment(entry("orders", 0, "2,3"))), "another rebalance was interrupted")
				if lost {
					if err := os.Remove(w.file); err != nil {
						t.Fatal(err)
					}
				}
				if w.ends(given, nil); w.said("Continuing") == lost {
					t.Error("it does not say whether it continues")
				}
				w.shows(given)
				w.atRest()
			})
		}
	}
}

// stopWhen runs the command, and presses Ctrl-C.
func (w *world) stopWhen(opts rebalance.Options, now func() bool) {
	w.Helper()
	w.duringEveryWait = func() {
		if now() {
			w.stop()
		}
	}
	w.ends(opts, rebalance.ErrIncomplete, "Run the same command again to continue")
	w.duringEveryWait = nil
}

func TestExecutingAnAssignmentFileProducesExactlyThatAssignment(t *testing.T) {
	w := newWorld(t)
	w.addTwoDisks()
	before, want := w.layout(), w.layout()
	want["orders-0"], want["orders-1"], want["orders-2"], want["orders-4"], want["payments-0"] = "[0 1 2 3]", "[2]", "[0 2]", "[9 1]/b", "[9 0]/b"
	given := w.given(assignment(entry("payments", 0, "9,0", "/b", w.onlyDir(0)), entry("orders", 0, "0,1,2,3"), entry("orders", 1, "2", "any"),
		entry("orders", 2, "0,2"), entry("orders", 3, "0,1"), entry("orders", 4, "9,1", "/b", "any")))
	w.ends(given, nil, stepsShow)
	w.hasLayout(want)
	if p := w.partitions()[2]; p.Leader != 0 {
		t.Errorf("the preferred leader was not elected: %+v", p)
	}
	w.writesNothing(func() { w.ends(given, nil, stepsShow) })
	w.ends(executing(w.rollback()), nil, stepsShow)
	w.hasLayout(before)
	w.throttled()
}

func TestAssignmentFileIsRefusedIfAnEntryIsInvalidOrUnsafe(t *testing.T) {
	for want, bad := range map[string]string{
		"entry 2 (order-1): there is no such topic":                             entry("order", 1, "0,1"),
		`entry 2 (\x1b[2J-1): there is no such topic`:                           `{"topic":"\u001b[2J","partition":1,"replicas":[0]}`,
		"entry 2 (orders-30): the topic has no partition 30":                    entry("orders", 30, "0,1"),
		"entry 2 (orders-1): there is no broker 7":                              entry("orders", 1, "1,7"),
		`entry 2 (orders-1): "replicas" has -1`:                                 entry("orders", 1, "1,-1"),
		`entry 2 (payments-0): broker 9 has no log directory "/c"; it has /a`:   entry("payments", 0, "9,0", "/c", "any"),
		`entry 2 (orders-1): broker 1 has no log directory "/b"`:                entry("orders", 1, "1,2", "/b", "any"),
		"entry 2 (payments-0): log directory /b of broker 9 is cordoned":        entry("payments", 0, "9,0", "/b", "any"),
		"entry 2 (orders-1): it would have 1 replica, and min.insync.replicas":  entry("orders", 1, "1"),
		"entry 2 (orders-1): broker 5 gets no replicas: it is down":             entry("orders", 1, "1,5"),
		"entry 2 (behind-0): it would lose a replica that is in sync":           entry("behind", 0, "5"),
		"entry 2 (offline-0): none of its replicas could be read on broker 5":   entry("offline", 0, "1"),
		"entry 2 (behind-0): the log directories of broker 5 are not known":     entry("behind", 0, "0,5", "any", "/a"),
		"log directory /a of broker 9 would be 85.0% full, and the limit is 80": entry("large", 0, "9", "/a"),
	} {
		t.Run(want, func(t *testing.T) {
			w := newWorld(t)
			w.addTwoDisks()
			w.kafka.Add(simulated.Broker{ID: 5, Rack: "5"})
			w.kafka.Create("behind", [][]int32{{0, 5}}, gb)
			w.kafka.Create("offline", [][]int32{{5}}, gb)
			w.kafka.Create("large", [][]int32{{2}}, 750*gb)
			w.kafka.Configure("orders", simulated.TopicConfig{MinInSync: 2})
			w.kafka.Cordon(9, "/b")
			w.kafka.Kill(5)
			w.kafka.Step(time.Minute)
			w.writesNothing(func() { w.fails(w.given(assignment(entry("orders", 0, "0,3"), bad)), want) })
			w.hasPlan(false)
		})
	}
}

func TestReassignmentFileIsCheckedForDiskSpaceAndRackSpread(t *testing.T) {
	w := newWorld(t)
	w.kafka.Add(simulated.Broker{ID: 4, Rack: "0"})
	w.kafka.Fill(4, w.onlyDir(4), 900*gb)
	given := w.given(assignment(entry("orders", 0, "0,4")))
	w.fails(given, "raise --disk-limit")
	given.Operation.DiskLimit = 0.9
	if w.ends(given, nil); !strings.Contains(w.out.String(), "fewer racks") {
		t.Error("there is no warning")
	}
}

func TestReviewedPlanIsNeverOverwrittenByASnapshotOrASavedPlan(t *testing.T) {
	w := newWorld(t)
	given := w.review(removal(1), rebalance.FormatJSON)
	w.writesNothing(func() {
		overwrites := given
		overwrites.Snapshot = given.Execute
		w.fails(overwrites, "would overwrite")
	})
	w.file = given.Execute
	for _, opts := range []rebalance.Options{removal(1), given, {Stop: true}} {
		w.writesNothing(func() { w.fails(opts, "replace --plan by --execute "+given.Execute) })
	}
}
