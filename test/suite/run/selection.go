package main

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-kafka/sluice/test/suite"
)

// levels has the level at which each of the Makefile's targets runs its tests.
var levels = map[string]suite.Level{
	"test-unit": suite.Quick, "test": suite.Quick, "test-long": suite.Long, "test-all": suite.Nightly, "search": suite.Search,
}

// selection says which tests to run.
type selection struct {
	target        string
	subjects      []suite.Subject
	shard, shards int
	// pattern is what a developer passes as RUN, and names is its part before the first slash.
	pattern string
	names   *regexp.Regexp
}

func parseSelection(target, subjects, shard, pattern string) (s selection, err error) {
	s = selection{target: target, pattern: pattern}
	if _, known := levels[target]; !known {
		return s, fmt.Errorf("unknown target %q", target)
	}
	if s.subjects, err = suite.ParseSubjects(subjects); err != nil {
		return s, fmt.Errorf("SUBJECT: %w", err)
	}
	part, parts, _ := strings.Cut(cmp.Or(shard, "1/1"), "/")
	s.shard, _ = strconv.Atoi(part)
	s.shards, _ = strconv.Atoi(parts)
	if s.shard < 1 || s.shard > s.shards {
		return s, fmt.Errorf("SHARD=%s: write a part and the number of parts, as in SHARD=2/3", shard)
	}
	names, _, _ := strings.Cut(pattern, "/")
	if s.names, err = regexp.Compile(names); err != nil {
		return s, fmt.Errorf("RUN: %w", err)
	}
	return s, nil
}

func (s selection) level() suite.Level { return levels[s.target] }

// isEverything reports whether the tests together must use every permission of the chart.
func (s selection) isEverything() bool {
	return s.level() == suite.Nightly && len(s.subjects) == 0 && s.shards == 1 && s.pattern == ""
}

func (s selection) targetHas(t suite.Test) bool {
	switch {
	case s.level() == suite.Search:
		return t.Level == suite.Search || t.OpenEnded
	case s.level() == suite.Nightly:
		return t.Level <= suite.Nightly
	case s.target == "test-unit" && t.OnRealParts:
		return false
	}
	return t.Level == s.level()
}

// pick returns the selected tests. Except in a search, one entry without a name stands for all unit tests of a package.
// The entries are dealt out to the shards in the order of the source, so their names play no part.
func (s selection) pick(all []suite.Test) (picked []suite.Test) {
	var entries []suite.Test
	for _, t := range all {
		if !s.targetHas(t) || !s.names.MatchString(t.Name) || len(s.subjects) > 0 && !slices.Contains(s.subjects, t.Subject) {
			continue
		}
		if !t.OnRealParts && s.level() != suite.Search {
			t.Name = ""
		}
		entries = append(entries, t)
	}
	for i, t := range slices.CompactFunc(entries, func(a, b suite.Test) bool { return title(a) == title(b) }) {
		if i%s.shards == s.shard-1 {
			picked = append(picked, t)
		}
	}
	return picked
}

// patternFor returns the value of go test -run for exactly these tests, and for the scenes that the developer asked for.
func (s selection) patternFor(names ...string) string {
	exact := "^(" + strings.Join(names, "|") + ")$"
	if _, scenes, found := strings.Cut(s.pattern, "/"); found {
		return exact + "/" + scenes
	}
	return exact
}

func title(t suite.Test) string { return strings.TrimSpace(t.Package + " " + t.Name) }
