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

// These topic configs list the replicas to which the replication throttle applies (KIP-73), as comma-separated
// "partition:broker" entries.
const (
	throttledLeaders   = "leader.replication.throttled.replicas"
	throttledFollowers = "follower.replication.throttled.replicas"
)

const (
	// maxThrottleListBytes is the maximum length of such a list in bytes. Kafka refuses more than 32,767. The difference
	// leaves room for entries that another tool adds after the list was read.
	maxThrottleListBytes = 32_000
	// everyReplica is the wildcard that can replace a list, and throttles all replicas of the topic.
	everyReplica = "*"
)

// ThrottledReplicas reads the lists of throttled replicas of topics, with one DescribeConfigs request to any broker, which may
// not show the latest writes yet. A topic that does not exist is not in the answer.
func (c *Client) ThrottledReplicas(ctx context.Context, topics []string) (map[string]observed.Value[observed.ThrottledReplicas], error) {
	configs, err := c.readThrottleLists(ctx, topics)
	if err != nil {
		return nil, fmt.Errorf("read the throttled replicas of %d topics: %w", len(topics), err)
	}
	out := make(map[string]observed.Value[observed.ThrottledReplicas], len(configs))
	for topic, config := range configs {
		if !errors.Is(config.Err, ErrUnknownTopic) {
			out[topic] = observed.From(observed.ThrottledReplicas{
				Leaders: config.listValue(throttledLeaders), Followers: config.listValue(throttledFollowers),
			}, config.Err)
		}
	}
	return out, nil
}

func (c *Client) readThrottleLists(ctx context.Context, topics []string) (map[string]TopicConfig, error) {
	return c.readFilteredTopicConfigs(ctx, topics, []string{throttledLeaders, throttledFollowers}, nil)
}

// listValue returns the entries of a list-valued config.
func (t TopicConfig) listValue(configName string) []string {
	var entries []string
	for entry := range strings.SplitSeq(t.Entries[configName].Value, ",") {
		if entry = strings.TrimSpace(entry); entry != "" {
			entries = append(entries, entry)
		}
	}
	return entries
}

