// Package suite lets a test declare when it runs and what it is about. The command in the folder run reads these
// declarations from the source, and runs the tests for the Makefile's targets.
package suite

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
)

// Level says when a test or scene runs.
type Level int

// The levels, from the most frequent to the rarest.
const (
	// Quick runs in make test, for each change.
	Quick Level = iota
	// Long runs in make test-long, before a merge.
	Long
	// Nightly runs only in make test-all, at night and before a release.
	Nightly
	// Search runs only in make search, for which no release waits.
	Search
)

var levelNames = []string{"quick", "long", "nightly", "search"}

func (l Level) String() string { return levelNames[l] }

// ParseLevel is the inverse of String.
func ParseLevel(name string) (Level, error) {
	i := slices.Index(levelNames, name)
	if i < 0 {
		return 0, fmt.Errorf("unknown level %q: use one of %s", name, strings.Join(levelNames, ", "))
	}
	return Level(i), nil
}

// Trait tells the runner how a test shares the machine.
type Trait string

// The traits that a test can declare.
const (
	// Heavy tests run whole clusters, and take at most half of the jobs. See also heavyPackages.
	Heavy Trait = "heavy"
	// Alone is for a test whose load or measurements need the whole machine.
	Alone Trait = "alone"
	// StartsFirst is for a test that takes so long that its shard would otherwise end up waiting for it.
	StartsFirst Trait = "starts-first"
)

var traits = []Trait{Heavy, Alone, StartsFirst}

// The environment variables through which a test learns about the run.
const (
	// EnvLevel is the level of the run. Without it, go test runs the quick tests, or all that -run names.
	EnvLevel = "SLUICE_TEST_LEVEL"
	// EnvPrepared says that the runner has built Sluice, and has run the package's TestMain once to fetch everything else.
	EnvPrepared = "SLUICE_TEST_PREPARED"
	// EnvCalls names a folder in which each control plane with an audit log saves its calls, for test/permissions.
	EnvCalls = "SLUICE_CALLS"
	// EnvRounds overrides the result of Rounds.
	EnvRounds = "ROUNDS"
)

// declared has the names of the top-level tests that have called Declare.
var declared sync.Map

// Declare must be the first line of each test on real parts, with this package's constants as arguments.
func Declare(t *testing.T, level Level, _ Subject, _ ...Trait) {
	t.Helper()
	declared.Store(t.Name(), true)
	if runPattern() == "" {
		Scene(t, level)
	}
}

// Scene is the first line of a subtest that is too slow for the level of its test. The scene shares its test's cluster, and
// therefore also its subject and its shard.
func Scene(t *testing.T, level Level) {
	t.Helper()
	if !Reaches(level) {
		t.Skipf("runs with %s=%s", EnvLevel, level)
	}
}

// RequireDeclaration fails a test that starts real parts without having called Declare. Go would cache its result.
func RequireDeclaration(tb testing.TB) {
	tb.Helper()
	if _, isBenchmark := tb.(*testing.B); isBenchmark {
		return
	}
	test, _, _ := strings.Cut(tb.Name(), "/")
	if _, ok := declared.Load(test); !ok {
		tb.Fatalf("%s %s", test, lacksDeclaration)
	}
}

const lacksDeclaration = "does not say when it runs: begin it with a line such as suite.Declare(t, suite.Long, suite.Topics)"

// Reaches reports whether this run includes the cases of a level.
func Reaches(level Level) bool {
	name := os.Getenv(EnvLevel)
	if name == "" {
		return level == Quick || level <= Nightly && runPattern() != ""
	}
	current, err := ParseLevel(name)
	if err != nil {
		panic(fmt.Sprintf("%s: %v", EnvLevel, err))
	}
	return level <= current
}

// Rounds returns the length of an open-ended search: long in make search, and short otherwise. make search runs every test
// whose own body calls Rounds.
func Rounds(t *testing.T, short, long uint64) uint64 {
	t.Helper()
	if text := os.Getenv(EnvRounds); text != "" {
		n, err := strconv.ParseUint(text, 10, 64)
		if err != nil || n == 0 {
			t.Fatalf("%s=%s: must be a positive number", EnvRounds, text)
		}
		return n
	}
	if Reaches(Search) {
		return long
	}
	return short
}

func runPattern() string {
	if !flag.Parsed() {
		flag.Parse() // TestMain runs before the flags are parsed
	}
	return flag.Lookup("test.run").Value.String()
}
