package executor

import (
	"cmp"
	"fmt"
	"slices"
)

// Reason says why a step, which is the planned change of one partition, cannot continue. It is also used as a metric label.
type Reason = string

// Reasons to wait.
const (
	BrokerDown  Reason = "BrokerDown"
	Cordoned    Reason = "Cordoned"
	DiskFull    Reason = "DiskFull"
	DiskOffline Reason = "DiskOffline"
	DiskUnknown Reason = "DiskUnknown"
	NoLeader    Reason = "NoLeader"
	// NotShown: the brokers' metadata does not show the partition, or may not show its latest assignment.
	NotShown          Reason = "NotShown"
	OtherReassignment Reason = "OtherReassignment"
	OutOfSync         Reason = "OutOfSync"
	// Refused: Kafka has rejected a change, such as a reassignment or a throttle, or the throttle does not fit into its config.
	Refused Reason = "Refused"
	// Slowed: the rate is kept low, because a replica that is not being moved falls behind.
	Slowed Reason = "Slowed"
	// Stalled: a copy has not reduced its lag for two minutes, and none of the other reasons explains that.
	Stalled         Reason = "Stalled"
	ThrottleUnknown Reason = "ThrottleUnknown"
)

// waits returns the reasons that this iteration of the executor has found why steps cannot continue, or why throttles cannot be
// read or removed. The reasons that affect the most partitions come first, and at most maxListedItems are returned.
func (d *decisionState) waits() []Wait {
	out := slices.Concat(groupWaits(d.steps), d.slowdownWaits(), d.throttleWaits)
	slices.SortStableFunc(out, compareMostPartitionsFirst)
	return out[:min(len(out), maxListedItems)]
}

// topicWaits returns, for each topic with waiting steps, the Wait that affects most of its partitions.
func (d *decisionState) topicWaits() map[string]Wait {
	out := map[string]Wait{}
	for first, end := 0, 0; first < len(d.steps); first = end {
		for end < len(d.steps) && d.steps[end].Topic == d.steps[first].Topic {
			end++
		}
		if waits := groupWaits(d.steps[first:end]); len(waits) > 0 {
			out[d.steps[first].Topic] = slices.MinFunc(waits, compareMostPartitionsFirst)
		}
	}
	return out
}

// groupWaits returns one Wait for each group of steps with the same reason and message. The Wait names the first partition of
// its group as an example.
func groupWaits(steps []step) []Wait {
	var out []Wait
	indexByWait := map[Wait]int{}
	for i := range steps {
		s := &steps[i]
		if s.reason == "" {
			continue
		}
		key := Wait{Reason: s.reason, Message: s.message}
		if _, known := indexByWait[key]; !known {
			indexByWait[key] = len(out)
			out = append(out, Wait{Reason: s.reason, Message: fmt.Sprintf("%s-%d: %s", s.Topic, s.Partition, s.message)})
		}
		out[indexByWait[key]].Partitions++
	}
	for i, w := range out {
		if w.Partitions > 1 {
			out[i].Message = fmt.Sprintf("%s (%d partitions)", w.Message, w.Partitions)
		}
	}
	return out
}

func compareMostPartitionsFirst(a, b Wait) int {
	return cmp.Or(cmp.Compare(b.Partitions, a.Partitions), cmp.Compare(a.Reason, b.Reason), cmp.Compare(a.Message, b.Message))
}
