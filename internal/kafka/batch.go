package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strconv"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// maxRecords is how many metadata records, and how many partitions, Kafka's controller accepts in one request
// (MAX_RECORDS_PER_USER_OP in its QuorumController and MAX_PARTITIONS_PER_BATCH in its ReplicationControlManager). It refuses
// larger requests with POLICY_VIOLATION. Each partition takes a record, so a request within the limit on records is also
// within the limit on partitions.
const maxRecords = 10_000

// maxBytes is the maximum length of all strings in one request. Kafka's controllers
// append the records of a request together, and cannot append more than 8 MiB
// (MAX_BATCH_SIZE_BYTES in its KafkaRaftClient): then every topic fails with
// UNKNOWN_SERVER_ERROR (observed on 4.3.1). Half of that leaves room for the rest of
// the records.
const maxBytes = 4 << 20

// operation describes one kind of call in errors.
type operation struct {
	// verb says what the call does to an item, such as "create".
	verb string
	// needs is the required ACL, as in the table "Operations and Resources on
	// Protocols" of Kafka's security documentation.
	needs string
	// noun is the kind of the items; "topic" if empty.
	noun string
}

// item names one item in errors.
func (o operation) item(name string) string {
	return fmt.Sprintf("%s %q", cmp.Or(o.noun, "topic"), name)
}

// batch describes a call that sends many items, such as topics, to Kafka in few requests. T is the request for one item, and A
// is the answer for one item. Answers are keyed by the result of name.
type batch[T, A any] struct {
	op   operation
	name func(T) string
	// records returns how many metadata records Kafka writes for an item. If the function is nil, all items go into one
	// request.
	records func(T) int
	// bytes returns the total length of an item's strings. The function is nil if the strings are too short to reach
	// maxBytes.
	bytes func(T) int
	// send makes one request.
	send func(context.Context, []T) (map[string]A, error)
	// failure wraps an error in an answer, and problem extracts the error from an answer.
	failure func(error) A
	problem func(A) error
}

// run sends the items in as few requests as Kafka's limits allow, and returns an answer for each item. Once a whole request has
// failed, run sends no more, and the failed and unsent items get that error. If no item was answered, run returns the error
// itself.
func (b batch[T, A]) run(ctx context.Context, c *Client, items []T) (map[string]A, error) {
	ctx, cancel := c.bound(ctx)
	defer cancel()
	r := &batchRun[T, A]{batch: b, turn: &c.sampleTurn, out: map[string]A{}, answered: len(items) == 0}
	for _, part := range b.split(items) {
		r.settle(ctx, part, nil)
	}
	if !r.answered {
		return nil, r.failed
	}
	return r.out, nil
}

// ask makes one request and returns an answer for every item. If every answer is ErrNotController, ask returns that as the
// error of the whole request.
func (b batch[T, A]) ask(ctx context.Context, part []T) (map[string]A, error) {
	answers, err := b.send(ctx, part)
	if err != nil {
		return nil, err
	}
	asked := b.onePerItem(part, answers)
	for _, item := range part {
		if err = b.problem(asked[b.name(item)]); !errors.Is(err, ErrNotController) {
			return asked, nil
		}
	}
	return nil, err
}

// onePerItem returns exactly one answer per item. It drops unrequested answers, and gives unanswered items ErrNotAnswered.
func (b batch[T, A]) onePerItem(part []T, answers map[string]A) map[string]A {
	unanswered := func(item T) bool {
		_, ok := answers[b.name(item)]
		return !ok
	}
	if len(answers) == len(part) && !slices.ContainsFunc(part, unanswered) {
		return answers
	}
	asked := make(map[string]A, len(part))
	for _, item := range part {
		name := b.name(item)
		if asked[name] = answers[name]; unanswered(item) {
			asked[name] = b.failure(fmt.Errorf("%s %s: %w", b.op.verb, b.op.item(name), ErrNotAnswered))
		}
	}
	return asked
}

// split divides the items, in order, into parts that stay within maxRecords and maxBytes. An item that exceeds a limit by
// itself becomes a part of its own, which Kafka will refuse.
func (b batch[T, A]) split(items []T) [][]T {
	if b.records == nil {
		if len(items) == 0 {
			return nil
		}
		return [][]T{items}
	}
	var parts [][]T
	start, records, bytes := 0, 0, 0
	for i, item := range items {
		n, long := b.records(item), 0
		if b.bytes != nil {
			long = b.bytes(item)
		}
		if i > start && (records+n > maxRecords || bytes+long > maxBytes) {
			parts = append(parts, items[start:i])
			start, records, bytes = i, 0, 0
		}
		records, bytes = records+n, bytes+long
	}
	if start < len(items) {
		parts = append(parts, items[start:])
	}
	return parts
}

// itself is the identity function, for batches whose items are plain names or whose answers are plain errors.
func itself[V any](v V) V { return v }

// distinct removes items with a repeated name, and keeps the order. It may return its argument.
func distinct[T any](items []T, name func(T) string) []T {
	if !repeats(items, name) {
		return items
	}
	seen := make(map[string]struct{}, len(items))
	out := make([]T, 0, len(items))
	for _, item := range items {
		if _, ok := seen[name(item)]; !ok {
			seen[name(item)] = struct{}{}
			out = append(out, item)
		}
	}
	return out
}

// repeats reports whether two items have the same name. It sorts the names, which needs a quarter of the memory that a map of
// them would.
func repeats[T any](items []T, name func(T) string) bool {
	names := make([]string, len(items))
	for i, item := range items {
		names[i] = name(item)
	}
	slices.Sort(names)
	return len(slices.Compact(names)) < len(items)
}

// partitionBatch is a batch of partitions, with at most one metadata record for each.
type partitionBatch[T any] struct {
	op operation
	of func(T) observed.TopicPartition
	// send makes one request for the sorted items, and returns the results keyed by partitionName.
	send func(context.Context, []T) (map[string]error, error)
}

func (b partitionBatch[T]) run(ctx context.Context, c *Client, items []T) (map[observed.TopicPartition]error, error) {
	name := func(item T) string { return partitionName(b.of(item).Topic, b.of(item).Partition) }
	items = slices.SortedFunc(slices.Values(items), func(a, z T) int { return observed.Compare(b.of(a), b.of(z)) })
	items = slices.CompactFunc(items, func(a, z T) bool { return b.of(a) == b.of(z) })
	answers, err := batch[T, error]{
		op:      b.op,
		name:    name,
		records: func(T) int { return 1 },
		send:    b.send,
		failure: itself[error],
		problem: itself[error],
	}.run(ctx, c, items)
	if err != nil {
		return nil, err
	}
	out := make(map[observed.TopicPartition]error, len(items))
	for _, item := range items {
		out[b.of(item)] = answers[name(item)]
	}
	return out, nil
}

// partitionName is in the form of Kafka's org.apache.kafka.common.TopicPartition.toString.
func partitionName(topic string, partition int32) string {
	return topic + "-" + strconv.Itoa(int(partition))
}

// byTopic groups sorted partitions by topic, as Kafka's requests need them.
func byTopic(sorted []observed.TopicPartition) iter.Seq2[string, []int32] {
	return func(yield func(string, []int32) bool) {
		for len(sorted) > 0 {
			topic, ids := sorted[0].Topic, []int32(nil)
			for len(sorted) > 0 && sorted[0].Topic == topic {
				ids, sorted = append(ids, sorted[0].Partition), sorted[1:]
			}
			if !yield(topic, ids) {
				return
			}
		}
	}
}
