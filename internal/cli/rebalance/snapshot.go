package rebalance

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// PlanOffline implements --from-snapshot. It reads a snapshot of a cluster from the file at path, and shows the plan for it
// without connecting to Kafka.
func PlanOffline(path string, opts Options, console Console) error {
	s, err := readFile(path, proposal.ReadSnapshot)
	if err != nil {
		return words.FileError("--from-snapshot=", path, err)
	}
	if !s.HasPartitionCount {
		note := fmt.Sprintf(`%s has no "partitionCount", like the snapshots of Sluice 0.2.0 and older, so Sluice cannot tell whether it was cut short. It has %s`,
			path, words.Count(len(s.Partitions), "partition"))
		console.Stream.addWarning(note)
		console.say("Note: %s.", note)
	}
	if opts.Traffic && !s.HasTraffic() {
		return errors.New("--traffic: the snapshot has no bytesIn or bytesOut; write one with --traffic --snapshot, or remove the flag")
	}
	userPlan, err := readUserPlan(opts, console)
	if err != nil {
		return err
	}
	p, err := makeProposal(s, opts, userPlan, nil)
	if err != nil {
		return err
	}
	if userPlan != nil && len(userPlan.TopicsLosingReplicas(s)) > 0 {
		console.say("The plan lowers the replication factor of some partitions. A snapshot does not have min.insync.replicas, which is therefore checked only when the plan runs.")
	}
	if opts.ReplicationFactor > 0 {
		console.say("A snapshot does not have min.insync.replicas, which is therefore checked only when the plan runs.")
	}
	console.Stream.setSuccessOutcome(outcomePlanned)
	return errors.Join(printPlan(p, opts, console), checkPlanIsComplete(p))
}

// observe takes a snapshot of the live cluster, adds any measured traffic, and keeps the snapshot in c.latestSnapshot. With
// --snapshot, it also writes the snapshot to that file.
func (c *Command) observe(ctx context.Context) (*proposal.Snapshot, error) {
	s, err := proposal.Observe(ctx, c.Kafka, proposal.ObserveOptions{
		Clock: c.Clock, Excluded: c.limits.closed, Demoted: c.limits.demoted, WithoutThrottles: c.onlyChangesLeaders() && c.Options.Snapshot == "",
	})
	if err == nil {
		s.SetTraffic(c.measuredTraffic)
	}
	if c.latestSnapshot = s; err == nil && c.Options.Snapshot != "" {
		err = writeSnapshot(s, c.Options.Snapshot)
	}
	return s, err
}

func writeSnapshot(s *proposal.Snapshot, path string) error {
	out, err := os.Create(path)
	if err != nil {
		return words.FileError("--snapshot=", path, err)
	}
	buffered := bufio.NewWriter(out)
	if err := cmp.Or(s.Write(buffered), buffered.Flush(), out.Close()); err != nil {
		return words.FileError("--snapshot=", path, err)
	}
	return nil
}
