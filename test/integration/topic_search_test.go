package integration

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/test/sequences"
	"github.com/sluice-kafka/sluice/test/suite"
)

var firstSeed = flag.Uint64("first-seed", 0, "seed of the first scenario")

// sequencesAtOnce share a Kafka resource and the brokers' defaults. With more, some topic would refuse almost every change of these.
const sequencesAtOnce = 5

// TestProtectedTopicLosesNoRecordsOnARealAPIServerAndBroker plays the search of test/sequences with a real API server, the
// chart's webhooks and a real broker. After a handover, the model of Strimzi's Topic Operator works on them.
func TestProtectedTopicLosesNoRecordsOnARealAPIServerAndBroker(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Protection)
	t.Parallel()
	search(t, newSearchStage(t, ""), suite.Rounds(t, 20, 100), sequences.Sluice, sequences.Sluice, sequences.External, sequences.Sluice)
}

// search also plays each scenario in the simulation, which must agree after every step. That is the contract of the
// fake Kafka, the fake API server and the model of Strimzi.
func search(t *testing.T, stage *searchStage, count uint64, operators ...sequences.Operator) {
	t.Helper()
	var totals sequences.Totals
	for seed := *firstSeed; totals.Sequences < int(count); seed++ {
		scenario := sequences.Generate(seed, operators[seed%uint64(len(operators))], sequencesAtOnce)
		playAndCompare(t, stage, fmt.Sprint("seed-", seed), scenario, &totals)
	}
	t.Log(&totals)
}

func playAndCompare(t *testing.T, stage *searchStage, name string, scenario sequences.Scenario, totals *sequences.Totals) {
	t.Helper()
	world := stage.newWorld(name, scenario)
	defer world.clear()
	outcomes, records := sequences.Play(t, world, scenario), world.countRecords()
	for i, o := range outcomes {
		totals.Add(o)
		report := fmt.Sprintf("%s, topic %d: %v", name, i, scenario.Only(i))
		switch difference := differenceFromSimulation(t, name, scenario, i, o.Trace); {
		case o.Violation != "" && difference == "":
			t.Errorf("%s\n%s\nshortest: %s", o.Violation, report, sequences.Shortest(t, scenario.Only(i)))
		case o.Violation != "":
			t.Errorf("%s\n%s\n%s", o.Violation, report, strings.Join(o.Trace, "\n"))
		case o.Intact && records[o.Topic] != recordsPerTopic:
			t.Errorf("%d of %d records are left\n%s", records[o.Topic], recordsPerTopic, report)
		case difference != "":
			t.Errorf("%s\n%s", report, difference)
		}
	}
}

// differenceFromSimulation tries each order in which Strimzi may have met the resources at its first six starts.
func differenceFromSimulation(t *testing.T, name string, scenario sequences.Scenario, topic int, trace []string) (difference string) {
	t.Helper()
	const setUpRounds = 2
	latest := -1
	for scenario.StartOrders = 0; scenario.StartOrders < 1<<6; scenario.StartOrders++ {
		simulated := sequences.Simulate(t, name, scenario)[topic].Trace
		if slices.Equal(simulated, trace) {
			return ""
		}
		round := 0
		for simulated[round] == trace[round] {
			round++
		}
		if round > latest {
			latest, difference = round, fmt.Sprintf("after step %d\nreal:      %s\nsimulated: %s", round+1-setUpRounds, trace[round], simulated[round])
		}
	}
	return difference
}
