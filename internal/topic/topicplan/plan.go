package topicplan

import (
	"slices"
	"strings"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
)

// Decide compares the desired with the observed state, except for the number of
// replicas: see DecideReplicas. observed is nil where Kafka showed that the topic does
// not exist.
func Decide(w Desired, observed *Observed, recent RecentWrites, now time.Time) Plan {
	if why := staleness(observed, recent, now); why != "" {
		return Plan{Stale: why, Writes: recent.Writes}
	}
	if observed == nil && w.Internal {
		return Plan{Problems: []Problem{internalAbsent()}}
	}
	if observed == nil {
		return Plan{Create: len(w.refused) == 0, Problems: w.refused, Warnings: Warnings(w, nil)}
	}
	if why := recent.Writes.unshown(observed, now); why != "" {
		return Plan{Stale: why, Writes: recent.Writes}
	}
	var p Plan
	decideConfig(&p, w, observed, recent, now)
	p.Warnings = append(p.Warnings, Warnings(w, observed)...)
	decidePartitions(&p, w, observed, recent)
	return p
}

// Plan lists the changes that make a topic match its resource. It is empty if nothing
// differs.
type Plan struct {
	// Create the topic; nothing else is planned then.
	Create bool
	// GrowTo is the number of partitions to grow to, or 0.
	GrowTo int32
	// Ops on the topic's options, sorted by name.
	Ops []ConfigOp
	// Defaults are options that have the desired value, but only as the cluster's default. They
	// are set on the topic, too, so that they stay when the default changes.
	Defaults []ConfigOp
	// Problems keep the topic from being ready, whatever Kafka answers to the calls.
	Problems []Problem
	// Warnings to show beside the main condition.
	Warnings []Problem
	// Writes is what remains of the writes of options to be remembered.
	Writes Writes
	// Stale says why the observed state is not reliable yet; nothing else is
	// planned then.
	Stale string

	// optional are the Ops whose refusal is only a warning, by option.
	optional map[string]difference
}

// Empty reports whether nothing has to be changed in Kafka.
func (p Plan) Empty() bool {
	return !p.Create && p.GrowTo == 0 && len(p.Ops) == 0 && len(p.Defaults) == 0 && p.Stale == ""
}

// RequireDefaults turns some of the Defaults into Ops, so that the topic is ready only when they are set.
func (p *Plan) RequireDefaults(options []string) {
	p.Defaults = slices.DeleteFunc(p.Defaults, func(op ConfigOp) bool {
		required := slices.Contains(options, op.Name)
		if required {
			p.Ops = append(p.Ops, op)
		}
		return required
	})
	slices.SortFunc(p.Ops, func(a, b ConfigOp) int { return strings.Compare(a.Name, b.Name) })
}

// Observed is the observed state of a topic.
type Observed struct {
	ID         string
	Partitions int32
	// Replicas counts the replicas of each partition, by partition, those that a
	// reassignment adds or removes included; 0 where Kafka lists none, as Azure Event Hubs does.
	Replicas []int16
	// Moving is how many replicas the partitions that are being reassigned will have,
	// by partition. It is not known unless MovingKnown, which has to be asked for.
	Moving      map[int32]int
	MovingKnown bool
	// Options holds at least those that are set on the topic, those that the
	// resource names, and MinInSync; nil where they are not known.
	Options map[string]Option
}

// Option is the observed value of an option.
type Option struct {
	Value string
	Type  configdef.Type
	// Dynamic reports whether it is set on the topic itself.
	Dynamic bool
	// ReadOnly options cannot be altered.
	ReadOnly bool
}

// ConfigOp sets or deletes an option.
type ConfigOp struct {
	Name   string
	Value  string
	Delete bool
}
