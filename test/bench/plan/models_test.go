package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// This test compares only the plans, which are deterministic, and not the planning time.
func TestRebalancePlansAreNoWorseThanThoseOfCruiseControl(t *testing.T) {
	paths, err := files("models")
	if err != nil {
		t.Fatal(err)
	}
	references := map[string]*reference{}
	if err := read("models/results.json", &references); err != nil {
		t.Fatal(err)
	}
	compared := 0
	for _, path := range paths {
		m, err := readModel(path)
		if err != nil {
			t.Fatal(err)
		}
		ref := references[m.Name]
		if ref != nil {
			compared++
		}
		t.Run(m.Name, func(t *testing.T) {
			made, err := placement.Make(m.Brokers, m.Partitions, m.operation(ref))
			if err != nil {
				t.Fatal(err)
			}
			ours := m.judge(made)
			if ours.broken > 0 || ours.skewed > 0 && !m.hasTraffic() || len(made.LeftOut)+len(made.Unmet) > 0 {
				t.Errorf("%d broken rules, %g skewed leaders, left out %v, unmet %v", ours.broken, ours.skewed, made.LeftOut, made.Unmet)
			}
			for _, c := range m.cells(ours, ref) {
				if m.hasTraffic() && c.missed {
					t.Errorf("%s: %g, and Cruise Control has %g", c.name, c.ours, c.theirs)
				}
			}
			for _, c := range columns {
				if ref != nil && !m.hasTraffic() && c.worse(ours, ref.figures()) {
					t.Errorf("%s: %g, and Cruise Control has %g", c.name, c.of(ours)*c.unit, c.of(ref.figures())*c.unit)
				}
			}
			if again, err := placement.Make(m.Brokers, m.apply(made), m.operation(ref)); err != nil || len(again.Assignments) > 0 {
				t.Errorf("planned again, %d partitions change: %v", len(again.Assignments), err)
			}
		})
	}
	if compared != len(references) {
		t.Errorf("%d of the %d results of Cruise Control have a model", compared, len(references))
	}
}

func TestDrainingBrokersTakesAtMost20PercentLongerThanTheTheoreticalMinimum(t *testing.T) {
	var m model
	if err := read("models/tiny-remove.json.gz", &m); err != nil {
		t.Fatal(err)
	}
	d, err := m.drain(m.operation(nil))
	if err != nil {
		t.Fatal(err)
	}
	if d.ratio() > 1.2 {
		t.Errorf("it takes %s, and could take %s", d.took, d.least)
	}
}

func TestBenchmarkReportsThePathAndReasonWhenAnInputFileIsInvalid(t *testing.T) {
	const broker = `"brokers":[{"id":1,"capacity":100}]`
	for content, want := range map[string]string{
		`{"name":`: "unexpected EOF",
		`{}`:       "it needs a name, brokers and partitions",
		`{"name":"x",` + broker + `,"partitions":[{"topic":"a","replicas":[2]}]}`:                                                     "a-0 is on broker 2",
		`{"name":"x","brokers":[{"id":1}],"partitions":[{"topic":"a","replicas":[1]}]}`:                                               "broker 1 has no capacity",
		`{"name":"x","operation":{"kind":"remove-brokers","brokers":[1]},` + broker + `,"partitions":[{"topic":"a","replicas":[1]}]}`: "all brokers are removed",
	} {
		path := filepath.Join(t.TempDir(), "x.json")
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := readModel(path); err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), path) {
			t.Errorf("%s: got %v, want %q", content, err, want)
		}
	}
}
