package kafka

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
)

// spreadSamples is the number of sample items, besides the smallest item, that are sent in requests of their own after Kafka
// has refused a whole request. If Kafka refuses each sample too, the refusal is taken to apply to every item.
const spreadSamples = 3

// batchRun holds the state of one call to batch.run.
type batchRun[T, A any] struct {
	batch[T, A]
	// turn counts the calls of samples across all batches of the client, so that each call picks different items.
	turn *atomic.Uint64
	// out collects the answers by item name.
	out map[string]A
	// failed is the error of a request that failed as a whole.
	failed error
	// answered reports whether Kafka has answered for at least one item.
	answered bool
}

// settle gets an answer for each item of a part, and bisects the part if Kafka refuses the request as a whole.
//
// Kafka repeats a request-level error for each item, so an identical POLICY_VIOLATION for all items is ambiguous. Either the
// request was refused, because it is too large for a hosted service or has one bad item, or a policy refuses every item with
// the same message. Sending a few items individually tells the two cases apart. requestRefusal is a refusal that is already
// known to apply to the request rather than to its items.
func (r *batchRun[T, A]) settle(ctx context.Context, part []T, requestRefusal *Error) {
	answers := r.request(ctx, part)
	refusal := r.sameRefusal(part, answers)
	if len(part) == 1 || refusal == nil {
		r.take(answers)
		return
	}
	if !refusal.equal(requestRefusal) {
		var own bool
		if part, own = r.trySamples(ctx, part, refusal); own {
			for _, item := range part {
				r.out[r.name(item)] = answers[r.name(item)]
			}
			return
		}
	}
	for _, half := range [][]T{part[:len(part)/2], part[len(part)/2:]} {
		if len(half) > 0 {
			r.settle(ctx, half, refusal)
		}
	}
}

// trySamples sends sample items individually until one gets an answer other than the refusal. It returns the unsent items. own
// is true if every sample got the refusal, which means that Kafka refuses the items themselves and not just the request.
func (r *batchRun[T, A]) trySamples(ctx context.Context, part []T, refusal *Error) (rest []T, own bool) {
	own = true
	for _, i := range r.samples(part) {
		answers := r.request(ctx, part[i:i+1])
		r.take(answers)
		if own = refusal.equal(r.sameRefusal(part[i:i+1], answers)); !own {
			break
		}
	}
	return slices.DeleteFunc(slices.Clone(part), func(item T) bool {
		_, sent := r.out[r.name(item)]
		return sent
	}), own
}

// samples returns the indexes of the items to send individually. The smallest item comes first, because if it is too large,
// all items are. The other indexes rotate with each call, so that a valid item is eventually sent alone, and is not refused
// forever because the samples happen to be invalid.
func (r *batchRun[T, A]) samples(part []T) []int {
	smallest := 0
	for i, item := range part {
		if r.records != nil && r.records(item) < r.records(part[smallest]) {
			smallest = i
		}
	}
	others := len(part) - 1
	start := int((r.turn.Add(1) - 1) % uint64(others))
	out := []int{smallest}
	for i, n := 0, min(spreadSamples, others); i < n; i++ {
		out = append(out, (smallest+1+(start+i*others/n)%others)%len(part))
	}
	return out
}

// request sends one request, unless an earlier request has failed. On failure, it records the error for each item and returns
// nil.
func (r *batchRun[T, A]) request(ctx context.Context, part []T) (answers map[string]A) {
	if r.failed == nil {
		answers, r.failed = r.ask(ctx, part)
	}
	if r.failed != nil {
		for _, item := range part {
			r.out[r.name(item)] = r.failure(fmt.Errorf("%s %s: %w", r.op.verb, r.op.item(r.name(item)), r.failed))
		}
	}
	return answers
}

// take adds the answers of one request to r.out.
func (r *batchRun[T, A]) take(answers map[string]A) {
	r.answered = r.answered || len(answers) > 0
	if len(r.out) == 0 && answers != nil {
		r.out = answers // most calls are one request
		return
	}
	maps.Copy(r.out, answers)
}

// sameRefusal returns the POLICY_VIOLATION error if every item got the same one, and nil otherwise.
func (r *batchRun[T, A]) sameRefusal(part []T, answers map[string]A) *Error {
	var first *Error
	for _, item := range part {
		e, ok := errors.AsType[*Error](r.problem(answers[r.name(item)]))
		if !ok || !errors.Is(e, ErrPolicyViolation) || first != nil && !first.equal(e) {
			return nil
		}
		first = e
	}
	return first
}

func (e *Error) equal(other *Error) bool { return other != nil && *e == *other }
