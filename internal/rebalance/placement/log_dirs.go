package placement

import (
	"fmt"
	"slices"
)

// This file chooses the log directory of each replica on brokers with several log directories (JBOD). Directories and brokers
// are indexes into the planner's slices, and the argument replica is a position in a partition's assignment.
//
// A partition has three assignments. part.current is the one in Kafka, and part.target is the one planned so far. Planning
// runs in rounds, and part.baseline is the assignment at the start of the current round.

// noDir takes the place of the index of a replica's log directory if the broker has only one directory, or if the replica's
// directory is unknown.
const noDir = -1

// logDir is the planned state of a log directory on a broker that has several.
type logDir struct {
	LogDir
	// bytes is the size of the replicas that are planned for the directory, and byteLimit is the most that the disk limit
	// allows.
	byteLimit, bytes int64
	replicas         int64
	// leaving directories are being emptied.
	leaving bool
	// weight is the proportion in which the directory gets new replicas, relative to the broker's other directories.
	weight float64
	// initial is what the directory held before planning. It is set only in the mode RemoveDisks. bestDir subtracts it, so
	// that the moved replicas are spread evenly regardless of what the directories held before.
	initial struct{ bytes, replicas int64 }
}

// unavailableReason explains why a log directory cannot get replicas. It returns "" if it can.
func (d *logDir) unavailableReason() string {
	switch {
	case d.leaving:
		return "being emptied too"
	case d.Offline:
		return "offline"
	case d.Cordoned:
		return "cordoned"
	case d.Capacity <= 0:
		return "of unknown disk size"
	}
	return ""
}

// diskUsage returns the fraction of the disk that is used, including data other than replicas (d.Other).
func (d *logDir) diskUsage() float64 { return float64(d.bytes+d.Other) / float64(d.Capacity) }

func (d *logDir) add(bytes, replicas int64) {
	d.bytes += bytes
	d.replicas += replicas
}

// addLogDirs sets up the log directories of a broker that has several.
func (p *planner) addLogDirs(b *broker) error {
	if len(b.LogDirs) < 2 {
		return nil
	}
	p.hasJBOD = true
	b.dirs = make([]logDir, len(b.LogDirs))
	for i, d := range b.LogDirs {
		if slices.ContainsFunc(b.LogDirs[:i], func(other LogDir) bool { return other.Path == d.Path }) {
			return fmt.Errorf("log directory %s of broker %d is given twice", d.Path, b.ID)
		}
		b.dirs[i] = logDir{
			LogDir: d, weight: float64(d.Capacity),
			leaving: slices.Contains(p.op.Disks[b.ID], d.Path),
		}
	}
	return nil
}

// dirIndexInKafka returns the index of the log directory that a replica currently has in Kafka.
func (p *planner) dirIndexInKafka(in *Partition, replica int, b int32) int32 {
	if len(in.LogDirs) == 0 {
		return noDir
	}
	path := in.LogDirs[replica]
	return int32(slices.IndexFunc(p.brokers[b].dirs, func(d logDir) bool { return d.Path == path }))
}

// currentDir returns the log directory in which a broker currently has the partition, and whether the broker is a
// current replica.
func (p *planner) currentDir(part *partition, b int32) (dir int32, isCurrent bool) {
	i := slices.Index(part.current.Replicas, p.brokers[b].ID)
	if i < 0 {
		return noDir, false
	}
	return p.dirIndexInKafka(part.current, i, b), true
}

// chooseDir chooses the log directory for a replica on its destination broker, and reports whether the replica fits. A
// replica that returns to a broker that it had left goes back to its previous directory if possible.
func (p *planner) chooseDir(part *partition, to int32) (dir int32, fits bool) {
	b := &p.brokers[to]
	if i := slices.Index(part.baseline, to); i >= 0 {
		d := part.baselineDirs()[i]
		if fits := d == noDir || b.dirs[d].bytes+part.bytes <= b.dirs[d].byteLimit; fits || !b.mayReceiveReplicas {
			return d, fits
		}
	}
	if d, isCurrent := p.currentDir(part, to); isCurrent && (d == noDir || !b.mayReceiveReplicas) {
		return d, d == noDir || b.dirs[d].bytes+part.bytes <= b.dirs[d].byteLimit
	}
	d := p.bestDir(b.dirs, part.bytes)
	return d, d != noDir
}

