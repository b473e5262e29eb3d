package kafka

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// RuleStrimziRejectsKafkaWithPools is the name of the rule whose check is CheckPools.
const RuleStrimziRejectsKafkaWithPools = "join-pools-rejected"

var poolsRejectedRule = rule.Rule[input]{
	Name:             RuleStrimziRejectsKafkaWithPools,
	Summary:          "Strimzi rejects this combination of a Kafka and its node pools for one of these reasons: an `ingress` or `tlsroute` listener has no host for a broker, Cruise Control is enabled in a cluster with only one broker, or the metadata version is too old for multiple disks. A change to a node pool only causes a warning.",
	Clusters:         rule.RunByStrimzi,
	BlocksPodUpdates: true,
	Check:            onlyInStrimziClusters(func(in input) []rule.Finding { return CheckPools(in.kafka, in.related.PoolsNotBeingDeleted()) }),
}

// CheckPools returns a finding for each reason why Strimzi would reject the combination of a Kafka and these node pools.
func CheckPools(k *apiv1.Kafka, pools []*apiv1.KafkaNodePool) []rule.Finding {
	brokers, ok := nodepool.DesiredBrokers(pools)
	if !ok {
		return nil
	}
	found := slices.Concat(checkBrokerHosts(k, pools), checkJBODMetadataVersion(k, pools))
	if k.Spec.CruiseControl != nil && brokers == 1 { // Strimzi checks this in CruiseControlMetricsReporter
		found = append(found, rule.Finding{
			Severity: rule.Refuse, Path: field.NewPath("spec", "cruiseControl"), DedupKey: "cruiseControl", Value: fieldIsSet, ShowAsForbiddenField: true,
			Message: "Cruise Control needs two brokers, and the node pools have one: add a broker, or remove this field",
		})
	}
	for i := range found {
		found[i].DependsOnOtherObject = true
	}
	return found
}

// checkBrokerHosts refuses an ingress or tlsroute listener that lists its hosts broker by broker, but leaves out a broker.
func checkBrokerHosts(k *apiv1.Kafka, pools []*apiv1.KafkaNodePool) []rule.Finding {
	var found []rule.Finding
	var ids []int32
	var idsAreCertain bool
	for _, l := range listenersOf(k) {
		if !slices.Contains(typesWithoutDefaultHosts, l.Type) || l.hasOption("hostTemplate") || !l.hasOption("brokers") {
			continue
		}
		if ids == nil {
			ids, idsAreCertain = brokerIDs(pools)
		}
		hasHost := l.brokersWithHost()
		i := slices.IndexFunc(ids, func(id int32) bool { return !hasHost[int64(id)] })
		if i < 0 {
			continue
		}
		f := rule.Finding{
			Severity: rule.Refuse, Path: l.path.Child("configuration", "brokers"), DedupKey: l.Name, Value: fmt.Sprint("without ", ids[i]),
			Message: fmt.Sprintf("has no host for broker %d: add one for each broker, or set hostTemplate", ids[i]),
		}
		// With enough hosts for all brokers, the predicted IDs may be what is wrong, so only warn.
		if !idsAreCertain && len(hasHost) >= len(ids) {
			f.Severity = rule.Warn
			f.Message = fmt.Sprintf("has no host for ID %d, which a new broker would get: add one, set hostTemplate, or choose the IDs with %s", ids[i], apiv1.AnnotationNextNodeIDs)
		}
		found = append(found, f)
	}
	return found
}

func (l listener) brokersWithHost() map[int64]bool {
	hosts := map[int64]bool{}
	for _, b := range l.brokerEntries() {
		if id, ok := b["broker"].(int64); ok && b["host"] != nil {
			hosts[id] = true
		}
	}
	return hosts
}

// brokerIDs returns the sorted IDs that the brokers in the pools have or will get. certain is false if some IDs are only
// predicted, because the pools' status does not list them. The prediction can be wrong for manifest files, which have no
// status, because the IDs in a running cluster depend on its history.
func brokerIDs(pools []*apiv1.KafkaNodePool) (ids []int32, certain bool) {
	// The empty Related means that the node IDs are predicted from the pools alone, without the brokers registered in Kafka.
	assigned := new(rule.Related).PredictNodeIDs(pools, nodepool.IsBroker)
	certain = true
	for _, p := range pools {
		if nodepool.IsBroker(p) {
			ids = append(ids, assigned[p.Name].Desired...)
			certain = certain && len(assigned[p.Name].Added) == 0
		}
	}
	slices.Sort(ids)
	return ids, certain
}

// minJBODMetadataVersion is the first metadata version that supports JBOD (KIP-858).
const minJBODMetadataVersion = "3.7-IV2"

// checkJBODMetadataVersion refuses a metadata version that is too old for a pool with several JBOD volumes, as Strimzi does in
// NodePoolUtils.
func checkJBODMetadataVersion(k *apiv1.Kafka, pools []*apiv1.KafkaNodePool) []rule.Finding {
	version := k.Spec.Kafka.MetadataVersion
	if !configdef.IsWellFormedMetadataVersion(version) || configdef.CompareMetadataVersions(version, minJBODMetadataVersion) >= 0 {
		return nil
	}
	for _, p := range pools {
		if s := p.Spec.Storage; s != nil && s.Type == apiv1.StorageJBOD && len(s.Volumes) > 1 {
			return []rule.Finding{{
				Severity: rule.Refuse, Path: field.NewPath("spec", "kafka", "metadataVersion"), DedupKey: "metadataVersion", Value: version,
				Message: fmt.Sprintf("KafkaNodePool %s has several disks, which need %s or newer: raise the version, or keep one disk",
					p.Name, minJBODMetadataVersion),
			}}
		}
	}
	return nil
}
