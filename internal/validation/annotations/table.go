package annotations

import (
	"reflect"
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/volumes/templating"
)

// This file has the table of all annotations and labels that users set for Sluice, followed by the functions that the table
// refers to. Each of those functions warns if an annotation has no effect in the object's cluster.
//
// Kafka.HandedOver reports that Sluice runs the cluster instead of Strimzi, and Kafka.TopicsHandedOver that Sluice manages the
// cluster's topics. docs/reference/annotations.md describes what each key does.

// setting is an annotation or a label that users set.
type setting struct {
	key string
	// kinds are the kinds of resources on which the key is read.
	kinds   []string
	isLabel bool
	// explainNoEffect, if set, returns a warning that says why the annotation has no effect in the object's cluster, and what
	// to do. It returns an empty string if the annotation has an effect. in.kafka may be nil if the validated object is not
	// itself a Kafka.
	explainNoEffect func(in input, value string) string
	// allowedValues is nil if the value is checked elsewhere, by the rules for the resource's kind.
	allowedValues []string
}

// The built-in Kubernetes kinds that have settings, as messages name them. This package never validates objects of these kinds,
// and sees their annotations only in the templates of a spec.
const (
	kindPod       = "pod"
	kindPVC       = "PVC"
	kindNamespace = "namespace"
)

// These lists of resource kinds are the values for setting.kinds.
var (
	kafkaKind        = []string{apiv1.KindKafka}
	poolKind         = []string{apiv1.KindKafkaNodePool}
	topicKind        = []string{apiv1.KindKafkaTopic}
	rebalanceKind    = []string{apiv1.KindKafkaRebalance}
	kindsWithVolumes = []string{apiv1.KindKafka, apiv1.KindKafkaNodePool, apiv1.KindKafkaConnect, apiv1.KindKafkaMirrorMaker2}
	allKinds         = slices.Concat(kindsWithVolumes, topicKind, rebalanceKind,
		[]string{apiv1.KindKafkaConnector, apiv1.KindKafkaBridge, apiv1.KindKafkaUser})
)

