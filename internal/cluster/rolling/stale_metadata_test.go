package rolling_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/cluster/rolling"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// cutOff shows brokers 3 to 5 as observers, of which some have not fetched for three seconds.
func cutOff(ids ...int32) change {
	return func(in *rolling.Input) {
		q, _ := in.Quorum.Get()
		for id := int32(3); id <= 5; id++ {
			observer := observed.Voter{ID: id, LastCaughtUp: start}
			if slices.Contains(ids, id) {
				observer.LastCaughtUp = start.Add(-3 * time.Second)
			}
			q.Observers = append(q.Observers, observer)
		}
		in.Quorum = observed.Known(q)
	}
}

func stale(in *rolling.Input) {
	in.Partitions = observed.Unknown[[]observed.Partition](observed.ErrStaleMetadata)
}

func noController(in *rolling.Input) {
	in.Partitions = observed.Unknown[[]observed.Partition](observed.ErrNoActiveController)
	in.Quorum = observed.Unknown[observed.Quorum](observed.ErrNoActiveController)
}

func TestOnlyDownNodesAreRestartedIfMetadataIsStaleOrNoControllerIsActive(t *testing.T) {
	t.Parallel()
	run(t, cases{
		"all brokers are caught up":               {in: separate(old(3), cutOff()), want: 3},
		"another broker is about to be fenced":    {in: separate(old(3), cutOff(4)), want: none, waits: causes{3: other}},
		"the broker itself is cut off":            {in: separate(old(3), cutOff(3)), want: 3},
		"stale, and the broker serves":            {in: separate(old(3), stale), want: none, waits: causes{3: unobserved}},
		"stale, and a ready broker seems fenced":  {in: separate(old(3), fenced(3), stale), want: none, waits: causes{3: unobserved}},
		"stale, and the broker is down":           {in: separate(old(3), down(3), stale), want: 3},
		"no controller, and the broker serves":    {in: separate(old(3), noController), want: none, waits: causes{3: unobserved}},
		"no controller, and a controller is down": {in: separate(old(0), down(0, 1), noController), want: 0},
	})
}

func TestHealthyPodsAreNotEvictableIfMetadataIsStaleOrNoControllerIsActive(t *testing.T) {
	t.Parallel()
	for name, in := range map[string]rolling.Input{"stale": separate(stale), "no controller": separate(noController)} {
		if e := rolling.Evictable(in); e.AllowsAny() {
			t.Errorf("%s: %+v", name, e)
		}
	}
	if e := rolling.Evictable(separate(cutOff(4))); e.Open || e.Exempt != "c-pool-4" {
		t.Errorf("with a broker that is cut off: %+v", e)
	}
	if e := rolling.Evictable(separate(down(4), stale)); e.Open || !e.Unready {
		t.Errorf("with a broker that is down: %+v", e)
	}
}

func TestMessageDoesNotSuggestAManualBrokerRestartWhileNoControllerIsActive(t *testing.T) {
	t.Parallel()
	for _, in := range []rolling.Input{separate(old(3), noController), combined(old(0), noController)} {
		if message := rolling.Next(in).Message(); message == "" || strings.Contains(message, "annotate") {
			t.Error(message)
		}
	}
}
