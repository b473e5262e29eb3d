package health

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Machines maps the ID of each broker and controller to the name of its Kubernetes node. Kafka does not know this mapping,
// so only the operator can assess the placement.
type Machines map[int32]string

// machineLoss is what would happen if one machine (Kubernetes node) failed, with the Kafka nodes that run on it.
type machineLoss struct {
	machine              string
	nodes                []int32
	losesQuorum          bool
	offline, belowMinISR Partitions
}

// JudgeMachines returns a finding of kind DependsOnOneMachine if losing one Kubernetes node would cause an outage.
// isComplete is false if the machine of a replica or a voter is not known, in which case the risk may be greater than
// reported.
//
// It looks only at where replicas and voters are placed, and not at whether they are in sync, so a restart creates no new
// risk. It ignores risks that no placement could avoid: a single replica, a min.insync.replicas that requires every replica,
// and a quorum of one or two voters.
func (c *Cluster) JudgeMachines(machines Machines) (found []Finding, isComplete bool) {
	isComplete = true
	losses := map[string]*machineLoss{}
	// shared calls f for each machine that hosts more than one of the given Kafka nodes.
	shared := func(nodes []int32, f func(loss *machineLoss, count int)) {
		counts := map[string]int{}
		for _, id := range nodes {
			counts[machines[id]]++
		}
		for machine, count := range counts {
			switch {
			case machine == "":
				isComplete = false
			case count > 1:
				if losses[machine] == nil {
					losses[machine] = &machineLoss{machine: machine, nodes: machines.nodesOn(machine)}
				}
				f(losses[machine], count)
			}
		}
	}
	quorum, _ := c.Quorum.Get()
	var voters []int32
	for _, v := range quorum.Voters {
		voters = append(voters, v.ID)
	}
	if spare := len(voters) - quorum.Majority(); spare > 0 {
		shared(voters, func(loss *machineLoss, count int) { loss.losesQuorum = count > spare })
	}
	for i := range c.Partitions {
		p := &c.Partitions[i]
		target := targetAssignment(p)
		spare := len(target) - c.MinISR[p.Topic]
		shared(target, func(loss *machineLoss, count int) {
			switch {
			case count == len(target):
				loss.offline.add(p)
			case spare > 0 && count > spare:
				loss.belowMinISR.add(p)
			}
		})
	}
	return describeLosses(slices.Collect(maps.Values(losses))), isComplete
}

func (m Machines) nodesOn(machine string) []int32 {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(m)), func(id int32) bool { return m[id] != machine })
}

// describeLosses returns a single finding that details the worst loss and names the other machines, because the published
// health (Record) holds only one problem of each kind.
func describeLosses(losses []*machineLoss) []Finding {
	losses = slices.DeleteFunc(losses, func(l *machineLoss) bool { return len(l.effects()) == 0 })
	if len(losses) == 0 {
		return nil
	}
	slices.SortFunc(losses, worstFirst)
	worst := losses[0]
	f := Finding{Kind: DependsOnOneMachine, Brokers: worst.nodes, Message: "Without machine " + worst.machine + " (" +
		words.Named("Kafka node", worst.nodes, words.Few) + "), " + strings.Join(worst.effects(), ", and ")}
	var others []string
	for _, l := range losses[1:] {
		others = append(others, l.machine)
		f.Brokers = brokerids.Union(f.Brokers, l.nodes)
	}
	if len(others) > 0 {
		f.Message += ". The cluster also depends on " + words.Named("machine", others, words.Few)
	}
	return []Finding{f}
}

func worstFirst(a, b *machineLoss) int {
	switch {
	case a.losesQuorum && !b.losesQuorum:
		return -1
	case b.losesQuorum && !a.losesQuorum:
		return 1
	}
	return cmp.Or(b.offline.Count()-a.offline.Count(), b.belowMinISR.Count()-a.belowMinISR.Count(), cmp.Compare(a.machine, b.machine))
}

func (l *machineLoss) effects() (all []string) {
	if l.losesQuorum {
		all = append(all, "the controllers would lose their quorum")
	}
	if len(l.offline) > 0 {
		all = append(all, l.offline.String()+" would be offline")
	}
	if len(l.belowMinISR) > 0 {
		all = append(all, l.belowMinISR.String()+" would refuse writes with acks=all")
	}
	return all
}