// bestDir returns the log directory in which a new replica keeps the directories most balanced, or noDir if it fits in
// none. Both bytes and replica counts matter, with the same weights as when the planner balances brokers.
func (p *planner) bestDir(dirs []logDir, bytes int64) int32 {
	best := int32(noDir)
	lowestCost := infinite
	size := float64(bytes)
	meanSize := p.meanBytes / p.meanReplicas
	for i := range dirs {
		d := &dirs[i]
		if d.unavailableReason() != "" || d.bytes+bytes > d.byteLimit {
			continue
		}
		dirBytes := float64(d.bytes - d.initial.bytes)
		count := float64(d.replicas - d.initial.replicas)
		// The cost is the increase in dirBytes² and count², so the emptier directory wins. meanSize converts count to bytes.
		if cost := (size*(2*dirBytes+size) + p.replicaWeight*meanSize*meanSize*(2*count+1)) / d.weight; cost < lowestCost {
			best = int32(i)
			lowestCost = cost
		}
	}
	return best
}

// moveToDirOnBroker updates the log directories for a replica that moves to another broker: it takes the replica out of its
// directory, and puts it into a directory of the new broker.
func (p *planner) moveToDirOnBroker(part *partition, replica int, to int32) {
	dirs := part.targetDirs()
	if d := dirs[replica]; d != noDir {
		p.brokers[part.target[replica]].dirs[d].add(-part.bytes, -1)
	}
	d, _ := p.chooseDir(part, to)
	dirs[replica] = d
	if d != noDir {
		p.brokers[to].dirs[d].add(part.bytes, 1)
	}
}

// rechooseLogDirs chooses the log directories of the new replicas again. The first choice was made one replica at a time,
// without knowing which other replicas the broker would get. It reports whether any directory changed.
func (p *planner) rechooseLogDirs() (changed bool) {
	if !p.hasJBOD {
		return false
	}
	for range maxSweeps {
		changedInPass := false
		for i := range p.partitions {
			part := &p.partitions[i]
			for j, d := range part.targetDirs() {
				changedInPass = d != noDir && p.rechooseLogDir(part, j) || changedInPass
			}
		}
		if !changedInPass {
			break
		}
		changed = true
	}
	return changed
}

// rechooseLogDir chooses the log directory of one replica again, and reports whether it changed. A replica that the broker
// already has in Kafka returns to the directory that it has there, if it fits.
func (p *planner) rechooseLogDir(part *partition, replica int) bool {
	b := part.target[replica]
	oldDir := part.targetDirs()[replica]
	dirs := p.brokers[b].dirs
	best := oldDir
	dirs[oldDir].add(-part.bytes, -1)
	if d, isCurrent := p.currentDir(part, b); !isCurrent {
		best = p.bestDir(dirs, part.bytes)
	} else if d != noDir && dirs[d].bytes+part.bytes <= dirs[d].byteLimit {
		best = d
	}
	if best == noDir {
		best = oldDir
	}
	dirs[best].add(part.bytes, 1)
	part.targetDirs()[replica] = best
	return best != oldDir
}

// changedDirs returns the log directories that replicas of a partition move to, by broker ID.
func (p *planner) changedDirs(part *partition) map[int32]string {
	var out map[int32]string
	for i, d := range part.targetDirs() {
		b := &p.brokers[part.target[i]]
		if d == noDir {
			continue
		}
		if currentDir, isCurrent := p.currentDir(part, part.target[i]); isCurrent && currentDir == d {
			continue
		}
		if out == nil {
			out = map[int32]string{}
		}
		out[b.ID] = b.dirs[d].Path
	}
	return out
}
