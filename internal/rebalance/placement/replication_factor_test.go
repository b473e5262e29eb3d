package placement_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// addFactors asks for other replication factors, of partitions that are not all well.
func (w *world) addFactors(r *rand.Rand) {
	w.op.Factors = map[string]int16{"none": 2}
	for i := range w.partitions {
		p := &w.partitions[i]
		if p.ID == 0 && r.IntN(4) > 0 {
			w.op.Factors[p.Topic] = int16(r.IntN(6))
		}
		p.Leader = -1
		for _, id := range p.Replicas {
			if r.IntN(5) > 0 {
				p.InSync, p.Leader = append(p.InSync, id), id
			}
		}
	}
}

func (w world) takes(id int32) bool {
	b := w.broker(id)
	return !b.Fenced && !b.Cordoned && !b.Excluded && b.Capacity > 0
}

// checkFactor returns what is wrong with a list of replicas of another length.
func (w world) checkFactor(p *placement.Partition, list []int32) string {
	factor := int(w.op.Factors[p.Topic])
	kept := slices.DeleteFunc(slices.Clone(list), func(id int32) bool { return !slices.Contains(p.Replicas, id) })
	registered := slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool { return w.broker(id).Capacity == 0 && w.broker(id).Cordoned })
	switch {
	case len(list) != factor || len(p.Replicas) == factor:
		return "it does not have the factor, or had it"
	case len(slices.Compact(slices.Sorted(slices.Values(list)))) != len(list):
		return "a broker is named twice"
	case !slices.ContainsFunc(list, func(id int32) bool { return slices.Contains(p.InSync, id) }):
		return "no replica is in sync"
	case slices.ContainsFunc(list, func(id int32) bool { return w.broker(id).Cordoned }):
		return "a broker is named that is cordoned or not registered"
	case slices.ContainsFunc(list, func(id int32) bool { return !slices.Contains(p.Replicas, id) && !w.takes(id) }):
		return "a replica is added on a broker that takes none"
	case len(p.Replicas) < factor && !slices.Equal(list[:len(kept)], registered):
		return "a raise does not keep the replicas in their order"
	case len(p.Replicas) > factor && !isSubsequence(kept, p.Replicas):
		return "a fall does not keep the order"
	case len(p.Replicas) > factor && w.healthy(p) && w.racks(list) < min(factor, w.racks(p.Replicas)):
		return "a fall is on fewer racks than it could be"
	}
	return ""
}

// healthy reports whether nothing but the racks decides which replicas go.
func (w world) healthy(p *placement.Partition) bool {
	return !slices.ContainsFunc(p.Replicas, func(id int32) bool {
		b := w.broker(id)
		return b.Fenced || b.Cordoned || b.Capacity == 0 || !slices.Contains(p.InSync, id)
	})
}

func isSubsequence(part, whole []int32) bool {
	i := 0
	for _, id := range whole {
		if i < len(part) && part[i] == id {
			i++
		}
	}
	return i == len(part)
}

func TestReplicationFactorChangesObeyThePlacementRules(t *testing.T) {
	lists, left := 0, 0
	forRandomWorlds(t, func(t *testing.T, w world, made placement.Plan) {
		if w.op.Mode != placement.ChangeReplicationFactor {
			return
		}
		after := w.apply(made)
		lists, left = lists+len(made.Assignments), left+len(made.LeftOut)
		for i := range w.partitions {
			p, list := &w.partitions[i], after.partitions[i].Replicas
			isLeftOut := slices.ContainsFunc(made.LeftOut, func(l placement.LeftOut) bool { return l.Topic == p.Topic && l.Partition == p.ID })
			factor, asked := w.op.Factors[p.Topic]
			if changed := !slices.Equal(p.Replicas, list); changed {
				if wrong := w.checkFactor(p, list); wrong != "" || isLeftOut {
					t.Errorf("%+v becomes %v, left out: %t: %s", *p, list, isLeftOut, wrong)
				}
			} else if differs := asked && int(factor) != len(p.Replicas); differs != isLeftOut {
				t.Errorf("%+v stays, and its factor is %d (asked: %t); left out: %t", *p, factor, asked, isLeftOut)
			}
		}
	})
	if lists < 1000 || left < 1000 {
		t.Errorf("only %d lists and %d partitions left out were tried", lists, left)
	}
}

// on is a broker that holds so many of 1000 bytes, of partitions that are not planned.
func on(id int32, rack string, used int64) placement.Broker {
	return placement.Broker{ID: id, Rack: rack, Capacity: disk, Reassigned: used}
}

