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

// A call about many topics or partitions may not fit into one Kafka request. This file splits such a call into requests that
// stay within Kafka's limits, and collects one answer for each topic or partition.

// maxRequestRecords is how many metadata records, and how many partitions, Kafka's controller accepts in one request
// (MAX_RECORDS_PER_USER_OP in its QuorumController and MAX_PARTITIONS_PER_BATCH in its ReplicationControlManager). It refuses
// larger requests with POLICY_VIOLATION. Each partition takes a record, so a request within the limit on records is also
// within the limit on partitions.
const maxRequestRecords = 10_000

// maxRequestBytes is the maximum total length of all strings in one request. Kafka's controller appends the records of a
// request to the metadata log as one batch, which cannot exceed 8 MiB (MAX_BATCH_SIZE_BYTES in its KafkaRaftClient). If the
// batch is larger, every topic fails with UNKNOWN_SERVER_ERROR (observed on 4.3.1). The limit here is half of 8 MiB, to leave
// room for the other fields of the records.
const maxRequestBytes = 4 << 20

// operation describes one kind of call, such as creating topics, for use in error messages.
type operation struct {
	// verb says what the call does to an item, such as "create".
	verb string
	// requiredACL is the permission that the call needs, as in the table "Operations and Resources on Protocols" of Kafka's
	// security documentation.
	requiredACL string
	// noun is the kind of the items; "topic" if empty.
	noun string
}

// describeItem names one item for an error message, such as `topic "orders"`.
func (o operation) describeItem(name string) string {
	return fmt.Sprintf("%s %q", cmp.Or(o.noun, "topic"), name)
}

// batch describes a call that sends many items, such as topics, to Kafka in few requests. T is the request for one item, and
// A is the answer for one item.
type batch[T, A any] struct {
	op operation
	// name returns the name of an item, which is also the key of its answer.
	name func(T) string
	// countMetadataRecords returns how many metadata records Kafka writes for an item. If the function is nil, all items go into one
	// request.
	countMetadataRecords func(T) int
	// countBytes returns the total length of an item's strings. The function is nil if the strings are too short to reach
	// maxRequestBytes.
	countBytes func(T) int
	// send makes one request.
	send func(context.Context, []T) (map[string]A, error)
	// answerFromError returns an answer that holds only an error.
	answerFromError func(error) A
	// errorFromAnswer returns the error of an answer, or nil.
	errorFromAnswer func(A) error
}

// run sends the items in as few requests as Kafka's limits allow, and returns an answer for each item. If Kafka refuses a
// whole request with POLICY_VIOLATION, its items may be sent again in smaller requests, so that one bad item does not fail
// the others.
//
// Once a whole request has failed in another way, such as a timeout, run sends no more, and the failed and unsent items get
// that error. If no item was answered, run returns the error itself.
func (b batch[T, A]) run(ctx context.Context, c *Client, items []T) (map[string]A, error) {
	ctx, cancel := c.withCallTimeout(ctx)
	defer cancel()
	// After a POLICY_VIOLATION, a few sample items are sent alone. sampleRotation makes each call pick different samples.
	r := &batchRun[T, A]{batch: b, sampleRotation: &c.sampleRotation, answers: map[string]A{}, anyAnswered: len(items) == 0}
	for _, part := range b.split(items) {
		r.sendOrBisect(ctx, part, nil) // nil: no refusal of an earlier, larger request is known
	}
	if !r.anyAnswered {
		return nil, r.requestErr
	}
	return r.answers, nil
}

// sendAndCheck makes one request and returns an answer for every item. If every answer is ErrNotController, that becomes the
// error of the whole request.
func (b batch[T, A]) sendAndCheck(ctx context.Context, part []T) (map[string]A, error) {
	answers, err := b.send(ctx, part)
	if err != nil {
		return nil, err
	}
	itemAnswers := b.oneAnswerPerItem(part, answers)
	for _, item := range part {
		if err = b.errorFromAnswer(itemAnswers[b.name(item)]); !errors.Is(err, ErrNotController) {
			return itemAnswers, nil
		}
	}
	return nil, err
}

