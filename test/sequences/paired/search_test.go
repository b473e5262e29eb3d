package paired_test

import (
	"flag"
	"runtime/debug"
	"testing"

	"github.com/sluice-kafka/sluice/test/sequences/paired"
	"github.com/sluice-kafka/sluice/test/suite"
)

var (
	firstSeed = flag.Uint64("first-seed", 0, "seed of the first story")
	reported  = flag.Int("failures", 3, "number of failures after which the search ends")
)

func TestGuardsNeverCostRecordsInRandomStories(t *testing.T) {
	count := suite.Rounds(t, 500, 10_000)
	defer debug.SetGCPercent(debug.SetGCPercent(800)) // the heap is small, and would be collected all the time
	var totals paired.Totals
	failures := 0
	for seed := *firstSeed; seed < *firstSeed+count && failures < *reported; seed++ {
		story := paired.Generate(seed)
		outcome := paired.Play(t, story)
		if totals.Add(outcome); outcome.Violation != "" {
			failures++
			t.Errorf("seed %d: %s", seed, paired.Shortest(t, story, outcome))
		}
	}
	t.Log(&totals)
	if totals.Stories >= 100 && min(totals.Refusals, totals.Harmless, totals.Saved) == 0 {
		t.Error("the search does not reach refusals, harmless changes and records that a guard saves")
	}
}
