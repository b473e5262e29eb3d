package scaledown_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/cluster/scaledown"
)

func TestCordonsArePostponedWhileTooFewOtherBrokersCanTakeReplicas(t *testing.T) {
	t.Parallel()
	type ids = []int32
	// The topic orders is on the brokers 0, 1 and 2, and broker 4 has a cordon.
	for name, tc := range map[string]struct {
		change        change
		remaining     ids
		defaultFactor int64
		postponed     ids
		because       string
	}{
		"enough brokers remain":            {holds(3), ids{0, 1, 2}, 3, nil, ""},
		"a remaining broker restarts":      {both(holds(3), dead(0)), ids{0, 1, 2}, 3, nil, ""},
		"a reassignment adds a replica":    {target(3), ids{0, 1, 2}, 0, nil, ""},
		"the departing brokers are empty":  {both(), ids{0, 1}, 3, nil, ""},
		"no broker remains":                {removing(0, 1, 2, 3, 4), nil, 0, ids{0, 1, 2, 3, 4}, "no other broker"},
		"all remaining brokers are down":   {both(holds(3), dead(0), dead(1), dead(2)), ids{0, 1, 2}, 0, ids{3, 4}, "no other broker"},
		"too few for a topic":              {losingRole(2), ids{0, 1}, 0, ids{2, 3, 4}, "orders"},
		"too few for the default":          {holds(3), ids{0, 1, 2}, 4, ids{3, 4}, "default.replication.factor"},
		"a new broker has not registered":  {removing(2, 3, 4), ids{0, 1, 5}, 0, ids{2, 3, 4}, "orders"},
		"a new broker is still fenced":     {both(removing(2, 4), fenced(3)), ids{0, 1, 3}, 0, ids{2, 4}, "orders"},
		"a removal is already committed":   {both(removing(2), leaving(3, 4)), ids{0, 1}, 0, ids{2}, "orders"},
		"the partitions are not observed":  {unobservedPartitions, ids{0, 1, 2}, 0, ids{3}, ""},
		"the registration is not observed": {unobservedRegistration, ids{0, 1, 2}, 0, ids{3}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			in, remaining := input(tc.change), scaledown.Remaining{Brokers: tc.remaining, DefaultFactor: tc.defaultFactor}
			d := scaledown.Decide(in).WithPostponedCordons(in, remaining, func(id int32) bool { return id == 4 })
			if !slices.Equal(d.Postponed, tc.postponed) || !slices.Equal(d.Cordon, scaledown.Decide(in).Cordon) {
				t.Errorf("%v of %v are postponed, want %v", d.Postponed, d.Cordon, tc.postponed)
			}
			message := d.Message(scaledown.SluiceMovesReplicas)
			if (d.Shortage == "") != (tc.because == "") || !strings.Contains(d.Shortage, tc.because) || !strings.Contains(message, d.Shortage) {
				t.Errorf("the shortage is %q, in the message %q", d.Shortage, message)
			}
		})
	}
}
