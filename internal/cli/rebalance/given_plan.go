package rebalance

import (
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

// readGiven reads the "given" plan, which is the plan in the file that the user passes with --execute. It returns nil if that
// flag is not set. The command never writes to this file.
func readGiven(opts Options, console Console) (*proposal.Given, error) {
	if opts.Execute == "" {
		return nil, nil
	}
	given, err := readFile(opts.Execute, proposal.ReadGiven)
	if err != nil {
		return nil, words.FileError("--execute=", opts.Execute, err)
	}
	console.say("Using %s in %s.", given.Origin(), opts.Execute)
	return given, nil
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

// propose returns the proposal to execute. With a given plan, that consists of the plan's steps that are not done yet. Otherwise
// propose makes a new plan for the operation in opts. In both cases, it plans as if the reassignments that the command replaces
// were already canceled.
func propose(s *proposal.Snapshot, opts Options, given *proposal.Given, minInSync map[string]int) (p *proposal.Proposal, err error) {
	if given == nil {
		if err := checkBrokers(s, opts.Operation); err != nil {
			return nil, err
		}
	}
	replaces := replaced(s, opts, given, minInSync)
	s = s.AfterCanceling(replaces)
	switch {
	case given != nil:
		if p, err = given.Propose(s, proposal.Limits{Disk: opts.Operation.DiskLimit, MinInSync: minInSync}); err != nil {
			err = fmt.Errorf("%s cannot run as it is, so nothing was moved: %w", words.Printable(opts.Execute), err)
		}
	case opts.Operation.Mode == placement.ChangeReplicas:
		p, err = proposeFactor(s, opts.Operation, opts.ReplicationFactor)
	default:
		p, err = proposal.Make(s, opts.Operation)
	}
	if err != nil {
		return nil, err
	}
	p.Replaces = replaces
	return p, nil
}

// operation returns what the command is to achieve: the operation of the given plan, or else the one that the flags select.
func (c *Command) operation() placement.Operation {
	if c.given != nil {
		return c.given.Operation()
	}
	return c.Options.Operation
}

// propose reads the min.insync.replicas that planning needs from Kafka, and then makes the proposal and checks it.
func (c *Command) propose(ctx context.Context, s *proposal.Snapshot) (*proposal.Proposal, error) {
	// Collect the topics that may lose replicas, either through the given plan or through a canceled reassignment.
	var topics []string
	if c.given != nil {
		topics = c.given.Shrinks(s)
	}
	for i := range s.Partitions {
		if p := &s.Partitions[i]; c.takesOver(p.Topic, p.Adding) {
			topics = append(topics, p.Topic)
		}
	}
	slices.Sort(topics)
	minInSync, err := c.Kafka.MinInSyncReplicas(ctx, slices.Compact(topics))
	if err != nil {
		return nil, err
	}
	p, err := propose(s, c.Options, c.given, minInSync)
	if err == nil && p.Operation.Mode == placement.ChangeReplicas {
		err = c.checkFactors(ctx, s, p)
	}
	return p, err
}

// commandGoal returns the goal to check after a proposal has run. It lets a removed broker count as empty even if one of its log
// directories is offline, because users also empty a broker in order to repair the replicas of a failed log directory.
func commandGoal(p *proposal.Proposal) goal.Goal {
	g := goal.Of(p)
	g.AllowsOfflineDirs = true
	return g
}

// goalOf returns the goal of a proposal. For a given plan, the goal covers all steps in its file, including those that were
// already done when the proposal was made.
func (c *Command) goalOf(p *proposal.Proposal) goal.Goal {
	g := commandGoal(p)
	if c.given != nil {
		g.Operation, g.Steps = c.given.Operation(), c.given.Steps()
	}
	return g
}
