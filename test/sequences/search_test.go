package sequences_test

import (
	"flag"
	"testing"

	"github.com/sluice-kafka/sluice/test/sequences"
	"github.com/sluice-kafka/sluice/test/suite"
)

var firstSeed = flag.Uint64("first-seed", 0, "seed of the first sequence")

func TestProtectedTopicLosesNoRecordsInRandomSequencesOfChanges(t *testing.T) {
	count := suite.Rounds(t, 600, 10_000)
	const reported = 5
	operators := []sequences.Operator{sequences.Sluice, sequences.Strimzi, sequences.Sluice, sequences.Strimzi, sequences.External}
	var totals sequences.Totals
	failures := 0
	for seed := *firstSeed; seed < *firstSeed+count && failures < reported; seed++ {
		s := sequences.Generate(seed, operators[seed%uint64(len(operators))], 1)
		outcome := sequences.Simulate(t, "ns", s)[0]
		if totals.Add(outcome); outcome.Violation != "" {
			failures++
			t.Errorf("seed %d: %s", seed, sequences.Shortest(t, s))
		}
	}
	t.Log(&totals)
	if totals.Sequences >= 100 && min(totals.Refused, totals.HeldBack, totals.Harmless) == 0 {
		t.Error("the search does not reach refusals, held configs and harmless edits")
	}
}
