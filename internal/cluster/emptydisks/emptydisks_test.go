package emptydisks_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/cluster/emptydisks"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// controllers returns controllers in the given states, with IDs counting from 0.
func controllers(states ...emptydisks.State) map[int32]emptydisks.State {
	all := map[int32]emptydisks.State{}
	for i, s := range states {
		all[int32(i)] = s
	}
	return all
}

// quorum returns a quorum with a leader, and with voters that lag behind it by the given amounts.
func quorum(leader int32, behind ...time.Duration) observed.Value[observed.Quorum] {
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	q := observed.Quorum{Leader: leader}
	for i, d := range behind {
		q.Voters = append(q.Voters, observed.Voter{ID: int32(i), LastCaughtUp: now.Add(-d)})
	}
	return observed.Known(q)
}

func TestExistingClusterFormatsEmptyDisksOnlyIfMostControllersHaveTheMetadata(t *testing.T) {
	t.Parallel()
	const ready, waiting, down = emptydisks.Ready, emptydisks.Waiting, emptydisks.Down
	unseen := observed.Unknown[observed.Quorum](errors.New("nobody answers"))
	tests := map[string]struct {
		in emptydisks.Input
		// refusal is a substring of the expected refusal, or empty if the controllers may start.
		refusal string
	}{
		"a new cluster":                         {in: emptydisks.Input{Controllers: controllers(waiting, waiting, waiting), Quorum: unseen, New: true}},
		"one of three":                          {in: emptydisks.Input{Controllers: controllers(ready, ready, waiting), Quorum: quorum(0, 0, 0, time.Hour)}},
		"two of five":                           {in: emptydisks.Input{Controllers: controllers(ready, waiting, ready, waiting, ready), Quorum: quorum(0, 0, time.Hour, 0, time.Hour, 0)}},
		"three of five":                         {in: emptydisks.Input{Controllers: controllers(ready, waiting, ready, waiting, waiting), Quorum: quorum(0, 0, 0, 0, 0, 0)}, refusal: "2 of 5"},
		"two of three":                          {in: emptydisks.Input{Controllers: controllers(down, waiting, waiting), Quorum: unseen}, refusal: "nobody answers"},
		"one of three, and another lags behind": {in: emptydisks.Input{Controllers: controllers(ready, ready, waiting), Quorum: quorum(0, 0, time.Hour, 0)}, refusal: "1 of 3"},
		"one of three, and another has just stopped": {in: emptydisks.Input{Controllers: controllers(ready, down, waiting), Quorum: quorum(0, 0, 0, 0)}, refusal: "1 of 3"},
		"one of three, and nobody leads":             {in: emptydisks.Input{Controllers: controllers(ready, ready, waiting), Quorum: quorum(-1, 0, 0, 0)}, refusal: "0 of 3"},
		"one of two":                                 {in: emptydisks.Input{Controllers: controllers(ready, waiting), Quorum: quorum(0, 0, 0)}, refusal: "1 of 2"},
		"the only one":                               {in: emptydisks.Input{Controllers: controllers(waiting), Quorum: unseen}, refusal: "nobody answers"},
		"the only one, and no disk was to last":      {in: emptydisks.Input{Controllers: controllers(waiting), Quorum: unseen, Ephemeral: true}},
		"no disk was to last, and one has the log":   {in: emptydisks.Input{Controllers: controllers(down, waiting, waiting), Quorum: unseen, Ephemeral: true}, refusal: "nobody answers"},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			permitted, why := emptydisks.Decide(tc.in)
			if permitted != (tc.refusal == "") || why == "" || !strings.Contains(why, tc.refusal) {
				t.Errorf("permitted: %v, for %q; want the refusal %q", permitted, why, tc.refusal)
			}
		})
	}
}
