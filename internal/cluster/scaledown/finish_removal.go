package scaledown

import (
	"fmt"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Removal says what to do with brokers whose removal is committed. Lists ascend;
// each broker is in exactly one.
type Removal struct {
	// Restore are those that got a replica after all: their ID and pod (or their role) must
	// be restored.
	Restore []BrokerReason
	// Unregister are those that are fenced and empty: first their dynamic configuration is
	// cleared, then they are unregistered.
	Unregister []int32
	// Gone are those that are not registered and empty: only their Kubernetes objects are
	// left.
	Gone []int32
	// Wait are those that cannot be decided yet.
	Wait []BrokerReason
}

// BrokerReason is a broker with the reason for the decision about it.
type BrokerReason struct {
	ID     int32
	Reason string
}

// FinishRemoval checks the brokers of in.Leaving again, with the same Input as Decide:
// in.Memory is that of the last observation. Once the pod is gone (or runs without the
// role), a replica observed on a broker brings it back, fenced or not: that is the safe
// way always. It is unregistered only if an earlier observation showed it fenced already, so
// that the partitions of this one were read afterwards.
//
// With in.Skip a broker is removed with its replicas.
func FinishRemoval(in Input) Removal {
	var d Removal
	leaving := brokerids.Union(in.Leaving)
	if len(leaving) == 0 {
		return d
	}
	partitions, _ := in.Observed.Partitions.Get()
	held := holdings(slices.Values(partitions), leaving)
	v := in.view()
	for _, id := range leaving {
		pod, exists := in.Pods[id]
		_, registered := v.registered[id]
		switch wait := in.unsure(v, id); {
		case exists && pod.Broker:
			d.Wait = append(d.Wait, BrokerReason{id, "its pod is still there"})
		case !in.Skip && !held[id].empty():
			d.Restore = append(d.Restore, BrokerReason{id, arrivedLateText(held[id])})
		case wait != "":
			d.Wait = append(d.Wait, BrokerReason{id, wait})
		case registered:
			d.Unregister = append(d.Unregister, id)
		default:
			d.Gone = append(d.Gone, id)
		}
	}
	return d
}

// unsure says what is not known yet of a stopped broker and must be before it is removed.
func (in Input) unsure(v view, id int32) string {
	broker, registered := v.registered[id]
	was := in.Memory.brokers[id]
	switch {
	case !v.known:
		return fmt.Sprintf("its registration could not be read (%v)", in.Observed.Registration.Err())
	case registered && !broker.Fenced:
		return "it has stopped, but is not fenced yet"
	case in.Skip:
		return ""
	case !in.Observed.Partitions.Known():
		return fmt.Sprintf("the partitions could not be read (%v)", in.Observed.Partitions.Err())
	case was.mode != fenced || !was.at.Before(in.Observed.At):
		return "it has just been fenced; its partitions are checked again"
	}
	return ""
}

func arrivedLateText(h holding) string {
	what := words.Count(h.replicas+h.targets, "replica")
	return fmt.Sprintf("%s arrived after it was last found empty, among them %s", what, h.example)
}
