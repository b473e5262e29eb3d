package placement

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
)

// Scope limits an operation to some topics and destinations. The zero value is no limit.
type Scope struct {
	// Topics may change, or all if there are none; ExcludedTopics never do, not even on a removed broker.
	// Each is a name or a regular expression, so it also holds for topics that are created later.
	Topics         []string `json:"topics,omitempty"`
	ExcludedTopics []string `json:"excludedTopics,omitempty"`
	// Brokers may get replicas and become preferred leaders, or all if there are none; ExcludedBrokers
	// never do. Those that may not can still lose both.
	Brokers         []int32 `json:"brokers,omitempty"`
	ExcludedBrokers []int32 `json:"excludedBrokers,omitempty"`
}

// IsZero reports whether the scope is no limit.
func (s Scope) IsZero() bool {
	return len(s.Topics)+len(s.ExcludedTopics)+len(s.Brokers)+len(s.ExcludedBrokers) == 0
}

// Bars reports whether a broker is no destination.
func (s Scope) Bars(broker int32) bool {
	return slices.Contains(s.ExcludedBrokers, broker) || len(s.Brokers) > 0 && !slices.Contains(s.Brokers, broker)
}

// TopicFilter returns a function that reports whether a topic may change. It is not safe for concurrent use.
func (s Scope) TopicFilter() (includes func(topic string) bool, err error) {
	if len(s.Topics)+len(s.ExcludedTopics) == 0 {
		return func(string) bool { return true }, nil
	}
	chosen, chosenErr := MatchAny(s.Topics)
	excluded, excludedErr := MatchAny(s.ExcludedTopics)
	if err := errors.Join(chosenErr, excludedErr); err != nil {
		return nil, err
	}
	known := map[string]bool{}
	return func(topic string) bool {
		included, asked := known[topic]
		if !asked {
			included = (len(s.Topics) == 0 || chosen(topic)) && !excluded(topic)
			known[topic] = included
		}
		return included
	}, nil
}

// topicName has the characters that Kafka allows in one (Topic.containsValidPattern).
var topicName = regexp.MustCompile(`^[a-zA-Z0-9._-]+$`)

// IsTopicName reports whether an entry of a Scope stands only for the topic of that name. Its dots are
// no wildcards.
func IsTopicName(entry string) bool { return topicName.MatchString(entry) }

// maxExpressions bounds the time that matching a topic takes. Names take none.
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
	switch {
	case op.Mode == MoveTopics && (len(op.Scope.Topics) == 0 || len(op.Scope.Brokers) == 0):
		return fmt.Errorf("mode %s needs a scope; name topics and brokers", op.Mode)
	case op.Mode == ChangeReplicas && !op.Scope.IsZero():
		return fmt.Errorf("mode %s has no scope; name the topics with their factors", op.Mode)
	}
	return nil
}

// balances reports whether replicas may move only to make the brokers even.
func (op *Operation) balances() bool {
	return op.Mode == Full || op.Mode == AddBrokers || op.Mode == MoveTopics
}

// narrow turns the topics that are not chosen into other data on the disks, so that the chosen ones are
// spread as if they were alone. Otherwise they would pile up on the emptiest broker, to make up for the rest.
func (p *planner) narrow(brokers []Broker, partitions []Partition) ([]Broker, []Partition) {
	if len(p.op.Scope.Topics) == 0 || !p.op.balances() {
		return brokers, partitions
	}
	type place struct {
		broker int32
		dir    string
	}
	var chosen []Partition
	onBroker := map[int32]int64{}
	inDir := map[place]int64{}
	for i := range partitions {
		in := &partitions[i]
		if p.includes(in.Topic) {
			chosen = append(chosen, *in)
			continue
		}
		for j, id := range in.Replicas {
			onBroker[id] += in.Bytes
			if j < len(in.LogDirs) {
				inDir[place{id, in.LogDirs[j]}] += in.Bytes
			}
		}
	}
	brokers = slices.Clone(brokers)
	for i := range brokers {
		b := &brokers[i]
		b.Other = b.Other + onBroker[b.ID]
		b.LogDirs = slices.Clone(b.LogDirs)
		b.Unplanned = Traffic{}
		for j := range b.LogDirs {
			b.LogDirs[j].Other += inDir[place{b.ID, b.LogDirs[j].Path}]
		}
	}
	return brokers, chosen
}

// bar closes a broker that is out of scope.
func (b *broker) bar() {
	b.barred = true
	b.Excluded = true
	if !b.Cordoned {
		b.Why = ""
	}
}

// findIdle marks the barred brokers that hold nothing, and reports whether it found a new one.
func (p *planner) findIdle() (found bool) {
	if len(p.op.Scope.Brokers)+len(p.op.Scope.ExcludedBrokers) == 0 {
		return false
	}
	holds := make([]bool, len(p.brokers))
	for i := range p.parts {
		for _, b := range p.parts[i].now {
			holds[b] = true
		}
	}
	for i := range p.brokers {
		if b := &p.brokers[i]; b.barred && b.stays() && !holds[i] {
			b.idle = true
			found = true
		}
	}
	p.countStaying()
	return found
}

// barredWithout counts the barred brokers of a rack that hold no other replica of a partition: they are no
// place for this one.
func (p *planner) barredWithout(part *partition, replica, r int) int {
	n := p.racks[r].barred
	for i := 0; n > 0 && i < len(part.now); i++ {
		if b := &p.brokers[part.now[i]]; i != replica && int(b.rack) == r && b.barred && b.stays() {
			n--
		}
	}
	return n
}

// outOfScope is why a replica of a pinned topic stays.
const outOfScope = "its topic is excluded from this rebalance"
