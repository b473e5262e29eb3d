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

// setting is an annotation or a label that users set.
type setting struct {
	key string
	// kinds are the kinds of resources on which the key is read.
	kinds   []string
	isLabel bool
	// unused, if set, returns a warning that says why the annotation has no effect in the object's cluster, and what to do. It
	// returns an empty string if the annotation has an effect. in.kafka may be nil if the validated object is not itself a
	// Kafka.
	unused func(in input, value string) string
	// values are the allowed values. The list is nil if a rule of the resource's kind checks the value.
	values []string
}

// The built-in Kubernetes kinds that have settings, as messages name them. This package never validates objects of these kinds,
// and sees their annotations only in the templates of a spec.
const (
	kindPod       = "pod"
	kindPVC       = "PVC"
	kindNamespace = "namespace"
)

var (
	onKafka     = []string{apiv1.KindKafka}
	onPool      = []string{apiv1.KindKafkaNodePool}
	onTopic     = []string{apiv1.KindKafkaTopic}
	onRebalance = []string{apiv1.KindKafkaRebalance}
	withVolumes = []string{apiv1.KindKafka, apiv1.KindKafkaNodePool, apiv1.KindKafkaConnect, apiv1.KindKafkaMirrorMaker2}
	allKinds    = slices.Concat(withVolumes, onTopic, onRebalance, []string{apiv1.KindKafkaConnector, apiv1.KindKafkaBridge, apiv1.KindKafkaUser})
)

// settings has every key that users set for Sluice. The tests in test/settings try each key on every kind and in every way of
// running a cluster, and require that the key has an effect or causes a warning.
var settings = []setting{
	{key: apiv1.AnnotationSluiceManaged, kinds: onKafka},
	{key: apiv1.AnnotationSluiceTopics, kinds: onKafka, unused: topicsAreDecided},
	{key: apiv1.AnnotationSluiceRebalance, kinds: onKafka, unused: needsStrimzi("Sluice runs this Kafka: remove it, and choose the moves with " + apiv1.AnnotationAutoRebalance)},
	{key: apiv1.AnnotationAutoRebalance, kinds: onKafka, unused: needsAutomaticMoves},
	{key: apiv1.AnnotationRebalanceRequest, kinds: onKafka, unused: needsMoves},
	{key: apiv1.AnnotationRebalanceApprove, kinds: onKafka, unused: needsMoves},
	{key: apiv1.AnnotationReplicationThrottle, kinds: onKafka, unused: needsMoves},
	{key: apiv1.AnnotationTopicsListener, kinds: onKafka, unused: needsConnection},
	{key: apiv1.AnnotationTopicsCredentials, kinds: onKafka, unused: needsConnection},
	{key: apiv1.AnnotationDiskLimit, kinds: onKafka, unused: needsPlans},
	{key: apiv1.AnnotationRebalanceEngine, kinds: onKafka, unused: needsTopics},
	{key: apiv1.AnnotationEncryption, kinds: onKafka, unused: needsOwnCluster},
	{key: apiv1.AnnotationExternalAccess, kinds: onKafka, unused: needsOwnCluster, values: []string{"true"}},
	{key: apiv1.AnnotationBrokerMetrics, kinds: onKafka, unused: needsOwnCluster, values: []string{"true"}},
	{key: apiv1.AnnotationClusterIssuer, kinds: onKafka, unused: changesIssuer(apiv1.AnnotationClusterIssuer, "spec.clusterCa names the issuer: remove one of the two")},
	{key: apiv1.AnnotationClusterIssuerCA, kinds: onKafka, unused: changesIssuer(apiv1.AnnotationClusterIssuerCA,
		"there is no issuer, or spec.clusterCa names its CA: remove it, or add "+apiv1.AnnotationClusterIssuer)},
	{key: apiv1.AnnotationSkipScaleDownCheck, kinds: onKafka, values: rule.TrueOrFalse},
	// The rules in package kafka warn if the following annotations have no effect in a cluster.
	{key: apiv1.AnnotationPauseRebalance, kinds: onKafka},
	{key: apiv1.AnnotationCordon, kinds: onKafka},
	{key: apiv1.AnnotationDemote, kinds: onKafka},
	{key: apiv1.AnnotationKeepBalanced, kinds: onKafka},
	{key: apiv1.AnnotationCruiseControlURL, kinds: onKafka},
	{key: apiv1.AnnotationCruiseControlCredentials, kinds: onKafka},

	{key: apiv1.AnnotationNextNodeIDs, kinds: onPool},
	{key: apiv1.AnnotationRemoveNodeIDs, kinds: onPool},

	{key: apiv1.AnnotationManaged, kinds: onTopic},
	{key: apiv1.AnnotationUnmanagedConfig, kinds: onTopic, unused: resetByStrimzi},

	{key: apiv1.AnnotationRebalance, kinds: onRebalance},
	{key: apiv1.AnnotationRebalanceAutoApproval, kinds: onRebalance, values: rule.TrueOrFalse},
	{key: apiv1.AnnotationRebalanceTemplate, kinds: onRebalance, values: rule.TrueOrFalse},
	{key: apiv1.AnnotationBalance, kinds: onRebalance, unused: needsOwnRebalance},
	{key: apiv1.AnnotationRelieve, kinds: onRebalance, unused: needsOwnRun},
	{key: apiv1.AnnotationLeadersOnly, kinds: onRebalance, unused: needsOwnRun},

	{key: apiv1.AnnotationTraffic, kinds: slices.Concat(onKafka, onRebalance), unused: needsOwnRebalance},
	{key: apiv1.AnnotationDeletionPolicy, kinds: []string{apiv1.KindKafka, apiv1.KindKafkaTopic, kindPVC}, unused: deletedByStrimzi},
	{key: apiv1.AnnotationPauseReconciliation, kinds: allKinds, unused: pausesNoPool},
	{key: apiv1.AnnotationPodTemplatedVolumes, kinds: withVolumes},
	{key: apiv1.AnnotationRollVolumes, kinds: withVolumes, values: rule.TrueOrFalse,
		unused: needsStrimzi("Sluice runs this Kafka, and always restarts a node whose volumes change: remove it")},
	{key: apiv1.AnnotationDeletePodAndPVC, kinds: []string{kindPod}},
	{key: apiv1.AnnotationManualRollingUpdate, kinds: []string{kindPod}},
	{key: apiv1.AnnotationStart, kinds: []string{kindPod}},
	{key: apiv1.AnnotationOnUnreachable, kinds: []string{kindNamespace}},
	{key: apiv1.LabelAdmission, kinds: []string{kindNamespace}, isLabel: true},
}

