package leadership

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestBrokerIsPromotedWhenHealthyAndNoLongerInTheDemoteAnnotation(t *testing.T) {
	s := newCluster(1, 3)
	s.Brokers[2].Demoted, s.Brokers[3].Fenced, s.Brokers[4].Cordoned, s.Partitions[5].OutOfSync = true, true, true, []int32{5}
	type ids = []int32
	for name, tc := range map[string]struct {
		asked, recorded ids
		want            Demotion
	}{
		"one replaces another":       {ids{0}, ids{1}, Demotion{Demote: ids{0}, Promote: ids{1}, BrokersToRemember: ids{0, 1}}},
		"one that is down":           {ids{3}, nil, Demotion{Demote: ids{3}, BrokersToRemember: ids{3}}},
		"the command has demoted it": {nil, ids{2}, Demotion{}},
		"it was removed":             {nil, ids{9}, Demotion{}},
		"they cannot lead yet": {nil, ids{3, 4, 5}, Demotion{BrokersToRemember: ids{3, 4, 5}, Waits: []string{
			"broker 3 gets its leaders back when it runs and answers", "broker 4 gets its leaders back when it is no longer cordoned",
			"broker 5 gets its leaders back when its replicas are in sync",
		}}},
	} {
		if diff := cmp.Diff(tc.want, DecideDemotion(s, tc.asked, tc.recorded)); diff != "" {
			t.Errorf("%s: -want +got:\n%s", name, diff)
		}
	}
}

func TestDemotionEndsEvenIfTheBrokerIsCopyingANewReplica(t *testing.T) {
	s := newCluster(1, 3)
	p := &s.Partitions[0]
	p.Replicas = []int32{0, 1, 2, 5}
	p.Adding = []int32{5}
	p.OutOfSync = []int32{5}
	want := Demotion{Promote: []int32{5}, BrokersToRemember: []int32{5}}
	if diff := cmp.Diff(want, DecideDemotion(s, nil, []int32{5})); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}
