package top

import (
	"context"
	"errors"
	"time"

	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

// sample is the result of one round of requests to Kafka.
type sample struct {
	// activity is the measured traffic. It is nil if the round has failed or has not produced figures yet. The live view then
	// keeps its previous figures.
	activity *traffic.Activity
	// clusterWideConfig is Kafka's cluster-wide broker config, in which `sluice rebalance --demote-brokers` records the demoted
	// brokers, which should lead no partitions.
	clusterWideConfig observed.Config
	// clusterReport is the report for the whole cluster, without filters. It includes the verdict, which is the main finding.
	clusterReport *Report
	err           error
}

// report returns the report for the given scope, such as one broker or topic. Its verdict is always about the whole cluster.
func (s sample) report(selection scope) *Report {
	if selection == s.clusterReport.scope {
		return s.clusterReport
	}
	r := newReport(s.activity, s.clusterWideConfig, selection)
	r.Verdict = s.clusterReport.Verdict
	return r
}

// configReadInterval is how often the live view reads the cluster-wide broker config, to see which brokers are demoted. If Kafka
// denies that request, the next request is sent only after deniedConfigReadInterval, because Kafka logs every denied request.
const configReadInterval, deniedConfigReadInterval = 5 * time.Second, 15 * time.Minute

// observer turns the measurements of a traffic.Sampler into samples. Between samples, it caches which brokers are demoted, and
// which kind of rebalance would relieve the busiest broker.
type observer struct {
	Command
	clusterWideConfig observed.Config
	nextConfigRead    time.Time
	cachedSuggestion  rebalanceSuggestion
}

func (c Command) newObserver() *observer {
	if c.Clock == nil {
		c.Clock = clock.RealClock{}
	}
	return &observer{Command: c}
}

func (o *observer) buildSample(ctx context.Context, sampler *traffic.Sampler) sample {
	// An open transaction can block a consumer group. The sampler records such groups, so that the verdict can name that cause.
	sampler.FindOpenTransactions(ctx, o.Kafka)
	a := sampler.Activity()
	if a == nil {
		return sample{}
	}
	o.refreshClusterWideConfig(ctx, a.Window.To)
	clusterReport := newReport(a, o.clusterWideConfig, scope{})
	clusterReport.Verdict = o.findVerdict(a, clusterReport)
	return sample{activity: a, clusterWideConfig: o.clusterWideConfig, clusterReport: clusterReport}
}

// refreshClusterWideConfig reads the cluster-wide broker config again, if that is due. After an error, the previous config stays
// in place: the request needs the DESCRIBE_CONFIGS permission, and `sluice top` must also work without that permission.
func (o *observer) refreshClusterWideConfig(ctx context.Context, now time.Time) {
	if now.Before(o.nextConfigRead) {
		return
	}
	o.nextConfigRead = now.Add(configReadInterval)
	switch config, err := o.Kafka.DefaultConfig(ctx); {
	case err == nil:
		o.clusterWideConfig = config
	case errors.Is(err, observed.ErrAuthorization):
		o.nextConfigRead = now.Add(deniedConfigReadInterval)
	}
}