// settings has every key that users set for Sluice. The tests in test/settings try each key on every kind and in every way of
// running a cluster, and require that the key has an effect or causes a warning.
var settings = []setting{
	{key: apiv1.AnnotationSluiceManaged, kinds: kafkaKind},
	{key: apiv1.AnnotationSluiceTopics, kinds: kafkaKind, explainNoEffect: warnIfTopicOperatorCannotBeChosen},
	{key: apiv1.AnnotationSluiceRebalance, kinds: kafkaKind, explainNoEffect: warnIfSluiceRunsKafka(
		"Sluice runs this Kafka: remove this annotation, and choose when Sluice rebalances with " + apiv1.AnnotationAutoRebalance)},
	{key: apiv1.AnnotationAutoRebalance, kinds: kafkaKind, explainNoEffect: warnIfAutoRebalanceCannotRun},
	{key: apiv1.AnnotationRebalanceRequest, kinds: kafkaKind, explainNoEffect: warnUnlessSluiceMovesReplicas},
	{key: apiv1.AnnotationRebalanceApprove, kinds: kafkaKind, explainNoEffect: warnUnlessSluiceMovesReplicas},
	{key: apiv1.AnnotationReplicationThrottle, kinds: kafkaKind, explainNoEffect: warnUnlessSluiceMovesReplicas},
	{key: apiv1.AnnotationTopicsListener, kinds: kafkaKind, explainNoEffect: warnUnlessSluiceConnects},
	{key: apiv1.AnnotationTopicsCredentials, kinds: kafkaKind, explainNoEffect: warnUnlessSluiceConnects},
	{key: apiv1.AnnotationDiskLimit, kinds: kafkaKind, explainNoEffect: warnUnlessSluicePlansReassignments},
	{key: apiv1.AnnotationRebalanceEngine, kinds: kafkaKind, explainNoEffect: warnUnlessSluiceManagesTopics},
	{key: apiv1.AnnotationEncryption, kinds: kafkaKind, explainNoEffect: warnUnlessSluiceRunsKafka},
	{key: apiv1.AnnotationExternalAccess, kinds: kafkaKind, explainNoEffect: warnUnlessSluiceRunsKafka, allowedValues: []string{"true"}},
	{key: apiv1.AnnotationBrokerMetrics, kinds: kafkaKind, explainNoEffect: warnUnlessSluiceRunsKafka, allowedValues: []string{"true"}},
	{key: apiv1.AnnotationClusterIssuer, kinds: kafkaKind, explainNoEffect: warnUnlessKeyAffectsIssuer(apiv1.AnnotationClusterIssuer,
		"spec.clusterCa names the issuer: remove one of the two")},
	{key: apiv1.AnnotationClusterIssuerCA, kinds: kafkaKind, explainNoEffect: warnUnlessKeyAffectsIssuer(apiv1.AnnotationClusterIssuerCA,
		"there is no issuer, or spec.clusterCa names its CA: remove it, or add "+apiv1.AnnotationClusterIssuer)},
	{key: apiv1.AnnotationSkipScaleDownCheck, kinds: kafkaKind, allowedValues: rule.TrueOrFalse},
	// The rules in package kafka warn if the following annotations have no effect in a cluster.
	{key: apiv1.AnnotationPauseRebalance, kinds: kafkaKind},
	{key: apiv1.AnnotationCordon, kinds: kafkaKind},
	{key: apiv1.AnnotationDemote, kinds: kafkaKind},
	{key: apiv1.AnnotationKeepBalanced, kinds: kafkaKind},
	{key: apiv1.AnnotationCruiseControlURL, kinds: kafkaKind},
	{key: apiv1.AnnotationCruiseControlCredentials, kinds: kafkaKind},

	{key: apiv1.AnnotationNextNodeIDs, kinds: poolKind},
	{key: apiv1.AnnotationRemoveNodeIDs, kinds: poolKind},

	{key: apiv1.AnnotationManaged, kinds: topicKind},
	{key: apiv1.AnnotationUnmanagedConfig, kinds: topicKind, explainNoEffect: warnIfStrimziResetsConfigs},

	{key: apiv1.AnnotationRebalance, kinds: rebalanceKind},
	{key: apiv1.AnnotationRebalanceAutoApproval, kinds: rebalanceKind, allowedValues: rule.TrueOrFalse},
	{key: apiv1.AnnotationRebalanceTemplate, kinds: rebalanceKind, allowedValues: rule.TrueOrFalse},
	// AnnotationBalance sets the acceptable skew of disk usage, and AnnotationRelieve a disk usage to bring all disks below.
	{key: apiv1.AnnotationBalance, kinds: rebalanceKind, explainNoEffect: warnIfStrimziRunsRebalance},
	{key: apiv1.AnnotationRelieve, kinds: rebalanceKind, explainNoEffect: warnIfTemplateOrStrimziRebalance},
	{key: apiv1.AnnotationLeadersOnly, kinds: rebalanceKind, explainNoEffect: warnIfTemplateOrStrimziRebalance},

	{key: apiv1.AnnotationTraffic, kinds: slices.Concat(kafkaKind, rebalanceKind), explainNoEffect: warnIfStrimziRunsRebalance},
	{key: apiv1.AnnotationDeletionPolicy, kinds: []string{apiv1.KindKafka, apiv1.KindKafkaTopic, kindPVC},
		explainNoEffect: warnIfStrimziIgnoresRetain},
	{key: apiv1.AnnotationPauseReconciliation, kinds: allKinds, explainNoEffect: warnIfPoolIsPaused},
	{key: apiv1.AnnotationPodTemplatedVolumes, kinds: kindsWithVolumes},
	// AnnotationRollVolumes lets Sluice restart pods when their per-node volumes change.
	{key: apiv1.AnnotationRollVolumes, kinds: kindsWithVolumes, allowedValues: rule.TrueOrFalse,
		explainNoEffect: warnIfSluiceRunsKafka("Sluice runs this Kafka, and always restarts a node whose volumes change: remove this annotation")},
	{key: apiv1.AnnotationDeletePodAndPVC, kinds: []string{kindPod}},
	{key: apiv1.AnnotationManualRollingUpdate, kinds: []string{kindPod}},
	// AnnotationStart keeps the Kafka process in a pod from starting, or lets a controller start without a metadata log.
	{key: apiv1.AnnotationStart, kinds: []string{kindPod}},
	{key: apiv1.AnnotationOnUnreachable, kinds: []string{kindNamespace}},
	{key: apiv1.LabelAdmission, kinds: []string{kindNamespace}, isLabel: true},
}

