package topicplan

import (
	"fmt"
	"slices"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// decideConfig adds the config changes of an existing topic to the plan, with their warnings and problems.
func decideConfig(p *Plan, w Desired, observed *Observed, recent RecentWrites, now time.Time) {
	for name, write := range recent.Writes {
		if write.Unsettled(now) { // Decide has already checked that Kafka shows this write
			write.Shown = true
			p.keep(name, write)
		}
	}
	for _, name := range comparedOptions(make([]string, 0, usualConfigCount), w, observed) {
		value, set := w.Config[name]
		have, shown := observed.Options[name]
		d := difference{ConfigOp{Name: name, Value: value, Delete: !set}, have, shown}
		switch {
		case !set && controlsTieredStorage(name, have.Value):
			p.Warnings = append(p.Warnings, tieredWarning(name, have.Value))
		case !set || !shown || !have.Type.Same(value, have.Value):
			decideOption(p, w, d, recent.Writes[name], now)
		default:
			decideDefault(p, d, recent.Writes[name])
		}
	}
}

// comparedOptions returns the sorted names of the desired configs and the configs to remove. names is an empty slice to reuse.
func comparedOptions(names []string, w Desired, observed *Observed) []string {
	names = append(names, w.configsToRemove(observed)...)
	for name := range w.Config {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// difference is a planned change of a config, together with the value that Kafka currently shows.
type difference struct {
	op    ConfigOp
	have  Option
	shown bool
}

// decideDefault handles a config that already has the desired value. If the value is only inherited, it plans to set it on the
// topic, so that the value survives a change of the cluster's default. last is Sluice's last write of the config.
func decideDefault(p *Plan, d difference, last Write) {
	switch {
	case d.have.Dynamic, d.have.ReadOnly, d.op.Name == MinInSync:
		// There is nothing to write if the config is already set on the topic or is read-only. min.insync.replicas is not
		// written either: whenever it is, Kafka 4.1 and later forget the topic's eligible leader replicas
		// (ConfigurationControlManager.createClearElrRecordsAsNeeded). A partition without replicas in sync then has no leader
		// until an unclean election.
	case last.same(d.op):
		// This write was already tried, and is not repeated. Some Kafka services never show a config that equals the default as
		// set on the topic, and others refuse to set it.
		p.keep(d.op.Name, Write{Value: last.Value, At: last.At, Refused: last.Refused, Checked: true, Left: d.have.Value})
	default:
		p.Defaults = append(p.Defaults, d.op)
	}
}

// decideOption handles a config that differs from the desired value, normally by planning to write it. If the config still
// differs after a write, either Kafka altered the value or another client overwrote it, and a single observation cannot tell
// which. The write is therefore repeated, and the topic is not ready in the meantime. If the result stays the same, Kafka is
// the cause: the status gets a warning, and the write is repeated only occasionally.
func decideOption(p *Plan, w Desired, d difference, last Write, now time.Time) {
	name, warning := d.op.Name, d.warning()
	switch {
	case last.same(d.op) && !last.Shown:
		last = last.missed(d)
	case w.warned(warning):
		// The warning in the status shows that this difference is known to survive writes. That was found out before the
		// operator restarted, or before the resource last changed.
		last = d.settled(now.Add(-longestRetry))
	default:
		last = Write{}
	}
	if last.Misses > 0 {
		p.keep(name, last)
	}
	switch {
	case last.certain():
		p.Warnings = append(p.Warnings, warning)
		if !last.due(now) {
			return
		}
	case last.Misses > 0:
		p.Problems = append(p.Problems, d.unresolvedProblem())
	}
	p.Ops = append(p.Ops, d.op)
	if last.certain() || d.mayBeRefused(w) {
		if p.optional == nil {
			p.optional = map[string]difference{}
		}
		p.optional[name] = d
	}
}

// mayBeRefused reports whether a refusal of the write would be a limitation of this Kafka service rather than a mistake in the
// resource.
func (d difference) mayBeRefused(w Desired) bool {
	switch {
	case d.op.Delete:
		return true // the spec does not name this config; the service may have added it
	case !d.shown:
		return w.applied // Kafka accepted it before, as Redpanda does with configs that apply only at creation
	default:
		return d.have.ReadOnly && !DecidesRetention(d.op.Name)
	}
}

// settled returns a Write that records that Kafka keeps this difference however often the config is written.
func (d difference) settled(at time.Time) Write {
	return Write{Value: d.op.Value, Delete: d.op.Delete, At: at, Checked: true, Left: d.have.Value, Misses: maxMisses}
}

func (p *Plan) keep(option string, w Write) {
	if p.Writes == nil {
		p.Writes = Writes{}
	}
	p.Writes[option] = w
}

// warning returns the warning about a difference that Kafka keeps despite all writes.
func (d difference) warning() Problem {
	var message string
	switch name, have := d.op.Name, d.have.Value; {
	case d.op.Delete:
		message = fmt.Sprintf("spec.config: %s is missing, but this Kafka does not remove it from the topic. To stop the warning, add %s: %q",
			name, name, have)
	case !d.shown:
		message = fmt.Sprintf("spec.config[%s]: this Kafka does not show the option, so it is not known whether %q is in effect. "+
			"If the service ignores the option, or needs it only to create the topic, remove it", name, d.op.Value)
	case d.have.ReadOnly:
		message = fmt.Sprintf("spec.config[%s]: in this Kafka the option is read-only, and has the value %q. To stop the warning, set that value", name, have)
	default:
		message = fmt.Sprintf("spec.config[%s]: Kafka accepts %q but shows %q after each write. To stop the warning, set a value that Kafka keeps",
			name, d.op.Value, have)
	}
	return Problem{apiv1.ReasonInvalidConfig, message}
}

// unresolvedProblem returns the problem for a difference that remains after a write, while its cause is still unknown.
func (d difference) unresolvedProblem() Problem {
	written := fmt.Sprintf("%q", d.op.Value)
	if d.op.Delete {
		written = "the removal"
	}
	return Problem{apiv1.ReasonInvalidConfig, fmt.Sprintf(
		"spec.config[%s]: Kafka accepted %s but shows %q, and Sluice tries again. Find out whether somebody else changes the option",
		d.op.Name, written, d.have.Value)}
}

// CreatedWarnings returns the warnings for a new topic. observed comes from Kafka's response to the creation.
func CreatedWarnings(w Desired, observed *Observed) []Problem {
	warnings := Warnings(w, observed)
	for name, value := range w.Config {
		if _, shown := observed.Options[name]; !shown && observed.Options != nil {
			warnings = append(warnings, difference{op: ConfigOp{Name: name, Value: value}}.warning())
		}
	}
	return warnings
}
