package kafka

import (
	"fmt"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// This file warns about annotations for leader balancing, broker demotion and traffic measurement that have no effect.

var leadersUnchangedRule = rule.Rule[input]{
	Name:    "kafka-leaders-unchanged",
	Summary: "`sluice.dev/keep-balanced` and `sluice.dev/demote` change leaders only in clusters in which Sluice itself moves the replicas.",
	Check:   checkLeadersUnchanged,
}

func checkLeadersUnchanged(in input) []rule.Finding {
	var why string
	policy := moves.PolicyOf(in.kafka)
	// Blocker returns what prevents an operation, here the demotion of brokers. The same causes prevent leader balancing.
	switch policy.Blocker(moves.Demotion).Cause {
	case moves.OtherEngine: // Cruise Control, and not Sluice itself, moves the replicas
		// In the message, "it" is the annotation that gets the warning: sluice.dev/keep-balanced or sluice.dev/demote. The user
		// can remove either that annotation or the setting that selects Cruise Control, such as spec.cruiseControl.
		why = "Cruise Control would change them back: remove it, or " + policy.CruiseControlSettingName()
	case moves.NotEnabled:
		why = `Sluice does not move the replicas of this Kafka: remove it, or add ` + apiv1.AnnotationSluiceRebalance + `: "true"`
	default:
		return nil
	}
	var found []rule.Finding
	for _, name := range []string{apiv1.AnnotationKeepBalanced, apiv1.AnnotationDemote} {
		if value := in.kafka.Annotations[name]; value != "" && value != "false" {
			found = append(found, rule.Finding{Path: rule.AnnotationPath(name), DedupKey: name, Value: value, Message: "changes no leaders, because " + why})
		}
	}
	return found
}

var trafficOptOutIgnoredRule = rule.Rule[input]{
	Name:    "kafka-traffic-implied",
	Summary: "`sluice.dev/keep-balanced` turns on traffic measurement regardless of `sluice.dev/traffic`.",
	Check:   checkTrafficOptOutIgnored,
}

func checkTrafficOptOutIgnored(in input) []rule.Finding {
	if !in.kafka.KeepsBalanced() || in.kafka.Annotations[apiv1.AnnotationTraffic] != "false" {
		return nil
	}
	return []rule.Finding{{
		Path: rule.AnnotationPath(apiv1.AnnotationTraffic), Value: "false",
		Message: fmt.Sprintf("has no effect, because %s needs the traffic: remove one of the two", apiv1.AnnotationKeepBalanced),
	}}
}
