package placement

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
)

// Scope limits an operation to some topics, and to some brokers as destinations. The zero value is no limit.
type Scope struct {
	// Topics lists the topics that may change. If it is empty, all topics may. ExcludedTopics lists topics that never
	// change, not even if they have replicas on a removed broker. Each entry is a name or a regular expression, and also
	// applies to matching topics that are created later.
	Topics         []string `json:"topics,omitempty"`
	ExcludedTopics []string `json:"excludedTopics,omitempty"`
	// Brokers lists the brokers that may get replicas and become preferred leaders. If it is empty, all brokers may.
	// ExcludedBrokers lists brokers that never may. A broker outside the scope can still lose replicas and leadership.
	Brokers         []int32 `json:"brokers,omitempty"`
	ExcludedBrokers []int32 `json:"excludedBrokers,omitempty"`
}

// IsZero reports whether the scope includes all topics and brokers.
func (s Scope) IsZero() bool {
	return len(s.Topics)+len(s.ExcludedTopics)+len(s.Brokers)+len(s.ExcludedBrokers) == 0
}

// ExcludesBroker reports whether the scope keeps a broker from getting replicas and leadership.
func (s Scope) ExcludesBroker(broker int32) bool {
	return slices.Contains(s.ExcludedBrokers, broker) || len(s.Brokers) > 0 && !slices.Contains(s.Brokers, broker)
}

// TopicFilter returns a function that reports whether a topic may change. It is not safe for concurrent use.
func (s Scope) TopicFilter() (includes func(topic string) bool, err error) {
	if len(s.Topics)+len(s.ExcludedTopics) == 0 {
		return func(string) bool { return true }, nil
	}
	isListed, listedErr := MatchAny(s.Topics)
	isExcluded, excludedErr := MatchAny(s.ExcludedTopics)
	if err := errors.Join(listedErr, excludedErr); err != nil {
		return nil, err
	}
	cache := map[string]bool{}
	return func(topic string) bool {
		included, isCached := cache[topic]
		if !isCached {
			included = (len(s.Topics) == 0 || isListed(topic)) && !isExcluded(topic)
			cache[topic] = included
		}
		return included
	}, nil
}

// topicNamePattern matches the names that Kafka allows for topics (Topic.containsValidPattern).
var topicNamePattern = regexp.MustCompile(`^[a-zA-Z0-9._-]+$`)

// IsTopicName reports whether an entry of a Scope is a plain topic name rather than a regular expression. For example,
// "orders.eu" is a plain name, so its dot is not a wildcard.
func IsTopicName(entry string) bool { return topicNamePattern.MatchString(entry) }

// maxExpressions limits the time that it takes to match a topic. Plain names need no limit.
const maxExpressions = 100

// MatchAny returns a function that reports whether a topic has one of the names, or matches one of the
// regular expressions.
func MatchAny(entries []string) (matches func(topic string) bool, err error) {
	names := map[string]bool{}
	var expressions []func(string) bool
	for _, entry := range entries {
		if IsTopicName(entry) {
			names[entry] = true
			continue
		}
		if len(expressions) == maxExpressions {
			return nil, fmt.Errorf("more than %d regular expressions; join them with |, or write names", maxExpressions)
		}
		expression, err := ParseTopics(entry)
		if err != nil {
			return nil, fmt.Errorf("%.80q: %w", entry, err)
		}
		expressions = append(expressions, expression)
	}
	return func(topic string) bool {
		return names[topic] || slices.ContainsFunc(expressions, func(matches func(string) bool) bool { return matches(topic) })
	}, nil
}

func (op *Operation) checkScope() error {
	if op.Mode == MoveTopics && (len(op.Scope.Topics) == 0 || len(op.Scope.Brokers) == 0) {
		return fmt.Errorf("mode %s needs a scope; name topics and brokers", op.Mode)
	}
	return nil
}

