package topicplan

import (
	"slices"
	"strings"
	"time"

	"github.com/sluice-kafka/sluice/internal/words"
)

// maxSplitOps is the most config changes of one topic that are split into separate requests. It exceeds the number of topic
// configs in Kafka.
const maxSplitOps = 40

// Alteration groups the config changes of one topic (Plan.Ops) into requests to Kafka. They are first sent together, because
// Kafka validates some configs against each other. Kafka applies a request entirely or not at all, so after a refusal the Ops
// are sent separately, and one bad config does not block the rest. Configs that control retention stay together: a short
// retention.ms without its intended cleanup.policy deletes records. So does a typo in the name of retention.ms: Kafka refuses
// the misspelled config, and removing the real one alone would reset the retention.
type Alteration struct {
	plan     *Plan
	observed *Observed
	parts    [][]ConfigOp
}

// NewAlteration returns an Alteration whose first request has all Ops of the plan.
func NewAlteration(p *Plan, observed *Observed) *Alteration {
	return &Alteration{plan: p, observed: observed, parts: [][]ConfigOp{p.Ops}}
}

// Next returns the changes to send now, or nil if none are left.
func (a *Alteration) Next() []ConfigOp {
	if len(a.parts) == 0 {
		return nil
	}
	return a.parts[0]
}

// Accepted records that Kafka accepted the request that Next returned.
func (a *Alteration) Accepted() { a.parts = a.parts[1:] }

// Narrow reduces the next request to ops. If ops is empty, the request is skipped.
func (a *Alteration) Narrow(ops []ConfigOp) {
	if a.parts[0] = ops; len(ops) == 0 {
		a.parts = a.parts[1:]
	}
}

// Split divides the request that Kafka refused into smaller requests. It returns false if the request cannot be divided.
func (a *Alteration) Split() bool {
	parts := a.plan.splitOps(a.Next())
	if len(parts) < 2 {
		return false
	}
	a.parts = append(parts, a.parts[1:]...)
	return true
}

// Tolerate drops the request that Kafka refused if all its changes are optional, which means that the topic can be ready
// without them, and reports whether it did. It adds a warning to the plan, and records the refusal in recent, so that the
// request is not repeated in every reconciliation.
func (a *Alteration) Tolerate(recent *RecentWrites, now time.Time) bool {
	if len(a.plan.Required(a.Next())) > 0 {
		return false
	}
	for _, op := range a.Next() {
		d := a.plan.optional[op.Name]
		if warning := d.warning(); !slices.Contains(a.plan.Warnings, warning) {
			a.plan.Warnings = append(a.plan.Warnings, warning)
		}
		a.plan.Problems = slices.DeleteFunc(a.plan.Problems, func(p Problem) bool { return p == d.unresolvedProblem() })
		write := d.settled(now)
		write.Misses = max(write.Misses, recent.Writes[op.Name].Misses+1)
		recent.Record(op.Name, write)
	}
	a.parts = a.parts[1:]
	return true
}

// Refused drops the request that Kafka refused. It also drops, and returns, the retention changes that are unsafe without that
// request. They are unsafe if the refused request had a retention config, or a config that Kafka's description of the topic
// lacks, which may be a misspelled retention config.
func (a *Alteration) Refused() (held []ConfigOp) {
	holds := slices.ContainsFunc(a.Next(), func(op ConfigOp) bool {
		_, shown := a.observed.Options[op.Name]
		return !shown || DecidesRetention(op.Name)
	})
	a.parts = slices.DeleteFunc(a.parts[1:], func(part []ConfigOp) bool {
		if !holds || !DecidesRetention(part[0].Name) {
			return false
		}
		held = append(held, part...)
		return true
	})
	return held
}

// Required returns the changes in ops that must succeed for the topic to be ready.
func (p *Plan) Required(ops []ConfigOp) []ConfigOp {
	return slices.DeleteFunc(slices.Clone(ops), func(op ConfigOp) bool {
		_, optional := p.optional[op.Name]
		return optional
	})
}

// splitOps splits changes into requests, in sending order. Each config gets its own request, except that the retention configs
// share the last request, so that an earlier refusal can still hold them back. If ops has only retention configs, the required
// changes stay together, and each optional change follows separately.
func (p *Plan) splitOps(ops []ConfigOp) [][]ConfigOp {
	if len(ops) > maxSplitOps {
		return nil
	}
	var parts [][]ConfigOp
	var retention []ConfigOp
	for _, op := range ops {
		if DecidesRetention(op.Name) {
			retention = append(retention, op)
		} else {
			parts = append(parts, []ConfigOp{op})
		}
	}
	switch {
	case len(retention) == 0:
		return parts
	case len(parts) > 0:
		return append(parts, retention)
	}
	if required := p.Required(retention); len(required) > 0 {
		parts = append(parts, required)
	}
	for _, op := range retention {
		if _, optional := p.optional[op.Name]; optional {
			parts = append(parts, []ConfigOp{op})
		}
	}
	return parts
}

// DecidesRetention reports whether a config affects how long or where records are stored.
func DecidesRetention(option string) bool {
	return slices.ContainsFunc([]string{"cleanup.policy", "retention", "compaction.lag", "remote."}, func(part string) bool {
		return strings.Contains(option, part)
	})
}

// Names lists the configs that are changed, for a message.
func Names(ops []ConfigOp) string {
	names := make([]string, len(ops))
	for i, op := range ops {
		names[i] = op.Name
	}
	return words.List(names, maxListed)
}
