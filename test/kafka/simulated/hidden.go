package simulated

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
)

// Hide revokes or restores all of the user's permissions on the topic with this name, whether it exists or not. A hidden topic is
// missing from the list of all partitions, and requests for its configs are refused. The brokers still list its logs, and the
// controller its reassignments, because these calls need only a permission on the cluster.
func (c *Cluster) Hide(topic string, hidden bool) {
	c.lock()
	defer c.mu.Unlock()
	if hidden {
		c.hidden[topic] = true
	} else {
		delete(c.hidden, topic)
	}
}

// HiddenTopics returns those of the names that are hidden, sorted.
func (c *Cluster) HiddenTopics(ctx context.Context, names []string) ([]string, error) {
	if len(names) == 0 {
		return nil, nil
	}
	return answer(ctx, c, "HiddenTopics", func() ([]string, error) {
		var out []string
		for _, name := range names {
			if c.hidden[name] {
				out = append(out, name)
			}
		}
		slices.Sort(out)
		return slices.Compact(out), nil
	})
}

// HiddenPattern returns the first name that is hidden; empty if none is.
func (c *Cluster) HiddenPattern(ctx context.Context) (string, error) {
	return answer(ctx, c, "HiddenPattern", func() (string, error) {
		if len(c.hidden) == 0 {
			return "", nil
		}
		return slices.Min(slices.Collect(maps.Keys(c.hidden))), nil
	})
}

// authorize returns the error that the real client gives for a hidden topic.
func (c *Cluster) authorize(topic, permission string) error {
	if !c.hidden[topic] {
		return nil
	}
	return fmt.Errorf("topic %q: %w", topic, Denied(permission+" on the topic"))
}

// Denied is the error of the client for a missing permission, such as "ALTER on the cluster".
func Denied(permission string) error {
	code := kerr.ClusterAuthorizationFailed
	if strings.HasSuffix(permission, "topic") {
		code = kerr.TopicAuthorizationFailed
	}
	if strings.Contains(permission, "group") {
		code = kerr.GroupAuthorizationFailed
	}
	return fmt.Errorf("%w (the principal needs %s)", kafkaError(code, "Authorization failed"), permission)
}

// Forbidden is the error of the client for a change that a policy of the cluster refuses.
func Forbidden(message string) error { return kafkaError(kerr.PolicyViolation, message) }
