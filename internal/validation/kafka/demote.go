package kafka

import (
	"fmt"

	"k8s.io/apimachinery/pkg/util/sets"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkaannotations"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file has the rules for the annotation sluice.dev/demote, which lists the brokers that should give up their partition
// leadership.

func (in input) demoteFinding(severity rule.Severity, message string) []rule.Finding {
	return []rule.Finding{{Severity: severity, Path: rule.AnnotationPath(apiv1.AnnotationDemote), Value: in.kafka.Annotations[apiv1.AnnotationDemote], Message: message}}
}

var demoteUnreadableRule = rule.Rule[input]{
	Name:             "kafka-demote-unreadable",
	Summary:          "`sluice.dev/demote` must be a list of broker IDs.",
	BlocksPodUpdates: true,
	Check:            checkDemoteUnreadable,
}

func checkDemoteUnreadable(in input) []rule.Finding {
	if _, err := kafkaannotations.ParseDemoted(in.kafka.Annotations[apiv1.AnnotationDemote]); err != nil {
		return in.demoteFinding(rule.Refuse, err.Error()+"; list the brokers as 3,4 or [3, 4-6]")
	}
	return nil
}

var demoteBrokersRule = rule.Rule[input]{
	Name:    "kafka-demote-brokers",
	Summary: "`sluice.dev/demote` lists all brokers, or a broker that does not exist.",
	Needs:   rule.NeedsLiveClusterState,
	Check:   checkDemoteBrokers,
}

// checkDemoteBrokers warns if the annotation names all brokers, or a broker that does not exist. It does not refuse, because a
// node pool that adds brokers may be applied right after the Kafka.
func checkDemoteBrokers(in input) []rule.Finding {
	ids, _ := moves.PolicyOf(in.kafka).Demoted()
	if len(ids) == 0 {
		return nil
	}
	demoted, known := sets.KeySet(ids), sets.KeySet(in.related.Brokers())
	switch {
	case len(known) == 0:
	case demoted.IsSuperset(known): // the annotation lists every broker of the cluster
		return in.demoteFinding(rule.Warn, "these are all brokers, so none can take over their leadership: leave some out")
	case !known.IsSuperset(demoted):
		return in.demoteFinding(rule.Warn, fmt.Sprintf("there is no %s: correct the list",
			words.Brokers(sets.List(demoted.Difference(known)), words.DefaultListLimit)))
	}
	return nil
}
