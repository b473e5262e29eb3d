package rebalance

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/leadership"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// changeBound is how long a change of leaders may take.
const changeBound = 10 * time.Minute

// leaderChange is a run of the keeper.
type leaderChange struct {
	*proposal.Proposal
	// why begins its messages.
	why string
	// demoted are the brokers that the annotation had when it was planned.
	demoted map[int32]bool
}

func (c *leaderChange) balances() bool { return c.Operation.Mode == placement.Leaders }

// lock locks the cluster and observes it again, for the plan that will run: the executor would restore the throttles
// that another run had before. Reconcile unlocks it unless a change begins.
func (l *leaders) lock(ctx context.Context) (*proposal.Snapshot, error) {
	if err := l.runner.acquire(l.target(), leadersHolder(l.key())); err != nil {
		return nil, err
	}
	s, err := l.observe(ctx)
	if err == nil && slices.ContainsFunc(s.Partitions, func(p proposal.PartitionSnapshot) bool { return p.Reassigning() }) {
		return nil, fmt.Errorf("%w another program; wait for its reassignments, or cancel them", errBusy)
	}
	return s, err
}

// begin writes nothing to Kafka: the first turn comes after the ConfigMap is written.
func (l *leaders) begin(p *proposal.Proposal, why string) {
	m := l.attempts
	m.change, m.watch = &leaderChange{Proposal: p, why: why, demoted: l.demoted}, goal.Watch{}
	l.say(m.change, leadership.ChangingLeaders, why)
}

func (l *leaders) say(c *leaderChange, state leadership.State, message string) {
	if status := (leadership.Status{State: state, Message: message}); c.balances() {
		l.kept.Balance = status
	} else {
		l.kept.Demotion = status
	}
}

// holds reports whether a holder has locked its cluster.
func (r *runner) holds(holder string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.locked[holder] != ""
}

// interruption says why a change has to end now; empty if it need not.
func (l *leaders) interruption(c *leaderChange) string {
	switch other := l.opts.Locks.Waiting(l.target().id); {
	case !l.runner.holds(leadersHolder(l.key())):
		return "it has to be planned again"
	case other != "":
		return other + " goes first"
	case !maps.Equal(c.demoted, l.demoted), c.balances() && !l.kafka.KeepsBalanced():
		return "the annotations have changed"
	case c.balances() && l.unsettled != "":
		return l.unsettled
	}
	return cmp.Or(l.ignored, l.held)
}

func (l *leaders) turn(ctx context.Context) (time.Duration, error) {
	c := l.attempts.change
	if why := l.interruption(c); why != "" {
		l.attempts.change = nil
		l.say(c, leadership.Waiting, why)
		l.event(reasonRebalanceStopped, c.why+": stopped: "+why)
		return leadersInterval, nil // longer than busyRetry, so that the other one gets the lock
	}
	load := func() (*proposal.Proposal, error) { return c.Proposal, nil }
	progress, err := l.runner.turn(ctx, l.target(), leadersHolder(l.key()), load, executor.Settings{})
	if err != nil {
		return 0, err
	}
	if progress.State == executor.Running && l.opts.Clock.Since(c.MadeAt) < changeBound {
		if len(progress.Waits) > 0 {
			l.say(c, leadership.ChangingLeaders, c.why+": "+progress.Waits[0].Message)
		}
		return progress.Again, nil
	}
	verdict := l.runner.check(ctx, l.target(), goal.Of(c.Proposal))
	if progress.State == executor.Done && !l.attempts.watch.Final(verdict, l.opts.Clock.Now()) {
		return goal.Again, nil
	}
	l.attempts.change = nil
	return l.conclude(c, verdict, progress.Note), nil
}

// conclude reports the goal of a change that has nothing left to do, and returns when to look again.
func (l *leaders) conclude(c *leaderChange, v goal.Verdict, failure string) time.Duration {
	if v.Answer != goal.Met {
		message := c.why + ": " + cmp.Or(failure, v.Why) + leftOut(c.Proposal)
		l.say(c, leadership.Incomplete, message)
		l.eventOnce(reasonLeadersNotChanged, message)
		if failure != "" {
			return recheckInterval
		}
		return leadersInterval
	}
	if len(c.Steps) > 0 {
		l.attempts.reported.End(reasonLeadersNotChanged)
		l.event(reasonLeadersChanged, words.Join(append([]string{c.why + ": done"}, v.Warnings...), "; "))
	}
	l.reached(c.Operation)
	return staleRetry
}

// leftOut names the first partitions that a plan cannot change.
func leftOut(p *proposal.Proposal) (text string) {
	const named = 3
	for _, left := range p.LeftOut[:min(len(p.LeftOut), named)] {
		text += fmt.Sprintf("; %s-%d: %s", words.Printable(left.Topic), left.Partition, left.Why)
	}
	if more := len(p.LeftOut) - named; more > 0 {
		text += fmt.Sprintf("; and %d more", more)
	}
	return text
}
