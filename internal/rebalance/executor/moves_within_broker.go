package executor

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// movePlaces starts moves between the log directories of brokers, the largest first, and
// cancels those that would fill a disk, or all to stop.
func (d *decision) movePlaces() {
	for _, p := range d.allPlaces() {
		switch {
		case p.arrived >= 0:
			p.step.unsettled = true
			if d.settings.Stop || p.to.tooFull(d.rate) {
				d.cancelPlace(p)
			}
		case !d.settings.Stop && !d.backsOff(p.step.key()) && d.takesWithin(&p.broker.within, p.left):
			if reason, why := p.broker.room(p.to, p.left); reason != "" {
				p.step.say(reason, "%s", why)
				continue
			}
			if !d.now.rates[p.broker.ID].Known() {
				continue // it could not be throttled
			}
			p.broker.within.add(p.left)
			p.to.coming += p.left
			p.step.unsettled, p.changed = true, true
			d.assignDir(p.step.key(), p.broker.ID, p.to.Path)
		}
	}
}

// cancelPlace names the present log directory. Kafka refuses that for one that is cordoned
// (ReplicaManager.alterReplicaLogDirs), as those are that are being emptied. Then only the rate can save a
// disk.
func (d *decision) cancelPlace(p *place) {
	if !p.from.Cordoned && !d.backsOff(p.step.key()) {
		p.changed = true
		d.free(p.broker, p.to, p.arrived, p.left)
		d.assignDir(p.step.key(), p.broker.ID, p.from.Path)
		return
	}
	switch {
	case p.to.tooFull(d.rate):
		p.broker.within.paused = true
		p.step.say(DiskFull, "its move to %s of broker %d is paused, because the disk would become too full, and cannot be cancelled; make room there, or uncordon %s", p.to.Path, p.broker.ID, p.from.Path)
	case p.from.Cordoned:
		p.step.say(Cordoned, "its move out of %s of broker %d cannot be cancelled, because the directory is cordoned; it will complete", p.from.Path, p.broker.ID)
	}
}

// place is a replica that belongs into another log directory of its broker.
type place struct {
	step     *step
	broker   *broker
	from, to *dir
	// arrived are the bytes of the copy in flight; -1 without one.
	arrived, left int64
	// lag is by how many records it is behind.
	lag int64
	// changed places begin or are cancelled with this turn.
	changed bool
}

// misplaced reports whether replicas that stay on their broker are not in the log
// directory that the step names, and what is known of that.
func (d *decision) misplaced(s *step) bool {
	possible := true
	for _, id := range slices.Sorted(maps.Keys(s.LogDirs)) {
		// A new replica is where Kafka created it: moving it once more would gain little.
		if d.brokers[id] != nil && slices.Contains(s.From, id) && slices.Contains(s.To, id) {
			possible = d.findPlace(s, d.brokers[id]) && possible
		}
	}
	if possible && len(s.places) > 0 {
		s.phase = placing
		possible = !d.heldBack(s, s.key())
	}
	if !possible {
		// A copy that has begun is followed to its end, whatever becomes of the rest.
		if s.places = slices.DeleteFunc(s.places, func(p place) bool { return p.arrived < 0 }); len(s.places) > 0 {
			s.phase = placing
		}
	}
	return !possible || len(s.places) > 0
}

// findPlace finds out whether the replica on a broker has to move to another log
// directory; false where it cannot.
func (d *decision) findPlace(s *step, b *broker) bool {
	path := s.LogDirs[b.ID]
	replica, at := b.held(s.key(), false)
	if at < 0 {
		s.unsettled = !b.Fenced
		s.wait(DiskUnknown, "broker %d does not show in which log directory its replica is", b.ID)
		return false
	}
	if b.dirs[at].Path == path {
		return true
	}
	to := slices.IndexFunc(b.dirs, func(d dir) bool { return d.Path == path && !d.Offline })
	future, in := b.held(s.key(), true)
	// A cordon does not end a copy.
	if to < 0 || b.dirs[to].Cordoned && in != to {
		s.skip("log directory %s of broker %d is offline or cordoned", path, b.ID)
		return false
	}
	p := place{step: s, broker: b, from: &b.dirs[at], to: &b.dirs[to], arrived: -1, left: replica.Bytes}
	if in == to {
		p.arrived, p.left, p.lag = future.Bytes, max(0, replica.Bytes-future.Bytes), future.Lag
	} else if in >= 0 {
		s.wait(OtherReassignment, "another tool moves the replica on broker %d to log directory %s", b.ID, b.dirs[in].Path)
		return false
	}
	s.places = append(s.places, p)
	return true
}

// askAfter is when the brokers have to be asked again: moves within them show nowhere else.
func (d *decision) askAfter() time.Duration {
	if d.askAgain {
		return 0
	}
	after := brokersEvery
	for i := range d.steps {
		for _, p := range d.steps[i].places {
			switch {
			case p.changed:
				return 0
			case p.arrived >= 0:
				after = min(after, d.copyTime(p.left))
			}
		}
	}
	return after
}

// allPlaces are those of all steps, the newest and largest first. It counts them for their brokers: the
// throttle counts all that is copied, also what is written meanwhile (ReplicaAlterLogDirsThread).
func (d *decision) allPlaces() (places []*place) {
	for i := range d.steps {
		if d.steps[i].phase != placing {
			continue
		}
		for j := range d.steps[i].places {
			p := &d.steps[i].places[j]
			places = append(places, p)
			p.broker.within.total += p.left
			if p.arrived >= 0 {
				p.broker.within.add(p.left)
				p.broker.within.written += d.written(p.step.current, p.broker.ID)
				p.to.coming += p.left
			}
		}
	}
	slices.SortStableFunc(places, func(a, b *place) int {
		return cmp.Or(cmp.Compare(a.arrived, b.arrived), cmp.Compare(b.left, a.left), strings.Compare(a.step.Topic, b.step.Topic))
	})
	return places
}

// assignDir tells a broker where a replica goes. It forgets that at a restart as long as
// the replica does not exist, so this is repeated until it does.
func (d *decision) assignDir(of observed.TopicPartition, broker int32, path string) {
	if d.dirs[broker] == nil {
		d.dirs[broker] = map[observed.TopicPartition]string{}
	}
	d.dirs[broker][of] = path
}

// repeatDirs tells brokers again which log directory a replica in flight goes to that they
// do not hold yet: they forget it when they restart.
func (d *decision) repeatDirs() {
	for i := range d.steps {
		s := &d.steps[i]
		for _, c := range s.copies {
			path := s.LogDirs[c.broker.ID]
			if path == "" || c.broker.Fenced || c.broker.unread != nil || c.dir == nil || c.dir.Path != path || d.history.begunAfter(s.key(), d.now.dirsAt) {
				continue
			}
			if _, at := c.broker.held(s.key(), false); at < 0 {
				d.assignDir(s.key(), c.broker.ID, path)
			}
		}
	}
}
