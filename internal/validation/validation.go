// Package validation checks objects against the admission rules. The webhooks and `sluice validate` both call Validate, so they
// report the same findings. Each kind has its own package of rules, and the rules for volumes and annotations are shared by all
// kinds.
package validation

import (
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	clusterpool "github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/validation/annotations"
	"github.com/sluice-kafka/sluice/internal/validation/clients"
	"github.com/sluice-kafka/sluice/internal/validation/kafka"
	"github.com/sluice-kafka/sluice/internal/validation/nodepool"
	"github.com/sluice-kafka/sluice/internal/validation/protection"
	"github.com/sluice-kafka/sluice/internal/validation/rebalance"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/topic"
	"github.com/sluice-kafka/sluice/internal/validation/untyped"
	"github.com/sluice-kafka/sluice/internal/validation/user"
)

// Validate returns the refusals and warnings for an object. old is the object before an update, or nil on creation. The result
// is empty for a kind that has no rules.
func Validate(object, old metav1.Object, related rule.Related, opts rule.Options) rule.Result {
	result := validateKind(object, old, related, opts)
	if len(result.Refusals) > 0 && opts.FindNewer != nil && !sluiceActsOn(object, related.Kafka) {
		result = deferToCRD(result, opts.FindNewer())
	}
	return annotations.AddWarnings(result, object, old, &related)
}

// sluiceActsOn reports whether Sluice must understand an object's values. Beside Strimzi, Sluice empties the nodes of a pool that
// lacks the broker role. If the Kafka follows later, the cluster controller applies the rules again before it creates any pod.
func sluiceActsOn(object metav1.Object, cluster *apiv1.Kafka) bool {
	if k, ok := object.(*apiv1.Kafka); ok {
		cluster = k
	}
	pool, isPool := object.(*apiv1.KafkaNodePool)
	return cluster.HandedOver() || isPool && cluster != nil && moves.PolicyOf(cluster).RebalanceOwner() == moves.SluiceBesideStrimzi &&
		clusterpool.MayHoldReplicas(pool.Spec.Roles) && !clusterpool.IsBroker(pool)
}

// deferToCRD turns each refusal of a newer field or value into a warning. A list item that seems incomplete counts too if it has
// a newer field, as a volume with a new source does. Rules that need more than the manifest guard what exists, and still refuse.
func deferToCRD(r rule.Result, newer map[string]bool) rule.Result {
	if len(newer) == 0 {
		return r
	}
	for i, f := range r.Refusals {
		if path := f.Path.String(); RuleOf(f).Needs == rule.NeedsManifests && (newer[path] || f.Value == "" && strings.HasSuffix(path, "]") && newer[path+".*"]) {
			r.Refusals[i].Severity, r.Refusals[i].Message = rule.Warn, "the installed CRD allows this, but Sluice does not know it, and leaves the check to Strimzi"
		}
	}
	return rule.NewResult(append(r.Refusals, r.Warnings...))
}

func validateKind(object, old metav1.Object, related rule.Related, opts rule.Options) rule.Result {
	switch o := object.(type) {
	case *apiv1.Kafka:
		typedOld, _ := old.(*apiv1.Kafka)
		return kafka.Validate(o, typedOld, related, opts).With(protection.CheckUpdate(o, typedOld))
	case *apiv1.KafkaNodePool:
		typedOld, _ := old.(*apiv1.KafkaNodePool)
		return nodepool.Validate(o, typedOld, related, opts)
	case *apiv1.KafkaTopic:
		typedOld, _ := old.(*apiv1.KafkaTopic)
		return topic.Validate(o, typedOld, related, opts)
	case *apiv1.KafkaRebalance:
		typedOld, _ := old.(*apiv1.KafkaRebalance)
		return rebalance.Validate(o, typedOld, related)
	case *apiv1.KafkaConnect:
		typedOld, _ := old.(*apiv1.KafkaConnect)
		return clients.ValidateConnect(o, typedOld)
	case *apiv1.KafkaMirrorMaker2:
		typedOld, _ := old.(*apiv1.KafkaMirrorMaker2)
		return clients.ValidateMirrorMaker2(o, typedOld)
	case *untyped.Object:
		typedOld, _ := old.(*untyped.Object)
		if o.Kind == apiv1.KindKafkaUser {
			return user.Validate(o, typedOld, related)
		}
		return clients.Validate(o, typedOld, related)
	}
	return rule.Result{}
}

// ValidateDeletion returns the refusals and warnings for the deletion of an object. A PVC, a namespace or a CRD is passed as
// PartialObjectMetadata.
func ValidateDeletion(object metav1.Object, related rule.Related) rule.Result {
	// If the object is protected by sluice.dev/deletion-policy: protect, only that finding is reported. The other rules would
	// suggest fixes after which the deletion would still be refused.
	if result := protection.ValidateDeletion(object, related); len(result.Refusals)+len(result.Warnings) > 0 {
		return result
	}
	switch o := object.(type) {
	case *apiv1.KafkaNodePool:
		return nodepool.ValidateDeletion(o, related)
	case *apiv1.KafkaTopic:
		return topic.ValidateDeletion(o, related)
	}
	return rule.Result{}
}

// Object is a Kubernetes object of a kind that Validate has rules for.
type Object interface {
	metav1.Object
	runtime.Object
}

// NewObject returns an empty object of a kind that has rules, else nil.
func NewObject(kind string) Object {
	switch kind {
	case apiv1.KindKafka:
		return &apiv1.Kafka{}
	case apiv1.KindKafkaNodePool:
		return &apiv1.KafkaNodePool{}
	case apiv1.KindKafkaTopic:
		return &apiv1.KafkaTopic{}
	case apiv1.KindKafkaRebalance:
		return &apiv1.KafkaRebalance{}
	case apiv1.KindKafkaConnect:
		return &apiv1.KafkaConnect{}
	case apiv1.KindKafkaMirrorMaker2:
		return &apiv1.KafkaMirrorMaker2{}
	case apiv1.KindKafkaUser, apiv1.KindKafkaConnector, apiv1.KindKafkaBridge:
		return untyped.New(kind)
	}
	return nil
}
