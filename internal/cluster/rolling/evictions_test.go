package rolling_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/cluster/rolling"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

func TestEvictionIsAllowedOnlyIfARestartWouldBeSafe(t *testing.T) {
	t.Parallel()
	type are = rolling.Evictions
	for name, tc := range map[string]struct {
		in   rolling.Input
		want are // with a part of the message
	}{
		"all is well":                   {separate(), are{Open: true}},
		"restarts are pending":          {separate(old(0, 3)), are{Open: true}},
		"whole topics need no minimum":  {separate(unobservedMinimums), are{Open: true}},
		"the only node":                 {single(settling(0)), are{Open: true}},
		"a broker is behind":            {separate(outOfSync(3)), are{Exempt: "c-pool-3", Message: "for node 3: it is not in sync for 1 partition"}},
		"it is behind and outdated":     {separate(old(3, 4), outOfSync(3)), are{Exempt: "c-pool-3", Message: "Only pod c-pool-3 may be evicted"}},
		"two are behind":                {separate(outOfSync(3), outOfSync(4)), are{Message: "; for node 4: it is not in sync"}},
		"one is ready and fenced":       {separate(fenced(4), outOfSync(4)), are{Exempt: "c-pool-4", Message: "fenced"}},
		"of two fenced only one":        {separate(fenced(3, 4), outOfSync(3), outOfSync(4)), are{Exempt: "c-pool-3", Message: "fenced"}},
		"a controller lags":             {separate(lagging(2, time.Minute)), are{Exempt: "c-pool-2", Message: "lags"}},
		"two are down":                  {separate(down(3, 4), starting(3, 4)), are{Unready: true, Message: "Only pods that are not ready"}},
		"an unready pod serves":         {separate(state(rolling.Unready, 3)), are{Exempt: "c-pool-3", Message: "not ready"}},
		"two unready pods serve":        {separate(state(rolling.Unready, 3, 4)), are{Message: "not ready"}},
		"one is down, another serves":   {separate(state(rolling.Unready, 3), down(4)), are{Exempt: "c-pool-4", Message: "not ready"}},
		"a pod terminates":              {separate(state(rolling.Terminating, 3), down(4)), are{Message: "terminating"}},
		"a pod is missing":              {separate(state(rolling.Missing, 3)), are{Message: "it has no pod"}},
		"everything is down":            {separate(state(rolling.Unready, 0, 1, 2, 3, 4, 5), unseen), are{Unready: true, Message: "and for 3 more nodes"}},
		"an address is new":             {separate(settling(3)), are{Message: "c-pool-3 has a new address"}},
		"a move needs the only replica": {separate(moving("a", 1, ids(3, 4), ids(3), 4)), are{Message: "without node 3, 1 partition (a-0)"}},
		"its minimum is not observed":   {separate(moving("a", 1, ids(3, 4, 5), ids(3, 5), 4), unobservedMinimums), are{Message: "could not be read"}},
		"nothing is observed":           {separate(unseen), are{Message: "could not be read"}},
		"the quorum is not observed":    {separate(unobservedQuorum), are{Message: "the quorum"}},
		"an unready pod may serve":      {separate(state(rolling.Unready, 3), unseen), are{Message: "not ready"}},
	} {
		got := rolling.Evictable(tc.in)
		if tc.want.Message != "" && strings.Contains(got.Message, tc.want.Message) {
			got.Message = tc.want.Message
		}
		if got != tc.want {
			t.Errorf("%s: %+v, want %+v", name, got, tc.want)
		}
	}
}

func TestUnschedulablePodDoesNotBlockSafeEvictionsDuringANodeDrain(t *testing.T) {
	t.Parallel()
	draining := func(ids ...int32) change {
		return edit(ids, func(n *rolling.Node) { n.OnCordonedKubernetesNode = true })
	}
	evicted := func(id int32) change {
		return func(in *rolling.Input) {
			down(id)(in)
			state(rolling.Unschedulable, id)(in)
		}
	}
	for name, tc := range map[string]struct {
		in   rolling.Input
		want string
	}{
		"a broker follows the controller":        {separate(evicted(0), draining(3)), "c-pool-3"},
		"a controller follows the broker":        {separate(evicted(3), draining(1)), "c-pool-1"},
		"a broker that shares no partition":      {separate(ordersOn(4, 5), evicted(3), draining(4)), "c-pool-4"},
		"one pod at a time":                      {separate(evicted(0), draining(3, 4)), "c-pool-3"},
		"no machine is cordoned":                 {separate(evicted(0)), ""},
		"a second machine":                       {separate(evicted(0), evicted(3), draining(1, 4)), ""},
		"a second replica, if one is enough":     {separate(minimumOfOne, evicted(3), draining(4)), ""},
		"Kafka has not noticed the first yet":    {separate(state(rolling.Unschedulable, 3), draining(4)), ""},
		"nodes with both roles":                  {combined(evicted(0), draining(1)), ""},
		"another broker is behind":               {separate(evicted(0), outOfSync(4), draining(3)), ""},
		"another controller lags":                {separate(evicted(3), lagging(2, time.Minute), draining(0)), ""},
		"clients may not find another broker":    {separate(evicted(0), settling(4), draining(3)), ""},
		"a move needs the broker's only replica": {separate(evicted(0), moving("a", 1, ids(3, 4), ids(3), 4), draining(3)), ""},
		"the quorum is not observed":             {separate(evicted(0), draining(3), unobservedQuorum), ""},
		"nothing is observed":                    {separate(evicted(3), draining(0), unseen), ""},
	} {
		if got := rolling.Evictable(tc.in); got.Open || got.Exempt != tc.want || got.ExemptIsHealthy != (tc.want != "") {
			t.Errorf("%s: %+v, want only %q to be evictable", name, got, tc.want)
		}
	}
}

func minimumOfOne(in *rolling.Input) { in.MinInSync = observed.Known(map[string]int{"orders": 1}) }

func ordersOn(brokers ...int32) change {
	return func(in *rolling.Input) {
		in.Partitions = observed.Known([]observed.Partition{{Topic: "orders", Leader: brokers[0], Replicas: brokers, InSync: brokers}})
	}
}

func TestEvictionCheckLooksUpMinISROnlyForUnderReplicatedTopics(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		in   rolling.Input
		want []string
	}{
		"all is well":      {in: separate()},
		"a broker is down": {in: separate(down(3))},
		"a replica moves":  {in: separate(moving("a", 1, ids(3, 4), ids(3), 4)), want: []string{"a"}},
	} {
		if got := rolling.EvictionTopics(tc.in); !slices.Equal(got, tc.want) {
			t.Errorf("%s: %v, want %v", name, got, tc.want)
		}
	}
}
