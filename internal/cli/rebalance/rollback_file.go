package rebalance

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// rollbackFile is the file with the replica assignment from before a rebalance, in the JSON format of
// kafka-reassign-partitions.sh. Passing it to --execute undoes the rebalance.
//
// It is in the same folder as the plan file, which stores the running plan, and its name contains the time at which the rebalance
// began. Every saved plan of the rebalance records that time, so a process that resumes the rebalance finds the same rollback
// file.
type rollbackFile struct {
	folder, clusterID string
	// began is the time in the file's name. It is zero until the first plan of the rebalance is saved or resumed.
	began time.Time
	// named is true once the user was told how to roll back with this file.
	named bool
}

func (f *rollbackFile) path() string {
	return filepath.Join(f.folder, "sluice-rollback-"+fileNamePart(f.clusterID)+"-"+f.began.UTC().Format("20060102T150405.000Z")+".json")
}

// add writes the assignments that undo a proposal, merged with those for earlier plans of the same rebalance. It reports whether
// it has created the file for a new rebalance.
func (f *rollbackFile) add(p *proposal.Proposal, s *proposal.Snapshot) (created bool, err error) {
	first := f.began.IsZero()
	var earlier []proposal.Target
	if first {
		f.began = p.MadeAt
	} else if earlier, err = f.read(); err != nil {
		return false, err
	}
	targets := p.Rollback(s, earlier)
	data, err := proposal.KafkaJSON(targets)
	switch {
	case err != nil, len(targets) == 0, reflect.DeepEqual(targets, earlier):
		return false, err
	case first:
		err = f.create(data)
	default:
		err = f.replace(data)
	}
	if err != nil {
		return false, fmt.Errorf("%w; %s", words.FileError("cannot write the rollback file ", f.path(), err), chooseFolder)
	}
	return first, nil
}

// read returns the assignments that the file already contains, or nil if the file does not exist.
func (f *rollbackFile) read() ([]proposal.Target, error) {
	given, err := readFile(f.path(), proposal.ReadGiven)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("%s rolls this rebalance back, but cannot be read: %w; repair or rename it, then run the same command again", words.Printable(f.path()), err)
	}
	return given.Targets, nil
}

// create writes a new rollback file. If another rebalance already has a file of that name, create advances f.began by a
// millisecond at a time until the name is free.
func (f *rollbackFile) create(data []byte) error {
	for {
		file, err := os.OpenFile(f.path(), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err == nil {
			return fill(file, data)
		}
		if !errors.Is(err, fs.ErrExist) {
			return err
		}
		f.began = f.began.Add(time.Millisecond)
	}
}

// replace overwrites the rollback file atomically, so that the old content survives if the process dies or the disk is full.
func (f *rollbackFile) replace(data []byte) error {
	file, err := os.CreateTemp(f.folder, ".sluice-rollback-")
	if err != nil {
		return err
	}
	if err := fill(file, data); err != nil {
		return err
	}
	return os.Rename(file.Name(), f.path())
}

// fill writes and closes a new file, and removes it if that fails.
func fill(file *os.File, data []byte) error {
	_, err := file.Write(data)
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return errors.Join(err, os.Remove(file.Name()))
	}
	return nil
}

// save first writes the rollback file for a proposal, and then stores the proposal in the plan file. With --stop, it leaves the
// rollback file unchanged, because no further replicas will be moved.
func (c *Command) save(file *planFile, p *proposal.Proposal) (err error) {
	created := false
	if !c.Options.Stop {
		if created, err = c.rollback.add(p, c.latest); err != nil {
			return err
		}
	}
	stored := *p
	stored.MadeAt = c.rollback.began
	if err := file.hold(&stored); err != nil {
		if created {
			return errors.Join(err, os.Remove(c.rollback.path()))
		}
		return err
	}
	if _, err := os.Stat(c.rollback.path()); err == nil && !c.rollback.named {
		c.rollback.named = true
		c.Console.Stream.noteRollback(c.rollback.path())
		c.say("To roll back afterwards, run:")
		// Print the suggested command without line wrapping, so that the user can copy it.
		fmt.Fprintf(c.Console.Err, "  %s\n", words.Command(slices.Concat(c.Options.Invocation, []string{"--execute", c.rollback.path()})...))
	}
	return nil
}
