package kafka

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Each broker's load balancer gets its annotations from several places in the Kafka and its node pools, so one load balancer
// can easily miss the annotation that makes it private. brokerpod.ReviewListener finds such inconsistencies, and this file
// turns the result of that review into warnings.
//
// Kafka.HandedOver reports that the user has handed the cluster over from Strimzi to Sluice, so that Sluice runs it.

// RuleListenerServices is the name of the rule whose check is CheckListenerServices. The prefix "join-" marks the rules that
// check a Kafka together with its node pools.
const RuleListenerServices = "join-listener-services"

var listenerServicesRule = rule.Rule[input]{
	Name: RuleListenerServices,
	Summary: "A listener may be [more open than you intend](../../guides/external-access.md#keep-load-balancers-private). One of its load balancers lacks an annotation " +
		"that the others have, the listener and a Service template give different values to an annotation or label, or an entry in `configuration.brokers` applies to no broker.",
	Check: func(in input) []rule.Finding {
		return CheckListenerServices(in.kafka, in.related.PoolsNotBeingDeleted(), &in.related)
	},
}

// maxReviewCost bounds the work of CheckListenerServices for a huge Kafka, roughly in bytes read. The listeners beyond this
// limit are skipped at admission. The cluster controller still reviews them later.
const maxReviewCost = 4 << 20

// CheckListenerServices warns about inconsistent settings for the Services of a Kafka's external listeners, such as a load
// balancer that lacks an annotation that the others have, and so may be public. pools determine which brokers get a Service.
func CheckListenerServices(k *apiv1.Kafka, pools []*apiv1.KafkaNodePool, related *rule.Related) []rule.Finding {
	var found []rule.Finding
	var poolBrokers []brokerpod.Broker
	cost, poolBrokersComputed := 0, false
	for i, l := range k.Spec.Kafka.Listeners {
		applies := brokerconfig.IsExternal(l)
		if k.HandedOver() { // Sluice runs the cluster, and creates no Services for listeners that it does not support
			applies = brokerconfig.IsExternalOrCustomized(l) && brokerconfig.WhyUnsupported(l) == ""
		}
		if !applies || !listenerNamePattern.MatchString(l.Name) {
			continue
		}
		if !poolBrokersComputed {
			poolBrokers, poolBrokersComputed = brokersOf(k, pools, related), true
		}
		c, brokers := brokerconfig.ConfigurationOf(l), poolBrokers
		if len(poolBrokers) == 0 {
			brokers = placeholderBrokers(c)
		}
		if cost += reviewCost(k, c, brokers); cost > maxReviewCost {
			break
		}
		review := brokerpod.ReviewListener(k, l, brokers)
		dropUncertainIDs(&review, k, pools, related)
		if len(poolBrokers) == 0 {
			review.MissingAnnotations = nil // the warning would name placeholder brokers, which may not exist
		}
		if !k.HandedOver() { // Strimzi runs the cluster
			// Repeated lists the IDs of the brokers that have several entries in configuration.brokers.
			review.Repeated = nil // Strimzi merges several entries for the same broker, so they are not a fault
		}
		found = append(found, warningsFromReview(k, l.Name, listenersPath().Index(i).Child("configuration"), review)...)
	}
	return found
}

// dropUncertainIDs removes from a review what further pools of a new cluster can disprove. An unused entry may be for a pool of
// brokers that follows, and a pool of controllers that follows may take the IDs that were predicted for brokers.
func dropUncertainIDs(review *brokerpod.ListenerReview, k *apiv1.Kafka, pools []*apiv1.KafkaNodePool, related *rule.Related) {
	if related.OutsideOfAdmission || related.HasAllPools || len(k.Status.Listeners) > 0 || len(review.UnknownBrokerIDs) == 0 {
		return
	}
	var controllers int64
	for _, p := range pools {
		if n, _ := nodepool.DesiredReplicas(p); nodepool.IsController(p) {
			controllers += n
		}
	}
	const usualControllers = 3
	if review.UnknownBrokerIDs = nil; controllers < usualControllers {
		review.MissingAnnotations, review.OnlyBootstrap = nil, nil
	}
}

func brokersOf(k *apiv1.Kafka, pools []*apiv1.KafkaNodePool, related *rule.Related) (brokers []brokerpod.Broker) {
	assigned := related.PredictNodeIDs(pools, nodepool.IsBroker)
	for _, p := range pools {
		if nodepool.IsBroker(p) {
			brokers = append(brokers, brokerpod.BrokersOf(k.Name, p, assigned[p.Name])...)
		}
	}
	return brokers
}

