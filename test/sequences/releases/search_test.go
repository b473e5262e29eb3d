package releases_test

import (
	"flag"
	"maps"
	"slices"
	"testing"

	"github.com/sluice-kafka/sluice/test/sequences/releases"
	"github.com/sluice-kafka/sluice/test/suite"
)

var firstSeed = flag.Uint64("first-seed", 0, "seed of the first release")

// mayRefuse lists the guards that may refuse a step of a valid release. docs/reference/releases.md gives their reasons.
func mayRefuse(rule string, runBySluice bool) bool {
	switch rule {
	case "pool-volume-holds-replicas", "pool-deletion-replicas", "topic-protected-change", "topic-protected-deletion", "pool-scale-down-never-ends":
		return true
	case "join-mount-of-no-volume", "templated-volume-removed":
		return !runBySluice
	}
	return false
}

func TestOnlyGuardsRefuseAValidReleaseOrItsUndoInAnyOrder(t *testing.T) {
	count := suite.Rounds(t, 500, 10_000)
	releasesThat, reported, orders := map[string]int{}, map[string]bool{}, 0
	for seed := *firstSeed; seed < *firstSeed+count; seed++ {
		outcome, err := releases.Play(t.Context(), seed)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		orders += outcome.Orders
		traits := map[string]bool{
			"meet a guard":                 len(outcome.Refusals) > 0,
			"are refused in some order":    outcome.RefusedOrders > 0,
			"are refused in every order":   outcome.RefusedOrders == outcome.Orders,
			"have more than two resources": outcome.Orders > 2,
		}
		for _, r := range outcome.Refusals {
			traits[map[bool]string{false: "meet ", true: "meet, when undone, "}[r.IsUndo]+r.Rule] = true
			if !mayRefuse(r.Rule, outcome.RunBySluice) && !reported[r.Rule] {
				reported[r.Rule] = true
				t.Errorf("seed %d, with the edits %q (run by Sluice: %t): %+v", seed, outcome.Edits, outcome.RunBySluice, r)
			}
		}
		for trait, applies := range traits {
			if applies {
				releasesThat[trait]++
			}
		}
	}
	t.Logf("%d releases in %d orders", count, orders)
	for _, trait := range slices.Sorted(maps.Keys(releasesThat)) {
		t.Logf("%5.1f%% %s", 100*float64(releasesThat[trait])/float64(count), trait)
	}
	if count >= 100 && min(releasesThat["meet a guard"], releasesThat["have more than two resources"]) == 0 {
		t.Error("the search does not reach guards and releases with several resources")
	}
}
