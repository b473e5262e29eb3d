package top_test

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	testingclock "k8s.io/utils/clock/testing"

	"github.com/sluice-kafka/sluice/internal/cli/top"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// world is a simulated cluster with a fake clock, on which every wait returns immediately.
type world struct {
	*testingclock.FakeClock
	kafka     *simulated.Cluster
	onWait    func()
	out, errs strings.Builder
}

func newWorld() *world {
	w := &world{FakeClock: testingclock.NewFakeClock(time.Date(2026, 5, 4, 3, 2, 1, 0, time.UTC)), onWait: func() {}}
	w.kafka = simulated.New(w.FakeClock, simulated.Options{Brokers: []simulated.Broker{{ID: 0}, {ID: 1}, {ID: 2}}})
	w.kafka.Create("clicks", [][]int32{{0, 1}})
	w.kafka.Create("idle", [][]int32{{0, 1}})
	w.kafka.Create("orders", [][]int32{{2, 0}, {1, 2}})
	w.kafka.Write("clicks", 0, 500_000)
	w.kafka.Write("orders", 0, 1_000_000)
	w.kafka.Write("orders", 1, 4_000_000)
	w.kafka.Consume("billing", simulated.Group{Topics: []string{"orders"}})
	return w
}

func (w *world) After(d time.Duration) <-chan time.Time {
	defer w.Step(d)
	w.onWait()
	return w.FakeClock.After(d)
}

func (w *world) run(ctx context.Context, limit int, format string) error {
	opts := top.Options{Window: time.Minute, Limit: limit, Output: format}
	return top.Command{Kafka: w.kafka, Options: opts, Out: &w.out, Err: &w.errs, Clock: w}.Run(ctx)
}

func TestTableOutputShowsTheMeasuredTraffic(t *testing.T) {
	const want = `Cluster simulated-cluster-1234: mean of 1m0s, up to 2026-05-04 03:03:01 UTC
5.5 MB/s in and 5 MB/s out, in 4 partitions of 3 topics

BROKER      LEADER IN         IN        OUT  REC/S
1              4 MB/s   4.5 MB/s     8 MB/s     4M  ████████████████████████████
2              1 MB/s     5 MB/s     2 MB/s     1M  ████████████████
0            500 kB/s   1.5 MB/s   500 kB/s   500k  ████

TOPIC      PARTITIONS         IN        OUT  REC/S
orders              2     5 MB/s     5 MB/s     5M  ████████████████████████████
clicks              1   500 kB/s      0 B/s   500k  █

PARTITION      LEADER         IN        OUT  REC/S
orders-1            1     4 MB/s     4 MB/s     4M  ████████████████████████████
orders-0            2     1 MB/s     1 MB/s     1M  ███████
clicks-0            0   500 kB/s      0 B/s   500k  ██

GROUP      PARTITIONS        LAG        OUT  REC/S
billing             2          0     5 MB/s     5M  ████████████████████████████

Bars show IN + OUT. For brokers, both include replication.

Blind spots:
- Consumers that neither join a group nor commit are not measured.

Broker 1 has 1.7 times the mean because of orders-1. Add partitions, or spread
the keys.
`
	w := newWorld()
	if err := w.run(t.Context(), 10, top.FormatTable); err != nil || w.out.String() != want {
		t.Errorf("%v\n%s", err, &w.out)
	}
	if got := w.errs.String(); got != "Measuring traffic for 1m0s. Ctrl-C stops.\n30s left.\n" || w.kafka.Writes() > 0 {
		t.Errorf("%d writes, and said %q", w.kafka.Writes(), got)
	}
}

