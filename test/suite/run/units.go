package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/mod/modfile"

	"github.com/sluice-kafka/sluice/test/suite"
)

// simulations simulate whole clusters, which takes many times as long with the race detector. Only make test-all gives it to them.
var simulations = []string{"controllers/cluster", "controllers/rebalance", "controllers/topic/reconcile", "internal/rebalance/placement"}

// batch is one call of go test.
type batch struct {
	module   string
	race     bool
	packages []suite.Test
}

func (o options) detectsRaces(t suite.Test) bool {
	if o.level() == suite.Nightly {
		// The simulated API server of test/sequences has a test of concurrent patches.
		return t.Level == suite.Quick || t.Package == "test/sequences"
	}
	return o.race && !slices.Contains(simulations, t.Package)
}

func (o options) batches(packages []suite.Test) (all []batch) {
	for _, t := range packages {
		module, race := moduleOf(t.Package), o.detectsRaces(t)
		i := slices.IndexFunc(all, func(b batch) bool { return b.module == module && b.race == race })
		if i < 0 {
			i, all = len(all), append(all, batch{module: module, race: race})
		}
		all[i].packages = append(all[i].packages, t)
	}
	return all
}

func moduleOf(dir string) string {
	if _, err := os.Stat(path.Join(dir, "go.mod")); err == nil || dir == "." {
		return dir
	}
	return moduleOf(path.Dir(dir))
}

// arguments returns those of go test for a batch. Unless it shuffles, it has only flags with which Go caches results.
func (o options) arguments(b batch) []string {
	// Some packages mostly wait for timeouts, and would leave one of two cores idle.
	line := []string{noVet, "-timeout", timeout, "-p", strconv.Itoa(max(runtime.NumCPU(), 4))}
	if b.race {
		line = append(line, "-race")
	}
	if o.shuffle {
		line = append(line, "-shuffle=on")
	}
	if o.pattern != "" {
		line = append(line, "-run", o.pattern)
	}
	for _, t := range b.packages {
		line = append(line, "./"+strings.TrimPrefix(t.Package+"/", b.module+"/"))
	}
	return line
}

func (r *runner) runUnits(ctx context.Context, packages []suite.Test) (err error) {
	for i, b := range r.batches(packages) {
		events := filepath.Join(r.temp, fmt.Sprintf("events-%d.json", i))
		line := append([]string{r.gotestsum, "--format", "pkgname", "--jsonfile", events, "--"}, r.arguments(b)...)
		cmd, start := r.command(ctx, b.module, line...), time.Now()
		exitErr := r.show(cmd)
		fmt.Fprintf(r.out, "Unit tests of %s (%s)\n", importPath(b.module, b.module), cost(start, cmd.ProcessState))
		if exitErr != nil {
			if isInterrupted(ctx) {
				return err
			}
			err = errors.Join(err, fmt.Errorf("unit tests: %w", exitErr))
		}
		text, readErr := os.ReadFile(events)
		err = errors.Join(err, readErr)
		verdicts := verdictsOfPackages(text)
		for _, t := range b.packages {
			err = errors.Join(err, r.results.record(t, verdicts[importPath(b.module, t.Package)]))
		}
	}
	return err
}

func importPath(module, dir string) string {
	text, _ := os.ReadFile(path.Join(module, "go.mod"))
	return path.Join(modfile.ModulePath(text), strings.TrimPrefix(dir+"/", module+"/"))
}

// verdictsOfPackages reads the output of go test -json, and returns the verdicts by import path.
func verdictsOfPackages(events []byte) map[string]verdict {
	verdicts := map[string]verdict{}
	for line := range bytes.Lines(events) {
		var event struct{ Action, Package, Test string }
		if json.Unmarshal(line, &event) == nil && event.Test == "" && slices.Contains([]string{"pass", "fail", "skip"}, event.Action) {
			verdicts[event.Package] = verdict(strings.ToUpper(event.Action))
		}
	}
	return verdicts
}
