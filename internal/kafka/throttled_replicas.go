package kafka

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// These topic configs list the replicas to which the replication throttle applies (KIP-73).
const (
	throttledLeaders   = "leader.replication.throttled.replicas"
	throttledFollowers = "follower.replication.throttled.replicas"
)

const (
	// maxThrottled is the maximum length of such a list in bytes. Kafka refuses more than 32,767. The difference leaves room
	// for entries that another tool adds after the list was read.
	maxThrottled = 32_000
	// everyReplica is the wildcard that can replace a list, and throttles all replicas of the topic.
	everyReplica = "*"
)

// ThrottledReplicas reads the lists of throttled replicas of topics, with one DescribeConfigs request to any broker, which may
// not show the latest writes yet. A topic that does not exist is not in the answer.
func (c *Client) ThrottledReplicas(ctx context.Context, topics []string) (map[string]observed.Value[observed.ThrottledReplicas], error) {
	configs, err := c.throttledConfigs(ctx, topics)
	if err != nil {
		return nil, fmt.Errorf("read the throttled replicas of %d topics: %w", len(topics), err)
	}
	out := make(map[string]observed.Value[observed.ThrottledReplicas], len(configs))
	for topic, config := range configs {
		if !errors.Is(config.Err, ErrUnknownTopic) {
			out[topic] = observed.From(observed.ThrottledReplicas{
				Leaders: config.list(throttledLeaders), Followers: config.list(throttledFollowers),
			}, config.Err)
		}
	}
	return out, nil
}

func (c *Client) throttledConfigs(ctx context.Context, topics []string) (map[string]TopicConfig, error) {
	return c.topicConfigs(ctx, topics, []string{throttledLeaders, throttledFollowers}, nil)
}

// list returns the entries of a list-valued config.
func (t TopicConfig) list(option string) []string {
	var entries []string
	for entry := range strings.SplitSeq(t.Entries[option].Value, ",") {
		if entry = strings.TrimSpace(entry); entry != "" {
			entries = append(entries, entry)
		}
	}
	return entries
}

// AddThrottledReplicas adds to the lists of throttled replicas of topics, and keeps all existing entries. A list that is "*" is
// left unchanged. It makes one DescribeConfigs request and one IncrementalAlterConfigs request for as many topics as Kafka
// takes.
//
// The result has an entry for every topic. If a topic's error is ErrThrottledReplicasFull, only the entries that fit were
// added, in the order in which they were given.
func (c *Client) AddThrottledReplicas(ctx context.Context, replicas map[string]observed.ThrottledReplicas) (map[string]error, error) {
	ctx, cancel := c.bound(ctx)
	defer cancel()
	topics := slices.Sorted(maps.Keys(replicas))
	configs, err := c.throttledConfigs(ctx, topics)
	if err != nil {
		return nil, fmt.Errorf("read the throttled replicas of %d topics: %w", len(topics), err)
	}
	out := make(map[string]error, len(topics))
	var changes []TopicConfigChange
	for _, topic := range topics {
		// ErrUnknownTopic is ignored, because the answering broker may not know a new topic yet.
		if err := configs[topic].Err; err != nil && !errors.Is(err, ErrUnknownTopic) {
			out[topic] = err
			continue
		}
		change := TopicConfigChange{Name: topic}
		out[topic] = errors.Join(
			change.append(throttledLeaders, configs[topic], replicas[topic].Leaders),
			change.append(throttledFollowers, configs[topic], replicas[topic].Followers),
		)
		if len(change.Ops) > 0 {
			changes = append(changes, change)
		}
	}
	answers, err := c.AlterTopicConfigs(ctx, changes)
	if err != nil {
		return nil, fmt.Errorf("throttle replicas of %d topics: %w", len(changes), err)
	}
	for topic, err := range answers {
		if err != nil {
			out[topic] = err
		}
	}
	return out, nil
}

