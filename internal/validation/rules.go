package validation

import (
	"cmp"
	"slices"
	"sync"

	"github.com/sluice-kafka/sluice/internal/validation/annotations"
	"github.com/sluice-kafka/sluice/internal/validation/clients"
	"github.com/sluice-kafka/sluice/internal/validation/fields"
	"github.com/sluice-kafka/sluice/internal/validation/kafka"
	"github.com/sluice-kafka/sluice/internal/validation/nodepool"
	"github.com/sluice-kafka/sluice/internal/validation/pause"
	"github.com/sluice-kafka/sluice/internal/validation/protection"
	"github.com/sluice-kafka/sluice/internal/validation/rebalance"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/topic"
	"github.com/sluice-kafka/sluice/internal/validation/user"
	"github.com/sluice-kafka/sluice/internal/validation/volumes"
)

// Rules returns the descriptions of all rules, sorted by name. Several kinds can each define a rule with the same name. These
// definitions are merged into one description that lists all of the kinds.
func Rules() []rule.Description {
	all := slices.Concat(fields.Rules(), kafka.Rules(), nodepool.Rules(), pause.Rules(), topic.Rules(), rebalance.Rules(), volumes.Rules(),
		clients.Rules(), user.Rules(), protection.Rules(), annotations.Rules())
	slices.SortStableFunc(all, func(a, b rule.Description) int { return cmp.Compare(a.Name, b.Name) })
	var merged []rule.Description
	for _, d := range all {
		if last := len(merged) - 1; last >= 0 && merged[last].Name == d.Name {
			kinds := slices.Concat(merged[last].Kinds, d.Kinds)
			if d.Summary != "" { // only the definition with the summary sets the rule's other properties
				d.Example = cmp.Or(merged[last].Example, d.Example)
				merged[last] = d
			}
			merged[last].Kinds = kinds
			continue
		}
		merged = append(merged, d)
	}
	return merged
}

var rulesByName = sync.OnceValue(func() map[string]rule.Description {
	byName := map[string]rule.Description{}
	for _, d := range Rules() {
		byName[d.Name] = d
	}
	return byName
})

// RuleOf returns the properties of the rule that made a finding.
func RuleOf(f rule.Finding) rule.Description { return rulesByName()[f.Rule] }
