package topicplan

import (
	"slices"
	"strings"
	"time"

	"github.com/sluice-kafka/sluice/internal/words"
)

// maxApart is how many changes of one topic are sent apart at most: each takes a request. It is
// more than a topic has options.
const maxApart = 40

// Alteration decides in which requests the Ops of a plan are sent. They go together, because Kafka
// checks some options against each other. Kafka applies all of a request or nothing, so after a
// refusal they go apart, and one option blocks no other. The exception are the options that decide
// how long records live: a short retention.ms without the cleanup.policy that was meant to come with
// it deletes records, and so does the removal of retention.ms in favour of a misspelt name.
type Alteration struct {
	plan     *Plan
	observed *Observed
	parts    [][]ConfigOp
}

// NewAlteration begins with all Ops of a plan.
func NewAlteration(p *Plan, observed *Observed) *Alteration {
	return &Alteration{plan: p, observed: observed, parts: [][]ConfigOp{p.Ops}}
}

// Next are the changes to send now; nil if none is left.
func (a *Alteration) Next() []ConfigOp {
	if len(a.parts) == 0 {
		return nil
	}
	return a.parts[0]
}

// Accepted records that Kafka accepted Next.
func (a *Alteration) Accepted() { a.parts = a.parts[1:] }

// Narrow replaces Next by some of its changes. Without any, the following part becomes Next.
func (a *Alteration) Narrow(ops []ConfigOp) {
	if a.parts[0] = ops; len(ops) == 0 {
		a.parts = a.parts[1:]
	}
}

// Split replaces Next, which Kafka refused, by smaller parts. It reports whether there are any.
func (a *Alteration) Split() bool {
	parts := a.plan.apart(a.Next())
	if len(parts) < 2 {
		return false
	}
	a.parts = append(parts, a.parts[1:]...)
	return true
}

// Tolerate gives Next up, which Kafka refused, if none of it is required. The plan then warns of it,
// and the memory keeps it from being sent in each comparison.
func (a *Alteration) Tolerate(recent *RecentWrites, now time.Time) bool {
	if len(a.plan.Required(a.Next())) > 0 {
		return false
	}
	for _, op := range a.Next() {
		d := a.plan.optional[op.Name]
		if warning := d.warning(); !slices.Contains(a.plan.Warnings, warning) {
			a.plan.Warnings = append(a.plan.Warnings, warning)
		}
		a.plan.Problems = slices.DeleteFunc(a.plan.Problems, func(p Problem) bool { return p == d.doubt() })
		write := d.settled(now)
		write.Misses = max(write.Misses, recent.Writes[op.Name].Misses+1)
		recent.Record(op.Name, write)
	}
	a.parts = a.parts[1:]
	return true
}

// Refused gives Next up, and with it the options that are not safe without it, which it returns. An
// option that Kafka does not show may be any other one, misspelt.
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

// Required are those changes without which the topic is not ready.
func (p *Plan) Required(ops []ConfigOp) []ConfigOp {
	return slices.DeleteFunc(slices.Clone(ops), func(op ConfigOp) bool {
		_, optional := p.optional[op.Name]
		return optional
	})
}

// apart divides changes, in the order in which they are sent: whatever can hold others back is first.
func (p *Plan) apart(ops []ConfigOp) [][]ConfigOp {
	if len(ops) > maxApart {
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

// DecidesRetention reports whether an option has a say in how long records live, or where.
func DecidesRetention(option string) bool {
	return slices.ContainsFunc([]string{"cleanup.policy", "retention", "compaction.lag", "remote."}, func(part string) bool {
		return strings.Contains(option, part)
	})
}

// Names lists the options that are changed, for a message.
func Names(ops []ConfigOp) string {
	names := make([]string, len(ops))
	for i, op := range ops {
		names[i] = op.Name
	}
	return words.List(names, maxListed)
}
