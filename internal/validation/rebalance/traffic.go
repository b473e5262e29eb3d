package rebalance

import (
	"cmp"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var leadersOnly = rule.Rule[input]{
	Name: "rebalance-leaders-only",
	Summary: "`sluice.dev/leaders-only` must be `true` or `false`. It works only in `full` mode, and cannot be combined with `sluice.dev/relieve` or " +
		"Cruise Control.",
	Check: checkLeadersOnly,
}

// checkLeadersOnly refuses an invalid value of sluice.dev/leaders-only. It also refuses that annotation together with settings
// that would copy data, because the user has asked to change only partition leaders.
func checkLeadersOnly(in input) []rule.Finding {
	if _, err := kafkarebalance.LeadersOnly(in.rebalance, in.isPlannedByCruiseControl()); err != nil {
		return []rule.Finding{{
			Severity: rule.Refuse, Path: rule.AnnotationPath(apiv1.AnnotationLeadersOnly), DedupKey: err.Error(),
			Value: cmp.Or(in.rebalance.Annotations[apiv1.AnnotationLeadersOnly], `""`), Message: err.Error(),
		}}
	}
	return nil
}

// isPlannedByCruiseControl reports whether Sluice or Strimzi is known to send the rebalance to Cruise Control.
func (in input) isPlannedByCruiseControl() bool {
	k := in.related.Kafka
	return in.sluiceUsesCruiseControl() || k != nil && moves.PolicyOf(k).StrimziRunsCruiseControl()
}

var trafficIgnored = rule.Rule[input]{
	Name:    "rebalance-traffic-ignored",
	Summary: "`sluice.dev/traffic` must be `true` or `false`. It has no effect in mode `remove-disks`, with `sluice.dev/relieve`, or with Cruise Control.",
	Check:   checkTrafficIgnored,
}

var trafficChoice = []rule.EnumAnnotation{{Annotation: apiv1.AnnotationTraffic, Values: rule.TrueOrFalse,
	EffectIfInvalid: "the annotations of the Kafka apply"}}

// checkTrafficIgnored warns if sluice.dev/traffic is invalid or has no effect. The annotation says whether Sluice's built-in
// planner also balances the brokers' traffic, and overrides the annotation of the same name on the Kafka.
func checkTrafficIgnored(in input) []rule.Finding {
	value, why := in.rebalance.Annotations[apiv1.AnnotationTraffic], ""
	switch {
	case value != "" && in.isPlannedByCruiseControl():
		why = "Cruise Control plans with its own metrics and goals"
	case value == "true" && !kafkarebalance.ShouldBalanceTraffic(in.rebalance, nil):
		// Mode remove-disks and sluice.dev/relieve choose replicas only by their size, and so never balance traffic. The Kafka
		// is passed as nil, because its annotations do not matter if the value is "true".
		why = "disks are emptied and relieved by sizes alone"
	default:
		return rule.CheckEnumAnnotations(in.rebalance.Annotations, trafficChoice, func(a, b string) bool { return a == b })
	}
	return []rule.Finding{{Path: rule.AnnotationPath(apiv1.AnnotationTraffic), Value: value, Message: "has no effect, because " + why + ": remove it"}}
}
