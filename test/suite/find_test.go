package suite

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
)

func source(text string) *fstest.MapFile { return &fstest.MapFile{Data: []byte("package p\n" + text)} }

func TestLevelAndSubjectComeFromTheFirstLineOrElseFromTheFolder(t *testing.T) {
	got, err := Find(fstest.MapFS{
		"internal/cluster/health/a_test.go": source("func TestUnit(t *T) {}\nfunc FuzzText(f *F) {}\nfunc Testimony() {}"),
		"internal/testdata/a_test.go":       source("func TestIgnored(t *T) {}"),
		"test/e2e/a_test.go":                source("func TestMain(m *M) {}\nfunc TestReal(t *T) { suite.Declare(t, suite.Nightly, suite.OlderStrimzi, suite.Alone) }"),
		"test/sequences/a_test.go":          source("func TestSearch(t *T) { for range suite.Rounds(t, 1, 2) {} }"),
	})
	want := []Test{
		{Package: "internal/cluster/health", Name: "TestUnit", Level: Quick, Subject: Health},
		{Package: "internal/cluster/health", Name: "FuzzText", Level: Quick, Subject: Health, OpenEnded: true},
		{Package: "test/e2e", Name: "TestReal", OnRealParts: true, Level: Nightly, Subject: OlderStrimzi, Traits: []Trait{Alone, Heavy}},
		{Package: "test/sequences", Name: "TestSearch", Level: Long, Subject: Protection, OpenEnded: true},
	}
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}
}

func TestMissingOrUnreadableDeclarationIsReportedWithItsPosition(t *testing.T) {
	for name, text := range map[string]string{
		"beside a declared test": "func TestGood(t *T) { suite.Declare(t, suite.Long, suite.TLS) }\nfunc TestBad(t *T) {}",
		"in a new package":       "import " + harnessImport + "\nfunc TestBad(t *T) {}",
		"in the second line":     "\nfunc TestBad(t *T) { t.Parallel(); suite.Declare(t, suite.Long, suite.TLS) }",
		"with a variable":        "\nfunc TestBad(t *T) { suite.Declare(t, level, suite.TLS) }",
		"with a made-up subject": "\nfunc TestBad(t *T) { suite.Declare(t, suite.Long, \"other\") }",
		"without a subject":      "\nfunc TestBad(t *T) { suite.Declare(t, suite.Long) }",
	} {
		if _, err := Find(fstest.MapFS{"test/new/a_test.go": source(text)}); err == nil || !strings.HasPrefix(err.Error(), "test/new/a_test.go:3:1: TestBad") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestFoldersOfSubjectsExist(t *testing.T) {
	for subject, list := range folders {
		for _, folder := range list {
			if _, err := os.Stat("../../" + folder); err != nil {
				t.Errorf("%s: %v", subject, err)
			}
		}
	}
}

func TestLevelOfTheRunDecidesAboutScenesAndRounds(t *testing.T) {
	t.Setenv(EnvRounds, "")
	for level, want := range map[Level]struct {
		nightly bool
		rounds  uint64
	}{Quick: {false, 5}, Long: {false, 5}, Nightly: {true, 5}, Search: {true, 300}} {
		t.Setenv(EnvLevel, level.String())
		if nightly, rounds := Reaches(Nightly), Rounds(t, 5, 300); nightly != want.nightly || rounds != want.rounds {
			t.Errorf("%s: nightly scenes %t, %d rounds, want %+v", level, nightly, rounds, want)
		}
	}
}
