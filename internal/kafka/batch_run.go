package kafka

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
)

// spreadSamples is how many items are tried alone, beside the smallest, before a refusal that all
// items got is taken for their own.
const spreadSamples = 3

// batchRun is one call of a batch.
type batchRun[T, A any] struct {
	batch[T, A]
	turn *atomic.Uint64
	out  map[string]A
	// failed is the error of a request that failed as a whole.
	failed   error
	answered bool
}

// settle gets an answer for each item of a part.
//
// Kafka repeats the error of a request for each item, so the same POLICY_VIOLATION for all has
// one of two meanings: the request is refused, because it is too large for a service or has one
// bad item, or a policy refuses each item in the same words. The answers to single items show
// which. ofRequest is a refusal that is known to mean the first.
func (r *batchRun[T, A]) settle(ctx context.Context, part []T, ofRequest *Error) {
	answers := r.request(ctx, part)
	refusal := r.sameRefusal(part, answers)
	if len(part) == 1 || refusal == nil {
		r.take(answers)
		return
	}
	if !refusal.equal(ofRequest) {
		var own bool
		if part, own = r.tryAlone(ctx, part, refusal); own {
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

// tryAlone sends samples of a part alone until one gets another answer than the refusal. It returns
// the items that it has not sent, and whether all samples got the refusal.
func (r *batchRun[T, A]) tryAlone(ctx context.Context, part []T, refusal *Error) (rest []T, own bool) {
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

// samples returns the positions of the items to try alone. The smallest is first: if it is too
// large, all are. The others move on with each call, so that no item is refused for good because
// of the items around it.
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

// request makes one request, unless an earlier one has failed. Without answers it returns nil, and
// gives the items the error.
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

func (r *batchRun[T, A]) take(answers map[string]A) {
	r.answered = r.answered || len(answers) > 0
	if len(r.out) == 0 && answers != nil {
		r.out = answers // most calls are one request
		return
	}
	maps.Copy(r.out, answers)
}

// sameRefusal returns the POLICY_VIOLATION that all items got; nil if they did not.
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
