package proposal_test

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// fourBrokers have two log directories each. Broker 3 is empty, and broker 2 leads nothing.
func fourBrokers() *proposal.Snapshot {
	s := &proposal.Snapshot{ClusterID: "c"}
	for id := range int32(4) {
		s.Brokers = append(s.Brokers, proposal.BrokerSnapshot{ID: id, LogDirs: []proposal.LogDir{
			{Path: "/a", Total: 1e12 + int64(id), Usable: 9e11}, {Path: "/b", Total: 2e12 + int64(id), Usable: 19e11},
		}})
	}
	for id := range int32(12) {
		s.Partitions = append(s.Partitions, proposal.PartitionSnapshot{
			Topic: "t", ID: id, Replicas: []int32{id % 2, 2}, Leader: id % 2, Bytes: 1e9, LogDirs: []int32{0, 0},
		})
	}
	return s
}

// afterEdit makes a plan, changes its file, and checks that against the same cluster.
func afterEdit(t *testing.T, op placement.Operation, edit func(*proposal.Proposal)) *proposal.Proposal {
	t.Helper()
	p, err := proposal.Make(fourBrokers(), op)
	if err != nil || len(p.Steps) == 0 {
		t.Fatalf("%+v, %v", p, err)
	}
	edit(p)
	text, err := json.Marshal(p)
	if err != nil {
		t.Fatal(err)
	}
	given, err := proposal.ReadUserPlan(bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	if p, err = given.Propose(fourBrokers(), proposal.Limits{}); err != nil {
		t.Fatal(err)
	}
	return p
}

func TestEditedPlanIsReportedAsIncompleteIfItOmitsNecessaryMoves(t *testing.T) {
	remove := placement.Operation{Mode: placement.RemoveBrokers, Brokers: []int32{0}}
	demote := placement.Operation{Mode: placement.DemoteBrokers, Brokers: []int32{0}}
	emptyDisk := placement.Operation{Mode: placement.RemoveDisks, Disks: map[int32][]string{0: {"/a"}}}
	first := func(to ...int32) func(*proposal.Proposal) {
		return func(p *proposal.Proposal) { p.Steps[0].To, p.Steps[0].LogDirs = to, nil }
	}
	keepOne := func(p *proposal.Proposal) { p.Steps = p.Steps[:1] }
	for name, c := range map[string]struct {
		op   placement.Operation
		edit func(*proposal.Proposal)
		want string
	}{
		"a replica stays on the removed broker": {remove, first(0, 3), "t-0: the plan leaves a replica on broker 0"},
		"a step changes nothing":                {remove, first(0, 2), "t-0: the plan leaves a replica on broker 0"},
		"a replica moves to the removed broker": {remove, func(p *proposal.Proposal) {
			p.Steps = slices.DeleteFunc(p.Steps, func(s proposal.Step) bool { return s.Partition == 1 })
			p.Steps = append(p.Steps, proposal.Step{Topic: "t", Partition: 1, From: []int32{1, 2}, To: []int32{1, 0}})
		}, "t-1: the plan leaves a replica on broker 0"},
		"a step of a removal is deleted": {remove, func(p *proposal.Proposal) { p.Steps = p.Steps[1:] }, "t-0: it is not in the reviewed plan"},
		"a topic stays on another broker": {
			placement.Operation{Mode: placement.MoveTopics, Scope: placement.Scope{Topics: []string{"t"}, Brokers: []int32{2, 3}}},
			first(1, 2), "t-0: the plan leaves a replica on broker 1",
		},
		"a replica stays on the emptied disk":  {emptyDisk, first(2, 0), "t-0: the plan leaves a replica on broker 0 that may end up in a log directory that has to be emptied"},
		"a demoted broker stays the leader":    {demote, first(0, 2), "t-0: the plan leaves broker 0 as its leader"},
		"a step of a demotion is deleted":      {demote, func(p *proposal.Proposal) { p.Steps = p.Steps[1:] }, "t-0: it is not in the reviewed plan"},
		"an added broker gets almost nothing":  {placement.Operation{Mode: placement.AddBrokers, Brokers: []int32{3}}, keepOne, "Broker 3: it ends with 1 of the"},
		"a promoted broker gets too few leads": {placement.Operation{Mode: placement.PromoteBrokers, Brokers: []int32{2}}, keepOne, "Broker 2: it ends with 1 of the"},
	} {
		t.Run(name, func(t *testing.T) {
			if p := afterEdit(t, c.op, func(*proposal.Proposal) {}); len(p.LeftOut)+len(p.UnmetGoals) > 0 {
				t.Fatalf("the plan is incomplete without the edit: %v, %v", p.LeftOut, p.UnmetGoals)
			}
			p := afterEdit(t, c.op, c.edit)
			var out strings.Builder
			if err := p.Write(&out, 1); err != nil || len(p.LeftOut)+len(p.UnmetGoals) != 1 || !strings.Contains(strings.Join(strings.Fields(out.String()), " "), c.want) {
				t.Errorf("%v, want only %q in\n%s", err, c.want, &out)
			}
		})
	}
}

func TestPartitionDoesNotCountAsSkippedIfTheEditedPlanMovesIt(t *testing.T) {
	p := afterEdit(t, placement.Operation{Mode: placement.RemoveBrokers, Brokers: []int32{0}}, func(p *proposal.Proposal) {
		p.LeftOut = []placement.LeftOut{{Topic: "t", Partition: 0, Why: "no broker had room"}}
	})
	if len(p.LeftOut) > 0 {
		t.Errorf("left out: %v", p.LeftOut)
	}
}

func TestHandEditedPlanThatLowersTheReplicationFactorCausesAWarning(t *testing.T) {
	p := afterEdit(t, placement.Operation{Mode: placement.RemoveBrokers, Brokers: []int32{0}}, func(p *proposal.Proposal) {
		p.Steps[0].To, p.Steps[0].LogDirs = []int32{2}, nil
	})
	if got := strings.Join(p.Warnings(), "\n"); !strings.Contains(got, "lowers the replication factor of partition t-0") {
		t.Errorf("warnings: %q", got)
	}
}
