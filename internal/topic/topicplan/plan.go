package topicplan

import (
	"slices"
	"strings"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
)

// Decide compares the desired and the observed state of a topic, and plans the changes. It leaves the replication factor to
// DecideReplicas. observed is nil if Kafka reported that the topic does not exist. recent has Sluice's own latest writes to the
// topic, which the brokers may not show yet.
func Decide(desired Desired, observed *Observed, recent RecentWrites, now time.Time) Plan {
	// The observation is stale if it does not show that Sluice has just created or deleted the topic, or added partitions.
	if why := describeUnseenTopicWrite(observed, recent, now); why != "" {
		return Plan{StaleReason: why, EarlierWrites: recent.Writes}
	}
	if observed == nil && desired.Internal {
		return Plan{Problems: []Problem{missingInternalTopicProblem()}}
	}
	if observed == nil {
		return Plan{Create: len(desired.creationProblems) == 0, Problems: desired.creationProblems, Warnings: Warnings(desired, nil)}
	}
	// The observation is also stale if it does not show a config that Sluice has just written.
	if why := recent.Writes.describeUnseenConfigWrite(observed, now); why != "" {
		return Plan{StaleReason: why, EarlierWrites: recent.Writes}
	}
	var p Plan
	decideConfig(&p, desired, observed, recent, now)
	p.Warnings = append(p.Warnings, Warnings(desired, observed)...)
	decidePartitions(&p, desired, observed, recent)
	return p
}

// Plan lists the changes that make a topic match its resource. It is empty if nothing
// differs.
type Plan struct {
	// Create is set if the topic has to be created. Nothing else is planned in that case.
	Create bool
	// GrowTo is the number of partitions to grow to, or 0.
	GrowTo int32
	// Ops are the changes to the topic's configs, sorted by name.
	Ops []ConfigOp
	// ExplicitDefaultOps are operations for the configs that have the desired value only because it is the cluster's default. They set that
	// value on the topic itself, so that the topic keeps it when the default changes.
	ExplicitDefaultOps []ConfigOp
	// Problems keep the topic from being ready, even if all planned changes succeed.
	Problems []Problem
	// Warnings become Warning conditions in the status. They do not keep the topic from being ready.
	Warnings []Problem
	// EarlierWrites are Sluice's earlier config writes that the next call of Decide still needs, because brokers may not show them
	// yet, or because they had no effect.
	EarlierWrites Writes
	// StaleReason is a message if the observed state does not show one of Sluice's recent writes yet. Nothing else is planned then.
	StaleReason string

	// optionalDiffs has an entry, by config name, for each change in Ops that the topic can be ready without. The entry has
	// the change and the value that Kafka currently shows. If Kafka refuses such a change, that is only a warning.
	optionalDiffs map[string]difference
}

// Empty reports whether nothing has to be changed in Kafka.
func (p Plan) Empty() bool {
	return !p.Create && p.GrowTo == 0 && len(p.Ops) == 0 && len(p.ExplicitDefaultOps) == 0 && p.StaleReason == ""
}

// RequireSetOnTopic moves the named configs from ExplicitDefaultOps to Ops, so that the topic is ready only when they are set.
func (p *Plan) RequireSetOnTopic(configNames []string) {
	p.ExplicitDefaultOps = slices.DeleteFunc(p.ExplicitDefaultOps, func(op ConfigOp) bool {
		required := slices.Contains(configNames, op.Name)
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
	// Replicas has the replica count of each partition, including replicas that a reassignment adds or removes. The count is 0
	// if Kafka lists no replicas, as with Azure Event Hubs.
	Replicas []int16
	// TargetReplicaCounts has the target replica count of each partition that is being reassigned. It needs an extra request, and is valid
	// only if ReassignmentsKnown is set.
	TargetReplicaCounts map[int32]int
	ReassignmentsKnown  bool
	// Options has the topic's configs by name: at least those that are set on the topic, those in spec.config, and
	// min.insync.replicas. It is nil if the configs are unknown.
	Options map[string]Option
}

// Option is the observed value of a config.
type Option struct {
	Value string
	Type  configdef.Type
	// Dynamic reports whether the config is set on the topic itself, rather than inherited.
	Dynamic bool
	// ReadOnly configs cannot be altered.
	ReadOnly bool
}

// ConfigOp sets or deletes a config.
type ConfigOp struct {
	Name   string
	Value  string
	Delete bool
}
