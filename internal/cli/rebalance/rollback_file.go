package rebalance

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// rollbackFile is the file with the replica assignment from before a rebalance, in the JSON format of
// kafka-reassign-partitions.sh. Passing it to --execute undoes the rebalance.
//
// A rebalance may need several plans, and saves its current plan in another file, the plan file. The rollback file is in the same
// folder, and its name contains the start time of the rebalance. The plan file records that time too, so a process that resumes
// the rebalance finds the same rollback file.
type rollbackFile struct {
	folder, clusterID string
	// startTime is the time in the file's name. It is zero until the first plan of the rebalance is saved or resumed.
	startTime time.Time
	// shownToUser is true once the user was told how to roll back with this file.
	shownToUser bool
}

func (f *rollbackFile) prefix() string { return "sluice-rollback-" + fileNamePart(f.clusterID) + "-" }

func (f *rollbackFile) path() string {
	return filepath.Join(f.folder, f.prefix()+f.startTime.UTC().Format("20060102T150405.000Z")+".json")
}

// add writes the assignments that undo plan p, merged with the assignments that undo earlier plans of the same rebalance. created
// is true if p is the first plan, and add has created the file.
func (f *rollbackFile) add(p *proposal.Proposal, s *proposal.Snapshot) (created bool, err error) {
	isFirstPlan := f.startTime.IsZero()
	var earlierTargets []proposal.Target
	if isFirstPlan {
		f.startTime = p.MadeAt
	} else if earlierTargets, err = f.read(); err != nil {
		return false, err
	}
	targets := p.Rollback(s, earlierTargets)
	data, err := proposal.KafkaJSON(targets)
	switch {
	case err != nil, len(targets) == 0, reflect.DeepEqual(targets, earlierTargets):
		return false, err
	case isFirstPlan:
		err = f.create(data)
	default:
		err = replaceFile(f.path(), data)
	}
	if err != nil {
		return false, fmt.Errorf("%w; %s", words.FileError("cannot write the rollback file ", f.path(), err), writableFolderAdvice)
	}
	return isFirstPlan, nil
}

// read returns the assignments that the file already contains, or nil if the file does not exist.
func (f *rollbackFile) read() ([]proposal.Target, error) {
	content, err := readFile(f.path(), proposal.ReadUserPlan)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("the rollback file %s cannot be read: %w; repair or rename it, then run the same command again", words.Printable(f.path()), err)
	}
	return content.TargetAssignments, nil
}

// create writes a new rollback file. If another rebalance already has a file of that name, create advances f.startTime by a
// millisecond at a time until the name is free.
func (f *rollbackFile) create(data []byte) error {
	for {
		file, err := os.OpenFile(f.path(), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err == nil {
			return writeAndClose(file, data)
		}
		if !errors.Is(err, fs.ErrExist) {
			return err
		}
		f.startTime = f.startTime.Add(time.Millisecond)
	}
}

// replaceFile overwrites a file atomically, so that the old content survives if the process dies or the disk is full.
func replaceFile(path string, data []byte) error {
	file, err := os.CreateTemp(filepath.Dir(path), ".sluice-")
	if err != nil {
		return err
	}
	if err := writeAndClose(file, data); err != nil {
		return err
	}
	return os.Rename(file.Name(), path)
}

// writeAndClose writes and closes a new file, and removes it if that fails.
func writeAndClose(file *os.File, data []byte) error {
	_, err := file.Write(data)
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return errors.Join(err, os.Remove(file.Name()))
	}
	return nil
}

// saveRollbackAndPlan first writes the rollback file for plan p, and then stores p in the plan file. With --stop, it leaves the
// rollback file unchanged, because no further replicas will be moved.
func (c *Command) saveRollbackAndPlan(ctx context.Context, file *planFile, p *proposal.Proposal) (err error) {
	created := false
	if !c.Options.Stop {
		if created, err = c.rollback.add(p, c.latestSnapshot); err != nil {
			return err
		}
	}
	if err := file.write(*p, c.rollback.startTime); err != nil {
		if created {
			return errors.Join(err, os.Remove(c.rollback.path()))
		}
		return err
	}
	if _, err := os.Stat(c.rollback.path()); err == nil && !c.rollback.shownToUser {
		c.rollback.shownToUser = true
		c.Console.Stream.setRollbackFile(c.rollback.path())
		c.say("To roll back afterwards, run:")
		// Print the suggested commands without line wrapping, so that the user can copy them.
		factors, _ := c.factorsBelowMinISR(ctx, p) // after an error, the refusal of the rollback names the config
		for _, topic := range slices.Sorted(maps.Keys(factors)) {
			fmt.Fprintf(c.Console.Err, "  %s\n", c.Options.Connection.KafkaTool("kafka-configs.sh", "--alter", "--topic="+topic, "--add-config", fmt.Sprint("min.insync.replicas=", factors[topic])))
		}
		fmt.Fprintf(c.Console.Err, "  %s\n", c.Options.Connection.Sluice("rebalance", "--execute", c.rollback.path()))
	}
	return nil
}

// skipDeletedTopics leaves the deleted topics out of a rollback, and warns about them. A topic that has lost partitions was
// deleted too, and then created again. A rollback file is recognized by its name, because Kafka's format has no place for a mark.
// In any other file, an unknown topic may be a typo, and is refused.
func (c *Command) skipDeletedTopics(ctx context.Context) error {
	if c.userPlan == nil || !strings.HasPrefix(filepath.Base(c.Options.Execute), c.rollback.prefix()) {
		return nil
	}
	partitions, err := c.Kafka.Partitions(ctx)
	if err != nil {
		return err
	}
	missing := map[string]bool{}
	for _, t := range c.userPlan.TargetAssignments {
		if !c.userPlan.SkippedTopics[t.Topic] && observed.FindPartition(partitions, observed.TopicPartition{Topic: t.Topic, Partition: t.Partition}) == nil {
			missing[t.Topic] = true
		}
	}
	hidden, err := c.Kafka.HiddenTopics(ctx, slices.Sorted(maps.Keys(missing)))
	maps.DeleteFunc(missing, func(topic string, _ bool) bool { return slices.Contains(hidden, topic) })
	if err == nil && len(missing) > 0 {
		maps.Copy(c.userPlan.SkippedTopics, missing)
		c.warn([]string{"the rollback skips what was deleted or re-created since the rebalance: " + words.NounWithNames("topic", slices.Sorted(maps.Keys(missing)), words.DefaultListLimit)})
	}
	return err
}
