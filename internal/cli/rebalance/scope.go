package rebalance

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// SetScope sets op.Scope from the values of --topics, --exclude-topics, --to-brokers and --exclude-brokers. It returns an error
// if they are invalid or contradict each other. It sorts the values, so that the same selection in another order is still
// recognized as the same operation when a rebalance is resumed.
func SetScope(op *placement.Operation, flags placement.Scope) error {
	topics, topicsErr := ParseTopics("--topics", flags.Topics)
	excluded, excludedErr := ParseTopics("--exclude-topics", flags.ExcludedTopics)
	if err := cmp.Or(topicsErr, excludedErr); err != nil {
		return err
	}
	// The Union of a single list is that list, sorted and without duplicates.
	op.Scope = placement.Scope{
		Topics: topics, ExcludedTopics: excluded, Brokers: brokerids.Union(flags.Brokers), ExcludedBrokers: brokerids.Union(flags.ExcludedBrokers),
	}
	// If the user asks for nothing else, --topics with --to-brokers means: move these topics entirely to those brokers.
	if op.Mode == placement.Full && len(topics) > 0 && len(flags.Brokers) > 0 {
		op.Mode = placement.MoveTopics
	}
	return refuseContradictions(op)
}

// shellPattern matches a shell glob such as orders*. Globs are refused, because they mean something else as regular expressions:
// orders* would match "order" and "orderss", but not "orders-eu".
var shellPattern = regexp.MustCompile(`^([\w.*-]*[\w-])?\*[\w.*-]*$`)

// ParseTopics parses the values of a flag that takes lists of topic names and regular expressions. It returns the entries sorted
// and without duplicates.
func ParseTopics(flag string, values []string) ([]string, error) {
	var entries []string
	for _, value := range values {
		entries = append(entries, splitList(value)...)
	}
	for _, entry := range entries {
		if entry == "" {
			return nil, fmt.Errorf("%s has an empty entry: name a topic there, or remove it", flag)
		}
		if shellPattern.MatchString(entry) {
			return nil, fmt.Errorf("%s: %s is a shell glob: write a regular expression, such as %s",
				flag, words.Quote(entry), words.Quote(strings.NewReplacer(".*", ".*", "*", ".*").Replace(entry)))
		}
	}
	slices.Sort(entries)
	entries = slices.Compact(entries)
	if _, err := placement.MatchAny(entries); err != nil {
		return nil, fmt.Errorf("%s: %s", flag, words.Printable(err.Error()))
	}
	return entries, nil
}

// splitList splits at commas and line breaks, but not within the brackets of a regular expression, as in a{1,2}.
func splitList(value string) []string {
	var entries []string
	value = strings.TrimSpace(value)
	begin, depth := 0, 0
	for i, r := range value {
		switch {
		case strings.ContainsRune("([{", r):
			depth++
		case strings.ContainsRune(")]}", r):
			depth--
		case (r == ',' || r == '\n') && depth <= 0:
			entries, begin = append(entries, strings.TrimSpace(value[begin:i])), i+1
		}
	}
	return append(entries, strings.TrimSpace(value[begin:]))
}

// refuseContradictions returns an error if the flags both allow and forbid moving replicas or leaders to the same broker.
func refuseContradictions(op *placement.Operation) error {
	scope := op.Scope
	if both := brokerids.Intersection(scope.Brokers, scope.ExcludedBrokers); len(both) > 0 {
		return fmt.Errorf("--to-brokers and --exclude-brokers both name broker %d: remove it from one", both[0])
	}
	if both := brokerids.Intersection(op.Brokers, scope.ExcludedBrokers); op.Mode == placement.PromoteBrokers && len(both) > 0 {
		return fmt.Errorf("--promote-brokers and --exclude-brokers both name broker %d: remove it from one", both[0])
	}
	// receivers are the brokers that must be allowed to get replicas. --remove-disks moves replicas within each of its brokers.
	flag, receivers := "--remove-disks", slices.Sorted(maps.Keys(op.Disks))
	if op.Mode == placement.AddBrokers {
		flag, receivers = "--add-brokers", op.Brokers
	} else if both := brokerids.Intersection(scope.Brokers, op.Brokers); len(both) > 0 {
		return fmt.Errorf("--to-brokers and --remove-brokers both name broker %d: remove it from one", both[0])
	}
	for _, id := range receivers {
		if slices.Contains(scope.ExcludedBrokers, id) {
			return fmt.Errorf("%s places replicas on broker %d: remove it from --exclude-brokers", flag, id)
		}
		if scope.ExcludesBroker(id) {
			return fmt.Errorf("%s places replicas on broker %d: add it to --to-brokers, or remove --to-brokers", flag, id)
		}
	}
	return nil
}

