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

// readGiven reads the file of --execute; nil without one. It is only ever read.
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

// readFile opens a file for one of the readers of the package proposal, which check it and bound its size.
func readFile[T any](path string, read func(io.Reader) (T, error)) (content T, err error) {
	file, err := os.Open(path)
	if err != nil {
		return content, err
	}
	defer func() { _ = file.Close() }() // opened for reading
	return read(file)
}

func sameFile(a, b string) bool {
	first, errA := os.Stat(a)
	second, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(first, second)
}

// propose returns what is left of the given plan, or else makes one.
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

// operation is what the command pursues.
func (c *Command) operation() placement.Operation {
	if c.given != nil {
		return c.given.Operation()
	}
	return c.Options.Operation
}

func (c *Command) propose(ctx context.Context, s *proposal.Snapshot) (*proposal.Proposal, error) {
	// These topics may lose replicas.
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

// commandGoal is the goal of a proposal. People also empty a broker to repair the replicas of its failed log directory,
// so that directory must not keep the command from succeeding.
func commandGoal(p *proposal.Proposal) goal.Goal {
	g := goal.Of(p)
	g.AllowsOfflineDirs = true
	return g
}

// goalOf a given plan is all of its file, also what was done before this proposal.
func (c *Command) goalOf(p *proposal.Proposal) goal.Goal {
	g := commandGoal(p)
	if c.given != nil {
		g.Operation, g.Steps = c.given.Operation(), c.given.Steps()
	}
	return g
}