// keysWrittenBySluice are the keys with the prefix sluice.dev/ that Sluice itself writes to objects, in this release or an
// earlier one. keyPrefixesWrittenBySluice are the beginnings of more such keys. These keys never cause a warning, because users
// often copy manifests from stored objects.
var (
	keysWrittenBySluice = []string{
		apiv1.AnnotationApplied, apiv1.AnnotationClusterID, apiv1.AnnotationKeptConfig, apiv1.AnnotationMetadataLog, apiv1.AnnotationMetricsRulesHash,
		apiv1.AnnotationPlannedFor, apiv1.AnnotationPolicies, apiv1.AnnotationPrecedence, apiv1.AnnotationPublishedHosts, apiv1.AnnotationReportsHealth, apiv1.AnnotationRetriedAt,
		apiv1.AnnotationTemplateKeys, apiv1.AnnotationTemplatedVolumesHash, apiv1.AnnotationVolumeRemoved, apiv1.AnnotationVolumeRestarts, apiv1.LabelFacts,
		apiv1.AnnotationAddressTypes, "sluice.dev/checksum", "sluice.dev/crd-revision", "sluice.dev/lifetime",
	}
	keyPrefixesWrittenBySluice = []string{apiv1.LabelListenerPrefix, "sluice.dev/new-ca-trusted-since.",
		"sluice.dev/old-ca-unused-since."}
)

func isWrittenBySluice(key string) bool {
	return slices.Contains(keysWrittenBySluice, key) ||
		slices.ContainsFunc(keyPrefixesWrittenBySluice, func(p string) bool { return strings.HasPrefix(key, p) })
}

// noEffectIf returns the warning that an annotation has no effect if condition is true, and otherwise an empty string.
func noEffectIf(condition bool, why string) string {
	if !condition {
		return ""
	}
	return "has no effect, because " + why
}

const (
	removeOrEnableRebalance = `remove it, or add ` + apiv1.AnnotationSluiceRebalance + `: "true"`
	removeOrEnableTopics    = `remove it, or add ` + apiv1.AnnotationSluiceTopics + `: "true"`
)

func warnUnlessSluiceRunsKafka(in input, _ string) string {
	return noEffectIf(!in.kafka.HandedOver(), "Sluice does not run this Kafka: remove this annotation")
}

func warnIfSluiceRunsKafka(why string) func(input, string) string {
	return func(in input, _ string) string { return noEffectIf(in.kafka.HandedOver(), why) }
}

// warnIfTopicOperatorCannotBeChosen warns if the annotation sluice.dev/topics cannot change who manages the topics. If Sluice
// runs the cluster, Sluice always manages the topics. If Strimzi runs the cluster, Sluice can manage the topics only while
// Strimzi's Topic Operator is disabled. AssumedOperator infers from the Kafka resource which operator manages the topics.
func warnIfTopicOperatorCannotBeChosen(in input, value string) string {
	if in.kafka.HandedOver() {
		return noEffectIf(value == "false", "Sluice manages the topics of every Kafka that it runs: remove it")
	}
	return noEffectIf(value == "true" && effective.AssumedOperator(in.kafka) == effective.Strimzi,
		"Strimzi's Topic Operator manages the topics: remove it or, to hand them to Sluice, remove spec.entityOperator.topicOperator")
}

// warnUnlessSluiceMovesReplicas warns if Sluice does not move the replicas of a cluster that Strimzi runs.
func warnUnlessSluiceMovesReplicas(in input, _ string) string {
	policy := moves.PolicyOf(in.kafka)
	if policy.StrimziRunsCruiseControl() {
		return noEffectIf(true, "Strimzi moves the replicas with Cruise Control: remove it, and use spec.cruiseControl.autoRebalance or a KafkaRebalance")
	}
	return noEffectIf(policy.RebalanceOwner() == moves.Strimzi, "Sluice does not move the replicas of this Kafka: "+removeOrEnableRebalance)
}

// warnIfAutoRebalanceCannotRun warns if Sluice does not move the cluster's replicas, or if the mode "imbalance" is enabled in a
// cluster that Strimzi runs.
func warnIfAutoRebalanceCannotRun(in input, value string) string {
	why := warnUnlessSluiceMovesReplicas(in, value)
	if why == "" && !in.kafka.HandedOver() && autorebalance.Enabled(in.kafka, apiv1.ModeImbalance) {
		return `the mode "imbalance" has no effect if Strimzi runs the cluster: remove that mode, and request rebalances with ` +
			apiv1.AnnotationRebalanceRequest
	}
	return why
}

// sluiceManagesTopicsOrReplicas reports whether Sluice manages the Kafka's topics or moves its replicas.
func (in input) sluiceManagesTopicsOrReplicas() bool {
	return in.kafka.TopicsHandedOver() || moves.PolicyOf(in.kafka).RebalanceOwner() != moves.Strimzi
}

func warnUnlessSluiceConnects(in input, _ string) string {
	return noEffectIf(!in.sluiceManagesTopicsOrReplicas() && !in.kafka.MeasuresTraffic(),
		"Sluice does not connect to this Kafka: "+removeOrEnableRebalance+" or "+apiv1.AnnotationSluiceTopics+`: "true"`)
}

