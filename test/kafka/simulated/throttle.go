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
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// maxList is the maximum length that the client allows for a throttled replica list.
const maxList = 32_000

// clientWaits is about how long the client waits for brokers to show that entries are gone.
const clientWaits = 2 * time.Second

// throttled has the throttled replica lists of a topic.
type throttled struct{ leaders, followers list }

// list is a topic config with entries such as "0:101", or "*" alone. It is the stored text between the commas, with its blanks
// (ConfigurationControlManager.getParts).
type list []string

func parseList(text string) list {
	return slices.DeleteFunc(strings.Split(text, ","), func(part string) bool { return part == "" })
}

// entries are what brokers show and obey.
func (l list) entries() (out []string) {
	for _, part := range l {
		out = append(out, strings.TrimSpace(part))
	}
	return out
}

func (l list) contains(entry string) bool {
	return slices.ContainsFunc(l, func(part string) bool { return strings.TrimSpace(part) == entry })
}

func (t throttled) shown() observed.ThrottledReplicas {
	return observed.ThrottledReplicas{Leaders: t.leaders.entries(), Followers: t.followers.entries()}
}

func (l list) has(partition, broker int32) bool {
	if len(l) == 0 {
		return false
	}
	return l.wildcard() || l.contains(strconv.Itoa(int(partition))+":"+strconv.Itoa(int(broker)))
}

func (l list) wildcard() bool { return len(l) == 1 && l.contains("*") }

// throttledReplica is as in Kafka's ThrottledReplicaListValidator.
var throttledReplica = regexp.MustCompile(`^[0-9]+:[0-9]+$`)

// append adds entries that are not there, as many as fit. "*" is left alone.
func (l list) append(entries []string) (list, error) {
	if l.wildcard() || len(entries) == 0 {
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
			full = kafkaclient.ErrThrottledReplicasFull
			continue
		}
		there[e] = true
		length += len(",") + len(e)
		out = append(out, e)
	}
	return out, full
}

// subtract is what the client achieves: it sets the whole value if blanks keep Kafka from finding an entry.
func (l list) subtract(entries []string) list {
	if l.wildcard() {
		return l
	}
	gone := make(map[string]bool, len(entries))
	for _, e := range entries {
		gone[e] = true
	}
	return slices.DeleteFunc(slices.Clone(l), func(part string) bool { return gone[strings.TrimSpace(part)] })
}

func (l list) loses(entries []string) bool { return len(l.subtract(entries)) < len(l) }

// rates are the throttle rates of a broker. An unset rate means no limit.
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

// SetLists stores the throttled replica lists of a topic as an administrator wrote them, such as "0:1, 0:2".
func (c *Cluster) SetLists(topic, leaders, followers string) {
	c.lock()
	defer c.mu.Unlock()
	c.setLists(c.topics[topic], throttled{parseList(leaders), parseList(followers)})
}

func (c *Cluster) setLists(t *topic, lists throttled) {
	t.throttled = lists
	c.publish(news{topic: t, lists: lists})
}

// Lists returns the throttled replica lists of a topic that are in force, which brokers may not show yet. It is for assertions,
// and is not counted as a call.
func (c *Cluster) Lists(topic string) observed.ThrottledReplicas {
	c.lock()
	defer c.mu.Unlock()
	if t := c.topics[topic]; t != nil {
		return t.throttled.shown()
	}
	return observed.ThrottledReplicas{}
}

// RefuseLists answers each change of a topic's throttled replica lists with an error, such as Denied or Forbidden. A nil error
// allows changes again.
func (c *Cluster) RefuseLists(topic string, refusal error) {
	c.lock()
	defer c.mu.Unlock()
	c.topics[topic].refusal = refusal
}

