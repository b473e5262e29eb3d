package nodepool

import (
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/validation/kafka"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// The rules in this file check the pool's fields from which Sluice builds pods. They apply only if Kafka.HandedOver is true,
// which means that Sluice runs the cluster instead of Strimzi.

var fieldWithoutEffect = rule.Rule[input]{
	Name:     "pool-field-without-effect",
	Summary:  "Sluice does not support this Strimzi field in clusters that it runs.",
	Clusters: rule.RunBySluice,
	Check:    checkFieldWithoutEffect,
}

func checkFieldWithoutEffect(in input) []rule.Finding {
	if !in.related.Kafka.HandedOver() {
		return nil
	}
	return kafka.CheckUnsupportedTemplate(in.pool.Spec.Template, field.NewPath("spec", "template"))
}

// fieldInvalid reports each field from which Sluice cannot build a valid Kubernetes object. The Name below says "unreadable"
// instead of "invalid", and cannot change because users already know the rule by it.
var fieldInvalid = rule.Rule[input]{
	Name:             "pool-field-unreadable",
	Summary:          "Kubernetes would reject what Sluice creates from this field.",
	Clusters:         rule.RunBySluice,
	BlocksPodUpdates: true,
	Check:            checkFieldInvalid,
}

func checkFieldInvalid(in input) []rule.Finding {
	if !in.related.Kafka.HandedOver() {
		return nil
	}
	return kafka.InvalidFields(brokerpod.CheckPool(in.pool))
}

var podSecurity = rule.Rule[input]{
	Name:                  "pool-pod-security",
	Summary:               "The pool's pods would violate the restricted Pod Security Standard. The Helm value `clusters.allowPrivilegedPods` allows them.",
	Clusters:              rule.RunBySluice,
	BlocksPodUpdates:      true,
	AlwaysEnforcedBecause: "a privileged pod can take over its node",
	Check:                 checkPodSecurity,
}

func checkPodSecurity(in input) []rule.Finding {
	if !in.related.Kafka.HandedOver() || in.opts.AllowPrivilegedPods {
		return nil
	}
	return kafka.InsecureFields(brokerpod.CheckSecurityOfPool(in.pool, in.related.Kafka))
}

func checkNodeTemplate(pool *apiv1.KafkaNodePool, k *apiv1.Kafka, opts rule.Options) []rule.Finding {
	if !k.HandedOver() {
		return nil
	}
	return onlyWarnIfZeroReplicas(pool, kafka.NodeTemplate{
		KafkaTemplate: pool.Spec.Template, Path: field.NewPath("spec", "template"), DefaultImage: k.Spec.Kafka.Image == "", Options: opts,
		Persistent: slices.ContainsFunc(volumesOf(pool), func(v volume) bool { return v.Type == apiv1.StoragePersistentClaim }),
	}.Check())
}