func warnUnlessSluicePlansReassignments(in input, _ string) string {
	return noEffectIf(!in.sluiceManagesTopicsOrReplicas(), "Sluice does not move the replicas of this Kafka: "+removeOrEnableRebalance)
}

func warnUnlessSluiceManagesTopics(in input, _ string) string {
	return noEffectIf(!in.kafka.TopicsHandedOver(),
		"it decides only who changes replication factors, and Sluice does not manage the topics: "+removeOrEnableTopics)
}

// warnUnlessKeyAffectsIssuer returns a check that warns if the cluster would use the same cert-manager issuer without the
// annotation named key.
func warnUnlessKeyAffectsIssuer(key, why string) func(input, string) string {
	return func(in input, value string) string {
		if !in.kafka.HandedOver() {
			return warnUnlessSluiceRunsKafka(in, value)
		}
		withoutAnnotation := in.kafka.DeepCopy()
		delete(withoutAnnotation.Annotations, key)
		issuerWith, err := brokerconfig.IssuerOf(in.kafka)
		issuerWithout, _ := brokerconfig.IssuerOf(withoutAnnotation)
		return noEffectIf(err == nil && reflect.DeepEqual(issuerWith, issuerWithout), why)
	}
}

func (in input) isTopicManagedByStrimzi() bool {
	return in.kind == apiv1.KindKafkaTopic && in.related.TopicOperator() == effective.Strimzi
}

func warnIfStrimziResetsConfigs(in input, _ string) string {
	return noEffectIf(in.isTopicManagedByStrimzi(),
		"Strimzi's Topic Operator manages this topic, and resets the configs that spec.config lacks: set them there")
}

// warnIfStrimziIgnoresRetain warns about the deletion policy "retain" on a topic that Strimzi's Topic Operator manages, because
// that operator deletes the topic anyway. The policy "protect" gets no warning, because admission enforces it whoever manages
// the topic.
func warnIfStrimziIgnoresRetain(in input, value string) string {
	isManaged := in.object.GetAnnotations()[apiv1.AnnotationManaged] != "false"
	return noEffectIf(in.isTopicManagedByStrimzi() && isManaged && isRetain(value),
		`Strimzi's Topic Operator deletes the topic with this resource: use "protect", or `+apiv1.AnnotationManaged+`: "false"`)
}

func isRetain(value string) bool {
	return strings.EqualFold(strings.TrimSpace(value), apiv1.DeletionPolicyRetain)
}

// NeedsKafka reports whether the warnings about the annotations of a topic depend on its Kafka.
func NeedsKafka(t *apiv1.KafkaTopic) bool {
	return t.Annotations[apiv1.AnnotationUnmanagedConfig] != "" || isRetain(t.Annotations[apiv1.AnnotationDeletionPolicy])
}

// warnIfStrimziRunsRebalance warns about an annotation on a KafkaRebalance whose cluster Sluice does not run.
func warnIfStrimziRunsRebalance(in input, _ string) string {
	return noEffectIf(in.kind == apiv1.KindKafkaRebalance && in.kafka != nil && !in.kafka.HandedOver(),
		"Sluice runs a KafkaRebalance only if it also runs the cluster, and Strimzi ignores this annotation: remove it")
}

// warnIfTemplateOrStrimziRebalance is like warnIfStrimziRunsRebalance, but also warns about an annotation on a KafkaRebalance
// that is a template, because automatic rebalances do not copy the annotation from their template.
func warnIfTemplateOrStrimziRebalance(in input, value string) string {
	if r, ok := in.object.(*apiv1.KafkaRebalance); ok && r.IsTemplate() {
		return noEffectIf(value != "false", "automatic rebalances do not copy it from their template: remove it")
	}
	return warnIfStrimziRunsRebalance(in, value)
}

// warnIfPoolIsPaused warns that a node pool cannot be paused on its own. There is no warning if Strimzi runs the cluster and
// the pool's pods get templated volumes (volumes with per-node placeholders such as {nodeId}) from the pool or its Kafka. The
// annotation then does have an effect: it stops Sluice from restarting the pods when those volumes change.
func warnIfPoolIsPaused(in input, _ string) string {
	pool, isPool := in.object.(*apiv1.KafkaNodePool)
	if !isPool || in.kafka == nil || !apiv1.Paused(pool) {
		return ""
	}
	applied, err := templating.ForKafkaNode(in.kafka, pool)
	return noEffectIf(in.kafka.HandedOver() || err == nil && len(applied.Volumes) == 0, "a pool cannot be paused alone: set it on the Kafka")
}
