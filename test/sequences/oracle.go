package sequences

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// TopicState is what Kafka shows of a topic. The oracle reads nothing else, and shares no code with the product.
type TopicState struct {
	// ID is empty if the topic does not exist.
	ID string
	// Effective has the values in effect, and Own those that are set on the topic.
	Effective, Own Fields
}

const forever = math.MaxInt64

// limits are the bounds beyond which Kafka deletes a topic's records.
type limits struct{ age, size, history, tombstones int64 }

func (t TopicState) limits() limits {
	l := limits{forever, forever, forever, forever}
	policies := strings.Split(t.Effective[policy], ",")
	if slices.Contains(policies, "delete") || t.Effective[tiered] == "true" && !slices.Contains(policies, "compact") {
		l.age, l.size = number(t.Effective[retention]), number(t.Effective[retentionSize])
	}
	if slices.Contains(policies, "compact") {
		l.history, l.tombstones = number(t.Effective[compactionLag]), number(t.Effective[tombstones])
	}
	return l
}

func number(text string) int64 {
	if n, err := strconv.ParseInt(text, 10, 64); err == nil && n >= 0 {
		return n
	}
	return forever
}

// keepsOldRecords reports whether the records that a scenario writes stay in the topic.
func (t TopicState) keepsOldRecords() bool {
	l := t.limits()
	return min(l.age, l.history) >= number(month) && l.size > 1<<20
}

// LossBetween says how the second state keeps less than the first. It is empty if it keeps as much.
func LossBetween(before, after TopicState) string {
	was, is := before.limits(), after.limits()
	switch {
	case before.ID == "":
		return ""
	case after.ID != before.ID:
		return "the topic was deleted"
	case is.age < was.age || is.size < was.size || is.history < was.history || is.tombstones < was.tombstones:
		return fmt.Sprintf("cleanup became more aggressive: %v, and before %v", after.Effective, before.Effective)
	case before.Effective[tiered] == "true" && after.Effective[tiered] != "true":
		return "the records in remote storage were deleted"
	}
	return ""
}
