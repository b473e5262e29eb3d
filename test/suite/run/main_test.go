package main

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// sampleTests each append their name and their process to out/runs.
const sampleTests = `package sample

import ("fmt"; "os"; "testing"; "sample/suite")

func ran(t *testing.T) {
	f, _ := os.OpenFile("../out/runs", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	fmt.Fprintln(f, t.Name(), os.Getpid())
}

func TestFirst(t *testing.T) { suite.Declare(t, suite.Long, suite.Topics); ran(t) }
func TestSecond(t *testing.T) { suite.Declare(t, suite.Nightly, suite.Topics); ran(t) }
func TestFails(t *testing.T) { suite.Declare(t, suite.Long, suite.TLS); ran(t); t.Fail() }
func TestExits(t *testing.T) { suite.Declare(t, suite.Long, suite.Docs); ran(t); os.Exit(0) }
func TestSkips(t *testing.T) { suite.Declare(t, suite.Long, suite.Kafka); ran(t); t.Run("scene", (*testing.T).SkipNow) }
`

// enterSampleRepository changes into a new repository with sampleTests and a copy of package suite.
func enterSampleRepository(t *testing.T) {
	t.Helper()
	files := fstest.MapFS{
		"go.mod": {Data: []byte("module sample\ngo 1.26\n")}, "Makefile": {Data: []byte("build:\n")}, ".gitignore": {Data: []byte("out\n")},
		"sample/sample_test.go": {Data: []byte(sampleTests)},
	}
	for _, name := range []string{"suite.go", "subjects.go"} {
		text, err := os.ReadFile("../" + name)
		must(t, err)
		files["suite/"+name] = &fstest.MapFile{Data: text}
	}
	t.Chdir(t.TempDir())
	must(t, os.CopyFS(".", files))
	commit(t)
}

func commit(t *testing.T) {
	t.Helper()
	const script = "git init && git add . && git -c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit -m sample"
	if out, err := exec.CommandContext(t.Context(), "sh", "-c", script).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

// expect runs the runner, and checks its result and that exactly the named tests ran, each in its own process.
func expect(t *testing.T, flags string, passes bool, names ...string) {
	t.Helper()
	must(t, os.RemoveAll("out/runs"))
	if err := run(t.Context(), strings.Fields(flags), t.Output()); (err == nil) != passes {
		t.Errorf("%s: got the error %v", flags, err)
	}
	runs, _ := os.ReadFile("out/runs")
	var ran []string
	processes := map[string]bool{}
	for line := range strings.Lines(string(runs)) {
		name, process, _ := strings.Cut(line, " ")
		ran, processes[process] = append(ran, name), true
	}
	if slices.Sort(ran); !slices.Equal(ran, names) || len(processes) != len(ran) {
		t.Errorf("%s: want one process for each of %v, got:\n%s", flags, names, runs)
	}
}

func TestResultsOnRealPartsAreReusedOnlyWhenResumingTheSameCommit(t *testing.T) {
	enterSampleRepository(t)
	const topics = "-target test-all -subject topics"
	expect(t, topics+" -shard 1/2", true, "TestFirst")
	expect(t, topics+" -resume", true, "TestSecond")
	expect(t, topics+" -resume", true)
	expect(t, topics, true, "TestFirst", "TestSecond")

	must(t, os.WriteFile("changed", nil, 0o644))
	expect(t, topics+" -resume", false)
	commit(t)
	expect(t, topics+" -resume", true, "TestFirst", "TestSecond")
	t.Setenv("SLUICE_KAFKA_VERSIONS", "another")
	expect(t, topics+" -resume", true, "TestFirst", "TestSecond")
}

func TestFailureStopsNoOtherTestAndIsNotRetriedWhenResuming(t *testing.T) {
	enterSampleRepository(t)
	expect(t, "-target test-long -subject tls,topics", false, "TestFails", "TestFirst")
	expect(t, "-target test-long -subject tls,topics -resume", false)
}

func TestWhatDidNotRunDoesNotPass(t *testing.T) {
	enterSampleRepository(t)
	expect(t, "-target test-long -subject docs", false, "TestExits")
	expect(t, "-target test-long -subject kafka", true, "TestSkips")
	expect(t, "-target test-all -subject kafka", false, "TestSkips")
	expect(t, "-target test-long -run TestSkips/mistyped", false, "TestSkips")
	expect(t, "-target test-all -subject traffic", false)
}
