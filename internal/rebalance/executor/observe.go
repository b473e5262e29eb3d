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

// brokerPollInterval is how often each broker is asked for its log directories, throttle rates and offsets.
const brokerPollInterval = 10 * time.Second

// observation is the state of the cluster at one time.
type observation struct {
	at           time.Time
	registration observed.Registration
	// partitions are sorted by topic and ID.
	partitions []observed.Partition
	// throttledReplicas has, by topic, the configs that list the throttled replicas. Normally only topics that may have such
	// replicas are read. coversAllTopics is set if all topics of the proposal are read, which happens at the start and just
	// before the end of the rebalance.
	throttledReplicas map[string]observed.Value[observed.ThrottledReplicas]
	coversAllTopics   bool
	// lag shows whether normal replication keeps up; nil if it was not read.
	lag *lagReading
	// foreignThrottledReplicas are the replicas that somebody else has throttled.
	foreignThrottledReplicas []foreignThrottledReplica
	// defaultBrokerConfig is the cluster-wide default broker config, in which the sluice CLI records the brokers that it has
	// demoted.
	defaultBrokerConfig observed.Config
	// features say what the cluster supports. They are read only for a proposal that just changes leaders.
	features observed.Features

	brokerObservations
}

// brokerObservations has the answers that only each broker itself can give.
type brokerObservations struct {
	// brokerIDs are the brokers to ask, sorted.
	brokerIDs []int32
	// polledAt is when the brokers were last asked. Their answers are reused in between, so it can be before observation.at.
	polledAt      time.Time
	dirs          map[int32]observed.Value[[]observed.LogDir]
	throttleRates map[int32]observed.Value[observed.ThrottleRates]
	logs          logOffsets
}

// observe reads the state of the cluster for one iteration of the executor. The number of requests does not depend on the
// number of partitions. e.history is the state that the executor keeps between iterations. Besides earlier observations, it
// says what to read next: which topics, whether throttles are needed, and how old the answers of the brokers may be.
func (e *Executor) observe(ctx context.Context, s Settings) (*observation, error) {
	v := &observation{at: e.clock.Now(), brokerObservations: e.history.brokers,
		coversAllTopics: e.history.readsAllTopics, lag: e.history.lag}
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
	v.foreignThrottledReplicas = v.findThrottledByOthers(e.history.throttleOwnership)
	if s.Stop || v.needsBrokerPoll(e.history.maxBrokerDataAge) {
		fresh := e.readBrokers(ctx, v)
		fresh.logs = e.readOffsets(ctx, v, &fresh)
		v.brokerObservations = fresh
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

// readConfigs reads the default broker config, which says which brokers are demoted, and the throttled replicas of topics. An
// error in reading the default broker config is ignored in two cases:
//
//   - The rebalance is being stopped. It then elects no leaders, so demotions do not matter.
//   - A permission is missing. Reading the throttles needs the same permission, so the error is reported there.
func (e *Executor) readConfigs(ctx context.Context, v *observation, s Settings) (err error) {
	if v.defaultBrokerConfig, err = e.kafka.DefaultConfig(ctx); err != nil && !s.Stop && !errors.Is(err, observed.ErrAuthorization) {
		return err
	}
	if e.history.onlyChangesLeaders {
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

// needsBrokerPoll reports whether to ask each broker again for its log directories, throttle rates and offsets. That is due:
//
//   - after the given interval;
//   - when a broker has come back, because its rates must be read before the executor changes them;
//   - at the start and just before the end of the rebalance. The rebalance must not end
//     while a broker still shows its throttle rate, because the next plan would mistake that rate for the user's.
func (v *observation) needsBrokerPoll(interval time.Duration) bool {
	return v.dirs == nil || v.coversAllTopics || v.at.Sub(v.polledAt) >= interval ||
		slices.ContainsFunc(v.registration.Brokers, func(b observed.Broker) bool {
			return !b.Fenced && errors.Is(v.dirs[b.ID].Err(), errBrokerDown)
		})
}

// readBrokers asks each broker of the proposal for its log directories and throttle rates. The values of a broker that does
// not answer are unknown.
func (e *Executor) readBrokers(ctx context.Context, v *observation) brokerObservations {
	out := brokerObservations{
		brokerIDs: v.brokerIDs, polledAt: v.at,
		dirs: map[int32]observed.Value[[]observed.LogDir]{}, throttleRates: map[int32]observed.Value[observed.ThrottleRates]{},
	}
	brokers := slices.DeleteFunc(slices.Clone(v.registration.Brokers), func(b observed.Broker) bool { return !slices.Contains(v.brokerIDs, b.ID) })
	type answer struct {
		rates observed.Value[observed.ThrottleRates]
		dirs  observed.Value[[]observed.LogDir]
	}
	answers := observed.MapConcurrently(brokers, func(b observed.Broker) answer {
		if b.Fenced {
			// Only the broker itself can report its rates. While it is down, keep the rates that were last read or set.
			return answer{v.throttleRates[b.ID], observed.Unknown[[]observed.LogDir](errBrokerDown)}
		}
		var rates observed.Value[observed.ThrottleRates]
		if !e.history.onlyChangesLeaders {
			rates = observed.From(e.kafka.ThrottleRates(ctx, b.ID))
		}
		return answer{rates, observed.From(e.kafka.Replicas(ctx, b.ID))} // the log directories with their replicas
	})
	for b, a := range answers {
		out.throttleRates[b.ID] = a.rates
		out.dirs[b.ID] = a.dirs
	}
	return out
}

// readLag reads the end offsets of the lag probes, a sample of partitions that shows whether normal replication keeps up.
// Brokers that do not answer are left out.
func (e *Executor) readLag(ctx context.Context, v *observation) *lagReading {
	reading := &lagReading{at: v.at, chosenAt: v.at}
	if previous := e.history.lag; previous != nil && v.at.Sub(previous.chosenAt) < lagResampleInterval {
		reading.probes = previous.probes
		reading.chosenAt = previous.chosenAt
	} else {
		reading.probes = chooseLagProbes(v.partitions, v.dirs)
	}
	partitionsByBroker := map[int32][]observed.TopicPartition{}
	for _, p := range reading.probes {
		for _, id := range []int32{p.leader, p.follower} {
			if b, registered := v.registration.Broker(id); registered && !b.Fenced {
				partitionsByBroker[id] = append(partitionsByBroker[id], p.partition)
			}
		}
	}
	reading.ends = listOffsets(ctx, partitionsByBroker, e.kafka.EndOffsets)
	return reading
}
