package executor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/metadata"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// brokerPollInterval is how often each broker is asked for its log directories, rates and offsets.
const brokerPollInterval = 10 * time.Second

// observation is the state of the cluster at one time.
type observation struct {
	at           time.Time
	registration observed.Registration
	// partitions are sorted by topic and ID.
	partitions []observed.Partition
	// throttledReplicas has the throttled replicas configs of the topics that may have entries in them. hasAllTopics reports
	// that the configs of all topics of the proposal were read.
	throttledReplicas map[string]observed.Value[observed.ThrottledReplicas]
	hasAllTopics      bool
	// lag shows whether normal replication keeps up; nil if it was not read.
	lag *lag
	// foreignThrottled are the replicas that somebody else has throttled.
	foreignThrottled []throttledByOthers
	// demotionMarks is the cluster-wide default broker config, in which the sluice CLI records the brokers that it has
	// demoted.
	demotionMarks observed.Config
	// features say what the cluster supports. They are read only for a proposal that just changes leaders.
	features observed.Features

	brokerObservations
}

// brokerObservations has the answers that only each broker itself can give.
type brokerObservations struct {
	// brokerIDs are the brokers to ask, sorted.
	brokerIDs []int32
	// dirsAt is when the brokers were last asked. Their answers are reused in between, so it can be before observation.at.
	dirsAt time.Time
	dirs   map[int32]observed.Value[[]observed.LogDir]
	rates  map[int32]observed.Value[observed.ThrottleRates]
	logs   logOffsets
}

// observe reads everything that one call of Turn needs. The number of requests does not depend on the number of partitions.
func (e *Executor) observe(ctx context.Context, s Settings) (*observation, error) {
	v := &observation{at: e.clock.Now(), brokerObservations: e.history.brokers, hasAllTopics: e.history.readsAllTopics, lag: e.history.lag}
	view, err := metadata.Read(ctx, e.kafka)
	if err != nil {
		return nil, err
	}
	if id := view.Registration.ClusterID; id != e.proposal.ClusterID {
		return nil, fmt.Errorf("the proposal is for cluster %s, but this is cluster %s", e.proposal.ClusterID, id)
	}
	// Stale metadata is accepted, because the executor must be able to slow down and to stop even while all brokers are
	// behind the controller. stale_metadata.go has the precautions.
	var known bool
	if v.partitions, known = view.Partitions.Get(); !known {
		return nil, view.Partitions.Err()
	}
	v.registration = view.Registration.WithStopped(v.partitions, v.brokerIDs...)
	if err := e.readConfigs(ctx, v, s); err != nil {
		return nil, err
	}
	v.foreignThrottled = v.findThrottledByOthers(e.history.ownership)
	if s.Stop || v.needsBrokerPoll(e.history.brokerPollAfter) {
		now := e.readBrokers(ctx, v)
		now.logs = e.readOffsets(ctx, v, &now)
		v.brokerObservations = now
		if e.history.wasCopying && s.Throttle <= 0 && !s.Stop {
			v.lag = e.readLag(ctx, v)
			v.lag.quorum, _ = view.Quorum.Get()
		}
	}
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("observe the cluster: %w", err)
	}
	return v, nil
}

// readConfigs reads which brokers are demoted, and the throttled replicas of topics. Two errors in reading the demotions are
// ignored. One is any error during a stop, which elects no leaders. The other is a missing permission: reading the throttles
// needs the same permission, so it is reported there.
func (e *Executor) readConfigs(ctx context.Context, v *observation, s Settings) (err error) {
	if v.demotionMarks, err = e.kafka.DefaultConfig(ctx); err != nil && !s.Stop && !errors.Is(err, observed.ErrAuthorization) {
		return err
	}
	if e.history.onlyLeaders {
		v.features, _ = e.kafka.Features(ctx) // after an error no feature is assumed, which is the careful choice
		return nil
	}
	topics := e.history.topicsToRead()
	if len(topics) == 0 {
		return nil
	}
	v.throttledReplicas, err = e.kafka.ThrottledReplicas(ctx, topics)
	return err
}

// needsBrokerPoll reports whether to ask each broker again for its log directories, rates and offsets. That is due:
//
//   - after the given interval;
//   - when a broker has come back, because its rates must be read before the executor changes them;
//   - at the start and before the end of the execution (hasAllTopics). It must not end while a broker still shows its
//     throttle rate, because the next plan would mistake that rate for one that the user has set.
func (v *observation) needsBrokerPoll(after time.Duration) bool {
	return v.dirs == nil || v.hasAllTopics || v.at.Sub(v.dirsAt) >= after || slices.ContainsFunc(v.registration.Brokers, func(b observed.Broker) bool {
		return !b.Fenced && errors.Is(v.dirs[b.ID].Err(), errDown)
	})
}

// readBrokers asks each broker of the proposal for its log directories and throttle rates. The values of a broker that does
// not answer are unknown.
func (e *Executor) readBrokers(ctx context.Context, v *observation) brokerObservations {
	out := brokerObservations{
		brokerIDs: v.brokerIDs, dirsAt: v.at,
		dirs: map[int32]observed.Value[[]observed.LogDir]{}, rates: map[int32]observed.Value[observed.ThrottleRates]{},
	}
	brokers := slices.DeleteFunc(slices.Clone(v.registration.Brokers), func(b observed.Broker) bool { return !slices.Contains(v.brokerIDs, b.ID) })
	type answer struct {
		rates observed.Value[observed.ThrottleRates]
		dirs  observed.Value[[]observed.LogDir]
	}
	answers := observed.AskEach(brokers, func(b observed.Broker) answer {
		if b.Fenced {
			// Only the broker itself can report its rates. While it is down, keep the rates that were last read or set.
			return answer{v.rates[b.ID], observed.Unknown[[]observed.LogDir](errDown)}
		}
		var rates observed.Value[observed.ThrottleRates]
		if !e.history.onlyLeaders {
			rates = observed.From(e.kafka.ThrottleRates(ctx, b.ID))
		}
		return answer{rates, observed.From(e.kafka.Replicas(ctx, b.ID))}
	})
	for b, a := range answers {
		out.rates[b.ID] = a.rates
		out.dirs[b.ID] = a.dirs
	}
	return out
}

// readLag reads the end offsets of the lag probes, a sample of partitions that shows whether normal replication keeps up.
// Brokers that do not answer are left out.
func (e *Executor) readLag(ctx context.Context, v *observation) *lag {
	out := &lag{at: v.at, chosenAt: v.at}
	if old := e.history.lag; old != nil && v.at.Sub(old.chosenAt) < lagResampleInterval {
		out.probes = old.probes
		out.chosenAt = old.chosenAt
	} else {
		out.probes = chooseLagProbes(v.partitions, v.dirs)
	}
	asked := map[int32][]observed.TopicPartition{}
	for _, p := range out.probes {
		for _, id := range []int32{p.leader, p.follower} {
			if b, registered := v.registration.Broker(id); registered && !b.Fenced {
				asked[id] = append(asked[id], p.partition)
			}
		}
	}
	out.ends = listOffsets(ctx, asked, e.kafka.EndOffsets)
	return out
}