func TestJSONOutputShowsTheMeasuredTraffic(t *testing.T) {
	const want = `{"clusterID":"simulated-cluster-1234","window":{"from":"2026-05-04T03:02:01Z","to":"2026-05-04T03:03:01Z"},` +
		`"total":{"topics":3,"partitions":4,"bytesIn":5500000,"bytesOut":5000000,"recordsIn":5500000},` +
		`"brokers":[{"id":1,"in":4500000,"leaderIn":4000000,"out":8000000,"recordsIn":4000000},{"id":2,"in":5000000,"leaderIn":1000000,"out":2000000,"recordsIn":1000000},` +
		`{"id":0,"in":1500000,"leaderIn":500000,"out":500000,"recordsIn":500000}],` +
		`"topics":[{"topic":"orders","partitions":2,"bytesIn":5000000,"bytesOut":5000000,"recordsIn":5000000,"lag":0}],` +
		`"partitions":[{"topic":"orders","partition":1,"leader":1,"bytesIn":4000000,"bytesOut":4000000,"recordsIn":4000000,"lag":0}],` +
		`"groups":[{"group":"billing","partitions":2,"bytesOut":5000000,"recordsOut":5000000,"lag":0,` +
		`"members":[{"clientID":"billing-1","host":"127.0.0.1","partitions":2,"bytesOut":5000000,"recordsOut":5000000,"lag":0}]}],` +
		`"verdict":{"reason":"HotPartition","message":"Broker 1 has 1.7 times the mean because of orders-1. Add partitions, or spread the keys."},` +
		`"blindSpots":[{"reason":"ConsumersWithoutGroup","message":"Consumers that neither join a group nor commit are not measured."}]}`
	w := newWorld()
	if err := w.run(t.Context(), 1, top.FormatJSON); err != nil {
		t.Fatal(err)
	}
	if got, err := json.Marshal(json.RawMessage(w.out.String())); err != nil || string(got) != want {
		t.Errorf("%v\n%s", err, got)
	}
}

func TestTableEscapesAndShortensNames(t *testing.T) {
	w, long := newWorld(), strings.Repeat("x", 249)
	w.kafka.Create(long, [][]int32{{0}})
	w.kafka.Write(long, 0, 123_456_789)
	w.kafka.Consume("\x1b[2J%s\n"+long+strings.Repeat("\x00", 50), simulated.Group{Topics: []string{long}, Denied: true})
	w.kafka.Kill(2)
	if err := w.run(t.Context(), 0, top.FormatTable); err != nil {
		t.Fatal(err)
	}
	for line := range strings.SplitSeq(w.out.String(), "\n") {
		if len([]rune(line)) > 80 {
			t.Errorf("too long: %s", line)
		}
	}
	for _, want := range []string{`\x1b[2J%s\n`, "xx-0 ", "2 (down)"} {
		if !strings.Contains(w.out.String(), want) {
			t.Errorf("%q is not in\n%s", want, &w.out)
		}
	}
}

func TestClusterWithoutTopicsReportsZeroTraffic(t *testing.T) {
	for format, want := range map[string]string{top.FormatTable: "0 B/s in and 0 B/s out, in 0 partitions", top.FormatJSON: `"topics": []`} {
		w := newWorld()
		w.kafka = simulated.New(w.FakeClock, simulated.Options{Brokers: []simulated.Broker{{ID: 0}}})
		if err := w.run(t.Context(), 10, format); err != nil || !strings.Contains(w.out.String(), want) {
			t.Errorf("%v\n%s", err, &w.out)
		}
	}
}

func TestCtrlCDuringTheMeasurementPrintsNoTrafficReport(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	w := newWorld()
	w.onWait = cancel
	if err := w.run(ctx, 10, top.FormatJSON); !errors.Is(err, top.ErrStopped) || w.out.Len() > 0 {
		t.Errorf("%v\n%s", err, &w.out)
	}
}

func TestKafkaOutageIsReportedOnceAndFailsTheMeasurement(t *testing.T) {
	w, gone := newWorld(), errors.New("gone")
	w.onWait = func() { w.kafka.Fail(func(simulated.Call) simulated.Fault { return simulated.Fault{Err: gone} }) }
	if err := w.run(t.Context(), 10, top.FormatTable); !errors.Is(err, gone) || strings.Count(w.errs.String(), "Waiting for Kafka") != 1 {
		t.Errorf("%v\n%s", err, &w.errs)
	}
}
