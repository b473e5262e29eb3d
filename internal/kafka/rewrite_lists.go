package kafka

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

// This file is the fallback of RemoveThrottledReplicas. That call normally removes "partition:broker" entries from the topic
// configs leader.replication.throttled.replicas and follower.replication.throttled.replicas with the SUBTRACT operation of
// IncrementalAlterConfigs. Where SUBTRACT has no effect, the code here overwrites the whole list.

// markerPrefix begins a marker: a "partition:broker" entry that rewriteThrottleLists adds temporarily to a list of throttled
// replicas. The marker throttles nothing, because no topic has a partition with this number.
const markerPrefix = "2147483647:"

// rewriteThrottleLists overwrites whole lists of throttled replicas when Kafka has accepted a subtraction but the brokers
// still show the entries. It stores each topic's result in topicErrs.
//
// A subtraction can have no effect because Kafka shows entries without surrounding spaces, but subtracts only the first exact
// match of the stored text (ConfigurationControlManager.getParts). For example, subtracting "0:2" never changes "0:1, 0:2",
// because of the space.
//
// A broker with outdated metadata also still shows the entries, and writing its list back could drop entries that other tools
// have added since. So this function first appends a marker, and writes a list back only once a broker shows the list with
// the marker, which proves that the broker is up to date. Kafka has no conditional write, so an entry that another tool adds
// between the marker and that write is lost.
func (c *Client) rewriteThrottleLists(ctx context.Context, subtractions []TopicConfigChange, topicErrs map[string]error) error {
	marker := markerPrefix + strconv.Itoa(int(rand.Int32()))
	markerAppends := make([]TopicConfigChange, len(subtractions))
	for i, s := range subtractions {
		markerAppends[i].Name = s.Name
		for _, op := range s.Ops {
			markerAppends[i].Ops = append(markerAppends[i].Ops, ConfigOp{Name: op.Name, Value: marker, Append: true})
		}
	}
	answers, err := c.AlterTopicConfigs(ctx, markerAppends)
	if err != nil {
		return err
	}
	maps.Copy(topicErrs, answers)
	subtractions = slices.DeleteFunc(subtractions, func(t TopicConfigChange) bool { return answers[t.Name] != nil })
	hasMarker := func(t *TopicConfigChange, config TopicConfig) bool {
		return slices.Contains(config.listValue(t.Ops[0].Name), marker)
	}
	// The markers are removed even if the lists cannot be read.
	configs, readErr := c.pollThrottleLists(ctx, subtractions, hasMarker)
	rewrites := make([]TopicConfigChange, len(subtractions))
	for i, s := range subtractions {
		rewrites[i].Name = s.Name
		for _, op := range s.Ops {
			rewrites[i].Ops = append(rewrites[i].Ops, op.cleanupOp(configs[s.Name].listValue(op.Name), marker))
		}
		if !hasMarker(&s, configs[s.Name]) {
			topicErrs[s.Name] = removalNotVisibleError(s.Name)
		}
	}
	if answers, err = c.AlterTopicConfigs(ctx, rewrites); err != nil {
		return err
	}
	maps.DeleteFunc(answers, func(_ string, err error) bool { return err == nil })
	maps.Copy(topicErrs, answers)
	return readErr
}

// cleanupOp returns the operation that removes the marker from a list, along with any entries that op failed to subtract.
func (op ConfigOp) cleanupOp(list []string, marker string) ConfigOp {
	subtracted := op.entries()
	remaining := slices.DeleteFunc(slices.Clone(list), func(entry string) bool {
		return subtracted[entry] || strings.HasPrefix(entry, markerPrefix)
	})
	switch {
	// Subtract only the marker if the list may be outdated (it lacks the marker), or if nothing else has to be removed.
	case !slices.Contains(list, marker), len(remaining) > 0 && len(remaining) == len(list)-1:
		return ConfigOp{Name: op.Name, Value: marker, Subtract: true}
	case len(remaining) == 0:
		return ConfigOp{Name: op.Name, Delete: true}
	default:
		return ConfigOp{Name: op.Name, Value: strings.Join(remaining, ",")}
	}
}

// entries returns the set of list entries that op appends or subtracts.
func (op ConfigOp) entries() map[string]bool {
	entries := map[string]bool{}
	for entry := range strings.SplitSeq(op.Value, ",") {
		entries[entry] = true
	}
	return entries
}

func removalNotVisibleError(topic string) error {
	return fmt.Errorf("remove the throttle of replicas of topic %q: %w: the brokers do not show yet which entries are left", topic, ErrTimeout)
}
