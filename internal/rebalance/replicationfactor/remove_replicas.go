package replicationfactor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// longestHold is the longest time between two checks of a removal that is held back.
const longestHold = time.Minute

// removal is the part of a request that only deletes replicas. It is neither stored nor given to the executor:
// each list is chosen again and sent in the same turn, so none outlasts a revert or the death of a broker.
type removal struct {
	// due is the time of the next check, and waits says what the last one found.
	due   time.Time
	waits string
	// sent are the partitions that Kafka has changed. An older reading must not change them again.
	sent map[int32]bool
	// doubted are the partitions that look like the end of a move.
	doubted map[int32]sighting
}

// sighting is since when all readings have shown the same replicas.
type sighting struct {
	replicas []int32
	since    time.Time
}

func newRemoval() *removal { return &removal{sent: map[int32]bool{}, doubted: map[int32]sighting{}} }

// hold says why a step must not be sent now; empty if it can be.
func (r *removal) hold(l *secondLook, s *proposal.Step, now time.Time) string {
	seen := r.doubted[s.Partition]
	delete(r.doubted, s.Partition)
	if why := l.objection(s); why != "" || !l.mayBeMoveEnding(s) {
		return why
	}
	if !slices.Equal(seen.replicas, s.From) {
		seen = sighting{replicas: s.From, since: now}
	}
	if now.Sub(seen.since) >= settle {
		return ""
	}
	r.doubted[s.Partition] = seen
	return fmt.Sprintf("a replica is out of sync, as when a reassignment has just ended; this continues when Kafka has shown the same replicas for %s", settle)
}

func onlyRemoves(s proposal.Step) bool { return len(brokerids.Without(s.To, s.From)) == 0 }

// round is one check of the removals that are due.
type round struct {
	requests map[string]*request
	lists    map[string]map[int32][]int32
	// held are the partitions that are checked again, and left those that the request gives up, by topic.
	held, left map[string][]reason
}

// removeReplicas makes a round of the removals that are due. The caller holds the lock. An error only
// concerns their topics: copies have to go on.
func (e *Engine) removeReplicas(ctx context.Context) {
	o := &round{requests: e.dueRemovals(), lists: map[string]map[int32][]int32{}, held: map[string][]reason{}, left: map[string][]reason{}}
	if len(o.requests) == 0 {
		return
	}
	err := e.chooseRemovals(ctx, o)
	if err == nil {
		err = e.sendRemovals(ctx, o)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	now := e.opts.Clock.Now()
	for name, r := range o.requests {
		waits := sentence(o.held[name])
		if err != nil {
			waits = willBeRepeated(err)
		}
		switch {
		case r.removal == nil:
		case waits != "":
			r.removal.waits, r.removal.due = waits, now.Add(min(max(now.Sub(r.since), time.Second), longestHold))
		default:
			r.endRemoval(sentence(o.left[name]), now)
		}
	}
}

func (e *Engine) dueRemovals() map[string]*request {
	e.mu.Lock()
	defer e.mu.Unlock()
	now, due := e.opts.Clock.Now(), map[string]*request{}
	for name, r := range e.requests {
		if r.open(now) && r.removal != nil && !now.Before(r.removal.due) {
			due[name] = r
		}
	}
	return due
}

// chooseRemovals plans, and checks again what would stay.
func (e *Engine) chooseRemovals(ctx context.Context, o *round) error {
	partitions, err := e.kafka.Partitions(ctx)
	if err != nil {
		return err
	}
	v, err := e.observe(ctx, someTopics{e.kafka, partitions})
	if err != nil {
		return err
	}
	if e.choose(v.ClusterID, v.limits) {
		return errDelegated
	}
	factors := map[string]int16{}
	for name, r := range o.requests {
		factors[name] = r.factor
	}
	made := planFactors(ctx, only(v.Snapshot, slices.Sorted(maps.Keys(factors))), factors, v.limits.DiskLimit)
	look, err := e.lookAgain(ctx, v.Snapshot)
	if err != nil {
		return err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	// What was withdrawn, replaced or completed while Kafka was being asked is not sent.
	maps.DeleteFunc(o.requests, func(name string, r *request) bool { return e.requests[name] != r || r.removal == nil })
	o.decide(made, look, look.otherMover(e.run), e.opts.Clock.Now())
	return nil
}

func (o *round) decide(made factorsPlan, look *secondLook, otherMover string, now time.Time) {
	for _, l := range made.left {
		o.left[l.Topic] = addReason(o.left[l.Topic], l.Partition, l.Why)
	}
	for name, err := range made.failed {
		if r := o.requests[name]; r != nil {
			r.end(err.Error(), now)
		}
	}
	for i := range made.steps {
		s := &made.steps[i]
		r := o.requests[s.Topic]
		if r == nil || r.topicID != s.TopicID || !onlyRemoves(*s) || r.removal.sent[s.Partition] {
			continue
		}
		if why := cmp.Or(otherMover, r.removal.hold(look, s, now)); why != "" {
			o.held[s.Topic] = addReason(o.held[s.Topic], s.Partition, why)
			continue
		}
		if o.lists[s.Topic] == nil {
			o.lists[s.Topic] = map[int32][]int32{}
		}
		o.lists[s.Topic][s.Partition] = s.To
	}
}

// sendRemovals sends all lists with one call.
func (e *Engine) sendRemovals(ctx context.Context, o *round) error {
	if len(o.lists) == 0 {
		return nil
	}
	answers, err := e.kafka.Reassign(ctx, o.lists)
	if err != nil {
		return err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for topic, lists := range o.lists {
		for _, id := range slices.Sorted(maps.Keys(lists)) {
			switch err, answered := answers[topic][id]; {
			case !answered:
				o.left[topic] = addReason(o.left[topic], id, "Kafka did not answer for it")
			case err != nil:
				o.left[topic] = addReason(o.left[topic], id, err.Error())
			case o.requests[topic].removal != nil:
				o.requests[topic].removal.sent[id] = true
			}
		}
	}
	return nil
}
