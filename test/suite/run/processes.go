package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/sluice-kafka/sluice/test/suite"
)

const (
	// timeout is for a test that hangs, not for a slow machine.
	timeout = "90m"
	// noVet keeps go test from repeating, for every package and its dependencies, what make lint does.
	noVet = "-vet=off"
	// shownLines is how much of a failed test's log is printed.
	shownLines = 400
)

// runner starts the processes of the tests.
type runner struct {
	options
	results results
	out     io.Writer
	// temp is a folder for the binaries of the tests on real parts, and for the events of the unit tests.
	temp string
}

func (r *runner) runAll(ctx context.Context, tests []suite.Test) (err error) {
	if r.temp, err = os.MkdirTemp("", "sluice-tests-"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(r.temp)) }()
	defer r.killOrphans()
	var jobs []*job
	var units []suite.Test
	onRealParts := map[string][]string{}
	for _, t := range tests {
		switch {
		case t.OnRealParts:
			onRealParts[t.Package] = append(onRealParts[t.Package], t.Name)
			jobs = append(jobs, &job{t.Traits, func() error { return r.runOne(ctx, t, r.commandOnRealParts(ctx, t)) }})
		case t.Name != "":
			jobs = append(jobs, &job{[]suite.Trait{suite.Alone}, func() error { return r.runOne(ctx, t, r.commandOfSearch(ctx, t)) }})
		default:
			units = append(units, t)
		}
	}
	jobs = append(jobs, &job{[]suite.Trait{suite.Heavy, suite.StartsFirst}, func() error { return r.runUnits(ctx, units) }})
	if len(onRealParts) > 0 {
		if err := r.show(r.command(ctx, ".", "make", "--no-print-directory", "build")); err != nil {
			return fmt.Errorf("building Sluice: %w", err)
		}
	}
	for _, dir := range slices.Sorted(maps.Keys(onRealParts)) {
		if err := r.prepare(ctx, dir, onRealParts[dir]); err != nil {
			return fmt.Errorf("preparing %s: %w", dir, err)
		}
	}
	return schedule(ctx, jobs, r.jobs)
}

// prepare compiles a package and runs only its TestMain, so that no test competes with the builds that another one needs.
func (r *runner) prepare(ctx context.Context, dir string, names []string) error {
	fmt.Fprintln(r.out, "Preparing", dir)
	if err := r.show(r.command(ctx, dir, "go", "test", "-c", noVet, "-ldflags=-w", "-o", r.binaryOf(dir))); err != nil {
		return err
	}
	cmd := r.command(ctx, dir, r.binaryOf(dir), "-test.run", r.patternFor(names...), "-test.list", "^$")
	cmd.Env = append(cmd.Env, suite.EnvPrepared+"=")
	return r.show(cmd)
}

func (r *runner) binaryOf(dir string) string { return filepath.Join(r.temp, dir+".test") }

func (r *runner) commandOnRealParts(ctx context.Context, t suite.Test) *exec.Cmd {
	cmd := r.command(ctx, t.Package, r.binaryOf(t.Package), "-test.run", r.patternFor(t.Name), "-test.v", "-test.timeout", timeout,
		"-test.parallel=2", "-test.artifacts", "-test.outputdir", r.results.folderOf(t))
	cmd.Env = append(cmd.Env, suite.EnvPrepared+"=true")
	if r.level() == suite.Nightly {
		cmd.Env = append(cmd.Env, suite.EnvCalls+"="+r.results.callsDir())
	}
	return cmd
}

func (r *runner) commandOfSearch(ctx context.Context, t suite.Test) *exec.Cmd {
	args := []string{"-run", r.patternFor(t.Name)}
	if t.IsFuzzTarget() {
		args = []string{"-run", "^$", "-fuzz", r.patternFor(t.Name), "-fuzztime", r.fuzzTime.String(), "-fuzzminimizetime", "10x"}
	}
	return r.command(ctx, t.Package, append([]string{"go", "test", noVet, "-v", "-count=1", "-timeout=0"}, args...)...)
}

// runOne runs the command of a test, and records and prints its verdict. An interrupted test gets no verdict.
func (r *runner) runOne(ctx context.Context, t suite.Test, cmd *exec.Cmd) error {
	file, err := os.Create(filepath.Join(r.results.folderOf(t), "log"))
	if err != nil {
		return err
	}
	cmd.Stdout, cmd.Stderr = file, file
	start := time.Now()
	exitErr := cmd.Run()
	log, err := os.ReadFile(file.Name())
	if err := errors.Join(err, file.Close()); err != nil || exitErr != nil && isInterrupted(ctx) {
		return err
	}
	v, details := judge(t.Name, string(log), exitErr, r.level())
	if v == failed {
		details += "The whole log is " + file.Name() + "\n"
	} else {
		// The artifacts include the brokers' disks.
		err = os.RemoveAll(filepath.Join(r.results.folderOf(t), "_artifacts"))
	}
	fmt.Fprintf(r.out, "%s %s (%s)\n%s", v, title(t), cost(start, cmd.ProcessState), details)
	return errors.Join(err, r.results.record(t, v))
}

// cost describes how long a process took. Its CPU time includes the children that it has waited for, such as brokers.
func cost(start time.Time, ended *os.ProcessState) string {
	if ended == nil {
		return "not started"
	}
	cpu := ended.UserTime() + ended.SystemTime()
	return fmt.Sprintf("%s, CPU time %s", time.Since(start).Round(time.Second), cpu.Round(time.Second))
}

// isInterrupted waits briefly, because Ctrl-C can end a test before the signal has reached this process.
func isInterrupted(ctx context.Context) bool {
	select {
	case <-ctx.Done():
		return true
	case <-time.After(time.Second):
		return false
	}
}

var skipLines = regexp.MustCompile(`(?m)^ *--- SKIP: .*\n`)

// judge returns the verdict of a test, with the part of its log that is worth printing.
func judge(name, log string, exitErr error, level suite.Level) (verdict, string) {
	lines := strings.SplitAfter(log, "\n")
	tail := strings.Join(lines[max(0, len(lines)-shownLines):], "")
	skips := strings.Join(skipLines.FindAllString(log, -1), "")
	switch {
	case exitErr != nil:
		return failed, tail + exitErr.Error() + "\n"
	case skips != "" && level == suite.Nightly:
		return failed, tail + "make test-all must skip nothing.\n"
	case strings.Contains(log, "--- SKIP: "+name+" "):
		return skipped, tail
	case !strings.Contains(log, "--- PASS: "+name+" "):
		return failed, tail + "The process ended without running the test.\n"
	case strings.Contains(log, "testing: warning: no tests to run"):
		return failed, tail + "RUN matches no scene of the test.\n"
	}
	return passed, skips
}

func (r *runner) command(ctx context.Context, dir string, line ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, line[0], line[1:]...)
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), suite.EnvLevel+"="+r.level().String(), r.mark())
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = time.Minute
	return cmd
}

func (r *runner) show(cmd *exec.Cmd) error {
	cmd.Stdout, cmd.Stderr = r.out, r.out
	return cmd.Run()
}
