package placement

import (
	"fmt"
	"slices"
)

// noDir stands for the log directory of a replica on a broker that has only one, or
// where it is not known.
const noDir = -1

// logDir is one of several log directories of a broker, as it will be.
type logDir struct {
	LogDir
	limit, bytes int64
	replicas     int64
	// leaving directories are being emptied.
	leaving bool
	// What replicas get is shared out by room, and counts from here on.
	room  float64
	start struct{ bytes, replicas int64 }
}

// closed is why a log directory can get no replicas; empty if it can.
func (d *logDir) closed() string {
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

// used is how full the disk is of all that is on it.
func (d *logDir) used() float64 { return float64(d.bytes+d.Other) / float64(d.Capacity) }

func (d *logDir) add(bytes, replicas int64) {
	d.bytes += bytes
	d.replicas += replicas
}

// addLogDirs takes over those of a broker that has several.
func (p *planner) addLogDirs(b *broker) error {
	if len(b.LogDirs) < 2 {
		return nil
	}
	p.severalDirs = true
	b.dirs = make([]logDir, len(b.LogDirs))
	for i, d := range b.LogDirs {
		if slices.ContainsFunc(b.LogDirs[:i], func(other LogDir) bool { return other.Path == d.Path }) {
			return fmt.Errorf("log directory %s of broker %d is given twice", d.Path, b.ID)
		}
		b.dirs[i] = logDir{
			LogDir: d, room: float64(d.Capacity),
			leaving: slices.Contains(p.op.Disks[b.ID], d.Path),
		}
	}
	return nil
}

// dirOf is the log directory of a replica as it is in Kafka.
func (p *planner) dirOf(in *Partition, replica int, b int32) int32 {
	if len(in.LogDirs) == 0 {
		return noDir
	}
	path := in.LogDirs[replica]
	return int32(slices.IndexFunc(p.brokers[b].dirs, func(d logDir) bool { return d.Path == path }))
}

// formerDir is where a broker has its replica of the partition in Kafka, if it has one.
func (p *planner) formerDir(part *partition, b int32) (dir int32, was bool) {
	i := slices.Index(part.in.Replicas, p.brokers[b].ID)
	if i < 0 {
		return noDir, false
	}
	return p.dirOf(part.in, i, b), true
}

// dirFor is the log directory that a replica gets on a broker, which has room for it: one
// that returns goes where it was, if it can.
func (p *planner) dirFor(part *partition, to int32) (dir int32, fits bool) {
	b := &p.brokers[to]
	if i := slices.Index(part.home, to); i >= 0 {
		d := part.homeDirs()[i]
		if fits := d == noDir || b.dirs[d].bytes+part.bytes <= b.dirs[d].limit; fits || !b.target {
			return d, fits
		}
	}
	if d, was := p.formerDir(part, to); was && (d == noDir || !b.target) {
		return d, d == noDir || b.dirs[d].bytes+part.bytes <= b.dirs[d].limit
	}
	d := p.bestDir(b.dirs, part.bytes)
	return d, d != noDir
}

// bestDir is the one that stays the most even with the others, by bytes and, for what it
// counts between brokers, by replicas.
func (p *planner) bestDir(dirs []logDir, bytes int64) int32 {
	best := int32(noDir)
	least := infinite
	size := float64(bytes)
	usual := p.meanBytes / p.meanReplicas
	for i := range dirs {
		d := &dirs[i]
		if d.closed() != "" || d.bytes+bytes > d.limit {
			continue
		}
		got := float64(d.bytes - d.start.bytes)
		count := float64(d.replicas - d.start.replicas)
		if cost := (size*(2*got+size) + p.evenReplicas*usual*usual*(2*count+1)) / d.room; cost < least {
			best = int32(i)
			least = cost
		}
	}
	return best
}

// moveDir takes a replica out of its log directory, and puts it into one of the broker
// that it goes to.
func (p *planner) moveDir(part *partition, replica int, to int32) {
	dirs := part.dirs()
	if d := dirs[replica]; d != noDir {
		p.brokers[part.now[replica]].dirs[d].add(-part.bytes, -1)
	}
	d, _ := p.dirFor(part, to)
	dirs[replica] = d
	if d != noDir {
		p.brokers[to].dirs[d].add(part.bytes, 1)
	}
}

// arrange chooses the log directories of added replicas once more, now that all of them
// are known.
func (p *planner) arrange() (changed bool) {
	if !p.severalDirs {
		return false
	}
	for range maxSweeps {
		again := false
		for i := range p.parts {
			part := &p.parts[i]
			for j, d := range part.dirs() {
				again = d != noDir && p.rearrange(part, j) || again
			}
		}
		if !again {
			break
		}
		changed = true
	}
	return changed
}

// rearrange moves a replica to the best log directory of its broker: the one where it is
// in Kafka, if it is.
func (p *planner) rearrange(part *partition, replica int) bool {
	b := part.now[replica]
	old := part.dirs()[replica]
	dirs := p.brokers[b].dirs
	best := old
	dirs[old].add(-part.bytes, -1)
	if d, was := p.formerDir(part, b); !was {
		best = p.bestDir(dirs, part.bytes)
	} else if d != noDir && dirs[d].bytes+part.bytes <= dirs[d].limit {
		best = d
	}
	if best == noDir {
		best = old
	}
	dirs[best].add(part.bytes, 1)
	part.dirs()[replica] = best
	return best != old
}

// newDirs are the log directories to which replicas of a partition will move, by broker.
func (p *planner) newDirs(part *partition) map[int32]string {
	var out map[int32]string
	for i, d := range part.dirs() {
		b := &p.brokers[part.now[i]]
		if d == noDir {
			continue
		}
		if at, was := p.formerDir(part, part.now[i]); was && at == d {
			continue
		}
		if out == nil {
			out = map[int32]string{}
		}
		out[b.ID] = b.dirs[d].Path
	}
	return out
}
