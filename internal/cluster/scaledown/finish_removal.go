package scaledown

import (
	"fmt"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Removal says what to do with the brokers whose removal is committed: they were found empty, and the pool's status no longer
// lists them as brokers. Each broker is in exactly one list, and the lists are sorted by broker ID.
type Removal struct {
	// Restore lists the brokers that received a replica after all. Their node ID and pod, or their broker role, must be
	// restored.
	Restore []BrokerReason
	// Unregister lists the brokers that are fenced and empty. Their dynamic configs are cleared first, and then they are
	// unregistered.
	Unregister []int32
	// Gone lists the brokers that are empty and no longer registered. Only their Kubernetes objects are left.
	Gone []int32
	// Wait lists the brokers for which no decision is possible yet.
	Wait []BrokerReason
}

// BrokerReason is a broker with the reason for the decision about it.
type BrokerReason struct {
	ID     int32
	Reason string
}

// FinishRemoval checks the brokers in in.Leaving once more. It takes the same Input as Decide, so in.Memory comes from the
// previous observation. Once a broker's pod is gone, or runs without the broker role, any replica found on the broker causes
// it to be restored, whether or not it is fenced, because restoring is always safe. A broker is unregistered only if an
// earlier observation already showed it as fenced, which ensures that the current partitions were read after the fencing.
//
// If the user has turned the check off (in.Skip), a broker is removed even if it has replicas.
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
		switch wait := in.reasonToWait(v, id); {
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

// reasonToWait returns why a stopped broker cannot be confirmed as removable yet, or an empty string if it can.
func (in Input) reasonToWait(v view, id int32) string {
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
