// Package nodepool has the rules for KafkaNodePools.
package nodepool

import (
	"embed"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/pause"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/volumes"
)

// input is what the rules for a node pool read. old is nil on creation. removal describes the brokers that the update removes,
// and is computed once because several rules need it.
type input struct {
	pool, old *apiv1.KafkaNodePool
	related   rule.Related
	opts      rule.Options
	removal   brokerRemoval
}

var rules = []rule.Rule[input]{
	clusterLabelMissing,
	clusterLabelUnknown,
	clusterChanged,
	podNamesTaken,
	roleMissing,
	roleUnknown,
	replicasNegative,
	nodeIDsUnreadable,
	storageTypeUnknown,
	storageSize,
	storageEphemeral,
	jbodVolumes,
	volumeIDMissing,
	volumeIDDuplicate,
	metadataVolumeDuplicate,
	storageTypeChanged,
	storageShrinks,
	storageClassChanged,
	volumesReplaced,
	volumeHoldsReplicas,
	metadataLogMoves,
	scaleDown,
	removeNodeIDsLeftOver,
	brokerRoleRemoved,
	scaleDownNeverEnds,
	scaleDownFillsDisks,
	controllersChanged,
	evenControllerCount,
	fieldWithoutEffect,
	fieldInvalid,
	podSecurity,
	nodeMemory,
	replicationFactorRule,
	strimziRejectsKafka,
	listenerServices,
}

// Validate returns the findings for a node pool; old is nil on creation.
func Validate(pool, old *apiv1.KafkaNodePool, related rule.Related, opts rule.Options) rule.Result {
	// FindNewFaults returns only the faults that the old pool did not have, so that an existing fault never blocks an unrelated
	// change. It calls the function with (pool, old). If its third argument says that this is an update, it also calls the
	// function with (old, old) to find the existing faults.
	return rule.FindNewFaults(pool, old, old != nil, func(pool, old *apiv1.KafkaNodePool) []rule.Finding {
		in := input{pool: pool, old: old, related: related, opts: opts}
		in.removal = in.findRemoval()
		found := rule.Run(rules, in)
		found = append(found, checkComponent(pool, related.Kafka)...)
		found = append(found, checkNodeTemplate(pool, related.Kafka, opts)...)
		found = append(found, volumes.CheckPool(pool, related)...)
		found = append(found, pause.Check(pool.Annotations)...)
		return rule.DowngradeCrossObjectRefusals(found, &related, related.Kafka)
	})
}

//go:embed examples
var examples embed.FS

// Rules describes the rules of this package.
func Rules() []rule.Description {
	return append(rule.Describe(rules, examples, apiv1.KindKafkaNodePool), rule.Describe(deletionRules, examples, apiv1.KindKafkaNodePool)...)
}

// poolStatus returns the status of the validated pool. In an update, that is the status of the stored pool. For a new pool, it
// is the object's own status, which the API server leaves empty.
func (in input) poolStatus() apiv1.KafkaNodePoolStatus {
	if in.old != nil {
		return in.old.Status
	}
	return in.pool.Status
}

// morePoolsMayFollow reports whether admission checks a new pool, and so may have seen only some of the pools of its release.
func (in input) morePoolsMayFollow() bool { return in.old == nil && !in.related.OutsideOfAdmission }