// written are the keys with the prefix sluice.dev/ that Sluice itself writes to objects, in this release or an earlier one.
// writtenPrefixes are the beginnings of more such keys. These keys cause no warning anywhere, because users often copy
// manifests from stored objects.
var (
	written = []string{
		apiv1.AnnotationApplied, apiv1.AnnotationClusterID, apiv1.AnnotationKeptConfig, apiv1.AnnotationMetadataLog, apiv1.AnnotationMetricsRulesHash,
		apiv1.AnnotationPlannedFor, apiv1.AnnotationPolicies, apiv1.AnnotationPrecedence, apiv1.AnnotationPublishedHosts, apiv1.AnnotationReportsHealth, apiv1.AnnotationRetriedAt,
		apiv1.AnnotationTemplateKeys, apiv1.AnnotationTemplatedVolumesHash, apiv1.AnnotationVolumeRemoved, apiv1.AnnotationVolumeRestarts, apiv1.LabelFacts,
		apiv1.AnnotationAddressTypes, "sluice.dev/checksum", "sluice.dev/crd-revision", "sluice.dev/lifetime",
	}
	writtenPrefixes = []string{apiv1.LabelListenerPrefix, "sluice.dev/new-ca-trusted-since.", "sluice.dev/old-ca-unused-since."}
)

func isWritten(key string) bool {
	return slices.Contains(written, key) || slices.ContainsFunc(writtenPrefixes, func(p string) bool { return strings.HasPrefix(key, p) })
}

// noEffectIf returns the warning that an annotation has no effect if condition is true, and otherwise an empty string. The
// functions below use it to implement setting.unused.
func noEffectIf(condition bool, why string) string {
	if !condition {
		return ""
	}
	return "has no effect, because " + why
}

const (
	addRebalance = `remove it, or add ` + apiv1.AnnotationSluiceRebalance + `: "true"`
	addTopics    = `remove it, or add ` + apiv1.AnnotationSluiceTopics + `: "true"`
)

func needsOwnCluster(in input, _ string) string {
	return noEffectIf(!in.kafka.HandedOver(), "Sluice does not run this Kafka: remove it")
}

func needsStrimzi(why string) func(input, string) string {
	return func(in input, _ string) string { return noEffectIf(in.kafka.HandedOver(), why) }
}

// topicsAreDecided warns if the annotation that hands the topics to Sluice cannot change who manages them.
func topicsAreDecided(in input, value string) string {
	if in.kafka.HandedOver() {
		return noEffectIf(value == "false", "Sluice manages the topics of every Kafka that it runs: remove it")
	}
	return noEffectIf(value == "true" && effective.AssumedOperator(in.kafka) == effective.Strimzi,
		"Strimzi's Topic Operator manages the topics: remove it or, to hand them to Sluice, remove spec.entityOperator.topicOperator")
}

// needsMoves warns if Sluice does not move the replicas of a cluster that Strimzi runs.
func needsMoves(in input, _ string) string {
	policy := moves.PolicyOf(in.kafka)
	if policy.StrimziRunsCruiseControl() {
		return noEffectIf(true, "Strimzi moves the replicas with Cruise Control: remove it, and use spec.cruiseControl.autoRebalance or a KafkaRebalance")
	}
	return noEffectIf(policy.Owner() == moves.Strimzi, "Sluice does not move the replicas of this Kafka: "+addRebalance)
}

