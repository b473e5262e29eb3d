package rebalance

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// The command either makes its own plan, or runs the user's plan (a proposal.UserPlan) from the file that --execute names. This file
// turns both into a proposal.Proposal: the list of steps to execute, with one step for each partition to change.

// readUserPlan reads the plan in the file that --execute names. It returns nil if that flag is not set. The command never writes
// to this file.
func readUserPlan(opts Options, console Console) (*proposal.UserPlan, error) {
	if opts.Execute == "" {
		return nil, nil
	}
	userPlan, err := readFile(opts.Execute, proposal.ReadUserPlan)
	if err != nil {
		return nil, words.FileError("--execute=", opts.Execute, err)
	}
	// For example: "Using the plan of 2026-05-04T03:02:01Z in plan.json."
	console.say("Using %s in %s.", userPlan.Origin(), opts.Execute)
	return userPlan, nil
}

// readFile opens a file and parses it with read, which is one of the Read functions of the package proposal. Those functions
// validate the content and limit its size.
func readFile[T any](path string, read func(io.Reader) (T, error)) (content T, err error) {
	file, err := os.Open(path)
	if err != nil {
		return content, err
	}
	defer func() { _ = file.Close() }() // the file was only read, so a failed Close loses nothing
	return read(file)
}

func sameFile(a, b string) bool {
	first, errA := os.Stat(a)
	second, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(first, second)
}

// makeProposal returns the proposal to execute. Normally it makes a new plan for the operation in opts. If userPlan is set, the
// proposal consists of the steps of userPlan that are not done yet.
//
// Reassignments in flight that add a replica to a broker that is being removed will be canceled first. makeProposal therefore
// plans as if they were already canceled, and lists them in p.ReassignmentsToCancel.
func makeProposal(s *proposal.Snapshot, opts Options, userPlan *proposal.UserPlan, minISR map[string]int) (p *proposal.Proposal, err error) {
	if userPlan == nil {
		if err := checkOperation(s, opts.Operation); err != nil {
			return nil, err
		}
	}
	toCancel := reassignmentsToReplace(s, opts, userPlan, minISR)
	s = s.AfterCanceling(toCancel)
	switch {
	case userPlan != nil:
		if p, err = userPlan.Propose(s, proposal.Limits{Disk: opts.Operation.DiskLimit, MinInSync: minISR}); err != nil {
			err = fmt.Errorf("%s cannot run as it is, so nothing was moved: %w", words.Printable(opts.Execute), err)
		}
	case opts.Operation.Mode == placement.ChangeReplicationFactor:
		p, err = planReplicationFactorChange(s, opts.Operation, opts.ReplicationFactor)
	default:
		p, err = proposal.Make(s, opts.Operation)
	}
	if err != nil {
		return nil, err
	}
	p.ReassignmentsToCancel = toCancel
	return p, nil
}

// operation returns what the user asked for, such as removing broker 3. It comes from the user's plan, or else from the flags.
func (c *Command) operation() placement.Operation {
	if c.userPlan != nil {
		return c.userPlan.Operation()
	}
	return c.Options.Operation
}

// makeCheckedProposal reads the min.insync.replicas that planning needs from Kafka, and then makes the proposal and checks it.
func (c *Command) makeCheckedProposal(ctx context.Context, s *proposal.Snapshot) (*proposal.Proposal, error) {
	if err := c.skipDeletedTopics(ctx); err != nil {
		return nil, err
	}
	// Collect the topics that may lose replicas, either through the user's plan or through a canceled reassignment.
	var topics []string
	if c.userPlan != nil {
		topics = c.userPlan.TopicsLosingReplicas(s)
	}
	for i := range s.Partitions {
		if p := &s.Partitions[i]; c.targetsRemovedBroker(p.Topic, p.Adding) {
			topics = append(topics, p.Topic)
		}
	}
	slices.Sort(topics)
	minISR, err := c.Kafka.MinInSyncReplicas(ctx, slices.Compact(topics))
	if err != nil {
		return nil, err
	}
	opts := c.Options
	if !c.onlyChangesLeaders() {
		opts.Operation.DiskLimit = cmp.Or(opts.Operation.DiskLimit, c.operation().DiskLimit, c.limits.diskLimit)
	}
	p, err := makeProposal(s, opts, c.userPlan, minISR)
	if err == nil && p.Operation.Mode == placement.ChangeReplicationFactor {
		err = c.checkReplicationFactors(ctx, s, p)
	}
	return p, err
}

// goalAllowingOfflineDirs returns the goal of a proposal: the state that Kafka must report afterward, such as "broker 3 is
// empty". A removed broker counts as empty even if one of its log directories is offline, because users also drain a broker to
// replace the replicas of a failed log directory.
func goalAllowingOfflineDirs(p *proposal.Proposal) goal.Goal {
	g := goal.Of(p)
	g.AllowsOfflineDirs = true
	return g
}

// goalToVerify returns the goal to check after a proposal has run. For the user's plan, the goal covers all steps in the file,
// including the steps that were already done when the proposal was made.
func (c *Command) goalToVerify(p *proposal.Proposal) goal.Goal {
	g := goalAllowingOfflineDirs(p)
	g.Cordons, g.DemotedNow = c.limits.closed, c.limits.demoted
	if c.userPlan != nil {
		g.Operation, g.Steps = c.userPlan.Operation(), c.userPlan.Steps()
	}
	return g
}
