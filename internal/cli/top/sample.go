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
	// marks are the configs that show which brokers are demoted.
	marks observed.Config
	// whole is the report without filters, with its verdict.
	whole *Report
	err   error
}

// report returns the report for a scope. Its verdict is always about the whole cluster.
func (s sample) report(in scope) *Report {
	if in == s.whole.scope {
		return s.whole
	}
	r := newReport(s.activity, s.marks, in)
	r.Verdict = s.whole.Verdict
	return r
}

// The live view reads which brokers are demoted every marksInterval. If that request is denied, it waits for deniedMarksInterval
// instead, because Kafka logs every denied request.
const marksInterval, deniedMarksInterval = 5 * time.Second, 15 * time.Minute

// observer turns the state of a Sampler into a sample. It keeps the demotions and the last plan between samples.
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

// refreshMarks reads which brokers are demoted, if a refresh is due. After an error it keeps the previous marks, because reading
// them needs DESCRIBE_CONFIGS, which the command does not require.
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