// three brokers, one a rack.
func three() []placement.Broker {
	return []placement.Broker{on(0, "a", 0), on(1, "b", 0), on(2, "c", 0)}
}

// but returns brokers with one of them changed.
func but(brokers []placement.Broker, id int32, change func(*placement.Broker)) []placement.Broker {
	for i := range brokers {
		if brokers[i].ID == id {
			change(&brokers[i])
		}
	}
	return brokers
}

func cordoned(b *placement.Broker) { b.Cordoned = true }

func fenced(b *placement.Broker) { b.Fenced = true }

// held is a partition of which all replicas are in sync, the first leading.
func held(replicas ...int32) placement.Partition {
	return placement.Partition{Topic: "t", Leader: replicas[0], Replicas: replicas, InSync: replicas, Bytes: 1}
}

// inSync is a partition of which only some are, the first of them leading.
func inSync(p placement.Partition, ids ...int32) placement.Partition {
	p.InSync, p.Leader = ids, -1
	if len(ids) > 0 {
		p.Leader = ids[0]
	}
	return p
}

func TestChangingTheReplicationFactorPicksSuitableBrokersOrReportsWhyItCannot(t *testing.T) {
	for name, tc := range map[string]struct {
		brokers   []placement.Broker
		partition placement.Partition
		factor    int16
		want      []int32
		// wantWhy are parts of the reason why the partition is left out.
		wantWhy []string
	}{
		"what is at its factor is left alone":                {brokers: three(), partition: held(2, 0), factor: 2},
		"a raise keeps the replicas in their order":          {brokers: three(), partition: held(2, 0), factor: 3, want: []int32{2, 0, 1}},
		"the emptiest broker comes first":                    {brokers: []placement.Broker{on(0, "", 9), on(1, "", 5), on(2, "", 3)}, partition: held(0), factor: 2, want: []int32{0, 2}},
		"of equals the lower ID":                             {brokers: three(), partition: held(1), factor: 2, want: []int32{1, 0}},
		"a rack without a replica comes before a lower load": {brokers: []placement.Broker{on(0, "a", 0), on(1, "a", 0), on(2, "b", 99)}, partition: held(0), factor: 2, want: []int32{0, 2}},
		"then the rack with the fewest":                      {brokers: []placement.Broker{on(0, "a", 0), on(1, "a", 0), on(2, "a", 0), on(3, "b", 99), on(4, "b", 98)}, partition: held(0, 1, 3), factor: 4, want: []int32{0, 1, 3, 4}},
		"a raise from one to three":                          {brokers: append(three(), on(3, "a", 0)), partition: held(0), factor: 3, want: []int32{0, 1, 2}},
		"nothing is put on a cordoned broker":                {brokers: but(append(three(), on(3, "b", 50)), 1, cordoned), partition: held(0), factor: 3, want: []int32{0, 2, 3}},
		"nor on one that is excluded":                        {brokers: but(append(three(), on(3, "b", 50)), 1, func(b *placement.Broker) { b.Excluded = true }), partition: held(0), factor: 3, want: []int32{0, 2, 3}},
		"nor on one that is fenced":                          {brokers: but(append(three(), on(3, "b", 50)), 1, fenced), partition: held(0), factor: 3, want: []int32{0, 2, 3}},
		"nor on one that does not answer":                    {brokers: but(append(three(), on(3, "b", 50)), 1, func(b *placement.Broker) { b.Capacity = 0 }), partition: held(0), factor: 3, want: []int32{0, 2, 3}},
		"nor on one that is full":                            {brokers: append(three(), on(3, "d", 800)), partition: held(0, 1, 2), factor: 4, wantWhy: []string{"broker 3 (too full)"}},
		"a replica on a fenced broker stays in a raise":      {brokers: but(three(), 1, fenced), partition: inSync(held(0, 1), 0), factor: 3, want: []int32{0, 1, 2}},
		"one on a broker that is no more is replaced":        {brokers: three(), partition: inSync(held(9, 0), 0), factor: 3, want: []int32{0, 1, 2}},
		"a fall keeps the order and the racks":               {brokers: []placement.Broker{on(0, "a", 0), on(1, "a", 0), on(2, "b", 99)}, partition: held(1, 2, 0), factor: 2, want: []int32{1, 2}},
		"a fall takes from the fullest":                      {brokers: []placement.Broker{on(0, "a", 5), on(1, "b", 9), on(2, "c", 7)}, partition: held(0, 1, 2), factor: 2, want: []int32{0, 2}},
		"a fall keeps the leader":                            {brokers: []placement.Broker{on(0, "a", 5), on(1, "b", 9), on(2, "c", 7)}, partition: inSync(held(0, 1, 2), 1, 0, 2), factor: 1, want: []int32{1}},
		"a fall takes what is out of sync first":             {brokers: []placement.Broker{on(0, "a", 5), on(1, "b", 9), on(2, "c", 7)}, partition: inSync(held(0, 1, 2), 1, 2), factor: 2, want: []int32{1, 2}},
		"a fall takes from a fenced broker first":            {brokers: but(three(), 0, fenced), partition: inSync(held(0, 1, 2), 1, 2), factor: 2, want: []int32{1, 2}},
		"and from a leader that does not answer":             {brokers: but(three(), 0, func(b *placement.Broker) { b.Capacity = 0 }), partition: held(0, 1, 2), factor: 1, want: []int32{1}},
		"and from one that shows the replica in none of its directories": {
			brokers: but(three(), 0, func(b *placement.Broker) {
				b.LogDirs = []placement.LogDir{{Path: "/a", Capacity: disk}, {Path: "/b", Offline: true}}
			}),
			partition: placement.Partition{Topic: "t", Replicas: []int32{0, 1}, InSync: []int32{0, 1}, LogDirs: []string{"", ""}}, factor: 1, want: []int32{1},
		},
		"a fall keeps two racks, not a broker without one":         {brokers: []placement.Broker{on(0, "a", 0), on(1, "b", 99), on(2, "", 0)}, partition: held(0, 1, 2), factor: 2, want: []int32{0, 1}},
		"and before that from a cordoned one":                      {brokers: but(but(three(), 0, fenced), 1, cordoned), partition: inSync(held(0, 1, 2), 2, 1), factor: 2, want: []int32{0, 2}},
		"also where the racks suffer":                              {brokers: but([]placement.Broker{on(0, "a", 0), on(1, "b", 0), on(2, "b", 0)}, 0, cordoned), partition: held(0, 1, 2), factor: 2, want: []int32{1, 2}},
		"and first of all from one that is no more":                {brokers: but(three(), 1, cordoned), partition: inSync(held(0, 1, 9), 0, 1), factor: 1, want: []int32{0}},
		"the last that is in sync stays, wherever it is":           {brokers: but([]placement.Broker{on(0, "a", 0), on(1, "a", 0), on(2, "b", 0)}, 0, fenced), partition: inSync(held(0, 1, 2), 0), factor: 1, want: []int32{0}},
		"what is left on a broker that is no more is replaced":     {brokers: three(), partition: inSync(held(8, 9, 0), 0), factor: 2, want: []int32{0, 1}},
		"without one in sync nothing is raised":                    {brokers: three(), partition: inSync(held(0)), factor: 2, wantWhy: []string{"none of its replicas [0] is in sync", "start a broker"}},
		"nor lowered":                                              {brokers: three(), partition: inSync(held(0, 1)), factor: 1, wantWhy: []string{"none of its replicas [0 1] is in sync"}},
		"nor where the one in sync is on a broker that is no more": {brokers: three(), partition: inSync(held(9, 0), 9), factor: 3, wantWhy: []string{"none of its replicas [9 0] is in sync on a broker that could keep it"}},
		"nor kept there":                                           {brokers: three(), partition: inSync(held(9, 0), 9), factor: 1, wantWhy: []string{"broker 9 is not registered", "start the broker"}},
		"a raise beside a cordoned replica waits": {
			brokers: but(three(), 1, func(b *placement.Broker) {
				b.Cordoned, b.Why, b.Remedy = true, "cordoned by annotation", "remove the annotation"
			}),
			partition: held(0, 1), factor: 3,
			wantWhy: []string{"broker 1, which holds a replica, is cordoned by annotation; remove the annotation"},
		},
		"also where nobody knows who cordoned it": {brokers: but(three(), 1, cordoned), partition: held(0, 1), factor: 3, wantWhy: []string{"broker 1", "is cordoned", "cordoned.log.dirs"}},
		"a fall that leaves a cordoned one waits": {brokers: but(but(three(), 1, cordoned), 2, cordoned), partition: held(0, 1, 2), factor: 2, wantWhy: []string{"broker 1", "is cordoned"}},
		"too few brokers": {
			brokers: but(but(append(three(), on(3, "", 0)), 1, fenced), 3, func(b *placement.Broker) { b.Excluded, b.Why = true, "being removed" }), partition: held(0), factor: 3,
			wantWhy: []string{"a replication factor of 3", "only 2", "[0 2]", "left out: broker 1 (fenced), broker 3 (being removed)"},
		},
		"too few brokers, with none left out":    {brokers: three(), partition: held(0), factor: 4, wantWhy: []string{"a replication factor of 4", "only 3", "[0 1 2]; add brokers"}},
		"a factor that is none":                  {brokers: three(), partition: held(0), factor: 0, wantWhy: []string{"must be at least 1, and is 0"}},
		"brokers without a rack are on one rack": {brokers: []placement.Broker{on(0, "", 3), on(1, "", 2), on(2, "", 1)}, partition: held(0), factor: 3, want: []int32{0, 2, 1}},
	} {
		t.Run(name, func(t *testing.T) {
			made, err := placement.Make(tc.brokers, []placement.Partition{tc.partition}, placement.Operation{Mode: placement.ChangeReplicationFactor, Factors: map[string]int16{"t": tc.factor}})
			if err != nil {
				t.Fatal(err)
			}
			var got []int32
			for _, a := range made.Assignments {
				got = append(got, a.Replicas...)
			}
			if diff := cmp.Diff(tc.want, got); diff != "" {
				t.Errorf("replicas (-want +got):\n%s", diff)
			}
			why := ""
			for _, l := range made.LeftOut {
				why += l.Why
			}
			if (why == "") != (len(tc.wantWhy) == 0) {
				t.Errorf("left out since %q, want %q", why, tc.wantWhy)
			}
			for _, part := range tc.wantWhy {
				if !strings.Contains(why, part) {
					t.Errorf("left out since %q, which does not say %q", why, part)
				}
			}
		})
	}
}

