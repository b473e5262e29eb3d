// Package rebalance has the rules for KafkaRebalances.
package rebalance

import (
	"embed"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/pause"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// input is what the rules read: the KafkaRebalance, and the other resources that it is compared with.
type input struct {
	rebalance *apiv1.KafkaRebalance
	related   rule.Related
}

var rules = []rule.Rule[input]{
	clusterLabelMissing,
	clusterLabelUnknown,
	modeUnknown,
	brokersMissing,
	brokersIgnored,
	brokerUnknown,
	volumesMissing,
	diskWithGoals,
	tooFewBrokersRemain,
	settingNegative,
	throttleLow,
	excludedTopics,
	annotationNotAPercentage,
	relieveDisksInWrongMode,
	relieveDisksWithCruiseControl,
	balanceAnnotationIgnored,
	leadersOnly,
	trafficIgnored,
	actionUnknown,
	withoutCruiseControl,
}

// Validate returns the findings for a rebalance; old is nil on creation. A KafkaRebalance that is marked as a template for
// automatic rebalances gets no findings, because it is never run itself.
func Validate(rebalance, old *apiv1.KafkaRebalance, related rule.Related) rule.Result {
	return rule.FindNewFaults(rebalance, old, old != nil, func(r, _ *apiv1.KafkaRebalance) []rule.Finding {
		if r.IsTemplate() {
			return nil
		}
		return append(rule.Run(rules, input{rebalance: r, related: related}), pause.Check(r.Annotations)...)
	})
}

//go:embed examples
var examples embed.FS

// Rules describes the rules of this package.
func Rules() []rule.Description { return rule.Describe(rules, examples, apiv1.KindKafkaRebalance) }