func needsAutomaticMoves(in input, value string) string {
	why := needsMoves(in, value)
	if why == "" && !in.kafka.HandedOver() && autorebalance.Enabled(in.kafka, apiv1.ModeImbalance) {
		return "the mode imbalance has no effect beside Strimzi: remove that mode, and request rebalances with " + apiv1.AnnotationRebalanceRequest
	}
	return why
}

// hasTasks reports whether Sluice manages the Kafka's topics or moves its replicas.
func (in input) hasTasks() bool {
	return in.kafka.TopicsHandedOver() || moves.PolicyOf(in.kafka).Owner() != moves.Strimzi
}

func needsConnection(in input, _ string) string {
	return noEffectIf(!in.hasTasks() && !in.kafka.MeasuresTraffic(),
		"Sluice does not connect to this Kafka: "+addRebalance+" or "+apiv1.AnnotationSluiceTopics+`: "true"`)
}

func needsPlans(in input, _ string) string {
	return noEffectIf(!in.hasTasks(), "Sluice does not move the replicas of this Kafka: "+addRebalance)
}

func needsTopics(in input, _ string) string {
	return noEffectIf(!in.kafka.TopicsHandedOver(), "it decides only who changes replication factors, and Sluice does not manage the topics: "+addTopics)
}

// changesIssuer returns a check that warns if the cluster would use the same cert-manager issuer without the annotation key.
func changesIssuer(key, why string) func(input, string) string {
	return func(in input, value string) string {
		if !in.kafka.HandedOver() {
			return needsOwnCluster(in, value)
		}
		other := in.kafka.DeepCopy()
		delete(other.Annotations, key)
		with, err := brokerconfig.IssuerOf(in.kafka)
		without, _ := brokerconfig.IssuerOf(other)
		return noEffectIf(err == nil && reflect.DeepEqual(with, without), why)
	}
}

func (in input) isTopicOfStrimzi() bool {
	return in.kind == apiv1.KindKafkaTopic && in.related.TopicOperator() == effective.Strimzi
}

func resetByStrimzi(in input, _ string) string {
	return noEffectIf(in.isTopicOfStrimzi(), "Strimzi's Topic Operator manages this topic, and resets the configs that spec.config lacks: set them there")
}

// deletedByStrimzi warns about the deletion policy "retain" on a topic that Strimzi's Topic Operator manages, because that
// operator deletes the topic anyway. The policy "protect" gets no warning, because admission enforces it whoever manages the
// topic.
func deletedByStrimzi(in input, value string) string {
	isManaged := in.object.GetAnnotations()[apiv1.AnnotationManaged] != "false"
	return noEffectIf(in.isTopicOfStrimzi() && isManaged && isRetain(value),
		`Strimzi's Topic Operator deletes the topic with this resource: use "protect", or `+apiv1.AnnotationManaged+`: "false"`)
}

func isRetain(value string) bool {
	return strings.EqualFold(strings.TrimSpace(value), apiv1.DeletionPolicyRetain)
}

// NeedsKafka reports whether the warnings about the annotations of a topic depend on its Kafka.
func NeedsKafka(t *apiv1.KafkaTopic) bool {
	return t.Annotations[apiv1.AnnotationUnmanagedConfig] != "" || isRetain(t.Annotations[apiv1.AnnotationDeletionPolicy])
}

// needsOwnRebalance warns about an annotation on a KafkaRebalance whose cluster Sluice does not run.
func needsOwnRebalance(in input, _ string) string {
	return noEffectIf(in.kind == apiv1.KindKafkaRebalance && in.kafka != nil && !in.kafka.HandedOver(),
		"Sluice runs the KafkaRebalances only of its own clusters, and Strimzi ignores this annotation: remove it")
}

// needsOwnRun is like needsOwnRebalance, but also warns about an annotation on a KafkaRebalance that is a template, because
// automatic rebalances do not copy the annotation from their template.
func needsOwnRun(in input, value string) string {
	if r, ok := in.object.(*apiv1.KafkaRebalance); ok && r.IsTemplate() {
		return noEffectIf(value != "false", "automatic rebalances do not copy it from their template: remove it")
	}
	return needsOwnRebalance(in, value)
}

// pausesNoPool warns that a pool cannot be paused on its own. The exception is a pool with templated volumes in a Strimzi
// cluster, where the annotation holds back the restarts for those volumes.
func pausesNoPool(in input, _ string) string {
	pool, isPool := in.object.(*apiv1.KafkaNodePool)
	if !isPool || in.kafka == nil || !apiv1.Paused(pool) {
		return ""
	}
	applied, err := templating.ForKafkaNode(in.kafka, pool)
	return noEffectIf(in.kafka.HandedOver() || err == nil && len(applied.Volumes) == 0, "a pool cannot be paused alone: set it on the Kafka")
}