// AddThrottledReplicas adds to the lists of throttled replicas of topics, and keeps all existing entries. A list that is "*"
// is left unchanged. It sends one DescribeConfigs request and usually one IncrementalAlterConfigs request. Changes that
// exceed Kafka's limits for one request are split into several requests.
//
// The result has an entry for every topic. If a topic's error is ErrThrottledReplicasFull, only the entries that fit were
// added, in the order in which they were given.
func (c *Client) AddThrottledReplicas(ctx context.Context, replicas map[string]observed.ThrottledReplicas) (map[string]error, error) {
	ctx, cancel := c.withCallTimeout(ctx)
	defer cancel()
	topics := slices.Sorted(maps.Keys(replicas))
	configs, err := c.readThrottleLists(ctx, topics)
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
			change.addAppendOp(throttledLeaders, configs[topic], replicas[topic].Leaders),
			change.addAppendOp(throttledFollowers, configs[topic], replicas[topic].Followers),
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

// addAppendOp adds an operation that appends as many entries as fit into the list. If some do not fit, it returns
// ErrThrottledReplicasFull. Entries that config already has are appended too, because config may be outdated: another call
// may just have removed them. Kafka ignores duplicates.
func (c *TopicConfigChange) addAppendOp(configName string, config TopicConfig, entries []string) error {
	existing := config.listValue(configName)
	if slices.Contains(existing, everyReplica) {
		return nil
	}
	length := 0
	inList := make(map[string]bool, len(existing)+len(entries))
	for _, entry := range existing {
		inList[entry] = true
		length += len(entry) + len(",")
	}
	var toAppend []string
	omittedCount := 0
	for _, entry := range entries {
		if !inList[entry] {
			if length+len(entry) > maxThrottleListBytes {
				omittedCount++
				continue
			}
			inList[entry] = true
			length += len(entry) + len(",")
		}
		toAppend = append(toAppend, entry)
	}
	if len(toAppend) > 0 {
		c.Ops = append(c.Ops, ConfigOp{Name: configName, Value: strings.Join(toAppend, ","), Append: true})
	}
	if omittedCount == 0 {
		return nil
	}
	return fmt.Errorf("%w: %s of topic %q has %d entries, and %d more do not fit into the %d bytes that Kafka accepts; move fewer of its partitions at a time",
		ErrThrottledReplicasFull, configName, c.Name, len(inList), omittedCount, maxThrottleListBytes)
}

// RemoveThrottledReplicas removes entries from the lists of throttled replicas of topics. It keeps all other entries, and
// leaves a list that is "*" unchanged. It subtracts the entries with IncrementalAlterConfigs, and polls DescribeConfigs until
// a broker shows the result. Then it deletes the lists that have become empty. If the subtraction had no effect, it
// overwrites the list instead; see rewriteThrottleLists.
//
// The result has an entry for every topic. ErrTimeout means that Kafka has accepted the change, but the brokers do not show it
// yet. Calling RemoveThrottledReplicas again finishes the work.
func (c *Client) RemoveThrottledReplicas(ctx context.Context, replicas map[string]observed.ThrottledReplicas) (map[string]error, error) {
	ctx, cancel := c.withCallTimeout(ctx)
	defer cancel()
	out := make(map[string]error, len(replicas))
	for topic := range replicas {
		out[topic] = nil
	}
	// Usually one round is enough. Entries that do not fit into one request are left for the next round.
	for len(replicas) > 0 {
		var changes []TopicConfigChange
		nextRound := map[string]observed.ThrottledReplicas{}
		for _, topic := range slices.Sorted(maps.Keys(replicas)) {
			change := TopicConfigChange{Name: topic}
			overflow := observed.ThrottledReplicas{
				Leaders:   change.addSubtractOp(throttledLeaders, replicas[topic].Leaders),
				Followers: change.addSubtractOp(throttledFollowers, replicas[topic].Followers),
			}
			if len(overflow.Leaders)+len(overflow.Followers) > 0 {
				nextRound[topic] = overflow
			}
			if out[topic] == nil && len(change.Ops) > 0 {
				changes = append(changes, change)
			}
		}
		if err := c.applySubtractions(ctx, changes, out); err != nil {
			return nil, fmt.Errorf("remove the throttle of replicas of %d topics: %w", len(changes), err)
		}
		replicas = nextRound
	}
	return out, nil
}

// addSubtractOp adds an operation that removes entries from a list, and returns the entries that do not fit into the request.
// Kafka closes the connection if a string in a request is longer than 32,767 bytes.
func (c *TopicConfigChange) addSubtractOp(configName string, entries []string) (overflow []string) {
	length := 0
	for i, entry := range entries {
		if length += len(entry) + len(","); length > maxThrottleListBytes && i > 0 {
			entries, overflow = entries[:i], entries[i:]
			break
		}
	}
	entries = slices.DeleteFunc(slices.Clone(entries), func(entry string) bool { return entry == everyReplica })
	if len(entries) > 0 {
		c.Ops = append(c.Ops, ConfigOp{Name: configName, Value: strings.Join(entries, ","), Subtract: true})
	}
	return overflow
}

// applySubtractions subtracts entries, and then deletes empty lists. Before it deletes a list, it waits until the broker
// shows the subtraction. Otherwise an outdated broker could show a list as empty although entries were just added to it. Each
// topic's result is stored in topicErrs.
func (c *Client) applySubtractions(ctx context.Context, changes []TopicConfigChange, topicErrs map[string]error) error {
	answers, err := c.AlterTopicConfigs(ctx, changes)
	if err != nil {
		return err
	}
	maps.Copy(topicErrs, answers)
	changes = slices.DeleteFunc(changes, func(t TopicConfigChange) bool { return answers[t.Name] != nil })
	configs, err := c.pollThrottleLists(ctx, changes, (*TopicConfigChange).isReflectedIn)
	if err != nil {
		return err
	}
	var deletions, ineffective []TopicConfigChange
	for _, change := range changes {
		config := configs[change.Name]
		switch {
		case config.Err != nil:
			topicErrs[change.Name] = config.Err
		case config.Entries == nil:
			topicErrs[change.Name] = removalNotVisibleError(change.Name)
		case change.hasEntriesLeftIn(config):
			// The subtraction had no effect, so rewriteThrottleLists will overwrite the lists. That function first appends a
			// dummy entry to each list and waits for a broker to show the entry, which proves that the broker's copy is up to
			// date. Kafka refuses to append to a list that is "*", so such lists are left out.
			change.Ops = slices.DeleteFunc(change.Ops, func(op ConfigOp) bool {
				return slices.Contains(config.listValue(op.Name), everyReplica)
			})
			ineffective = append(ineffective, change)
		default:
			if deletion := change.emptyListDeletion(config); len(deletion.Ops) > 0 {
				deletions = append(deletions, deletion)
			}
		}
	}
	if answers, err = c.AlterTopicConfigs(ctx, deletions); err != nil {
		return fmt.Errorf("delete empty lists: %w", err)
	}
	maps.Copy(topicErrs, answers)
	return c.rewriteThrottleLists(ctx, ineffective, topicErrs)
}

// emptyListDeletion returns a change that deletes each list that c subtracts from and that config shows as empty.
func (c *TopicConfigChange) emptyListDeletion(config TopicConfig) TopicConfigChange {
	deletion := TopicConfigChange{Name: c.Name}
	for _, op := range c.Ops {
		if config.Entries[op.Name].Dynamic && len(config.listValue(op.Name)) == 0 {
			deletion.Ops = append(deletion.Ops, ConfigOp{Name: op.Name, Delete: true})
		}
	}
	return deletion
}

// pollThrottleLists polls the lists of throttled replicas until isVisible returns true for every change, for at most about a
// second. It returns the configs that it read last, by topic.
func (c *Client) pollThrottleLists(
	ctx context.Context, changes []TopicConfigChange, isVisible func(*TopicConfigChange, TopicConfig) bool,
) (map[string]TopicConfig, error) {
	configs := make(map[string]TopicConfig, len(changes))
	for attempt := range defaultAttempts {
		var pendingTopics []string
		for _, change := range changes {
			if !isVisible(&change, configs[change.Name]) {
				pendingTopics = append(pendingTopics, change.Name)
			}
		}
		if len(pendingTopics) == 0 || attempt > 0 && !pause(ctx, min(firstBackoff<<(attempt-1), maxBackoff)) {
			break
		}
		polled, err := c.readThrottleLists(ctx, pendingTopics)
		if err != nil {
			return nil, err
		}
		maps.Copy(configs, polled)
	}
	return configs, nil
}

// isReflectedIn reports whether a topic's configuration reflects c's subtractions. A subtraction always leaves the list set on
// the topic, even if it is empty, so a list that is not set means that the broker has not seen the change yet.
func (c *TopicConfigChange) isReflectedIn(config TopicConfig) bool {
	if config.Err != nil {
		return !errors.Is(config.Err, ErrUnknownTopic)
	}
	return !c.hasEntriesLeftIn(config) &&
		!slices.ContainsFunc(c.Ops, func(op ConfigOp) bool { return !config.Entries[op.Name].Dynamic })
}

// hasEntriesLeftIn reports whether a configuration still has entries that were subtracted.
func (c *TopicConfigChange) hasEntriesLeftIn(config TopicConfig) bool {
	return slices.ContainsFunc(c.Ops, func(op ConfigOp) bool {
		subtracted := op.entries()
		return slices.ContainsFunc(config.listValue(op.Name), func(entry string) bool { return subtracted[entry] })
	})
}
