package rebalance

import (
	"fmt"
	"strconv"

	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

var brokersMissing = rule.Rule[input]{
	Name:    "rebalance-brokers-missing",
	Summary: "Modes `add-brokers` and `remove-brokers` need `spec.brokers`.",
	Check:   checkBrokersMissing,
}

func checkBrokersMissing(in input) []rule.Finding {
	if !in.addsOrRemovesBrokers() || len(in.rebalance.Spec.Brokers) > 0 {
		return nil
	}
	purpose := "to fill"
	if in.mode() == apiv1.ModeRemoveBrokers {
		purpose = "to empty"
	}
	return []rule.Finding{{
		Severity: rule.Refuse, Path: field.NewPath("spec", "brokers"), DedupKey: in.mode(),
		Message: fmt.Sprintf("mode %s needs the IDs of the brokers %s, as in [3, 4]", in.mode(), purpose),
	}}
}

var brokersIgnored = rule.Rule[input]{
	Name:    "rebalance-brokers-ignored",
	Summary: "Mode `full` rebalances all brokers and ignores `spec.brokers`.",
	Check:   checkBrokersIgnored,
}

func checkBrokersIgnored(in input) []rule.Finding {
	if in.mode() != apiv1.ModeFull || len(in.rebalance.Spec.Brokers) == 0 {
		return nil
	}
	return []rule.Finding{{
		// An update repeats a warning only if DedupKey or Value changes. Value is a fixed word, so editing the ignored list does
		// not repeat this warning.
		Path: field.NewPath("spec", "brokers"), DedupKey: in.mode(), Value: "ignored",
		Message: fmt.Sprintf("mode full rebalances all brokers and ignores this list: remove it, or set the mode to %s or %s",
			apiv1.ModeAddBrokers, apiv1.ModeRemoveBrokers),
	}}
}

var brokerUnknown = rule.Rule[input]{
	Name:    "rebalance-broker-unknown",
	Summary: "A listed broker does not exist.",
	Needs:   rule.NeedsLiveClusterState,
	Check:   checkBrokerUnknown,
}

func checkBrokerUnknown(in input) []rule.Finding {
	brokerIDs := in.related.Brokers()
	if brokerIDs == nil {
		return nil
	}
	var found []rule.Finding
	warnIfUnknown := func(path *field.Path, id int64) {
		if ids := nodepool.ValidIDs([]int64{id}); len(ids) == 0 || !brokerIDs[ids[0]] {
			text := strconv.FormatInt(id, 10)
			found = append(found, rule.Finding{Path: path, DedupKey: text, Value: text, Message: fmt.Sprintf("there is no broker %d: correct the ID", id)})
		}
	}
	if in.addsOrRemovesBrokers() {
		for i, id := range in.rebalance.Spec.Brokers {
			warnIfUnknown(field.NewPath("spec", "brokers").Index(i), id)
		}
	}
	if in.mode() == apiv1.ModeRemoveDisks {
		for i, v := range in.rebalance.Spec.MoveReplicasOffVolumes {
			if v.BrokerID != nil {
				warnIfUnknown(field.NewPath("spec", "moveReplicasOffVolumes").Index(i).Child("brokerId"), *v.BrokerID)
			}
		}
	}
	return found
}

var tooFewBrokersRemain = rule.Rule[input]{
	Name:     "rebalance-removes-too-many",
	Summary:  "A topic's replication factor exceeds the number of remaining brokers, so its replicas cannot be reassigned.",
	Clusters: rule.RunBySluice,
	Needs:    rule.NeedsLiveClusterState,
	Check:    checkTooFewBrokersRemain,
}

func checkTooFewBrokersRemain(in input) []rule.Finding {
	// SluiceClusterFacts is the state that the operator last saw in Kafka. It is set only if Sluice runs the cluster.
	observed := in.related.SluiceClusterFacts
	if in.mode() != apiv1.ModeRemoveBrokers || observed == nil || observed.HighestFactor == nil {
		return nil
	}
	remaining := observed.IDs()
	for _, id := range nodepool.ValidIDs(in.rebalance.Spec.Brokers) {
		delete(remaining, id)
	}
	highest := observed.HighestFactor
	if len(remaining) == len(observed.Brokers) || int64(len(remaining)) >= highest.Factor {
		return nil
	}
	return []rule.Finding{{
		Severity: rule.Refuse, Path: field.NewPath("spec", "brokers"), DedupKey: strconv.Itoa(len(remaining)), Value: words.List(in.rebalance.Spec.Brokers, words.DefaultListLimit),
		Message: fmt.Sprintf("only %s would remain, and topic %s has replication factor %d, so its replicas cannot move away: "+
			"list fewer brokers, or lower the replication factor of the topic first (%s)",
			words.Count(len(remaining), "broker"), words.Quote(highest.Topic), highest.Factor, rule.FactsMayLag) + in.related.DescribeAgeOfFacts(highest.UnobservedSince),
	}}
}
