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

// markerPrefix begins a marker: a "partition:broker" entry that rewriteLists adds temporarily to a list of throttled replicas.
// The marker throttles nothing, because no topic has a partition with this number.
const markerPrefix = "2147483647:"

// rewriteLists overwrites whole lists of throttled replicas when Kafka has accepted a subtraction but the brokers still show
// the entries. Kafka shows entries trimmed, but subtracts only an exact match of the stored text, and only once
// (ConfigurationControlManager.getParts). For example, subtracting "0:2" never changes "0:1, 0:2".
//
// A broker with outdated metadata also still shows the entries, and writing its list back could drop entries that other tools
// have added since. So rewriteLists first appends a marker, and writes a list back only once a broker shows it with the
// marker. Kafka has no conditional write, so an entry that another tool adds between the marker and that write is lost.
func (c *Client) rewriteLists(ctx context.Context, subtractions []TopicConfigChange, out map[string]error) error {
	marker := markerPrefix + strconv.Itoa(int(rand.Int32()))
	marks := make([]TopicConfigChange, len(subtractions))
	for i, s := range subtractions {
		marks[i].Name = s.Name
		for _, op := range s.Ops {
			marks[i].Ops = append(marks[i].Ops, ConfigOp{Name: op.Name, Value: marker, Append: true})
		}
	}
	answers, err := c.AlterTopicConfigs(ctx, marks)
	if err != nil {
		return err
	}
	maps.Copy(out, answers)
	subtractions = slices.DeleteFunc(subtractions, func(t TopicConfigChange) bool { return answers[t.Name] != nil })
	marked := func(t *TopicConfigChange, config TopicConfig) bool {
		return slices.Contains(config.list(t.Ops[0].Name), marker)
	}
	// The markers are removed even if the lists cannot be read.
	shown, unread := c.awaitLists(ctx, subtractions, marked)
	rewrites := make([]TopicConfigChange, len(subtractions))
	for i, s := range subtractions {
		rewrites[i].Name = s.Name
		for _, op := range s.Ops {
			rewrites[i].Ops = append(rewrites[i].Ops, op.rewrite(shown[s.Name].list(op.Name), marker))
		}
		if !marked(&s, shown[s.Name]) {
			out[s.Name] = notShown(s.Name)
		}
	}
	if answers, err = c.AlterTopicConfigs(ctx, rewrites); err != nil {
		return err
	}
	maps.DeleteFunc(answers, func(_ string, err error) bool { return err == nil })
	maps.Copy(out, answers)
	return unread
}

// rewrite returns the operation that removes the marker from a list, along with any entries that op failed to subtract.
func (op ConfigOp) rewrite(list []string, marker string) ConfigOp {
	gone := op.entries()
	rest := slices.DeleteFunc(slices.Clone(list), func(entry string) bool { return gone[entry] || strings.HasPrefix(entry, markerPrefix) })
	switch {
	case !slices.Contains(list, marker), len(rest) > 0 && len(rest) == len(list)-1:
		return ConfigOp{Name: op.Name, Value: marker, Subtract: true}
	case len(rest) == 0:
		return ConfigOp{Name: op.Name, Delete: true}
	default:
		return ConfigOp{Name: op.Name, Value: strings.Join(rest, ",")}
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

func notShown(topic string) error {
	return fmt.Errorf("remove the throttle of replicas of topic %q: %w: the brokers do not show yet which entries are left", topic, ErrTimeout)
}