// balancesReplicas reports whether the mode moves replicas for the sake of balance alone.
func (op *Operation) balancesReplicas() bool {
	return op.Mode == Full || op.Mode == AddBrokers || op.Mode == MoveTopics
}

// narrowToScope drops the partitions of topics outside the scope, and adds their bytes to Broker.Other, the size of the data
// that takes disk space but is not balanced. The topics in scope are then spread as if they were alone. Otherwise they would
// pile up on the emptiest broker, to make up for the imbalance of the other topics. This applies only if Scope.Topics is set
// and the mode balances replicas.
func (p *planner) narrowToScope(brokers []Broker, partitions []Partition) ([]Broker, []Partition) {
	if len(p.op.Scope.Topics) == 0 || !p.op.balancesReplicas() {
		return brokers, partitions
	}
	type brokerDir struct {
		broker int32
		dir    string
	}
	var partitionsInScope []Partition
	bytesByBroker := map[int32]int64{}
	bytesByDir := map[brokerDir]int64{}
	for i := range partitions {
		in := &partitions[i]
		if p.topicInScope(in.Topic) {
			partitionsInScope = append(partitionsInScope, *in)
			continue
		}
		for j, id := range in.Replicas {
			bytesByBroker[id] += in.Bytes
			if j < len(in.LogDirs) {
				bytesByDir[brokerDir{id, in.LogDirs[j]}] += in.Bytes
			}
		}
	}
	brokers = slices.Clone(brokers)
	for i := range brokers {
		b := &brokers[i]
		b.Other += bytesByBroker[b.ID]
		b.LogDirs = slices.Clone(b.LogDirs)
		// Unplanned is the traffic of the partitions that were not passed to Make. Ignore it too, so that only the traffic
		// of the topics in scope is balanced.
		b.Unplanned = Traffic{}
		for j := range b.LogDirs {
			b.LogDirs[j].Other += bytesByDir[brokerDir{b.ID, b.LogDirs[j].Path}]
		}
	}
	return brokers, partitionsInScope
}

// markOutOfScope keeps a broker from getting replicas and leadership.
func (b *broker) markOutOfScope() {
	b.outOfScope = true
	b.Excluded = true
	if !b.Cordoned {
		// Why is the text that tells the user why the broker gets no replicas. Without it, messages say "excluded".
		b.Why = ""
	}
}

// omitEmptyOutOfScopeBrokersFromMeans marks the brokers outside the scope that hold no replicas, so that they do not count in
// the mean bytes, replicas and leaders per broker. It reports whether it marked a broker that was not marked before.
func (p *planner) omitEmptyOutOfScopeBrokersFromMeans() (found bool) {
	if len(p.op.Scope.Brokers)+len(p.op.Scope.ExcludedBrokers) == 0 {
		return false
	}
	hasReplicas := make([]bool, len(p.brokers))
	for i := range p.partitions {
		for _, b := range p.partitions[i].target {
			hasReplicas[b] = true
		}
	}
	for i := range p.brokers {
		if b := &p.brokers[i]; b.outOfScope && b.staysInCluster() && !hasReplicas[i] {
			b.ignoredInMeans = true
			found = true
		}
	}
	p.countRemainingBrokers()
	return found
}

// outOfScopeBrokersInRack counts the brokers of rack r that cannot take the given replica because they are out of scope.
// Brokers that hold another replica of the partition are not counted, because the caller, fewestOthersInAnyRack, already
// accounts for them.
func (p *planner) outOfScopeBrokersInRack(part *partition, replica, r int) int {
	n := p.racks[r].outOfScopeBrokers
	for i := 0; n > 0 && i < len(part.target); i++ {
		if b := &p.brokers[part.target[i]]; i != replica && int(b.rack) == r && b.outOfScope && b.staysInCluster() {
			n--
		}
	}
	return n
}

// reasonTopicOutOfScope is the reason given for a partition whose topic the scope excludes.
const reasonTopicOutOfScope = "its topic is excluded from this rebalance"
