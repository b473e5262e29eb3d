package paired

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

// Shortest simplifies a story for as long as it has the same kind of violation, and describes what is left.
func Shortest(t *testing.T, story Story, outcome Outcome) string {
	t.Helper()
	for shrunk := true; shrunk; {
		shrunk = slices.ContainsFunc(simpler(story), func(other Story) bool {
			o := Play(t, other)
			if o.Violation != outcome.Violation {
				return false
			}
			story, outcome = other, o
			return true
		})
	}
	return fmt.Sprintf("%s: %s\n%v\n%s:\n%s", outcome.Violation, outcome.Details, story, allGuards, strings.Join(outcome.Trace, "\n"))
}

// simpler returns the stories that have one step, topic, edit or circumstance less.
func simpler(s Story) (all []Story) {
	try := func(differs bool, simplify func(*Story)) {
		if differs {
			other := s
			other.Steps, other.Manifests = slices.Clone(s.Steps), slices.Clone(s.Manifests)
			other.Helm, other.Unclaimed = maps.Clone(s.Helm), maps.Clone(s.Unclaimed)
			simplify(&other)
			all = append(all, other)
		}
	}
	for i := range s.Steps {
		try(true, func(o *Story) { o.Steps = slices.Delete(o.Steps, i, i+1) })
	}
	for i, m := range s.Manifests {
		try(m.Topic != "", func(o *Story) { o.Manifests = slices.Delete(o.Manifests, i, i+1) })
		try(m.Policy != "", func(o *Story) { o.Manifests[i].Policy = "" })
	}
	for _, name := range slices.Sorted(maps.Keys(s.Unclaimed)) {
		try(true, func(o *Story) { delete(o.Unclaimed, name) })
	}
	for i, step := range s.Steps {
		for j := range step.Edits {
			try(true, func(o *Story) { o.Steps[i].Edits = slices.Delete(slices.Clone(step.Edits), j, j+1) })
		}
		try(step.Fault != "", func(o *Story) { o.Steps[i].Fault, o.Steps[i].FaultLasts = "", 0 })
		try(step.FaultLasts > time.Second, func(o *Story) { o.Steps[i].FaultLasts = time.Second })
		try(step.Defaults != "", func(o *Story) { o.Steps[i].Defaults = "" })
		try(step.OnFailure != "", func(o *Story) { o.Steps[i].OnFailure, o.Steps[i].Pause = "", 0 })
		try(step.Slow, func(o *Story) { o.Steps[i].Slow = false })
	}
	try(s.Entry != nil, func(o *Story) { o.Entry = nil })
	try(s.DeleteClaim, func(o *Story) { o.DeleteClaim = false })
	try(s.RunBySluice, func(o *Story) { o.RunBySluice = false })
	for _, file := range []File{ClusterFile, TeamFile} {
		try(s.Helm[file], func(o *Story) { o.Helm[file] = false })
	}
	return all
}