// ThrottledReplicas reads the lists of topics that exist, as the next broker knows them.
func (c *Cluster) ThrottledReplicas(ctx context.Context, topics []string) (map[string]observed.Value[observed.ThrottledReplicas], error) {
	return answer(ctx, c, "ThrottledReplicas", func() (map[string]observed.Value[observed.ThrottledReplicas], error) {
		out := make(map[string]observed.Value[observed.ThrottledReplicas], len(topics))
		v := c.ask("ThrottledReplicas")
		for _, name := range topics {
			if err := c.authorize(name, "DESCRIBE_CONFIGS"); err != nil {
				out[name] = observed.Unknown[observed.ThrottledReplicas](err)
			} else if t := c.topics[name]; t != nil {
				out[name] = observed.Known(v.lists[t].shown())
			}
		}
		return out, nil
	})
}

// AddThrottledReplicas adds to the throttled replica lists of topics.
func (c *Cluster) AddThrottledReplicas(ctx context.Context, replicas map[string]observed.ThrottledReplicas) (map[string]error, error) {
	return c.throttle(ctx, "AddThrottledReplicas", replicas, func(t *topic, r observed.ThrottledReplicas) error {
		leaders, err1 := t.throttled.leaders.append(r.Leaders)
		followers, err2 := t.throttled.followers.append(r.Followers)
		err := errors.Join(err1, err2)
		if err == nil || errors.Is(err, kafkaclient.ErrThrottledReplicasFull) {
			c.setLists(t, throttled{leaders, followers})
		}
		return err
	})
}

// RemoveThrottledReplicas takes entries out of the lists of topics. Like the client, it answers
// ErrTimeout if the brokers are too far behind to show that in time.
func (c *Cluster) RemoveThrottledReplicas(ctx context.Context, replicas map[string]observed.ThrottledReplicas) (map[string]error, error) {
	return c.throttle(ctx, "RemoveThrottledReplicas", replicas, func(t *topic, r observed.ThrottledReplicas) error {
		c.setLists(t, throttled{t.throttled.leaders.subtract(r.Leaders), t.throttled.followers.subtract(r.Followers)})
		v := c.views[0]
		v.hear(c.at)
		if shown := v.lists[t]; v.behind > clientWaits && (shown.leaders.loses(r.Leaders) || shown.followers.loses(r.Followers)) {
			return fmt.Errorf("topic %q: %w: the brokers do not show yet which entries are left", t.name, kafkaclient.ErrTimeout)
		}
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
			switch t := c.topics[name]; {
			case c.hidden[name]:
				out[name] = c.authorize(name, "ALTER_CONFIGS")
			case t == nil:
				out[name] = kafkaError(kerr.UnknownTopicOrPartition, "there is no topic "+name)
			case t.refusal != nil:
				out[name] = fmt.Errorf("alter the configuration of topic %q: %w", name, t.refusal)
			default:
				out[name] = change(t, replicas[name])
			}
		}
		return out, nil
	})
}

// ThrottleRates reads the rates of a broker, which only that broker reports, once it has heard of them.
func (c *Cluster) ThrottleRates(ctx context.Context, id int32) (observed.ThrottleRates, error) {
	return answer(ctx, c, "ThrottleRates", func() (observed.ThrottleRates, error) {
		b, err := c.running(id)
		if err != nil {
			return observed.ThrottleRates{}, err
		}
		b.view.hear(c.at)
		return b.view.rates[b].ThrottleRates, nil
	})
}

// SetThrottleRates sets the rates of a broker.
func (c *Cluster) SetThrottleRates(ctx context.Context, id int32, set observed.ThrottleRates) error {
	_, err := answer(ctx, c, "SetThrottleRates", func() (struct{}, error) {
		b, err := c.registered(id)
		if c.opts.Release != Kafka4 { // no client knows their controllers
			b, err = c.running(id)
		}
		if err == nil {
			b.rates = rates{set}
			c.publish(news{broker: b, rates: b.rates})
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
				out = append(out, fmt.Sprintf("topic %s: %s %s", name, what, strings.Join(entries.entries(), ",")))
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
