package simulated

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	client "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/observed"
)

// maxList is how long the client lets a list become.
const maxList = 32_000

// throttled are the lists of a topic.
type throttled struct{ leaders, followers list }

// list is an option with entries such as "0:101", or "*" alone.
type list []string

func (l list) has(partition, broker int32) bool {
	if len(l) == 0 {
		return false
	}
	if l[0] == "*" {
		return true
	}
	entry := strconv.Itoa(int(partition)) + ":" + strconv.Itoa(int(broker))
	return slices.Contains(l, entry)
}

// throttledReplica is as in Kafka's ThrottledReplicaListValidator.
var throttledReplica = regexp.MustCompile(`^[0-9]+:[0-9]+$`)

// append adds entries that are not there, as many as fit. "*" is left alone.
func (l list) append(entries []string) (list, error) {
	if len(l) == 1 && l[0] == "*" || len(entries) == 0 {
		return l, nil
	}
	if len(l) == 0 && len(entries) == 1 && entries[0] == "*" {
		return entries, nil
	}
	out, length := slices.Clone(l), len(strings.Join(l, ","))
	there := make(map[string]bool, len(l)+len(entries))
	for _, e := range l {
		there[e] = true
	}
	var full error
	for _, e := range entries {
		if !throttledReplica.MatchString(e) {
			return l, kafkaError(kerr.InvalidConfig, fmt.Sprintf("%q is not a partition and a broker", e))
		}
		if there[e] {
			continue
		}
		if length+len(",")+len(e) > maxList {
			full = client.ErrThrottledReplicasFull
			continue
		}
		there[e] = true
		length += len(",") + len(e)
		out = append(out, e)
	}
	return out, full
}

func (l list) subtract(entries []string) list {
	if len(l) == 1 && l[0] == "*" {
		return l
	}
	return slices.DeleteFunc(slices.Clone(l), func(e string) bool { return slices.Contains(entries, e) })
}

// rates of a broker; what is not set is not limited.
type rates struct{ observed.ThrottleRates }

func (r rates) leader() int64       { return orUnlimited(r.Leader) }
func (r rates) follower() int64     { return orUnlimited(r.Follower) }
func (r rates) withinBroker() int64 { return orUnlimited(r.WithinBroker) }

func orUnlimited(rate *int64) int64 {
	if rate == nil {
		return math.MaxInt64
	}
	return *rate
}

// ThrottledReplicas reads the lists of topics that exist.
func (c *Cluster) ThrottledReplicas(ctx context.Context, topics []string) (map[string]observed.Value[observed.ThrottledReplicas], error) {
	return answer(ctx, c, "ThrottledReplicas", func() (map[string]observed.Value[observed.ThrottledReplicas], error) {
		out := make(map[string]observed.Value[observed.ThrottledReplicas], len(topics))
		for _, name := range topics {
			if err := c.authorize(name, "DESCRIBE_CONFIGS"); err != nil {
				out[name] = observed.Unknown[observed.ThrottledReplicas](err)
			} else if t := c.topics[name]; t != nil {
				out[name] = observed.Known(observed.ThrottledReplicas{
					Leaders: slices.Clone(t.throttled.leaders), Followers: slices.Clone(t.throttled.followers),
				})
			}
		}
		return out, nil
	})
}

// AddThrottledReplicas adds to the lists of topics.
func (c *Cluster) AddThrottledReplicas(ctx context.Context, replicas map[string]observed.ThrottledReplicas) (map[string]error, error) {
	return c.throttle(ctx, "AddThrottledReplicas", replicas, func(t *topic, r observed.ThrottledReplicas) error {
		leaders, err1 := t.throttled.leaders.append(r.Leaders)
		followers, err2 := t.throttled.followers.append(r.Followers)
		err := errors.Join(err1, err2)
		if err == nil || errors.Is(err, client.ErrThrottledReplicasFull) {
			t.throttled = throttled{leaders, followers}
		}
		return err
	})
}

// RemoveThrottledReplicas takes entries out of the lists of topics.
func (c *Cluster) RemoveThrottledReplicas(ctx context.Context, replicas map[string]observed.ThrottledReplicas) (map[string]error, error) {
	return c.throttle(ctx, "RemoveThrottledReplicas", replicas, func(t *topic, r observed.ThrottledReplicas) error {
		t.throttled = throttled{t.throttled.leaders.subtract(r.Leaders), t.throttled.followers.subtract(r.Followers)}
		return nil
	})
}

func (c *Cluster) throttle(ctx context.Context, name string, replicas map[string]observed.ThrottledReplicas, change func(*topic, observed.ThrottledReplicas) error) (map[string]error, error) {
	if len(replicas) == 0 {
		return map[string]error{}, nil
	}
	return answer(ctx, c, name, func() (map[string]error, error) {
		out := make(map[string]error, len(replicas))
		for _, name := range slices.Sorted(maps.Keys(replicas)) {
			if err := c.authorize(name, "ALTER_CONFIGS"); err != nil {
				out[name] = err
			} else if t := c.topics[name]; t != nil {
				out[name] = change(t, replicas[name])
			} else {
				out[name] = kafkaError(kerr.UnknownTopicOrPartition, "there is no topic "+name)
			}
		}
		return out, nil
	})
}

// ThrottleRates reads the rates of a broker, which only that broker reports.
func (c *Cluster) ThrottleRates(ctx context.Context, id int32) (observed.ThrottleRates, error) {
	return answer(ctx, c, "ThrottleRates", func() (observed.ThrottleRates, error) {
		b, err := c.running(id)
		if err != nil {
			return observed.ThrottleRates{}, err
		}
		return b.rates.ThrottleRates, nil
	})
}

// SetThrottleRates sets the rates of a broker.
func (c *Cluster) SetThrottleRates(ctx context.Context, id int32, set observed.ThrottleRates) error {
	_, err := answer(ctx, c, "SetThrottleRates", func() (struct{}, error) {
		b, err := c.registered(id)
		if err == nil {
			b.rates = rates{set}
		}
		return struct{}{}, err
	})
	return err
}

// Throttled lists what is throttled: "topic leaders 0:1", "broker 1 leader 1000000".
func (c *Cluster) Throttled() []string {
	c.lock()
	defer c.mu.Unlock()
	var out []string
	for _, name := range slices.Sorted(maps.Keys(c.topics)) {
		t := c.topics[name].throttled
		for what, entries := range map[string]list{"leaders": t.leaders, "followers": t.followers} {
			if len(entries) > 0 {
				out = append(out, fmt.Sprintf("topic %s: %s %s", name, what, strings.Join(entries, ",")))
			}
		}
	}
	for _, b := range c.brokers {
		for what, rate := range map[string]*int64{"leader": b.rates.Leader, "follower": b.rates.Follower, "within broker": b.rates.WithinBroker} {
			if rate != nil {
				out = append(out, fmt.Sprintf("broker %d: %s %d", b.id, what, *rate))
			}
		}
	}
	slices.Sort(out)
	return out
}
