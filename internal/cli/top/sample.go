package top

import (
	"context"
	"errors"
	"time"

	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

// sample is the result of one round of requests to Kafka. If activity is nil, the view keeps its previous figures.
type sample struct {
	activity *traffic.Activity
	// marks is Kafka's cluster-wide broker config, in which `sluice rebalance --demote-brokers` marks the brokers that should
	// lead no partitions.
	marks observed.Config
	// whole is the report for the whole cluster, without filters. It includes the verdict, which is the main finding.
	whole *Report
	err   error
}

// report returns the report for the given scope, such as one broker or topic. Its verdict is always about the whole cluster.
func (s sample) report(in scope) *Report {
	if in == s.whole.scope {
		return s.whole
	}
	r := newReport(s.activity, s.marks, in)
	r.Verdict = s.whole.Verdict
	return r
}

// marksInterval is how often the live view reads which brokers are demoted. If Kafka denies that request, the next one is sent
// only after deniedMarksInterval, because Kafka logs every denied request.
const marksInterval, deniedMarksInterval = 5 * time.Second, 15 * time.Minute

// observer turns the measurements of a traffic.Sampler into samples. Between samples, it caches which brokers are demoted, and
// which kind of rebalance would relieve the busiest broker.
type observer struct {
	Command
	marks      observed.Config
	marksDueAt time.Time
	planned    plannedRelief
}

func (c Command) newObserver() *observer {
	if c.Clock == nil {
		c.Clock = clock.RealClock{}
	}
	return &observer{Command: c}
}

func (o *observer) observe(ctx context.Context, s *traffic.Sampler) sample {
	s.FindOpenTransactions(ctx, o.Kafka)
	a := s.Activity()
	if a == nil {
		return sample{}
	}
	o.refreshMarks(ctx, a.Window.To)
	whole := newReport(a, o.marks, scope{})
	whole.Verdict = o.judge(a, whole)
	return sample{activity: a, marks: o.marks, whole: whole}
}

// refreshMarks reads which brokers are demoted, if a refresh is due. An error is not fatal, and leaves the previous marks in
// place: reading them needs the DESCRIBE_CONFIGS permission, and `sluice top` must also work without it.
func (o *observer) refreshMarks(ctx context.Context, now time.Time) {
	if now.Before(o.marksDueAt) {
		return
	}
	o.marksDueAt = now.Add(marksInterval)
	switch marks, err := o.Kafka.DefaultConfig(ctx); {
	case err == nil:
		o.marks = marks
	case errors.Is(err, observed.ErrAuthorization):
		o.marksDueAt = now.Add(deniedMarksInterval)
	}
}
