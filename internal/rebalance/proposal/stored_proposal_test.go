package proposal_test

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

var update = flag.Bool("update", false, "update the golden files")

func example() *proposal.Proposal {
	rate := int64(10_000_000)
	return &proposal.Proposal{
		MadeAt: time.Date(2026, 5, 4, 3, 2, 1, 7_000_000, time.UTC), ClusterID: "cluster",
		Operation: placement.Operation{Mode: placement.RemoveBrokers, Brokers: []int32{3},
			ExcludedTopics: []string{"x"}, DiskLimit: 0.8, TargetDiskDeviation: 0.1,
			Disks: map[int32][]string{1: {"/data/1"}}, Factors: map[string]int16{"y": 3}},
		Steps: []proposal.Step{
			{Topic: "a", TopicID: "id-a", Partition: 0, From: []int32{3, 1}, To: []int32{1, 2}, Bytes: 1 << 40},
			{Topic: "a", TopicID: "id-a", Partition: 2, From: []int32{1}, To: []int32{1}, LogDirs: map[int32]string{1: "/data/1", 2: "/data/0"}},
		},
		LeftOut:    []placement.LeftOut{{Topic: "b", Partition: 9, Why: "no room"}},
		UnmetGoals: []placement.UnmetGoal{{Broker: 7, Why: "fenced"}},
		Brokers: []proposal.Broker{{
			ID: 3, Rack: "r", Capacity: 1 << 42, Before: proposal.Load{Bytes: 5, Replicas: 4, Leaders: 3},
			After: proposal.Load{Bytes: 2, Replicas: 1}, Incoming: 8, Outgoing: 9, WhyNoNewReplicas: "it is down",
		}},
		Throttles: proposal.Throttles{
			Rates:    map[int32]observed.ThrottleRates{1: {Leader: &rate}, 2: {Follower: &rate, WithinBroker: &rate}},
			Replicas: map[string]observed.ThrottledReplicas{"a": {Leaders: []string{"*"}, Followers: []string{"0:1", "1:2"}}},
		},
	}
}

func scopedExample() *proposal.Proposal {
	p := example()
	p.Operation.Scope = placement.Scope{Topics: []string{"a", "b.*"}, ExcludedTopics: []string{"bc"}, Brokers: []int32{1, 2}, ExcludedBrokers: []int32{4}}
	return p
}

func trafficExample() *proposal.Proposal {
	p := scopedExample()
	b := &p.Brokers[0]
	b.Demoted, b.Before.Traffic, b.After.Traffic = true, placement.Traffic{In: 1, LeaderIn: 2, Out: 3}, placement.Traffic{In: 4, LeaderIn: 5, Out: 6}
	p.Traffic = &proposal.TrafficSummary{
		Measured: proposal.Measured{
			Window:     traffic.Window{From: p.MadeAt.Add(-time.Minute), To: p.MadeAt},
			BlindSpots: []traffic.BlindSpot{{Reason: "LaggingGroups", Message: "group g lags"}},
		},
		HotPartitions:       []placement.HotPartition{{Topic: "a", Partition: 2, RatioToMean: 1.3}},
		BusiestToMeanBefore: placement.Traffic{In: 2.1, LeaderIn: 2.2, Out: 2.3}, BusiestToMeanAfter: placement.Traffic{In: 1.1, LeaderIn: 1.2, Out: 1.3},
	}
	return p
}

func TestProposalIsUnchangedByEncodingAndDecoding(t *testing.T) {
	for name, want := range map[string]*proposal.Proposal{"full": example(), "scoped": scopedExample(), "traffic": trafficExample(), "unknown window": {Traffic: &proposal.TrafficSummary{}}, "empty": {}} {
		t.Run(name, func(t *testing.T) {
			data, err := proposal.Encode(want)
			if err != nil {
				t.Fatal(err)
			}
			got, err := proposal.Decode(data)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
			again, err := proposal.Encode(got)
			if err != nil || !bytes.Equal(data, again) {
				t.Errorf("equal proposals have other bytes (error %v)", err)
			}
		})
	}
}

// A plan that was stored by an earlier version has to stay readable. Where a field is added,
// count up the format, read the old one as before, and add another file.
func TestStoredProposalsOfEveryFormatVersionCanBeDecoded(t *testing.T) {
	readsFormat(t, "testdata/format-1", example())
	readsFormat(t, "testdata/format-2", scopedExample())
	readsFormat(t, "testdata/format-3", trafficExample())
}

