package suite

import (
	"os"
	"regexp"
	"slices"
	"strings"
)

// Prepare is for TestMain. It calls fetch with the tests that this process is about to run, so that only what they need is
// downloaded and built. It does nothing if there are no such tests, or if the runner has prepared them already.
func Prepare(fetch func(upcoming []Test) error) error {
	if Prepared() {
		return nil
	}
	names, _, _ := strings.Cut(runPattern(), "/")
	pattern, err := regexp.Compile(names)
	if err != nil {
		return err
	}
	tests, err := findInPackage(os.DirFS("."), ".")
	tests = slices.DeleteFunc(tests, func(t Test) bool { return !pattern.MatchString(t.Name) || runPattern() == "" && !Reaches(t.Level) })
	if err != nil || len(tests) == 0 {
		return err
	}
	return fetch(tests)
}

// Prepared reports whether EnvPrepared is set.
func Prepared() bool { return os.Getenv(EnvPrepared) != "" }