// placeholderBrokers returns stand-in brokers for a cluster whose node pools are unknown, one for each entry in
// configuration.brokers. It adds a broker with the ID -1, which represents all brokers without an entry, if there are no
// entries or if the listener has a per-broker template for annotations or labels.
func placeholderBrokers(c brokerconfig.ListenerConfiguration) (brokers []brokerpod.Broker) {
	ids := map[int32]bool{}
	for _, entry := range c.Brokers {
		if entry.Broker != nil && !ids[*entry.Broker] {
			ids[*entry.Broker] = true
			brokers = append(brokers, brokerpod.Broker{Node: nodepool.Node{ID: *entry.Broker}})
		}
	}
	if len(brokers) == 0 || len(c.AnnotationsTemplate)+len(c.LabelsTemplate) > 0 {
		brokers = append(brokers, brokerpod.Broker{Node: nodepool.Node{ID: -1}})
	}
	return brokers
}

// reviewCost estimates how many bytes ReviewListener reads: the number of brokers times the most that one broker can need.
func reviewCost(k *apiv1.Kafka, c brokerconfig.ListenerConfiguration, brokers []brokerpod.Broker) (cost int) {
	const baseBytesPerBroker = 200
	size := func(m map[string]string) (bytes int) {
		for key, value := range m {
			bytes += len(key) + len(value) + 1
		}
		return bytes
	}
	templateSize := func(t *apiv1.KafkaTemplate) (bytes int) {
		if t != nil && t.PerPodService != nil {
			bytes += len(t.PerPodService.Raw)
		}
		if t != nil && t.ExternalBootstrapService != nil {
			bytes += len(t.ExternalBootstrapService.Raw)
		}
		return bytes
	}
	largestEntry := 0
	for _, entry := range c.Brokers {
		largestEntry = max(largestEntry, size(entry.Annotations))
	}
	bytesPerBroker := baseBytesPerBroker + len(c.Brokers) + largestEntry + size(c.AnnotationsTemplate) + size(c.LabelsTemplate) +
		len(c.AdvertisedHostTemplate) + len(c.AdvertisedPortTemplate) + templateSize(k.Spec.Kafka.Template)
	largestPoolTemplate := 0
	for _, b := range brokers {
		largestPoolTemplate = max(largestPoolTemplate, templateSize(b.Template))
	}
	return len(brokers) * (bytesPerBroker + largestPoolTemplate)
}

func warningsFromReview(k *apiv1.Kafka, listener string, path *field.Path, review brokerpod.ListenerReview) []rule.Finding {
	var found []rule.Finding
	warn := func(at *field.Path, kind string, value any, format string, args ...any) {
		found = append(found, rule.Finding{Path: at, DedupKey: listener + " " + kind, Value: fmt.Sprint(value), Message: fmt.Sprintf(format, args...)})
	}
	everyBroker := func(int32) bool { return true }
	if ids, keys := review.MissingAnnotationsOf(everyBroker); len(ids) > 0 {
		warn(path.Child("brokers"), "missing", []any{ids, keys}, "the load balancer of %s may be public without the %s that other brokers have: add it to an entry for that broker, with the value you want",
			words.Brokers(ids, 3), words.NounWithNames("annotation", keys, 1))
	}
	// OnlyBootstrap lists the annotation keys that the bootstrap load balancer has and no broker's load balancer has.
	if keys := review.OnlyBootstrap; len(keys) > 0 {
		warn(path.Child("bootstrap"), "only bootstrap", keys, "the brokers' load balancers may be public without the %s: add it to perBrokerAnnotationsTemplate or to their entries",
			words.NounWithNames("annotation", keys, 1))
	}
	// OnlyBrokers lists the annotation keys that every broker's load balancer has and the bootstrap load balancer lacks.
	if keys := review.OnlyBrokers; len(keys) > 0 {
		warn(path.Child("bootstrap"), "only brokers", keys, "the bootstrap load balancer may be public without the %s that the brokers have: add it to bootstrap.annotations",
			words.NounWithNames("annotation", keys, 1))
	}
	if len(review.Conflicts) > 0 {
		// Each conflict names a key to which the listener and a Service template give different values, as in "label a in
		// template.externalBootstrapService". The template's value normally applies. For a listener that Sluice 0.3.0 set up,
		// the listener's value applies, as it did in that release.
		precedence := "the template wins"
		if k.HandedOver() { // Sluice runs the cluster
			precedence += " unless Sluice 0.3.0 opened the listener"
		}
		warn(path, "conflict", strings.Join(review.Conflicts, ", "), "the %s has another value, and %s: remove one value",
			words.List(review.Conflicts, 1), precedence)
	}
	if len(review.UnknownBrokerIDs) > 0 {
		// The value is only the highest ID, so that a scale-up that uses some of the entries does not repeat the warning.
		warn(path.Child("brokers"), "unknown", slices.Max(review.UnknownBrokerIDs), "no broker has the %s: correct or remove such entries unless they are for a scale-up, or choose IDs with %s",
			words.NounWithNames("ID", review.UnknownBrokerIDs, words.DefaultListLimit), apiv1.AnnotationNextNodeIDs)
	}
	if len(review.Repeated) > 0 {
		warn(path.Child("brokers"), "repeated", review.Repeated, "only the first entry for %s counts: merge the entries",
			words.Brokers(review.Repeated, words.DefaultListLimit))
	}
	return found
}
