package topicplan

import (
	"slices"
	"strings"
	"time"

	"github.com/sluice-kafka/sluice/internal/words"
)

// maxOpsToSplit is the most config changes that are sent again one by one after Kafka has refused them together. It limits the
// number of requests. A valid spec stays below it, because Kafka has fewer topic configs than this.
const maxOpsToSplit = 40

// Alteration groups the config changes of one topic (Plan.Ops) into requests to Kafka. The changes are first sent together,
// because Kafka validates some configs against each other. Kafka applies a request entirely or not at all, so after a refusal
// the changes are sent separately, and one bad config does not block the rest.
//
// Changes to retention need care, because applying only some of them can delete records:
//   - A short retention.ms may be safe only with the cleanup.policy that comes with it, so the two are sent together.
//   - If a user misspells retention.ms, the plan sets the misspelled config and removes the real one. Kafka refuses the first
//     change, and the second alone would reset the retention, so it is held back.
type Alteration struct {
	plan     *Plan
	observed *Observed
	requests [][]ConfigOp
}

// NewAlteration returns an Alteration whose first request has all Ops of the plan.
func NewAlteration(p *Plan, observed *Observed) *Alteration {
	return &Alteration{plan: p, observed: observed, requests: [][]ConfigOp{p.Ops}}
}

// Next returns the changes to send now, or nil if none are left.
func (a *Alteration) Next() []ConfigOp {
	if len(a.requests) == 0 {
		return nil
	}
	return a.requests[0]
}

// Accepted records that Kafka accepted the request that Next returned.
func (a *Alteration) Accepted() { a.requests = a.requests[1:] }

// ReduceNextTo reduces the next request to ops. If ops is empty, the request is skipped.
func (a *Alteration) ReduceNextTo(ops []ConfigOp) {
	if a.requests[0] = ops; len(ops) == 0 {
		a.requests = a.requests[1:]
	}
}

// Split divides the request that Kafka refused into smaller requests. It returns false if the request cannot be divided.
func (a *Alteration) Split() bool {
	requests := a.plan.splitOps(a.Next())
	if len(requests) < 2 {
		return false
	}
	a.requests = append(requests, a.requests[1:]...)
	return true
}

// DropIfOptional handles a refused request whose changes are all optional, which means that the topic can be ready without them. It
// drops the request, adds a warning to the plan, and records the refusal in recent, so that the request is not repeated in
// every reconciliation. If any change is required, it does nothing and returns false.
func (a *Alteration) DropIfOptional(recent *RecentWrites, now time.Time) bool {
	if len(a.plan.Required(a.Next())) > 0 {
		return false
	}
	for _, op := range a.Next() {
		// diff has the refused change and the value that Kafka shows. Add a warning about this difference to the plan, and
		// remove the plan's problem about it, because a problem would keep the topic from being ready.
		diff := a.plan.optionalDiffs[op.Name]
		if warning := diff.warning(); !slices.Contains(a.plan.Warnings, warning) {
			a.plan.Warnings = append(a.plan.Warnings, warning)
		}
		a.plan.Problems = slices.DeleteFunc(a.plan.Problems, func(p Problem) bool { return p == diff.stillDiffersProblem() })
		// Count the refusal as one more write that had no effect. The more there are, the later the write is repeated.
		write := diff.asIneffectiveWrite(now)
		write.IneffectiveCount = max(write.IneffectiveCount, recent.Writes[op.Name].IneffectiveCount+1)
		recent.SetLastWrite(op.Name, write)
	}
	a.requests = a.requests[1:]
	return true
}

// Refused drops the request that Kafka refused. The remaining retention changes may be unsafe without that request, and are
// then dropped too and returned. That is the case if the refused request had:
//   - a retention config, or
//   - a config that Kafka does not show for the topic, which may be a misspelled retention config.
func (a *Alteration) Refused() (heldBack []ConfigOp) {
	mustHoldBack := slices.ContainsFunc(a.Next(), func(op ConfigOp) bool {
		_, shown := a.observed.Options[op.Name]
		return !shown || DecidesRetention(op.Name)
	})
	a.requests = slices.DeleteFunc(a.requests[1:], func(request []ConfigOp) bool {
		if !mustHoldBack || !DecidesRetention(request[0].Name) {
			return false
		}
		heldBack = append(heldBack, request...)
		return true
	})
	return heldBack
}

// Required returns the changes in ops that must succeed for the topic to be ready.
func (p *Plan) Required(ops []ConfigOp) []ConfigOp {
	return slices.DeleteFunc(slices.Clone(ops), func(op ConfigOp) bool {
		_, optional := p.optionalDiffs[op.Name]
		return optional
	})
}

// splitOps splits changes into requests, in sending order. Each config gets its own request, except that the retention configs
// share the last request, so that an earlier refusal can still hold them back. If ops has only retention configs, the required
// changes stay together, and each optional change follows separately.
func (p *Plan) splitOps(ops []ConfigOp) [][]ConfigOp {
	if len(ops) > maxOpsToSplit {
		return nil
	}
	var requests [][]ConfigOp
	var retention []ConfigOp
	for _, op := range ops {
		if DecidesRetention(op.Name) {
			retention = append(retention, op)
		} else {
			requests = append(requests, []ConfigOp{op})
		}
	}
	switch {
	case len(retention) == 0:
		return requests
	case len(requests) > 0:
		return append(requests, retention)
	}
	if required := p.Required(retention); len(required) > 0 {
		requests = append(requests, required)
	}
	for _, op := range retention {
		if _, optional := p.optionalDiffs[op.Name]; optional {
			requests = append(requests, []ConfigOp{op})
		}
	}
	return requests
}

// DecidesRetention reports whether a config affects how long or where records are stored.
func DecidesRetention(config string) bool {
	return slices.ContainsFunc([]string{"cleanup.policy", "retention", "compaction.lag", "remote."}, func(part string) bool {
		return strings.Contains(config, part)
	})
}

// Names lists the configs that are changed, for a message.
func Names(ops []ConfigOp) string {
	names := make([]string, len(ops))
	for i, op := range ops {
		names[i] = op.Name
	}
	return words.List(names, maxNamesInMessage)
}