// append adds an operation that appends as many entries as fit into the list. It includes entries that the broker already
// shows, because the broker's metadata may be outdated: another call may just have removed them. Kafka ignores duplicates.
func (c *TopicConfigChange) append(option string, config TopicConfig, entries []string) error {
	has := config.list(option)
	if slices.Contains(has, everyReplica) {
		return nil
	}
	length := 0
	there := make(map[string]bool, len(has)+len(entries))
	for _, entry := range has {
		there[entry] = true
		length += len(entry) + len(",")
	}
	var fit []string
	left := 0
	for _, entry := range entries {
		if !there[entry] {
			if length+len(entry) > maxThrottled {
				left++
				continue
			}
			there[entry] = true
			length += len(entry) + len(",")
		}
		fit = append(fit, entry)
	}
	if len(fit) > 0 {
		c.Ops = append(c.Ops, ConfigOp{Name: option, Value: strings.Join(fit, ","), Append: true})
	}
	if left == 0 {
		return nil
	}
	return fmt.Errorf("%w: %s of topic %q has %d entries, and %d more do not fit into the %d bytes that Kafka accepts; move fewer of its partitions at a time",
		ErrThrottledReplicasFull, option, c.Name, len(there), left, maxThrottled)
}

// RemoveThrottledReplicas removes entries from the lists of throttled replicas of topics. It keeps all other entries, and
// leaves a list that is "*" unchanged. It subtracts the entries with IncrementalAlterConfigs, and polls DescribeConfigs until
// a broker shows the result. Then it deletes the lists that have become empty. If the subtraction had no effect, it overwrites
// the list instead; see rewriteLists.
//
// The result has an entry for every topic. ErrTimeout means that Kafka has accepted the change, but the brokers do not show it
// yet. Calling RemoveThrottledReplicas again finishes the work.
func (c *Client) RemoveThrottledReplicas(ctx context.Context, replicas map[string]observed.ThrottledReplicas) (map[string]error, error) {
	ctx, cancel := c.bound(ctx)
	defer cancel()
	out := make(map[string]error, len(replicas))
	for topic := range replicas {
		out[topic] = nil
	}
	for len(replicas) > 0 {
		var changes []TopicConfigChange
		rest := map[string]observed.ThrottledReplicas{}
		for _, topic := range slices.Sorted(maps.Keys(replicas)) {
			change := TopicConfigChange{Name: topic}
			left := observed.ThrottledReplicas{
				Leaders:   change.subtract(throttledLeaders, replicas[topic].Leaders),
				Followers: change.subtract(throttledFollowers, replicas[topic].Followers),
			}
			if len(left.Leaders)+len(left.Followers) > 0 {
				rest[topic] = left
			}
			if out[topic] == nil && len(change.Ops) > 0 {
				changes = append(changes, change)
			}
		}
		if err := c.removeThrottled(ctx, changes, out); err != nil {
			return nil, fmt.Errorf("remove the throttle of replicas of %d topics: %w", len(changes), err)
		}
		replicas = rest
	}
	return out, nil
}

// subtract adds an operation that removes entries from a list, and returns the entries that do not fit into the request. Kafka
// closes the connection if a string in a request is longer than 32,767 bytes.
func (c *TopicConfigChange) subtract(option string, entries []string) (left []string) {
	length := 0
	for i, entry := range entries {
		if length += len(entry) + len(","); length > maxThrottled && i > 0 {
			entries, left = entries[:i], entries[i:]
			break
		}
	}
	entries = slices.DeleteFunc(slices.Clone(entries), func(entry string) bool { return entry == everyReplica })
	if len(entries) > 0 {
		c.Ops = append(c.Ops, ConfigOp{Name: option, Value: strings.Join(entries, ","), Subtract: true})
	}
	return left
}

