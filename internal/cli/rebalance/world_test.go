package rebalance_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	testingclock "k8s.io/utils/clock/testing"

	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

const gb = 1_000_000_000

// world is a simulated cluster: its time passes while the command waits.
type world struct {
	*testing.T
	*testingclock.FakeClock
	kafka *simulated.Cluster
	file  string
	// waits count down to a Ctrl-C, and to a second one.
	waits, more     int
	stop, abandon   context.CancelFunc
	ctx, abandoned  context.Context
	answers         string
	canAnswer       bool
	columns         int
	out, err        bytes.Buffer
	duringEveryWait func()
	// duringQuestion happens before the next answer is read, and afterPlan once the next plan is shown.
	duringQuestion, afterPlan func()
	// resources is set for a rebalance by name.
	resources    *rebalance.Resources
	resourcesErr error
}

// newWorld has four brokers, and 30 partitions of 1 GB on the first three.
func newWorld(t *testing.T) *world {
	w := &world{T: t, FakeClock: testingclock.NewFakeClock(time.Date(2026, 5, 4, 3, 2, 1, 0, time.UTC)), file: filepath.Join(t.TempDir(), "plan")}
	var brokers []simulated.Broker
	for id := range int32(4) {
		brokers = append(brokers, simulated.Broker{ID: id, Rack: fmt.Sprint(id)})
	}
	w.kafka = simulated.New(w.FakeClock, simulated.Options{Brokers: brokers})
	w.create("orders", 30)
	return w
}

func (w *world) create(topic string, partitions int32) {
	var lists [][]int32
	for id := range partitions {
		lists = append(lists, []int32{id % 3, (id + 1) % 3})
	}
	w.kafka.Create(topic, lists, gb)
}

// After lets the time pass at once.
func (w *world) After(d time.Duration) <-chan time.Time {
	w.kafka.Step(d)
	if w.duringEveryWait != nil {
		w.duringEveryWait()
	}
	if w.waits--; w.waits == 0 {
		w.stop()
	}
	if w.waits == -w.more && w.more > 0 {
		w.abandon()
	}
	now := make(chan time.Time, 1)
	now <- w.Now()
	return now
}

func (w *world) run(opts rebalance.Options) error {
	w.Helper()
	w.ctx, w.stop = context.WithCancel(w.Context())
	w.abandoned, w.abandon = context.WithCancel(w.Context())
	defer w.stop()
	defer w.abandon()
	w.out.Reset()
	w.err.Reset()
	opts.PlanFile = w.file
	c := rebalance.Command{
		Kafka: w.kafka, Options: opts, ExitNowCtx: w.abandoned, Clock: w,
		Console: rebalance.Console{In: w, Out: w, Err: &w.err, Interactive: w.canAnswer},
	}
	if w.resources != nil {
		c.ReadResources = func(context.Context) (rebalance.Resources, error) { return *w.resources, w.resourcesErr }
	}
	if w.columns > 0 {
		c.Console.Columns = func() int { return w.columns }
	}
	if opts.Output == rebalance.FormatJSONL {
		c.Console.Stream = rebalance.NewStream(w)
	}
	err := c.Run(w.ctx)
	c.Console.Stream.End(err)
	w.Logf("%s\n%s\n%v", &w.out, &w.err, err)
	return err
}

// Read gives the same answer to every question.
func (w *world) Read(p []byte) (int, error) {
	once(&w.duringQuestion)
	return strings.NewReader(w.answers).Read(p)
}

// Write takes the plan.
func (w *world) Write(p []byte) (int, error) {
	once(&w.afterPlan)
	return w.out.Write(p)
}

func once(hook *func()) {
	if do := *hook; do != nil {
		*hook = nil
		do()
	}
}

// ends runs the command, and wants it to return an error, or nil, and to say some things.
func (w *world) ends(opts rebalance.Options, want error, texts ...string) {
	w.Helper()
	if err := w.run(opts); !errors.Is(err, want) {
		w.Errorf("got %v, want %v", err, want)
	}
	for _, text := range texts {
		if !w.said(text) {
			w.Errorf("it does not say %q", text)
		}
	}
}

