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
	// maxThrottled is the maximum length of such a list in bytes. Kafka refuses more than
	// 32,767, and another tool may add entries after the list was read.
	maxThrottled = 32_000
	// everyReplica instead of a list means all replicas of the topic.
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
// Every topic is answered. With ErrThrottledReplicasFull as many entries as fit were added, in the order in which they are
// given.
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
		// The broker may not know a new topic yet.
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
// shows, because another call may just have removed them. Kafka ignores duplicates.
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

// RemoveThrottledReplicas removes entries from the lists of throttled replicas of topics, and keeps all others and a list that
// is "*". A list that becomes empty is deleted. It makes one IncrementalAlterConfigs request for as many topics as Kafka takes,
// DescribeConfigs requests until the broker shows the result, and, where lists are empty, another IncrementalAlterConfigs
// request. If the subtraction has no effect, the list is overwritten; see rewriteLists.
//
// Every topic is answered. With ErrTimeout Kafka has accepted the change, but the brokers do not show it yet; calling it again
// finishes the work.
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

// subtract removes entries from a list, and returns those that do not fit into the request:
// Kafka closes the connection if a string is longer than 32,767 bytes.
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

// removeThrottled subtracts entries, and then deletes empty lists. It waits until the broker
// shows the result: otherwise a list could be deleted to which entries were just added.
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
			// Kafka refuses to append to "*".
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

// awaitLists polls the lists of throttled replicas until they reflect the changes, for at most about a second.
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

// isReflectedIn reports whether a topic's configuration reflects c's subtractions. After a subtraction, the list is set on the
// topic even if it is empty.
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