// oneAnswerPerItem returns exactly one answer per item. It drops unrequested answers, and gives unanswered items ErrUnusableResponse.
func (b batch[T, A]) oneAnswerPerItem(part []T, answers map[string]A) map[string]A {
	isUnanswered := func(item T) bool {
		_, ok := answers[b.name(item)]
		return !ok
	}
	if len(answers) == len(part) && !slices.ContainsFunc(part, isUnanswered) {
		return answers
	}
	itemAnswers := make(map[string]A, len(part))
	for _, item := range part {
		name := b.name(item)
		if itemAnswers[name] = answers[name]; isUnanswered(item) {
			itemAnswers[name] = b.answerFromError(fmt.Errorf("%s %s: %w", b.op.verb, b.op.describeItem(name), ErrUnusableResponse))
		}
	}
	return itemAnswers
}

// split divides the items, in order, into parts that stay within maxRequestRecords and maxRequestBytes. An item that exceeds
// a limit by itself becomes a part of its own, which Kafka will refuse.
func (b batch[T, A]) split(items []T) [][]T {
	if b.countMetadataRecords == nil {
		if len(items) == 0 {
			return nil
		}
		return [][]T{items}
	}
	var parts [][]T
	start, records, bytes := 0, 0, 0
	for i, item := range items {
		itemRecords, itemBytes := b.countMetadataRecords(item), 0
		if b.countBytes != nil {
			itemBytes = b.countBytes(item)
		}
		if i > start && (records+itemRecords > maxRequestRecords || bytes+itemBytes > maxRequestBytes) {
			parts = append(parts, items[start:i])
			start, records, bytes = i, 0, 0
		}
		records, bytes = records+itemRecords, bytes+itemBytes
	}
	if start < len(items) {
		parts = append(parts, items[start:])
	}
	return parts
}

// identity returns its argument. It serves batches whose items are plain names or whose answers are plain errors.
func identity[V any](v V) V { return v }

// distinct removes items with a repeated name, and keeps the order. It may return its argument.
func distinct[T any](items []T, name func(T) string) []T {
	if !hasDuplicateNames(items, name) {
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

// hasDuplicateNames reports whether two items have the same name. It sorts the names, which needs a quarter of the memory
// that a map of them would.
func hasDuplicateNames[T any](items []T, name func(T) string) bool {
	names := make([]string, len(items))
	for i, item := range items {
		names[i] = name(item)
	}
	slices.Sort(names)
	return len(slices.Compact(names)) < len(items)
}

// partitionBatch is a batch whose items are partitions. Kafka writes at most one metadata record for each partition.
type partitionBatch[T any] struct {
	op          operation
	partitionOf func(T) observed.TopicPartition
	// send makes one request for the sorted items, and returns the results keyed by partitionName.
	send func(context.Context, []T) (map[string]error, error)
}

// run is like batch.run, but sorts the items, drops repeated partitions, and keys the results by partition.
func (b partitionBatch[T]) run(ctx context.Context, c *Client, items []T) (map[observed.TopicPartition]error, error) {
	name := func(item T) string { return partitionName(b.partitionOf(item).Topic, b.partitionOf(item).Partition) }
	items = slices.SortedFunc(slices.Values(items), func(a, z T) int { return observed.Compare(b.partitionOf(a), b.partitionOf(z)) })
	items = slices.CompactFunc(items, func(a, z T) bool { return b.partitionOf(a) == b.partitionOf(z) })
	answers, err := batch[T, error]{
		op:                   b.op,
		name:                 name,
		countMetadataRecords: func(T) int { return 1 },
		send:                 b.send,
		answerFromError:      identity[error],
		errorFromAnswer:      identity[error],
	}.run(ctx, c, items)
	if err != nil {
		return nil, err
	}
	out := make(map[observed.TopicPartition]error, len(items))
	for _, item := range items {
		out[b.partitionOf(item)] = answers[name(item)]
	}
	return out, nil
}

// partitionName returns a name such as "orders-3", like Kafka's org.apache.kafka.common.TopicPartition.toString.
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
