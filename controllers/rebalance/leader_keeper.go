package rebalance

import (
	"cmp"
	"context"
	"errors"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/kube/perobject"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/leadership"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// A cluster is observed every leadersInterval, and more seldom by intervalPerPartition for each partition.
const (
	leadersInterval      = 20 * time.Second
	intervalPerPartition = time.Millisecond
)

// leaderKeeper changes the leaders of Kafkas that ask to be kept balanced or that demote brokers, whoever runs them.
//
// Its runs copy nothing and set no throttles, so they are not stored: one may be dropped at any time, and is planned
// again. What it does is in the ConfigMap <kafka>-sluice-leaders.
type leaderKeeper struct {
	opts     Options
	gatherer gatherer
	store    store
	// own and strimzi are for the clusters that Sluice and Strimzi run.
	own, strimzi *runner
	recorder     events.Recorder
	allAttempts  perobject.Store[leaderAttempts]
}

// leaderAttempts are what is remembered of a Kafka. If they are lost, an imbalance is timed from the start.
type leaderAttempts struct {
	imbalances leadership.Watch
	// change is nil unless leaders are changing.
	change *leaderChange
	watch  goal.Watch
	// advice is from when leaders last could not help. Before that, advisedAt is when this process first read the Kafka.
	advice    leadership.Status
	advisedAt time.Time
	reported  events.Once[reason]
}

func newLeaderKeeper(opts Options, dial, dialStrimzi Dial, from gatherer, writer client.Client, recorder events.Recorder) *leaderKeeper {
	opts.ImbalanceFor = cmp.Or(opts.ImbalanceFor, leadership.DefaultLasts)
	return &leaderKeeper{
		opts: opts, gatherer: from, store: store{live: from.live, writer: writer}, recorder: recorder,
		own: newRunner(dial, from.servers, opts.Locks, opts.Clock), strimzi: newRunner(dialStrimzi, nil, opts.Locks, opts.Clock),
	}
}

func leadersHolder(k key) string { return "the change of leaders of Kafka " + k.String() }

func (r *leaderKeeper) unlock(k key) {
	r.own.end(leadersHolder(k))
	r.strimzi.end(leadersHolder(k))
}

func (r *leaderKeeper) endAll() {
	r.own.endAll()
	r.strimzi.endAll()
}

// Reconcile makes the next step for the leaders of a Kafka.
func (r *leaderKeeper) Reconcile(ctx context.Context, k key) (ctrl.Result, error) {
	l, err := r.gather(ctx, k)
	if l == nil {
		if r.unlock(k); err == nil {
			r.allAttempts.Forget(k)
		}
		return ctrl.Result{}, err
	}
	after, err := l.advance(ctx)
	if err != nil {
		l.attempts.change = nil
	}
	if l.attempts.change == nil {
		r.unlock(k)
	}
	if apierrors.IsConflict(err) {
		return ctrl.Result{RequeueAfter: staleRetry}, nil
	}
	if err != nil {
		return ctrl.Result{}, err
	}
	return ctrl.Result{RequeueAfter: after}, nil
}

func (l *leaders) advance(ctx context.Context) (time.Duration, error) {
	if l.unusable.message != "" {
		l.attempts.change = nil
		l.eventOnce(l.unusable.reason, l.unusable.message)
		return recheckInterval, nil
	}
	after, err := l.step(ctx)
	if err != nil && !apierrors.IsConflict(err) {
		l.waitFor(words.CutBytes(err.Error(), maxCause))
	}
	if errors.Is(err, errBusy) || errors.Is(err, errNotRunning) {
		after, err = leadersInterval, nil
	}
	return after, errors.Join(err, l.write(ctx))
}

// step demotes before it balances: somebody is waiting for that.
func (l *leaders) step(ctx context.Context) (time.Duration, error) {
	if err := l.readHolds(ctx); err != nil {
		return 0, err
	}
	if l.attempts.change != nil {
		return l.turn(ctx)
	}
	if err := l.expireAdvice(ctx); err != nil {
		return 0, err
	}
	l.eventOnce(reasonRebalanceIgnored, l.ignored)
	if why := cmp.Or(l.ignored, l.held); why != "" || !l.demotes() && !l.kafka.KeepsBalanced() {
		l.waitFor(why)
		return leadersInterval, nil
	}
	snapshot, err := l.observe(ctx)
	if err != nil {
		return 0, err
	}
	if err = l.demote(ctx, snapshot); err == nil && l.attempts.change == nil {
		err = l.balance(ctx, snapshot)
	}
	if l.attempts.change != nil {
		return immediately, err
	}
	return leadersInterval + time.Duration(len(snapshot.Partitions))*intervalPerPartition, err
}

// waitFor says what keeps all leaders from changing.
func (l *leaders) waitFor(why string) {
	l.attempts.change = nil
	l.attempts.imbalances.Reset()
	l.kept.Balance = leadership.Status{State: leadership.Waiting, Message: why}
	l.kept.Demotion = l.kept.Balance
}

func (l *leaders) observe(ctx context.Context) (*proposal.Snapshot, error) {
	kafka, err := l.runner.connect(ctx, l.target())
	if err != nil {
		return nil, err
	}
	defer kafka.Close()
	return l.runner.observe(ctx, kafka, l.target(), basis{cordons: l.cordons, demoted: l.demoted})
}

// write deletes the ConfigMap when nothing is asked for or owed any more.
func (l *leaders) write(ctx context.Context) error {
	if !l.kafka.KeepsBalanced() {
		l.kept.Balance = leadership.Status{}
	}
	if !l.demotes() {
		l.kept.Demotion = leadership.Status{}
	}
	if l.kafka.KeepsBalanced() || l.demotes() || !l.kept.OfferedAt.IsZero() {
		return l.store.describe(ctx, leadersRecord(l.kafka), l.kept.Data)
	}
	_, err := l.store.delete(ctx, leadersRecord(l.kafka), leadersRecord(l.kafka).key)
	return err
}

func (l *leaders) event(why reason, text string) {
	l.recorder.Eventf(l.kafka, nil, why.eventType(), string(why), "Rebalance", "%s", text)
}

// eventOnce reports something that lasts, until it changes. An empty text ends it.
func (l *leaders) eventOnce(why reason, text string) {
	if l.attempts.reported.IsNew(why, text) {
		l.event(why, text)
	}
}