// removeThrottled subtracts entries, and then deletes empty lists. Before it deletes a list, it waits until the broker shows
// the subtraction. Otherwise an outdated broker could show a list as empty although entries were just added to it.
func (c *Client) removeThrottled(ctx context.Context, changes []TopicConfigChange, out map[string]error) error {
	answers, err := c.AlterTopicConfigs(ctx, changes)
	if err != nil {
		return err
	}
	maps.Copy(out, answers)
	changes = slices.DeleteFunc(changes, func(t TopicConfigChange) bool { return answers[t.Name] != nil })
	shown, err := c.awaitLists(ctx, changes, (*TopicConfigChange).isReflectedIn)
	if err != nil {
		return err
	}
	var deletions, ineffective []TopicConfigChange
	for _, change := range changes {
		config := shown[change.Name]
		switch {
		case config.Err != nil:
			out[change.Name] = config.Err
		case config.Entries == nil:
			out[change.Name] = notShown(change.Name)
		case change.remainsIn(config):
			// Leave out the lists that are "*": rewriteLists appends a marker entry to each list, and Kafka refuses to
			// append to "*".
			change.Ops = slices.DeleteFunc(change.Ops, func(op ConfigOp) bool { return slices.Contains(config.list(op.Name), everyReplica) })
			ineffective = append(ineffective, change)
		default:
			if deletion := change.deletion(config); len(deletion.Ops) > 0 {
				deletions = append(deletions, deletion)
			}
		}
	}
	if answers, err = c.AlterTopicConfigs(ctx, deletions); err != nil {
		return fmt.Errorf("delete empty lists: %w", err)
	}
	maps.Copy(out, answers)
	return c.rewriteLists(ctx, ineffective, out)
}

// deletion returns a change that deletes those of c's lists that are now empty.
func (c *TopicConfigChange) deletion(config TopicConfig) TopicConfigChange {
	deletion := TopicConfigChange{Name: c.Name}
	for _, op := range c.Ops {
		if config.Entries[op.Name].Dynamic && len(config.list(op.Name)) == 0 {
			deletion.Ops = append(deletion.Ops, ConfigOp{Name: op.Name, Delete: true})
		}
	}
	return deletion
}

// awaitLists polls the lists of throttled replicas until shows returns true for every change, for at most about a second. It
// returns the configs that it read last, by topic.
func (c *Client) awaitLists(ctx context.Context, changes []TopicConfigChange, shows func(*TopicConfigChange, TopicConfig) bool) (map[string]TopicConfig, error) {
	shown := make(map[string]TopicConfig, len(changes))
	for attempt := range attempts {
		var waiting []string
		for _, change := range changes {
			if !shows(&change, shown[change.Name]) {
				waiting = append(waiting, change.Name)
			}
		}
		if len(waiting) == 0 || attempt > 0 && !pause(ctx, min(firstBackoff<<(attempt-1), lastBackoff)) {
			break
		}
		configs, err := c.throttledConfigs(ctx, waiting)
		if err != nil {
			return nil, err
		}
		maps.Copy(shown, configs)
	}
	return shown, nil
}

// isReflectedIn reports whether a topic's configuration reflects c's subtractions. A subtraction always leaves the list set on
// the topic, even if it is empty, so a list that is not set means that the broker has not seen the change yet.
func (c *TopicConfigChange) isReflectedIn(config TopicConfig) bool {
	if config.Err != nil {
		return !errors.Is(config.Err, ErrUnknownTopic)
	}
	return !c.remainsIn(config) && !slices.ContainsFunc(c.Ops, func(op ConfigOp) bool { return !config.Entries[op.Name].Dynamic })
}

// remainsIn reports whether a configuration still has entries that were subtracted.
func (c *TopicConfigChange) remainsIn(config TopicConfig) bool {
	return slices.ContainsFunc(c.Ops, func(op ConfigOp) bool {
		gone := op.entries()
		return slices.ContainsFunc(config.list(op.Name), func(entry string) bool { return gone[entry] })
	})
}
