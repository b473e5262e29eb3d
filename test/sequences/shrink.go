package sequences

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

// Shortest removes steps and fields from a scenario with one topic for as long as its simulation has a violation, and
// describes what is left. No single step or field can be removed from the result.
func Shortest(tb testing.TB, s Scenario) string {
	tb.Helper()
	play := func(s Scenario) Outcome { return Simulate(tb, "ns", s)[0] }
	for shrunk := true; shrunk; {
		i := slices.IndexFunc(simpler(s), func(other Scenario) bool { return play(other).Violation != "" })
		if shrunk = i >= 0; shrunk {
			s = simpler(s)[i]
		}
	}
	outcome := play(s)
	return fmt.Sprintf("%v\nresult: %s\nafter the two steps of the set-up and after each step:\n%s", s, outcome.Violation, strings.Join(outcome.Trace, "\n"))
}

// simpler returns the scenarios that have one step, one resource or one field less.
func simpler(s Scenario) (all []Scenario) {
	for i := range s.Rounds {
		all = append(all, Scenario{s.Operator, s.Starts, slices.Delete(slices.Clone(s.Rounds), i, i+1), s.StartOrders})
	}
	start := s.Starts[0]
	from := func(start Start) { all = append(all, Scenario{s.Operator, []Start{start}, s.Rounds, s.StartOrders}) }
	if start.Newer != nil {
		from(Start{start.InKafka, start.Older, nil})
	}
	for _, less := range withoutOne(start.Older) {
		from(Start{start.InKafka, less, start.Newer})
	}
	for _, less := range withoutOne(start.Newer) {
		from(Start{start.InKafka, start.Older, less})
	}
	for i, round := range s.Rounds {
		for _, less := range withoutOne(round[0].Fields) {
			rounds := slices.Clone(s.Rounds)
			rounds[i] = []Step{{Action: round[0].Action, Resource: round[0].Resource, Fields: less}}
			all = append(all, Scenario{s.Operator, s.Starts, rounds, s.StartOrders})
		}
	}
	return all
}

func withoutOne(fields Fields) (all []Fields) {
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		less := fields.with(nil)
		delete(less, key)
		all = append(all, less)
	}
	return all
}
