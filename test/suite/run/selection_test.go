package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/sluice-kafka/sluice/test/suite"
)

const root = "../../../"

func repositoryTests(t *testing.T) []suite.Test {
	t.Helper()
	all, err := suite.Find(os.DirFS(root))
	must(t, err)
	return all
}

func mustSelect(t *testing.T, target, subjects, shard string) selection {
	t.Helper()
	s, err := parseSelection(target, subjects, shard, "")
	must(t, err)
	return s
}

// shardsOf reads the matrix of the job that is named after a target.
func shardsOf(t *testing.T, workflow, target string) (shards []selection) {
	t.Helper()
	text, err := os.ReadFile(root + ".github/workflows/" + workflow)
	must(t, err)
	var parsed struct {
		Jobs map[string]struct {
			Strategy struct{ Matrix struct{ Shard []string } }
		}
	}
	must(t, yaml.Unmarshal(text, &parsed))
	for _, line := range parsed.Jobs[target].Strategy.Matrix.Shard {
		subjects, shard, _ := strings.Cut(strings.TrimPrefix(line, "SUBJECT="), " SHARD=")
		shards = append(shards, mustSelect(t, target, subjects, shard))
	}
	return shards
}

func TestWorkflowsHaveEveryTestInExactlyOneShard(t *testing.T) {
	all := repositoryTests(t)
	for workflow, target := range map[string]string{"nightly.yml": "test-all", "search.yml": "search"} {
		runs := map[string]int{}
		for _, shard := range shardsOf(t, workflow, target) {
			picked := shard.pick(all)
			if len(picked) == 0 {
				t.Errorf("%s: the shard %+v is empty", workflow, shard)
			}
			for _, test := range picked {
				runs[title(test)]++
			}
		}
		for _, test := range mustSelect(t, target, "", "").pick(all) {
			if n := runs[title(test)]; n != 1 {
				t.Errorf("%s has %s (subject %s) in %d shards", workflow, title(test), test.Subject, n)
			}
		}
	}
}

func TestRenamingTestsChangesNoSelection(t *testing.T) {
	all := repositoryTests(t)
	renamed, oldNames := slices.Clone(all), map[string]string{}
	for i := range renamed {
		renamed[i].Name = fmt.Sprint("TestRenamed", len(all)-i)
		oldNames[renamed[i].Name] = all[i].Name
	}
	selections := shardsOf(t, "nightly.yml", "test-all")
	for target := range levels {
		selections = append(selections, mustSelect(t, target, "", ""), mustSelect(t, target, "", "2/3"))
	}
	for _, s := range selections {
		if !slices.EqualFunc(s.pick(all), s.pick(renamed), func(a, b suite.Test) bool { return a.Package == b.Package && a.Name == oldNames[b.Name] }) {
			t.Errorf("%+v selects other tests", s)
		}
	}
}

func TestMakeTestCoversTheSimulationsOfTheControllers(t *testing.T) {
	picked := mustSelect(t, "test", "", "").pick(repositoryTests(t))
	for _, dir := range simulations {
		if !slices.ContainsFunc(picked, func(test suite.Test) bool { return test.Package == dir }) {
			t.Errorf("make test leaves out %s", dir)
		}
	}
}

func TestInvalidVariablesAreNamed(t *testing.T) {
	for argument, variable := range map[string]string{
		"-subject=topics,topic": "SUBJECT", "-shard=3/2": "SHARD", "-shard=0/2": "SHARD", "-shard=2": "SHARD", "-run=(": "RUN", "-jobs=0": "JOBS",
	} {
		if _, err := parseFlags([]string{argument}); err == nil || !strings.HasPrefix(err.Error(), variable) {
			t.Errorf("%s: %v", argument, err)
		}
	}
}
