package rebalance

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// PlanOffline shows the plan for a saved snapshot of a cluster.
func PlanOffline(s *proposal.Snapshot, opts Options, console Console) error {
	if opts.Traffic && !s.HasTraffic() {
		return errors.New("--traffic: the snapshot has no bytesIn or bytesOut; write one with --traffic --snapshot, or remove the flag")
	}
	given, err := readGiven(opts, console)
	if err != nil {
		return err
	}
	p, err := propose(s, opts, given, nil)
	if err != nil {
		return err
	}
	if given != nil && len(given.Shrinks(s)) > 0 {
		console.say("Partitions get fewer replicas. A snapshot does not have min.insync.replicas, so that is checked when the plan runs.")
	}
	console.Stream.noteSuccess(outcomePlanned)
	return errors.Join(show(p, opts, console), complete(p))
}

func (c *Command) observe(ctx context.Context) (*proposal.Snapshot, error) {
	s, err := proposal.Observe(ctx, c.Kafka, proposal.ObserveOptions{Clock: c.Clock})
	if err == nil {
		s.SetTraffic(c.measured)
	}
	if c.latest = s; err == nil && c.Options.Snapshot != "" {
		err = writeSnapshot(s, c.Options.Snapshot)
	}
	return s, err
}

func writeSnapshot(s *proposal.Snapshot, path string) (err error) {
	out, err := os.Create(path)
	if err != nil {
		return fmt.Errorf("write the snapshot: %w", err)
	}
	defer func() { err = errors.Join(err, out.Close()) }()
	buffered := bufio.NewWriter(out)
	return errors.Join(s.Write(buffered), buffered.Flush())
}
