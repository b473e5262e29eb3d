package proposal_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
	"github.com/sluice-kafka/sluice/test/stored"
)

func TestDecodeKeepsTheTopicSelectionAndTrafficOfOlderStoredPlans(t *testing.T) {
	for file, want := range map[string]*proposal.Proposal{"scoped.plan": scopedExample(), "traffic.plan": trafficExample()} {
		got, err := proposal.Decode(stored.Third.File(t, file))
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("%s: %v (-want +got):\n%s", file, err, diff)
		}
	}
}

// releasedTrafficSnapshot uses every field that release 0.2.0 has.
func releasedTrafficSnapshot() *proposal.Snapshot {
	at := time.Date(2026, 5, 4, 3, 2, 1, 0, time.UTC)
	return &proposal.Snapshot{
		At: at, ClusterID: "cluster", MetadataVersion: "3.9-IV0", ListsOnlyRunningBrokers: true, Throttles: example().Throttles,
		Traffic: &proposal.Measured{
			Window:     traffic.Window{From: at.Add(-2 * time.Minute), To: at},
			BlindSpots: []traffic.BlindSpot{{Reason: "LaggingGroups", Message: "group g lags"}},
		},
		Brokers: []proposal.BrokerSnapshot{
			{ID: 1, Rack: "a", Cordoned: true, Excluded: true, CordonReason: "being removed", CordonRemedy: "wait", LogDirs: []proposal.LogDir{
				{Path: "/data/0", Total: 1000, Usable: 400, Cordoned: true}, {Path: "/data/1", Total: -1, Usable: -1, Offline: true},
			}},
			{ID: 2, Rack: "b", Demoted: true, LogDirs: []proposal.LogDir{{Path: "/data/0", Total: 1000, Usable: 900}, {Path: "/data/1", Total: 1000, Usable: 800}}},
			{ID: 3, Fenced: true, DiskReadError: "it is down"},
		},
		Partitions: []proposal.PartitionSnapshot{
			{
				Topic: "a", TopicID: "id-a", ID: 0, Replicas: []int32{2, 1}, Leader: 1, Bytes: 60, BytesIn: 1500, BytesOut: 3000.5,
				Adding: []int32{2}, Removing: []int32{1}, OutOfSync: []int32{2}, LogDirs: []int32{1, 0},
			},
			{Topic: "a", TopicID: "id-a", ID: 1, Replicas: []int32{1, 3}, Leader: 1, Bytes: 70, BytesIn: 20, OutOfSync: []int32{3}, LogDirs: []int32{0, -1}},
			{Topic: "b", TopicID: "id-b", ID: 0, Replicas: []int32{3}, Leader: -1, Bytes: -1, LogDirs: []int32{-1}},
		},
	}
}

func TestTrafficSnapshotFromAnEarlierSluiceVersionIsReadCompletely(t *testing.T) {
	got, err := proposal.ReadSnapshot(bytes.NewReader(stored.Third.File(t, "snapshot.jsonl")))
	if diff := cmp.Diff(releasedTrafficSnapshot(), got); err != nil || diff != "" {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}
}

func TestOlderSnapshotFileIsRefusedIfItLacksItsLastPartition(t *testing.T) {
	file, want := stored.Fourth.File(t, "snapshot.jsonl"), releasedTrafficSnapshot()
	want.HasPartitionCount = true
	got, err := proposal.ReadSnapshot(bytes.NewReader(file))
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}
	withoutLastLine := file[:bytes.LastIndexByte(bytes.TrimSpace(file), '\n')+1]
	if _, err := proposal.ReadSnapshot(bytes.NewReader(withoutLastLine)); err == nil {
		t.Error("the snapshot is accepted without its last partition")
	}
}

func TestSluiceCanExecuteJSONPlansFromAnEarlierRelease(t *testing.T) {
	for _, name := range []string{"traffic-plan", "demotion-plan"} {
		t.Run(name, func(t *testing.T) {
			printed := stored.Third.File(t, name+".json")
			s, errSnapshot := proposal.ReadSnapshot(bytes.NewReader(stored.Third.File(t, name+"-snapshot.jsonl")))
			given, err := proposal.ReadUserPlan(bytes.NewReader(printed))
			if err != nil || errSnapshot != nil {
				t.Fatal(err, errSnapshot)
			}
			p, err := given.Propose(s, proposal.Limits{})
			if err != nil {
				t.Fatal(err)
			}
			stored.WantKept(t, printed, p)
		})
	}
}
