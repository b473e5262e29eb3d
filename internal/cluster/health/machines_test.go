package health

import (
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

func votersAre(voters ...int32) change {
	return func(c *Cluster) {
		quorum := observed.Quorum{Leader: voters[0]}
		for _, id := range voters {
			quorum.Voters = append(quorum.Voters, observed.Voter{ID: id})
		}
		c.Quorum = observed.Known(quorum)
	}
}

func TestKubernetesNodeIsReportedAsASinglePointOfFailureOnlyIfAvoidable(t *testing.T) {
	const (
		offline  = "1 partition (t-0) would be offline"
		noWrites = "1 partition (t-0) would refuse writes with acks=all"
		noQuorum = "the controllers would lose their quorum"
	)
	for name, tc := range map[string]struct {
		// machines has a letter for each node from 0 on, or a space if its machine is not known.
		machines     string
		changes      []change
		want         string
		isIncomplete bool
	}{
		"a machine for each replica":           {machines: "abcabc"},
		"all replicas on one machine":          {machines: "aaabbb", want: "Without machine a (Kafka nodes 0, 1, 2), " + offline},
		"two of three replicas":                {machines: "abb", want: "Without machine b (Kafka nodes 1, 2), " + noWrites},
		"two of three, and one is enough":      {machines: "abb", changes: []change{minISR(1)}},
		"two of three, and all are needed":     {machines: "abb", changes: []change{minISR(3)}},
		"both replicas, and both are needed":   {machines: "aa", changes: []change{on(0, 1)}, want: "Without machine a (Kafka nodes 0, 1), " + offline},
		"one replica and one controller":       {machines: "aaaa", changes: []change{on(0), minISR(1), votersAre(3)}},
		"replicas that are out of sync":        {machines: "abc", changes: []change{isr(0), down(1)}},
		"a reassignment that ends the risk":    {machines: "abbc", changes: []change{moving(2, 3)}},
		"a reassignment that brings the risk":  {machines: "abcb", changes: []change{moving(2, 3)}, want: "Without machine b (Kafka nodes 1, 3), " + noWrites},
		"two of three controllers":             {machines: "abcdde", changes: []change{votersAre(3, 4, 5)}, want: "Without machine d (Kafka nodes 3, 4), " + noQuorum},
		"two of five controllers":              {machines: "abcabc", changes: []change{votersAre(0, 1, 2, 3, 4)}},
		"two controllers, which need both":     {machines: "abcdd", changes: []change{votersAre(3, 4)}},
		"nodes with both roles":                {machines: "aaa", changes: []change{votersAre(0, 1, 2)}, want: "Without machine a (Kafka nodes 0, 1, 2), " + noQuorum + ", and " + offline},
		"the worst machine comes first":        {machines: "aaabbc", changes: []change{votersAre(3, 4, 5)}, want: "Without machine b (Kafka nodes 3, 4), " + noQuorum + ". The cluster also depends on machine a"},
		"pods without a machine share none":    {machines: "a  ", isIncomplete: true},
		"a controller without a machine":       {machines: "abcde ", changes: []change{votersAre(3, 4, 5)}, isIncomplete: true},
		"a risk among the machines that exist": {machines: "aa ", want: "Without machine a (Kafka nodes 0, 1), " + noWrites, isIncomplete: true},
	} {
		machines := Machines{}
		for id, letter := range tc.machines {
			machines[int32(id)] = strings.TrimSpace(string(letter))
		}
		found, isComplete := changed(tc.changes).JudgeMachines(machines)
		var got string
		for _, f := range found {
			got += f.Message
		}
		if got != tc.want || isComplete == tc.isIncomplete {
			t.Errorf("%s: got %q, want %q; complete: %t", name, got, tc.want, isComplete)
		}
	}
}
