package rebalance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"strings"
	"time"
	"unicode"

	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// planFile is the local file that stores a plan while the rebalance runs, so that an interrupted rebalance can be continued. It
// is written before the first change in Kafka, and deleted after the last change. The zero value stores nothing.
type planFile struct {
	path string
	// lockedFile is the open, locked file. It is nil until write is called.
	lockedFile *os.File
}

// fileNamePart makes a cluster ID safe for use in a file name. The ID comes from a broker, and a slash in it would otherwise put
// the file into another folder.
func fileNamePart(clusterID string) string {
	return strings.Map(func(r rune) rune {
		if r == '/' || r == '\\' || !unicode.IsPrint(r) {
			return '_'
		}
		return r
	}, clusterID)
}

// read returns the stored plan, or nil if the file is missing or empty. A plan for another cluster is an error.
func (f *planFile) read(clusterID string) (*proposal.Proposal, error) {
	data, err := readFile(f.path, proposal.ReadEncoded)
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(data) == 0 {
		return nil, nil
	}
	if err != nil {
		return nil, words.FileError("--plan=", f.path, err)
	}
	p, err := proposal.Decode(data)
	switch kind := proposal.KindOf(data); {
	case err == nil:
	case kind == proposal.UserPlanFile: // the output of --dry-run -o json, which belongs to --execute
		return nil, fmt.Errorf("--plan names the file in which a rebalance is stored while it runs; to run the plan in this file, "+
			"remove planning flags such as --remove-brokers and --topics, and replace --plan by %s", words.Command("--execute", f.path))
	case kind == proposal.StoredPlanFile: // the right kind of file, but it cannot be decoded
		return nil, words.FileError("--plan=", f.path, fmt.Errorf("%w; remove the file if it is not the plan of an interrupted rebalance", err))
	default:
		return nil, words.FileError("--plan=", f.path, errors.New(kind.Advice()))
	}
	if p.ClusterID != clusterID {
		return nil, fmt.Errorf("%s is the plan of another cluster, %s; give another file with --plan", words.Printable(f.path), words.Printable(p.ClusterID))
	}
	return p, nil
}

// write stores a plan. The first call locks the file, so that no other process executes the plan at the same time. The caller
// must call unlock, even after an error.
func (f *planFile) write(p proposal.Proposal, startTime time.Time) error {
	p.MadeAt = startTime // lets a resumed rebalance find the rollback file
	data, err := proposal.Encode(&p)
	if err != nil || f.path == "" {
		return err
	}
	if f.lockedFile == nil {
		if f.lockedFile, err = os.OpenFile(f.path, os.O_RDWR|os.O_CREATE, 0o600); err != nil {
			return f.explainWriteError(err)
		}
		if err := lock(f.lockedFile); err != nil {
			return fmt.Errorf("another `sluice rebalance` is using %s: %w", words.Printable(f.path), err)
		}
	}
	if _, err = f.lockedFile.WriteAt(data, 0); err == nil { // truncating first would lose the old plan if the disk is full
		err = errors.Join(f.lockedFile.Truncate(int64(len(data))), f.lockedFile.Sync())
	}
	if err != nil {
		return f.explainWriteError(err)
	}
	return nil
}

const writableFolderAdvice = "give --plan a file in a folder that you can write to"

func (f *planFile) explainWriteError(err error) error {
	return fmt.Errorf("%w; %s", words.FileError("cannot write the plan to ", f.path, err), writableFolderAdvice)
}

// unlock releases the lock on the plan file. If deleteFile is true, because the rebalance is over, it also deletes the file.
func (f *planFile) unlock(deleteFile bool) error {
	if f.lockedFile == nil {
		return nil
	}
	var err error
	if deleteFile {
		err = os.Remove(f.path)
	}
	return errors.Join(err, f.lockedFile.Close())
}

// matchesSavedPlan reports whether the flags of this command ask for the same rebalance as a saved plan, so that the command may
// continue that plan.
func (c *Command) matchesSavedPlan(saved *proposal.Proposal) bool {
	if c.userPlan != nil {
		// The file from --execute must have the same mode as the saved plan, and contain the target assignment of each saved
		// step.
		return c.userPlan.Covers(saved)
	}
	op := saved.Operation
	if c.ReadResources != nil && c.Options.Operation.DiskLimit == 0 {
		op.DiskLimit = 0 // it may have come from the Kafka
	}
	// The --traffic flag must match too, because a plan that balances only sizes does not balance traffic. Drains are exempt: if
	// replicas remain after the first plan, a drain saves a follow-up plan, which may lack traffic data despite --traffic.
	return c.Options.matchesOperation(op) && (c.Options.Traffic == (saved.Traffic != nil) || isDrain(saved.Operation))
}

// resume continues the saved plan of an interrupted rebalance or, with --stop, ends it. Without --stop, it returns an error
// unless the command has the same operation, or the same --execute file, as the saved plan.
func (c *Command) resume(ctx context.Context, file planFile, saved *proposal.Proposal) error {
	if !c.Options.Stop && !c.matchesSavedPlan(saved) {
		title := proposal.Title(saved.Operation)
		if saved.Traffic != nil {
			title += ", with --traffic"
		} else if c.Options.Traffic {
			title += ", without --traffic"
		}
		return fmt.Errorf("another rebalance was interrupted, and its plan is in %s: %s; "+
			"continue it with the same command as before, or end it with --stop", file.path, title)
	}
	verb, prepare := "Continuing", c.prepareToContinue
	if c.Options.Stop {
		verb, prepare = "Ending", c.keepRatesOfOtherMoves
		c.Console.Stream.setSuccessOutcome(outcomeStopped)
	}
	if err := prepare(ctx, saved); err != nil {
		return err
	}
	c.say("%s the rebalance that was planned at %s: %s.", verb, saved.MadeAt.Format(time.RFC3339), proposal.Title(saved.Operation))
	_ = c.Console.Stream.writePlan(saved, true /* resumed */) // a closed output pipe must not stop the rebalance
	c.rollback.startTime = saved.MadeAt
	return c.executeUntilGoalIsMet(ctx, file, saved, false /* isNewPlan */)
}

// prepareToContinue repeats the safety checks for a saved plan. After a clean stop, all throttles in Kafka belong to others, so
// they become the throttles to restore. A broker that does not answer keeps the rates that the plan has recorded.
func (c *Command) prepareToContinue(ctx context.Context, saved *proposal.Proposal) error {
	if err := cmp.Or(c.respectResources(ctx), c.refuseOtherMoves(ctx, saved.Steps)); err != nil {
		return err
	}
	if err := c.checkMinInSync(ctx, saved.Operation.Factors); err != nil {
		return fmt.Errorf("%w; --stop ends the interrupted rebalance", err)
	}
	if saved.CleanedUp {
		s, err := proposal.Observe(ctx, c.Kafka, proposal.ObserveOptions{Clock: c.Clock, WithoutThrottles: c.onlyChangesLeaders()})
		if err != nil {
			return err
		}
		for i := range s.Brokers {
			if b := &s.Brokers[i]; !b.Fenced && b.DiskReadError == "" {
				delete(saved.Throttles.Rates, b.ID)
			}
		}
		maps.Copy(s.Throttles.Rates, saved.Throttles.Rates)
		saved.Throttles, saved.CleanedUp = s.Throttles, false
	}
	c.warnAboutSleep(saved)
	return c.skipDeletedTopics(ctx)
}
