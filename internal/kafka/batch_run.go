package kafka

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
)

// This file sends the requests of a batch, which is one call about many items such as topics. If Kafka refuses a whole
// request with POLICY_VIOLATION, the code here retries with smaller requests, so that one bad item does not fail the others.

// extraSamples is the number of sample items, besides the item with the fewest metadata records, that are sent in requests of
// their own after Kafka has refused a whole request. If Kafka refuses each sample too, the refusal is taken to apply to every
// item.
const extraSamples = 3

// batchRun holds the state of one call to batch.run.
type batchRun[T, A any] struct {
	batch[T, A]
	// sampleRotation counts the calls of pickSamples across all batches of the client, so that each call picks different
	// items.
	sampleRotation *atomic.Uint64
	// answers has the answers so far, by item name.
	answers map[string]A
	// requestErr is the error of a request that failed as a whole.
	requestErr error
	// anyAnswered reports whether Kafka has answered for at least one item.
	anyAnswered bool
}

// sendOrBisect sends part, a slice of the batch's items, as one request, and records an answer for each item.
//
// Usually one request is enough. But if every item gets the same POLICY_VIOLATION, there are two possible causes, because
// Kafka repeats a request-level error for each item. Sending a few sample items individually tells the causes apart:
//   - A Kafka policy refuses every item with the same message. The samples are then refused too, and the answers stand.
//   - The request was refused, because it has one bad item or is too large for a hosted service. A sample then gets a
//     different answer, and the remaining items are sent again in two halves.
//
// requestRefusal is nil in the first call. In a recursive call, it is the error that is already known to apply to the request
// rather than to its items. If that error comes again, no samples are needed.
func (r *batchRun[T, A]) sendOrBisect(ctx context.Context, part []T, requestRefusal *Error) {
	answers := r.sendUnlessFailed(ctx, part)
	refusal := r.commonPolicyViolation(part, answers)
	if len(part) == 1 || refusal == nil {
		r.addAnswers(answers)
		return
	}
	if !refusal.equal(requestRefusal) {
		var itemsAreRefused bool
		if part, itemsAreRefused = r.trySamples(ctx, part, refusal); itemsAreRefused {
			for _, item := range part {
				r.answers[r.name(item)] = answers[r.name(item)]
			}
			return
		}
	}
	for _, half := range [][]T{part[:len(part)/2], part[len(part)/2:]} {
		if len(half) > 0 {
			r.sendOrBisect(ctx, half, refusal)
		}
	}
}

// trySamples sends sample items individually until a sample gets an answer other than the refusal. It returns the items that
// it has not sent. itemsAreRefused is true if every sample got the refusal, which means that Kafka refuses the items
// themselves and not just the request.
func (r *batchRun[T, A]) trySamples(ctx context.Context, part []T, refusal *Error) (unsent []T, itemsAreRefused bool) {
	itemsAreRefused = true
	for _, i := range r.pickSamples(part) {
		answers := r.sendUnlessFailed(ctx, part[i:i+1])
		r.addAnswers(answers)
		if itemsAreRefused = refusal.equal(r.commonPolicyViolation(part[i:i+1], answers)); !itemsAreRefused {
			break
		}
	}
	return slices.DeleteFunc(slices.Clone(part), func(item T) bool {
		_, sent := r.answers[r.name(item)]
		return sent
	}), itemsAreRefused
}

// pickSamples returns the indexes of the items to send individually. The item that takes the fewest metadata records comes
// first: if even that item exceeds the cluster's limit for one request, all items do.
//
// The other indexes are evenly spaced, and shift by one with each call. For ten items of equal size, one call returns 0, 1,
// 4, 7 and the next returns 0, 2, 5, 8. Thus a valid item is eventually sent alone, and is not refused forever because the
// samples happen to be invalid.
func (r *batchRun[T, A]) pickSamples(part []T) []int {
	smallest := 0
	for i, item := range part {
		if r.countMetadataRecords != nil && r.countMetadataRecords(item) < r.countMetadataRecords(part[smallest]) {
			smallest = i
		}
	}
	otherItems := len(part) - 1
	start := int((r.sampleRotation.Add(1) - 1) % uint64(otherItems))
	out := []int{smallest}
	for i, n := 0, min(extraSamples, otherItems); i < n; i++ {
		out = append(out, (smallest+1+(start+i*otherItems/n)%otherItems)%len(part))
	}
	return out
}

// sendUnlessFailed sends one request, unless an earlier request has failed. On failure, it records the error for each item
// and returns nil.
func (r *batchRun[T, A]) sendUnlessFailed(ctx context.Context, part []T) (answers map[string]A) {
	if r.requestErr == nil {
		answers, r.requestErr = r.sendAndCheck(ctx, part)
	}
	if r.requestErr != nil {
		for _, item := range part {
			r.answers[r.name(item)] = r.answerFromError(fmt.Errorf("%s %s: %w", r.op.verb, r.op.describeItem(r.name(item)), r.requestErr))
		}
	}
	return answers
}

// addAnswers adds the answers of one request to r.answers.
func (r *batchRun[T, A]) addAnswers(answers map[string]A) {
	r.anyAnswered = r.anyAnswered || len(answers) > 0
	if len(r.answers) == 0 && answers != nil {
		r.answers = answers // most calls are one request
		return
	}
	maps.Copy(r.answers, answers)
}

// commonPolicyViolation returns the POLICY_VIOLATION error if every item got the same one, and nil otherwise.
func (r *batchRun[T, A]) commonPolicyViolation(part []T, answers map[string]A) *Error {
	var first *Error
	for _, item := range part {
		e, ok := errors.AsType[*Error](r.errorFromAnswer(answers[r.name(item)]))
		if !ok || !errors.Is(e, ErrPolicyViolation) || first != nil && !first.equal(e) {
			return nil
		}
		first = e
	}
	return first
}

func (e *Error) equal(other *Error) bool { return other != nil && *e == *other }
