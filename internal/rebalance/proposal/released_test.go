package proposal_test

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"io"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/test/stored"
)

func TestPlanFileFromAnEarlierSluiceVersionIsReadCompletely(t *testing.T) {
	got, err := proposal.Decode(stored.Second.File(t, "rebalance.plan"))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(example(), got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// The release has to read it after a rollback.
func TestPlanWithoutTopicOrBrokerFiltersIsEncodedAsInEarlierReleases(t *testing.T) {
	unpacked := func(data []byte) []byte {
		r, err := gzip.NewReader(bytes.NewReader(data[1:]))
		if err != nil {
			t.Fatal(err)
		}
		raw, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		return append([]byte{data[0]}, raw...)
	}
	data, err := proposal.Encode(example())
	if err != nil || !bytes.Equal(unpacked(data), unpacked(stored.Second.File(t, "rebalance.plan"))) {
		t.Errorf("it has other bytes (error %v)", err)
	}
	if text, err := json.Marshal(example()); err != nil || bytes.Contains(text, []byte("scope")) {
		t.Errorf("%s, %v", text, err)
	}
}

func TestSnapshotFromAnEarlierSluiceVersionIsReadCompletely(t *testing.T) {
	got, err := proposal.ReadSnapshot(bytes.NewReader(stored.Second.File(t, "snapshot.jsonl")))
	if err != nil {
		t.Fatal(err)
	}
	want := &proposal.Snapshot{
		At: time.Date(2026, 5, 4, 3, 2, 1, 0, time.UTC), ClusterID: "cluster", MetadataVersion: "4.3-IV0", Throttles: example().Throttles,
		Brokers: []proposal.BrokerSnapshot{
			{ID: 1, Rack: "a", Cordoned: true, Excluded: true, CordonReason: "being removed", CordonRemedy: "wait", LogDirs: []proposal.LogDir{
				{Path: "/data/0", Total: 100, Usable: 40, Cordoned: true}, {Path: "/data/1", Total: -1, Usable: -1, Offline: true},
			}},
			{ID: 2, Fenced: true, DiskReadError: "it is down"},
		},
		Partitions: []proposal.PartitionSnapshot{{
			Topic: "a", TopicID: "id-a", ID: 3, Replicas: []int32{1, 2}, Leader: 1, Bytes: 60,
			Adding: []int32{2}, Removing: []int32{1}, OutOfSync: []int32{2}, LogDirs: []int32{0, -1},
		}},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestPlanPrintedByAnEarlierSluiceVersionCanBeRun(t *testing.T) {
	printed := stored.Second.File(t, "plan.json")
	s, errSnapshot := proposal.ReadSnapshot(bytes.NewReader(stored.Second.File(t, "plan-snapshot.jsonl")))
	given, err := proposal.ReadUserPlan(bytes.NewReader(printed))
	if err != nil || errSnapshot != nil {
		t.Fatal(err, errSnapshot)
	}
	p, err := given.Propose(s, proposal.Limits{})
	if err != nil {
		t.Fatal(err)
	}
	stored.WantKept(t, printed, p)
}
