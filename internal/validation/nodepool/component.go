package nodepool

import (
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/component"
	"github.com/sluice-kafka/sluice/internal/validation/compute"
	"github.com/sluice-kafka/sluice/internal/validation/kafka"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// checkComponent applies the shared rules for resources, JVM options and labels to a node pool. k is the pool's Kafka, or nil
// if that is unknown.
func checkComponent(pool *apiv1.KafkaNodePool, k *apiv1.Kafka) []rule.Finding {
	path, mayWork := field.NewPath("spec"), kafka.StrimziRejects(k) == rule.Warn
	found := warnIfEmpty(pool, compute.Check(compute.Container{Path: path, Resources: pool.Spec.Resources, JVMOptions: pool.Spec.JVMOptions, ZeroWorks: mayWork}))
	if k.HandedOver() {
		return found
	}
	ofStrimzi := append(component.CheckLabels(pool), component.Check(component.Spec{Path: path, Template: component.JSON(pool.Spec.Template)})...)
	if mayWork {
		rule.OnlyWarn(ofStrimzi)
	}
	return append(found, ofStrimzi...)
}

// warnIfEmpty turns refusals into warnings if the pool has zero replicas, because no pod has to start.
func warnIfEmpty(pool *apiv1.KafkaNodePool, found []rule.Finding) []rule.Finding {
	if pool.Spec.Replicas != nil && *pool.Spec.Replicas == 0 {
		rule.OnlyWarn(found)
	}
	return found
}

var nodeMemory = rule.Rule[input]{
	Name:  "node-memory", // the rule's summary and properties are in package kafka
	Check: checkMemory,
}

func checkMemory(in input) []rule.Finding {
	if !in.related.Kafka.HandedOver() {
		return nil
	}
	return warnIfEmpty(in.pool, kafka.CheckMemory(in.pool, in.related.Kafka))
}
