package executor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// brokersEvery is how often brokers are asked one by one while copying between them.
const brokersEvery = 10 * time.Second

// observation is the state of the cluster at one time.
type observation struct {
	at           time.Time
	registration observed.Registration
	// partitions are sorted by topic and ID.
	partitions []observed.Partition
	// lists are the throttled replicas of the topics that may have some; all says that
	// every topic of the proposal was asked.
	lists     map[string]observed.Value[observed.ThrottledReplicas]
	allTopics bool
	// lag is how far replicas are that are not being moved; nil where nobody asked.
	lag *lag
	// others are the replicas that somebody else has throttled.
	others []throttledByOthers
	// marks say which brokers are demoted.
	marks observed.Config
	// features are only read for a change of leaders.
	features observed.Features

	brokerObservations
}

// brokerObservations is what the brokers of the proposal said one by one.
type brokerObservations struct {
	// asked are their IDs, sorted.
	asked  []int32
	dirsAt time.Time
	dirs   map[int32]observed.Value[[]observed.LogDir]
	rates  map[int32]observed.Value[observed.ThrottleRates]
	logs   logs
}

// observe reads everything that a turn needs. The number of calls does not depend on the number of
// partitions.
func (e *Executor) observe(ctx context.Context, s Settings) (*observation, error) {
	v := &observation{at: e.clock.Now(), brokerObservations: e.history.brokers, allTopics: e.history.allTopics, lag: e.history.lag}
	var err error
	if v.registration, err = e.kafka.DescribeCluster(ctx); err != nil {
		return nil, err
	}
	if id := v.registration.ClusterID; id != e.proposal.ClusterID {
		return nil, fmt.Errorf("the proposal is for cluster %s, but this is cluster %s", e.proposal.ClusterID, id)
	}
	if v.partitions, err = e.kafka.Partitions(ctx); err != nil {
		return nil, err
	}
	v.registration = v.registration.WithStopped(v.partitions, v.asked...)
	if err := e.askOptions(ctx, v, s); err != nil {
		return nil, err
	}
	v.others = v.findThrottledByOthers(e.history.ownership)
	if s.Stop || v.outdated(e.history.askAfter) {
		now := e.askBrokers(ctx, v)
		now.logs = e.askLogs(ctx, v, &now)
		v.brokerObservations = now
		if e.history.copying && s.Throttle <= 0 && !s.Stop {
			v.lag = e.askLag(ctx, v)
		}
	}
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("observe the cluster: %w", err)
	}
	return v, nil
}

// askOptions reads the lists of topics, and the marks of demotions. A stop elects nobody, and needs no marks. The
// permission for them is that for throttles, so its lack is reported where these are needed.
func (e *Executor) askOptions(ctx context.Context, v *observation, s Settings) (err error) {
	if v.marks, err = e.kafka.DefaultConfig(ctx); err != nil && !s.Stop && !errors.Is(err, observed.ErrAuthorization) {
		return err
	}
	if e.history.onlyLeaders {
		v.features, _ = e.kafka.Features(ctx) // without them the run is more careful
		return nil
	}
	topics := e.history.topicsToAsk()
	if len(topics) == 0 {
		return nil
	}
	v.lists, err = e.kafka.ThrottledReplicas(ctx, topics)
	return err
}

// outdated reports whether brokers must be asked again: after some time, and when a broker is up again. Its
// throttles must be read before the run changes them. And a run ends on what brokers show, not on what it has
// written: the next plan would take a rate that one still shows for the user's own.
func (v *observation) outdated(after time.Duration) bool {
	return v.dirs == nil || v.allTopics || v.at.Sub(v.dirsAt) >= after || slices.ContainsFunc(v.registration.Brokers, func(b observed.Broker) bool {
		return !b.Fenced && errors.Is(v.dirs[b.ID].Err(), errDown)
	})
}

// askBrokers asks each broker of the proposal. One that does not answer is unknown.
func (e *Executor) askBrokers(ctx context.Context, v *observation) brokerObservations {
	out := brokerObservations{
		asked: v.asked, dirsAt: v.at,
		dirs: map[int32]observed.Value[[]observed.LogDir]{}, rates: map[int32]observed.Value[observed.ThrottleRates]{},
	}
	brokers := slices.DeleteFunc(slices.Clone(v.registration.Brokers), func(b observed.Broker) bool { return !slices.Contains(v.asked, b.ID) })
	type answer struct {
		rates observed.Value[observed.ThrottleRates]
		dirs  observed.Value[[]observed.LogDir]
	}
	answers := observed.AskEach(brokers, func(b observed.Broker) answer {
		if b.Fenced {
			// Only the broker itself tells its throttle. While it is down that stays as it was last observed or set.
			return answer{v.rates[b.ID], observed.Unknown[[]observed.LogDir](errDown)}
		}
		var rates observed.Value[observed.ThrottleRates]
		if !e.history.onlyLeaders {
			rates = observed.From(e.kafka.ThrottleRates(ctx, b.ID))
		}
		return answer{rates, observed.From(e.kafka.Replicas(ctx, b.ID))}
	})
	for b, a := range answers {
		out.rates[b.ID], out.dirs[b.ID] = a.rates, a.dirs
	}
	return out
}

// askLag asks brokers how far the replicas of a sample reach. What is not answered is
// missing.
func (e *Executor) askLag(ctx context.Context, v *observation) *lag {
	out := &lag{at: v.at, chosen: v.at}
	if old := e.history.lag; old != nil && v.at.Sub(old.chosen) < resample {
		out.pairs, out.chosen = old.pairs, old.chosen
	} else {
		out.pairs = choosePairs(v.partitions, v.dirs)
	}
	asked := map[int32][]observed.TopicPartition{}
	for _, p := range out.pairs {
		for _, id := range []int32{p.leader, p.follower} {
			if b, registered := v.registration.Broker(id); registered && !b.Fenced {
				asked[id] = append(asked[id], p.of)
			}
		}
	}
	out.ends = askOffsets(ctx, asked, e.kafka.EndOffsets)
	out.quorum, _ = e.kafka.Quorum(ctx)
	return out
}
