package executor

import "github.com/sluice-kafka/sluice/internal/rebalance/placement"

// outOfDatePercent of the partitions have changed since the proposal when it is made again.
const outOfDatePercent = 10

// isOutOfDate reports whether a proposal must be made again, because too many of its steps no longer
// apply.
func isOutOfDate(skipped, partitions int) bool {
	return skipped > 0 && 100*skipped >= outOfDatePercent*partitions
}

// skip counts a step that no longer applies, and reports the first ones with their reasons.
func (p *Progress) skip(s *step) {
	p.Skipped++
	if len(p.SkippedSteps) < maxNamed {
		p.SkippedSteps = append(p.SkippedSteps, placement.LeftOut{Topic: s.Topic, Partition: s.Partition, Why: s.why})
	}
}