func TestHigherReplicationFactorSpreadsNewReplicasOverTheBrokers(t *testing.T) {
	brokers := []placement.Broker{on(0, "", 0), on(1, "", 0), on(2, "", 0), on(3, "", 200)}
	var partitions []placement.Partition
	for _, topic := range []string{"b", "a", "left-alone"} {
		for id := range int32(2) {
			p := held(0)
			p.Topic, p.ID = topic, 1-id
			partitions = append(partitions, p)
		}
	}
	made, err := placement.Make(brokers, partitions, placement.Operation{Mode: placement.ChangeReplicationFactor, Factors: map[string]int16{"a": 2, "b": 2}})
	want := []placement.Assignment{
		{Topic: "a", Partition: 0, Replicas: []int32{0, 1}}, {Topic: "a", Partition: 1, Replicas: []int32{0, 2}},
		{Topic: "b", Partition: 0, Replicas: []int32{0, 1}}, {Topic: "b", Partition: 1, Replicas: []int32{0, 2}},
	}
	if diff := cmp.Diff(placement.Plan{Assignments: want}, made); diff != "" || err != nil {
		t.Errorf("%v, plan (-want +got):\n%s", err, diff)
	}
}

func TestReplicationFactorChangeIsRefusedIfPlanningWouldTakeMinutes(t *testing.T) {
	_, err := placement.Make(brokers(5000), []placement.Partition{held(0)}, placement.Operation{Mode: placement.ChangeReplicationFactor, Factors: map[string]int16{"t": 5000}})
	if err == nil || !strings.Contains(err.Error(), "1 partitions on 5000 brokers") {
		t.Errorf("got %v, want it refused", err)
	}
}

func BenchmarkChangeReplicas(b *testing.B) {
	const size = 100_000
	brokers := make([]placement.Broker, 30)
	for id := range brokers {
		brokers[id] = placement.Broker{ID: int32(id), Rack: fmt.Sprint(id % 3), Capacity: 1 << 40}
	}
	partitions := make([]placement.Partition, size)
	for i := range partitions {
		partitions[i] = held(int32(i % 30))
		partitions[i].ID = int32(i)
	}
	b.ReportAllocs()
	for b.Loop() {
		made, err := placement.Make(brokers, partitions, placement.Operation{Mode: placement.ChangeReplicationFactor, Factors: map[string]int16{"t": 3}})
		if err != nil || len(made.Assignments) != size {
			b.Fatalf("%d of %d partitions are changed: %v", len(made.Assignments), size, err)
		}
	}
}
