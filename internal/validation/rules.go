package validation

import (
	"cmp"
	"slices"

	"github.com/sluice-kafka/sluice/internal/validation/clients"
	"github.com/sluice-kafka/sluice/internal/validation/fields"
	"github.com/sluice-kafka/sluice/internal/validation/kafka"
	"github.com/sluice-kafka/sluice/internal/validation/nodepool"
	"github.com/sluice-kafka/sluice/internal/validation/pause"
	"github.com/sluice-kafka/sluice/internal/validation/rebalance"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/topic"
	"github.com/sluice-kafka/sluice/internal/validation/user"
	"github.com/sluice-kafka/sluice/internal/validation/volumes"
)

// Rules describes all rules, sorted by name. A rule with checks for several kinds is
// listed once, with all of these kinds.
func Rules() []rule.Description {
	all := slices.Concat(fields.Rules(), kafka.Rules(), nodepool.Rules(), pause.Rules(), topic.Rules(), rebalance.Rules(), volumes.Rules(),
		clients.Rules(), user.Rules())
	slices.SortStableFunc(all, func(a, b rule.Description) int { return cmp.Compare(a.Name, b.Name) })
	var merged []rule.Description
	for _, d := range all {
		if last := len(merged) - 1; last >= 0 && merged[last].Name == d.Name {
			m := &merged[last]
			m.Kinds = slices.Concat(m.Kinds, d.Kinds)
			m.Summary, m.Example = m.Summary+d.Summary, cmp.Or(m.Example, d.Example)
			m.Clusters, m.Needs = cmp.Or(m.Clusters, d.Clusters), cmp.Or(m.Needs, d.Needs)
			continue
		}
		merged = append(merged, d)
	}
	return merged
}
