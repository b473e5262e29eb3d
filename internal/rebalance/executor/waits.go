package executor

import (
	"cmp"
	"fmt"
	"slices"
)

// Reason is why steps wait. It is the label of a metric, too.
type Reason = string

// Reasons to wait.
const (
	BrokerDown  Reason = "BrokerDown"
	Cordoned    Reason = "Cordoned"
	DiskFull    Reason = "DiskFull"
	DiskOffline Reason = "DiskOffline"
	DiskUnknown Reason = "DiskUnknown"
	NoLeader    Reason = "NoLeader"
	// NotShown: the metadata lacks the partition, or may be stale.
	NotShown          Reason = "NotShown"
	OtherReassignment Reason = "OtherReassignment"
	OutOfSync         Reason = "OutOfSync"
	Refused           Reason = "Refused"
	// Slowed: the rate is kept low, because a replica that is not being moved falls behind.
	Slowed Reason = "Slowed"
	// Stalled: a copy has not reduced its lag for two minutes, and none of the other reasons explains that.
	Stalled         Reason = "Stalled"
	ThrottleUnknown Reason = "ThrottleUnknown"
)

// waits returns what the steps and the throttles wait for. Waits that affect the most partitions come first, and at most
// maxNamed are returned.
func (d *decision) waits() []Wait {
	out := slices.Concat(waitsOf(d.steps), d.slowdownWaits(), d.throttleWaits)
	slices.SortStableFunc(out, mostFirst)
	return out[:min(len(out), maxNamed)]
}

// topicWaits returns, for each topic with waiting steps, the Wait that affects most of its partitions.
func (d *decision) topicWaits() map[string]Wait {
	out := map[string]Wait{}
	for first, end := 0, 0; first < len(d.steps); first = end {
		for end < len(d.steps) && d.steps[end].Topic == d.steps[first].Topic {
			end++
		}
		if waits := waitsOf(d.steps[first:end]); len(waits) > 0 {
			out[d.steps[first].Topic] = slices.MinFunc(waits, mostFirst)
		}
	}
	return out
}

// waitsOf returns one Wait for each group of steps with the same reason and message. The Wait names the first partition of
// its group as an example.
func waitsOf(steps []step) []Wait {
	var out []Wait
	at := map[Wait]int{}
	for i := range steps {
		s := &steps[i]
		if s.reason == "" {
			continue
		}
		key := Wait{Reason: s.reason, Message: s.message}
		if _, known := at[key]; !known {
			at[key] = len(out)
			out = append(out, Wait{Reason: s.reason, Message: fmt.Sprintf("%s-%d: %s", s.Topic, s.Partition, s.message)})
		}
		out[at[key]].Partitions++
	}
	for i, w := range out {
		if w.Partitions > 1 {
			out[i].Message = fmt.Sprintf("%s (%d partitions)", w.Message, w.Partitions)
		}
	}
	return out
}

func mostFirst(a, b Wait) int {
	return cmp.Or(cmp.Compare(b.Partitions, a.Partitions), cmp.Compare(a.Reason, b.Reason), cmp.Compare(a.Message, b.Message))
}