// fails runs the command, and wants an error of its own, which has another exit code than ErrIncomplete.
func (w *world) fails(opts rebalance.Options, text string) {
	w.Helper()
	if err := w.run(opts); err == nil || errors.Is(err, rebalance.ErrIncomplete) || !strings.Contains(err.Error(), text) {
		w.Errorf("got %v, want an error with %q", err, text)
	}
}

// said disregards where lines are wrapped.
func (w *world) said(text string) bool {
	return strings.Contains(strings.Join(strings.Fields(w.err.String()), " "), text)
}

// reassign is somebody else who begins to move partition 0 of a topic.
func (w *world) reassign(topic string, to ...int32) {
	refused, err := w.kafka.Reassign(w.Context(), map[string]map[int32][]int32{topic: {0: to}})
	if err != nil || refused[topic][0] != nil {
		w.Error(err, refused)
	}
}

// addTwoDisks adds broker 9, with a replica of 100 GB in /a and nothing in /b.
func (w *world) addTwoDisks() {
	w.kafka.Add(simulated.Broker{ID: 9, Rack: "9", LogDirs: []simulated.LogDir{{Path: "/a", Total: 1000 * gb}, {Path: "/b", Total: 1000 * gb}}})
	w.kafka.Create("payments", [][]int32{{9, 0}}, 100*gb)
}

// moveWithin is somebody else who begins to move that replica to /b.
func (w *world) moveWithin() {
	partition := observed.TopicPartition{Topic: "payments"}
	refused, err := w.kafka.AlterReplicaLogDirs(w.Context(), 9, map[observed.TopicPartition]string{partition: "/b"})
	if err != nil || refused[partition] != nil {
		w.Error(err, refused)
	}
}

// throttled wants exactly these throttles.
func (w *world) throttled(want ...string) {
	w.Helper()
	if got := w.kafka.Throttled(); !slices.Equal(got, want) {
		w.Errorf("throttles: %q, want %q", got, want)
	}
}

func diskRemoval(path string) rebalance.Options {
	return rebalance.Options{Operation: placement.Operation{Mode: placement.RemoveDisks, Disks: map[int32][]string{9: {path}}}, Yes: true}
}

func removal(brokers ...int32) rebalance.Options {
	return rebalance.Options{Operation: placement.Operation{Mode: placement.RemoveBrokers, Brokers: brokers}, Yes: true}
}

// atRest wants nothing in flight, no throttle and no partition with fewer replicas.
func (w *world) atRest() {
	w.Helper()
	for _, p := range w.partitions() {
		if len(p.Adding)+len(p.Removing) > 0 || len(p.Replicas) != 2 || len(p.InSync) != 2 {
			w.Errorf("%s-%d is not at rest: %+v", p.Topic, p.ID, p)
		}
	}
	lists, err := w.kafka.ThrottledReplicas(w.Context(), []string{"orders"})
	if err != nil {
		w.Fatal(err)
	}
	if list, _ := lists["orders"].Get(); len(list.Leaders)+len(list.Followers) > 0 {
		w.Errorf("replicas are throttled still: %+v", list)
	}
	for id := range int32(4) {
		if rates, err := w.kafka.ThrottleRates(w.Context(), id); err != nil || rates != (observed.ThrottleRates{}) {
			w.Errorf("broker %d is throttled still: %+v, %v", id, rates, err)
		}
	}
}

func (w *world) partitions() []observed.Partition {
	w.Helper()
	partitions, err := w.kafka.Partitions(w.Context())
	if err != nil {
		w.Fatal(err)
	}
	return partitions
}

func (w *world) on(broker int32) int {
	w.Helper()
	n := 0
	for _, p := range w.partitions() {
		if slices.Contains(p.Replicas, broker) {
			n++
		}
	}
	return n
}

func (w *world) hasPlan(want bool) {
	w.Helper()
	if _, err := os.Stat(w.file); (err == nil) != want {
		w.Errorf("the plan's file: %v, want it to be there: %v", err, want)
	}
}
