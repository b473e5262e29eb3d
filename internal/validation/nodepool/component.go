package nodepool

import (
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/component"
	"github.com/sluice-kafka/sluice/internal/validation/compute"
	"github.com/sluice-kafka/sluice/internal/validation/kafka"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// checkComponent applies to a node pool the rules that all of Strimzi's components share: those for resources, JVM options and
// labels. k is the pool's Kafka, or nil if that is unknown.
func checkComponent(pool *apiv1.KafkaNodePool, k *apiv1.Kafka) []rule.Finding {
	// Faults that only Strimzi rejects, such as a CPU request of zero, are just warnings if Sluice or an older Strimzi may run
	// the cluster.
	path, onlyWarn := field.NewPath("spec"), kafka.SeverityOfStrimziOnlyFault(k) == rule.Warn
	found := onlyWarnIfZeroReplicas(pool, compute.Check(compute.Container{
		Path: path, Resources: pool.Spec.Resources, JVMOptions: pool.Spec.JVMOptions, OnlyWarnOnZeroCPUOrMemory: onlyWarn}))
	if k.HandedOver() { // Sluice runs the cluster, and the label rules are only for Strimzi
		return found
	}
	labelFindings := append(component.CheckLabels(pool),
		component.Check(component.Spec{Path: path, Template: component.JSON(pool.Spec.Template)})...)
	if onlyWarn {
		rule.OnlyWarn(labelFindings)
	}
	return append(found, labelFindings...)
}

// onlyWarnIfZeroReplicas turns refusals into warnings if the pool has zero replicas, because no pod has to start.
func onlyWarnIfZeroReplicas(pool *apiv1.KafkaNodePool, found []rule.Finding) []rule.Finding {
	if pool.Spec.Replicas != nil && *pool.Spec.Replicas == 0 {
		rule.OnlyWarn(found)
	}
	return found
}

var nodeMemory = rule.Rule[input]{
	Name:  "node-memory", // the rule's summary and properties are in package kafka
	Check: checkMemory,
}

// checkMemory checks the memory of the pool's nodes, but only if Sluice runs the cluster instead of Strimzi (HandedOver).
func checkMemory(in input) []rule.Finding {
	if !in.related.Kafka.HandedOver() {
		return nil
	}
	return onlyWarnIfZeroReplicas(in.pool, kafka.CheckMemory(in.pool, in.related.Kafka))
}
