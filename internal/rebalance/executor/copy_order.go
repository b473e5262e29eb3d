package executor

import (
	"cmp"
	"slices"
	"strings"
)

// begin starts what is ready, as far as limits allow. As each broker takes only a few moves at a
// time, all of them are busy.
func (d *decision) begin() {
	var candidates []candidate
	for i := range d.steps {
		s := &d.steps[i]
		if s.phase != ready {
			continue
		}
		if len(s.adding) == 0 {
			d.tryReorder(s)
			continue
		}
		leader := d.brokers[s.current.Leader]
		if !d.hasPlace(s, leader) {
			continue
		}
		candidates = append(candidates, d.candidate(s, leader))
	}
	slices.SortFunc(candidates, firstToStart)
	for _, c := range candidates {
		d.tryCopy(c.step)
	}
}

// firstToStart compares two steps by which is started first. The brokers that have most to copy decide
// how long it all takes, so theirs goes first, large partitions before small ones.
func firstToStart(a, b candidate) int {
	return cmp.Or(cmp.Compare(b.most, a.most), cmp.Compare(b.sum, a.sum), cmp.Compare(b.step.Bytes, a.step.Bytes),
		strings.Compare(a.step.Topic, b.step.Topic), cmp.Compare(a.step.Partition, b.step.Partition))
}

// candidate is a step that can be started.
type candidate struct {
	step *step
	// most is what the busiest of its brokers has to copy, sum what all of them have.
	most, sum int64
}

func (d *decision) candidate(s *step, leader *broker) candidate {
	c := candidate{step: s, most: leader.out.total, sum: leader.out.total}
	for _, id := range s.adding {
		in := d.brokers[id].in.total
		c.most, c.sum = max(c.most, in), c.sum+in
	}
	return c
}

// tryReorder starts a step that copies nothing.
func (d *decision) tryReorder(s *step) {
	if d.reorders >= d.leaderMoves() || d.reloads(s) && !d.mayReload() {
		return
	}
	d.reorders++
	d.start(s)
}

// tryCopy starts a step that copies replicas, if its brokers have a place for it.
func (d *decision) tryCopy(s *step) {
	leader := d.brokers[s.current.Leader]
	if !d.hasPlace(s, leader) || !d.throttleKnown(s) || !d.hasListRoom(s) {
		return
	}
	size := max(s.Bytes, d.size(s))
	for _, id := range s.adding {
		b := d.brokers[id]
		if reason, why := b.room(b.destination(s.LogDirs[id]), size); reason != "" {
			s.wait(reason, "%s", why)
			return
		}
	}
	if d.reloads(s) && !d.mayReload() {
		return
	}
	for _, id := range s.adding {
		b := d.brokers[id]
		dir := b.destination(s.LogDirs[id])
		dir.coming += size
		b.in.add(size)
		leader.out.add(size)
		if dir.Path == s.LogDirs[id] {
			d.assignDir(s.key(), id, dir.Path)
		}
	}
	d.start(s)
}

// reloads reports whether a coordinator changes with the next list, as its leader goes.
func (d *decision) reloads(s *step) bool {
	return coordinates(s.Topic) && !slices.Contains(s.next, s.current.Leader)
}

func (d *decision) start(s *step) {
	if d.reassign[s.Topic] == nil {
		d.reassign[s.Topic] = map[int32][]int32{}
	}
	d.reassign[s.Topic][s.Partition] = s.next
	s.started = true
}