func readsFormat(t *testing.T, file string, want *proposal.Proposal) {
	if *update {
		data, err := proposal.Encode(want)
		if err == nil {
			err = os.WriteFile(file, data, 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	got, err := proposal.Decode(data)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", file, diff)
	}
}

// compressed is what Encode makes of raw fields.
func compressed(raw []byte) []byte {
	var out bytes.Buffer
	out.WriteByte(1)
	w := gzip.NewWriter(&out)
	_, _ = w.Write(raw)
	_ = w.Close()
	return out.Bytes()
}

func TestCorruptOrForgedStoredProposalIsRefusedWithBoundedMemory(t *testing.T) {
	valid, err := proposal.Encode(example())
	if err != nil {
		t.Fatal(err)
	}
	forged := func(change func(*proposal.Proposal)) []byte {
		p := example()
		change(p)
		data, err := proposal.Encode(p)
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	// No time, no strings, an empty operation, then that many steps of zeros.
	zeros := func(steps uint64, length int) []byte {
		return compressed(append(binary.AppendUvarint(make([]byte, 11), steps), make([]byte, length)...))
	}
	for name, data := range map[string][]byte{
		"nothing":                  nil,
		"another format":           append([]byte{99}, valid[1:]...),
		"not compressed":           []byte("\x01hello"),
		"cut":                      valid[:len(valid)-9],
		"followed by more":         append(bytes.Clone(valid), valid[1:]...),
		"too long":                 make([]byte, 17<<20),
		"a bomb of zeros":          compressed(make([]byte, 16<<20)),
		"a bomb of steps":          zeros(1<<40, 16<<20),
		"as many steps as fit":     zeros(600_000, 16<<20),
		"a partition twice":        forged(func(p *proposal.Proposal) { p.Steps[1].Partition = 0 }),
		"a broker twice":           forged(func(p *proposal.Proposal) { p.Steps[0].To = []int32{1, 1} }),
		"no replicas":              forged(func(p *proposal.Proposal) { p.Steps[0].To = nil }),
		"a broker that cannot be":  forged(func(p *proposal.Proposal) { p.Steps[0].From = []int32{-1} }),
		"a partition without name": forged(func(p *proposal.Proposal) { p.Steps[0].Topic = "" }),
	} {
		t.Run(name, func(t *testing.T) {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			_, err := proposal.Decode(data)
			runtime.ReadMemStats(&after)
			if !errors.Is(err, proposal.ErrInvalid) {
				t.Errorf("got %v, want ErrInvalid", err)
			}
			if allocated := (after.TotalAlloc - before.TotalAlloc) >> 20; allocated > 128 {
				t.Errorf("%d MiB allocated", allocated)
			}
			t.Log(err)
		})
	}
}

func FuzzDecode(f *testing.F) {
	valid, err := proposal.Encode(example())
	if err != nil {
		f.Fatal(err)
	}
	f.Add(valid)
	if valid, err = proposal.Encode(trafficExample()); err != nil {
		f.Fatal(err)
	}
	f.Add(valid)
	f.Add(compressed(make([]byte, 100)))
	f.Fuzz(func(t *testing.T, data []byte) {
		p, err := proposal.Decode(data)
		if err != nil {
			return
		}
		again, err := proposal.Encode(p)
		if err != nil {
			t.Fatal(err)
		}
		if same, err := proposal.Decode(again); err != nil || !cmp.Equal(p, same) {
			t.Errorf("not the same again: %v\n%s", err, cmp.Diff(p, same))
		}
	})
}

// A ConfigMap holds 1 MiB, and a plan has to fit into few.
func TestLargeProposalIsEncodedCompactly(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	p := example()
	p.Steps = nil
	var topic, id string
	for i := range int32(71_600) {
		first := r.Int32N(60)
		if i%50 == 0 {
			topic, id = fmt.Sprintf("team-%05d.events", i/50), fmt.Sprintf("%011x%011x", r.Uint64()>>20, r.Uint64()>>20)
		}
		p.Steps = append(p.Steps, proposal.Step{
			Topic: topic, TopicID: id, Partition: i % 50, Bytes: r.Int64N(1 << 36),
			From: []int32{first, first + 1, first + 2}, To: []int32{first, first + 1, first + 3 + r.Int32N(20)},
		})
	}
	data, err := proposal.Encode(p)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d bytes", len(data))
	if len(data) > 1<<20 {
		t.Errorf("%d steps take %d bytes, more than one ConfigMap", len(p.Steps), len(data))
	}
	if _, err := proposal.Decode(data); err != nil {
		t.Error(err)
	}
}
