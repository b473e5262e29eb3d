package traffic_test

import (
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"maps"
	"math"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	testingclock "k8s.io/utils/clock/testing"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

// recorded is a sample of one real broker of Kafka 4.3.2. One was taken every 5 s for 360 s, with 19 topics of three
// unequal partitions. Each topic is named after what its clients or options do.
type recorded struct {
	Seconds float64
	Logs    []recordedLog
	Groups  []observed.Group
	// BytesIn and BytesOut are the broker's counts of BytesInPerSec and BytesOutPerSec for each topic.
	BytesIn, BytesOut map[string]float64
}

type recordedLog struct {
	observed.TopicPartition
	Start, End, Bytes int64
}

// replay answers with one sample.
type replay struct {
	traffic.Kafka
	now     recorded
	options bool
}

func (*replay) DescribeCluster(context.Context) (observed.Registration, error) {
	return observed.Registration{Brokers: []observed.Broker{{ID: 0}}}, nil
}

func (r *replay) Partitions(context.Context) (out []observed.Partition, _ error) {
	for _, l := range r.now.Logs {
		out = append(out, observed.Partition{Topic: l.Topic, ID: l.Partition, Replicas: []int32{0}})
	}
	return out, nil
}

func (r *replay) Storage(_ context.Context, topics []string) (map[string]observed.CompactionAndCompression, error) {
	out := map[string]observed.CompactionAndCompression{}
	for _, name := range topics {
		if r.options {
			out[name] = observed.CompactionAndCompression{Compacted: strings.HasPrefix(name, "compact"), Recompressed: name == "recompressed"}
		}
	}
	return out, nil
}

func (r *replay) Replicas(context.Context, int32) ([]observed.LogDir, error) {
	var dir observed.LogDir
	for _, l := range r.now.Logs {
		dir.Held = append(dir.Held, observed.Replica{TopicPartition: l.TopicPartition, Bytes: l.Bytes})
	}
	return []observed.LogDir{dir}, nil
}

func (r *replay) offsets(of func(recordedLog) int64) (map[observed.TopicPartition]int64, error) {
	out := map[observed.TopicPartition]int64{}
	for _, l := range r.now.Logs {
		out[l.TopicPartition] = of(l)
	}
	return out, nil
}

func (r *replay) StartOffsets(context.Context, int32, []observed.TopicPartition) (map[observed.TopicPartition]int64, error) {
	return r.offsets(func(l recordedLog) int64 { return l.Start })
}

func (r *replay) EndOffsets(context.Context, int32, []observed.TopicPartition) (map[observed.TopicPartition]int64, error) {
	return r.offsets(func(l recordedLog) int64 { return l.End })
}

func (r *replay) ListGroups(context.Context, int32) (listed []observed.ListedGroup, _ error) {
	for _, g := range r.now.Groups {
		listed = append(listed, observed.ListedGroup{Name: g.Name, HasMembers: len(g.Assigned) > 0})
	}
	return listed, nil
}

func (r *replay) DescribeGroups(_ context.Context, _ int32, listed []observed.ListedGroup) []observed.Group {
	return slices.DeleteFunc(slices.Clone(r.now.Groups), func(g observed.Group) bool {
		return !slices.ContainsFunc(listed, func(l observed.ListedGroup) bool { return l.Name == g.Name })
	})
}

func readRecording(t *testing.T) (samples []recorded) {
	file, err := os.Open("testdata/recording.json.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = file.Close() }()
	unpacked, err := gzip.NewReader(file)
	if err == nil {
		err = json.NewDecoder(unpacked).Decode(&samples)
	}
	if err != nil || len(samples) < 70 {
		t.Fatalf("%d samples: %v", len(samples), err)
	}
	return samples
}

// TestEstimatesMatchTrafficRecordedFromRealBrokers measures each window of two minutes. The estimate of each topic is within 5 % of the broker's count,
// or of a limit that is listed with its reason.
func TestEstimatesMatchTrafficRecordedFromRealBrokers(t *testing.T) {
	// Records become ten times as large while a segment is deleted.
	const resized = "resize-retention"
	for name, c := range map[string]struct {
		options bool
		// cycle is the number of recorded samples from the start of one pair to the next.
		cycle  int
		limits map[string]float64
	}{
		"all samples": {true, 2, map[string]float64{resized: 25}},
		// Compaction removes less than is written, so nothing shows it.
		"without the options of topics": {false, 2, map[string]float64{resized: 25, "compact-wide": 15}},
		// The worst case for pairs: these logs are cleaned in each pause, so four short intervals must tell the size of records.
		"in spells": {true, 6, map[string]float64{resized: 80, "retention": 20, "compact": 15, "compact-replay": 15, "compact-wide": 15}},
	} {
		t.Run(name, func(t *testing.T) {
			samples, worst, lagging := readRecording(t), map[string]float64{}, map[string]int{}
			for ; len(samples) > 24; samples = samples[1:] {
				first, last := samples[0], samples[24]
				m := sampleRecording(t, &replay{options: c.options}, samples[:25], c.cycle).Measurement()
				in, out := map[string]float64{}, map[string]float64{}
				for p, rate := range m.Rates {
					in[p.Topic] += rate.In * (last.Seconds - first.Seconds)
					out[p.Topic] += rate.Out * (last.Seconds - first.Seconds)
				}
				// One of its two consumers has no group.
				out["nocommit"] *= 2
				for topic := range last.BytesIn {
					compare := func(estimate, counted float64) {
						worst[topic] = max(worst[topic], 100*math.Abs(estimate-counted)/max(1, counted))
					}
					if topic != "recompressed" {
						compare(in[topic], last.BytesIn[topic]-first.BytesIn[topic])
					}
					// These groups do not read what is written meanwhile.
					if !strings.HasPrefix(topic, "lagging") && topic != "compact-replay" {
						compare(out[topic], last.BytesOut[topic]-first.BytesOut[topic])
					}
				}
				if c.options != strings.Contains(message(m, traffic.CompressedByBrokers), `topic "recompressed":`) ||
					c.options != (message(m, traffic.UnknownTopicOptions) == "") {
					t.Errorf("after %.0f s: %v", first.Seconds, m.BlindSpots)
				}
				lagging[message(m, traffic.LaggingGroups)]++
			}
			for said, n := range lagging {
				// The group compact-replay begins late, at the start of the log.
				if !strings.Contains(strings.Replace(said, `"compact-replay", `, "", 1), `groups "lagging", "lagging-resize":`) {
					t.Errorf("%d windows say %q", n, said)
				}
			}
			for _, topic := range slices.Sorted(maps.Keys(worst)) {
				t.Logf("%-18s %5.1f %%", topic, worst[topic])
				if limit := max(5, c.limits[topic]); worst[topic] > limit {
					t.Errorf("%s is off by more than %.0f %%", topic, limit)
				}
			}
		})
	}
}

func sampleRecording(t *testing.T, r *replay, samples []recorded, cycle int) *traffic.Sampler {
	clock := testingclock.NewFakeClock(began)
	at := func(i int) time.Duration { return time.Duration(samples[i].Seconds * float64(time.Second)) }
	s := traffic.NewSampler(r, traffic.Options{Window: at(len(samples)-1) - at(0), Clock: clock})
	for i := range samples {
		if i%cycle > 1 {
			continue
		}
		r.now = samples[i]
		clock.SetTime(began.Add(at(i)))
		if err := s.Sample(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

// The topics whose groups lag or replay are included here.
func TestConsumerRatesMatchARealBrokerUnlessMarkedUncertain(t *testing.T) {
	// TestEstimatesMatchTrafficRecordedFromRealBrokers explains the first. For the others, the broker counted about 20% more bytes than the committed
	// records have, which no commit can show.
	limits := map[string]float64{"resize-retention": 25, "lagging": 20, "lagging-resize": 25}
	worst, marked := map[string]float64{}, map[string]int{}
	for samples := readRecording(t); len(samples) > 24; samples = samples[1:] {
		first, last := samples[0], samples[24]
		out, doubt := map[string]float64{}, map[string]string{}
		for _, p := range sampleRecording(t, &replay{options: true}, samples[:25], 2).Activity().Partitions {
			for _, read := range p.Reads {
				out[p.Topic] += read.Bytes * (last.Seconds - first.Seconds)
				doubt[p.Topic] = cmp.Or(doubt[p.Topic], read.Doubt)
			}
		}
		for topic := range last.BytesOut {
			counted := last.BytesOut[topic] - first.BytesOut[topic]
			if doubt[topic] != "" {
				marked[topic+" "+doubt[topic]]++
			} else {
				worst[topic] = max(worst[topic], 100*math.Abs(out[topic]-counted)/max(1, counted))
			}
		}
	}
	t.Logf("marked windows: %v", marked)
	for _, topic := range slices.Sorted(maps.Keys(worst)) {
		if t.Logf("%-18s %5.1f %%", topic, worst[topic]); worst[topic] > max(10, limits[topic]) {
			t.Errorf("%s is off, and not marked", topic)
		}
	}
}
