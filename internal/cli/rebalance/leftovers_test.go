package rebalance_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

var stop = rebalance.Options{Operation: placement.Operation{Mode: placement.Full}, Stop: true}

// setStanding sets throttles as an administrator does for good, on broker 7 and its topics, and returns them.
func (w *world) setStanding() []string {
	w.kafka.Add(simulated.Broker{ID: 7, Rack: "7"})
	w.kafka.Cordon(7, "*")
	w.kafka.Create("archive", [][]int32{{7}}, gb)
	w.kafka.Create("backup", [][]int32{{7}}, gb)
	w.kafka.SetLists("archive", "*", "*")
	w.kafka.SetLists("backup", "0:7", "")
	rate := int64(77_000_000)
	if err := w.kafka.SetThrottleRates(w.Context(), 7, observed.ThrottleRates{Leader: &rate, Follower: &rate, WithinBroker: &rate}); err != nil {
		w.Fatal(err)
	}
	return w.kafka.Throttled()
}

// die has a run lose its process and its plan with copies in flight.
func (w *world) die(opts rebalance.Options) {
	opts.Throttle = gb / 20
	w.duringEveryWait = func() { w.abandon() }
	w.ends(opts, rebalance.ErrIncomplete, "Stopped at once")
	w.duringEveryWait = nil
	if err := os.Remove(w.file); err != nil {
		w.Fatal(err)
	}
}

func TestStopFlagRemovesLeftoverThrottlesEvenIfThePlanFileIsLost(t *testing.T) {
	w := newWorld(t)
	standing := w.setStanding()
	w.die(removal(2))
	w.fails(stop, othersMove)
	w.kafka.Step(time.Hour)
	left := w.kafka.Throttled()

	dry := removal(2)
	dry.DryRun = true
	w.ends(dry, nil, "left throttles behind: the throttled replicas of topic orders, and the rates of brokers 0,", "--stop")
	w.throttled(left...)

	w.ends(stop, nil, "leader.replication.throttled.rate=", "The throttles are removed.")
	w.throttled(standing...)
	w.hasPlan(false)
}

func TestOnlyTheStopFlagRemovesThrottlesLeftByACrashedRebalance(t *testing.T) {
	w := newWorld(t)
	w.die(removal(2))
	w.kafka.Step(time.Hour)
	w.ends(removal(2), nil, "left throttles behind", emptied)
	w.ends(stop, nil, "The throttles are removed.")
	w.throttled()
}

func TestLeftoverThrottleForLogDirectoryMovesIsRemoved(t *testing.T) {
	w := newWorld(t)
	standing := w.setStanding()
	w.addTwoDisks()
	opts := diskRemoval("/a")
	w.die(opts)
	w.kafka.Step(time.Hour)
	opts.Stop = true
	w.ends(opts, nil, "broker 9 before the removal: replica.alter.log.dirs.io.max.bytes.per.second=")
	w.throttled(standing...)
}

func TestThrottlesAreKeptIfAnAdministratorSetThem(t *testing.T) {
	w := newWorld(t)
	standing := w.setStanding()
	w.fails(stop, "nothing to stop")
	w.ends(removal(2), nil, emptied)
	if w.said("left throttles behind") {
		t.Error("it takes them for leftovers")
	}
	w.throttled(standing...)
}

func TestDryRunDoesNotRemoveLeftoverThrottles(t *testing.T) {
	w := newWorld(t)
	w.kafka.SetLists("orders", "0:0", "0:3")
	opts := stop
	opts.DryRun = true
	w.ends(opts, nil, "left throttles behind")
	if n := w.kafka.Writes(); n > 0 {
		t.Errorf("%d writes", n)
	}
}

func TestStopFlagFailsIfLeftoverThrottlesCannotBeRemoved(t *testing.T) {
	w := newWorld(t)
	w.kafka.SetLists("orders", "0:0", "0:3")
	w.kafka.RefuseLists("orders", simulated.Denied("ALTER_CONFIGS on the topic"))
	w.fails(stop, "needs ALTER_CONFIGS")
}

func TestRatesOfABrokerThatDiedWhileItWasEmptiedAreReported(t *testing.T) {
	// With these releases, the simulator refuses to configure a broker that is down, as every Kafka does for the command.
	for name, release := range simulated.Kafka3 {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.kafka = simulated.New(w.FakeClock, simulated.Options{Release: release, Brokers: []simulated.Broker{{ID: 0}, {ID: 1}, {ID: 2}}})
			w.create("orders", 6)
			w.duringEveryWait = func() { w.duringEveryWait = nil; w.lose(2) }
			if w.ends(removal(2), nil, "rates of broker 2 cannot be restored", emptied); w.said("as they were before") {
				t.Error("it says that the throttles are restored")
			}
			w.kafka.Start(2)
			w.kafka.Step(time.Minute)
			w.fails(stop, "kafka-configs.sh --alter --broker 2 --delete-config leader.replication.throttled.rate,follower.replication.throttled.rate")
		})
	}
}

func TestRefusalGivesCommandsForMovesWithoutAPlanFile(t *testing.T) {
	w := newWorld(t)
	w.crawl([]int32{0, 1}, []int32{3, 1}, "0:3")
	path := filepath.Join(filepath.Dir(w.file), "sluice-moves-simulated-cluster-1234.json")
	tool := "kafka-reassign-partitions.sh --bootstrap-server kafka:9092 --command-config 'my file' --reassignment-json-file " + path
	for _, opts := range []rebalance.Options{stop, removal(2)} {
		opts.Connection.Args = []string{"--bootstrap-server", "kafka:9092", "--command-config", "my file"}
		opts.Throttle = 5_000_000
		w.fails(opts, tool+" --execute --additional --throttle 5000000\n")
		w.fails(opts, tool+" --cancel --preserve-throttles\n")
	}
	if data, err := os.ReadFile(path); !strings.Contains(string(data), `"topic":"big","partition":0,"replicas":[3,1]`) {
		t.Errorf("the file has %s: %v", data, err)
	}
	w.file = filepath.Join(t.TempDir(), "missing", "plan")
	w.fails(stop, "a folder that you can write to")
}

func TestRefusalDoesNotSuggestCancelingAReplicaThatIsNeeded(t *testing.T) {
	w := newWorld(t)
	w.crawl([]int32{0, 1}, []int32{2, 3}, "0:3")
	w.lose(1)
	if err := w.run(stop); err == nil || !strings.Contains(err.Error(), othersMove) || strings.Contains(err.Error(), "--cancel") {
		t.Errorf("got %v", err)
	}
}