// checkScope refuses a selection of topics and brokers that does not fit the cluster. It also refuses to exclude a topic that
// does not exist: the name is probably mistyped, and the plan would move the topic that the user wanted to protect.
func checkScope(s *proposal.Snapshot, op placement.Operation) error {
	if op.Scope.IsZero() {
		return nil
	}
	factors := map[string]int{}
	for i := range s.Partitions {
		p := &s.Partitions[i]
		factors[p.Topic] = max(factors[p.Topic], len(p.Replicas)-len(p.Removing))
	}
	topics := slices.Sorted(maps.Keys(factors))
	isSelected, err := op.Scope.TopicFilter()
	if err := cmp.Or(err, checkEntriesMatchTopics("--topics", op.Scope.Topics, topics),
		checkEntriesMatchTopics("--exclude-topics", op.Scope.ExcludedTopics, topics)); err != nil {
		return err
	}
	if err := refuseEmptyScope(s, op.Scope, topics, isSelected); err != nil || op.Mode != placement.MoveTopics {
		return err
	}
	for _, topic := range topics {
		if isSelected(topic) && factors[topic] > len(op.Scope.Brokers) {
			return fmt.Errorf("--to-brokers names %s, and topic %s has a replication factor of %d: name at least as many",
				words.Count(len(op.Scope.Brokers), "broker"), words.Quote(topic), factors[topic])
		}
	}
	return nil
}

// checkEntriesMatchTopics returns an error for the first entry, a topic name or a regular expression, that matches none of the
// topics. topics must be sorted.
func checkEntriesMatchTopics(flag string, entries, topics []string) error {
	for _, entry := range entries {
		if !placement.IsTopicName(entry) {
			// placement.ParseTopics, unlike ParseTopics above, compiles one regular expression into a predicate for topic names.
			if matches, err := placement.ParseTopics(entry); err != nil || !slices.ContainsFunc(topics, matches) {
				return fmt.Errorf("%s: no topic that this user may describe matches %s: correct the regular expression, which has to match the whole name", flag, words.Quote(entry))
			}
		} else if _, found := slices.BinarySearch(topics, entry); !found {
			remedy := "correct the name, or remove it"
			if similar := words.QuotedWithinOneTypo(entry, topics); len(similar) > 0 {
				remedy = "did you mean " + similar[0] + "?"
			}
			return fmt.Errorf("%s: there is no topic %s that this user may describe: %s", flag, words.Quote(entry), remedy)
		}
	}
	return nil
}

// refuseEmptyScope returns an error if the filters leave no topic or no broker, or exclude a topic that --topics names.
func refuseEmptyScope(s *proposal.Snapshot, scope placement.Scope, topics []string, isSelected func(string) bool) error {
	for _, entry := range scope.Topics {
		if placement.IsTopicName(entry) && !isSelected(entry) {
			return fmt.Errorf("--topics names %s, and --exclude-topics excludes it: remove it from one", words.Quote(entry))
		}
	}
	if len(topics) > 0 && !slices.ContainsFunc(topics, isSelected) {
		return errors.New("--exclude-topics leaves no topic to move: exclude fewer")
	}
	if !slices.ContainsFunc(s.Brokers, func(b proposal.BrokerSnapshot) bool { return !scope.ExcludesBroker(b.ID) }) {
		return errors.New("--to-brokers or --exclude-brokers leaves no broker to move replicas to: allow more")
	}
	return nil
}
