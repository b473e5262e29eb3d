package placement_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

func TestReplicasLeaveAFullLogDirPreferablyWithinTheirBroker(t *testing.T) {
	full := func(sizes ...int64) []placement.Partition {
		var out []placement.Partition
		for id, bytes := range sizes {
			p := partition(int32(id), bytes, 0)
			p.LogDirs = []string{"/a"}
			out = append(out, p)
		}
		return out
	}
	for name, tc := range map[string]struct {
		other      int64 // in the second log directory
		partitions []placement.Partition
		want       placement.Plan
	}{
		"by another one of the same broker": {
			partitions: full(500, 300, 60, 40),
			want:       placement.Plan{Assignments: []placement.Assignment{{Topic: "t", Partition: 2, Replicas: []int32{0}, LogDirs: map[int32]string{0: "/b"}}, {Topic: "t", Partition: 3, Replicas: []int32{0}, LogDirs: map[int32]string{0: "/b"}}}},
		},
		"by another broker where that has no room": {
			other: 790, partitions: full(500, 300, 60),
			want: placement.Plan{Assignments: []placement.Assignment{assigned(2, 1)}},
		},
		"by nobody": {
			other: 790, partitions: full(900),
			want: placement.Plan{Unmet: []placement.UnmetGoal{{Broker: 0, Why: "its log directory /a stays 90 % full, above the limit of 80 %: " +
				"none of its replicas that may move fits on another broker in a suitable rack; add disk space or brokers"}}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := brokers(2)
			b[0].Capacity, b[0].Other = 2*disk, tc.other
			b[0].LogDirs = []placement.LogDir{{Path: "/a", Capacity: disk}, {Path: "/b", Capacity: disk, Other: tc.other}}
			got, err := placement.Make(b, tc.partitions, placement.Operation{Mode: placement.RelieveDisks})
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(tc.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

// full are the disks of a broker above the limit: its log directories, or "" for all.
func (w world) full(b placement.Broker) []string {
	var out []string
	for _, d := range b.LogDirs {
		if !d.Offline && d.Capacity > 0 && w.inLogDir(b.ID, d) > d.Capacity*8/10 {
			out = append(out, d.Path)
		}
	}
	if b.Capacity > 0 && w.bytes(b.ID) > b.Capacity*8/10 {
		out = append(out, "")
	}
	return out
}

func TestFreeingDiskSpaceMovesReplicasOnlyOffFullDisks(t *testing.T) {
	within, between := 0, 0
	forRandomWorlds(t, func(t *testing.T, w world, made placement.Plan) {
		if w.op.Mode != placement.RelieveDisks {
			return
		}
		after := w.apply(made)
		for _, b := range w.brokers {
			full := after.full(b)
			if isUnmet := slices.ContainsFunc(made.Unmet, func(u placement.UnmetGoal) bool { return u.Broker == b.ID }); isUnmet != (len(full) > 0) {
				t.Errorf("disks %q of broker %d are full; unmet: %v", full, b.ID, isUnmet)
			}
		}
		for i, p := range w.partitions {
			for _, id := range p.Replicas {
				b, from, to := w.broker(id), logDir(&p, id), logDir(&after.partitions[i], id)
				leaves := !slices.Contains(after.partitions[i].Replicas, id)
				if !leaves && from == to {
					continue
				}
				if full := w.full(b); !slices.Contains(full, "") && (from == "" || !slices.Contains(full, from)) {
					t.Errorf("%s-%d leaves %q of broker %d, which is not full: %q are", p.Topic, p.ID, from, id, full)
				}
				if leaves {
					between++
				} else {
					within++
				}
			}
		}
	})
	if within < 50 || between < 500 {
		t.Errorf("only %d replicas moved within their broker, %d between brokers", within, between)
	}
}
