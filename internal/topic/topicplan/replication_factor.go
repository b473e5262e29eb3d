package topicplan

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/replicationfactor"
)

// DecideReplicas decides what is done about the number of replicas. The state of a
// change is what the status says and no more, so that an operator can be replaced by
// another at any time.
func DecideReplicas(in ReplicasInput) ReplicasPlan {
	off := differing(in.Desired, in.Observed)
	switch {
	case in.blind(off):
		// A reassignment may be fixing what differs: not known is not absent.
		return in.keep("the reassignments in flight are not known", AfterBackoff)
	case !in.Engine && len(off) == 0:
		return ReplicasPlan{}
	case !in.Engine:
		return ReplicasPlan{Problem: in.unsupported(off), Reason: "there is no engine"}
	case Session(in.Current) != "":
		return in.ongoing(off)
	case len(off) > 0:
		return in.begin("partitions "+ranges(off)+" differ", in.message())
	case in.Current != nil && in.Desired != BrokerDefault && len(in.Observed.Moving) > 0:
		return in.pending("", "a reassignment in flight fixes the difference", Soon)
	default:
		return ReplicasPlan{Reason: "nothing differs"}
	}
}

// States of a change of the replication factor: those of Strimzi's
// status.replicasChange. Without a change there is no status of one.
const (
	// ChangePending is a change that has not been started yet.
	ChangePending = "pending"
	// ChangeOngoing is a change in progress, by the session in the status.
	ChangeOngoing = "ongoing"
)

// Session returns the session ID of a change in progress; empty if there is none. Another
// operator may have written the status, without an ID.
func Session(change *apiv1.ReplicasChange) string {
	if change == nil || change.State != ChangeOngoing {
		return ""
	}
	return change.SessionID
}

// AsksForReassignments reports whether the reassignments in flight decide what
// happens to the number of replicas: where it differs from what is desired, and where
// it is being changed, since replicas that are added count from the start.
func AsksForReassignments(w Desired, observed *Observed, was *apiv1.ReplicasChange, engine bool) bool {
	return observed != nil && (engine && was != nil || len(differing(w.Replicas, observed)) > 0)
}

// ReplicasInput is what is known when a change of the replication factor is decided.
type ReplicasInput struct {
	// Current is the change in the status; nil if there is none.
	Current *apiv1.ReplicasChange
	// Desired number of replicas, or BrokerDefault.
	Desired  int16
	Observed *Observed
	// Engine reports whether something can move replicas, and NoEngine says why not.
	Engine   bool
	NoEngine string
	// Progress of the session in Current, requested before Observed was; nil if it is not
	// known, and then Fault says why.
	Progress *replicationfactor.Progress
	Fault    string
}

// Recheck says when to check a topic again, apart from the resync.
type Recheck int

// Times of the next observation.
const (
	// AtResync leaves it to the resync.
	AtResync Recheck = iota
	// Soon is within seconds, to report the progress.
	Soon
	// AfterBackoff is after a time that grows with each observation of this kind.
	AfterBackoff
)

// ReplicasPlan is what is done about the number of replicas. It is the zero value
// where nothing differs.
type ReplicasPlan struct {
	// Next is what the status is to say of a change; nil ends it. If Start is set, it
	// depends on the answer: see Started and NotStarted.
	Next *apiv1.ReplicasChange
	// Start asks the engine for Next.TargetReplicas.
	Start bool
	// Recheck is when to check again.
	Recheck Recheck
	// Problem that no engine will fix.
	Problem *Problem
	// Reason is for the log.
	Reason string
}

// blind reports whether a decision would depend on reassignments that are not known.
func (in ReplicasInput) blind(off []int) bool {
	pending := in.Engine && in.Current != nil && Session(in.Current) == "" && in.Desired != BrokerDefault
	return !in.Observed.MovingKnown && (len(off) > 0 || pending)
}

// ongoing decides about a change that an engine was asked for. While it works on
// that, it may finish even if the desired number has changed; while nothing of it is in
// flight, the change to the new number is started instead. Only the engine says that its goal is met.
func (in ReplicasInput) ongoing(off []int) ReplicasPlan {
	switch {
	case in.Progress == nil:
		plan := in.keep("the progress of the session is not known", AfterBackoff)
		if in.Fault != "" {
			plan.Next.Message = in.Fault
		}
		return plan
	case in.Progress.State == replicationfactor.Running, in.Progress.State == replicationfactor.Waiting && in.Current.TargetReplicas == int64(in.Desired):
		plan := in.keep("the session runs", Soon)
		plan.Next.Message = in.Progress.Message
		return plan
	default:
		return in.over(off)
	}
}

// over decides when a session is over, or nobody knows it any more.
func (in ReplicasInput) over(off []int) ReplicasPlan {
	switch {
	case len(off) == 0 && !in.Observed.MovingKnown && in.Desired != BrokerDefault:
		// Replicas that are added count from the start: not known is not absent.
		return in.keep("the reassignments in flight are not known", AfterBackoff)
	case len(off) == 0 && len(in.Observed.Moving) == 0:
		return ReplicasPlan{Reason: "the session is over and nothing differs"}
	case len(off) == 0 && in.Desired == BrokerDefault:
		return ReplicasPlan{Reason: "the session is over and no number is desired"}
	case len(off) == 0:
		return in.pending("", "a reassignment in flight fixes the difference", Soon)
	case in.Progress.State == replicationfactor.Failed:
		return in.pending(in.Progress.Message, "the session failed", AfterBackoff)
	case in.Progress.State == replicationfactor.Done:
		// A broker may show the end of a move a little late: begun again only if the
		// next observation says the same.
		return in.pending("", "the session is over and partitions "+ranges(off)+" differ", AfterBackoff)
	default:
		return in.begin("the engine does not know the session", "")
	}
}

func (in ReplicasInput) begin(reason, message string) ReplicasPlan {
	plan := in.pending(message, reason, AfterBackoff)
	plan.Start = true
	return plan
}

func (in ReplicasInput) pending(message, reason string, again Recheck) ReplicasPlan {
	return ReplicasPlan{
		Next:    &apiv1.ReplicasChange{TargetReplicas: int64(in.Desired), State: ChangePending, Message: message},
		Recheck: again,
		Reason:  reason,
	}
}

func (in ReplicasInput) keep(reason string, again Recheck) ReplicasPlan {
	return ReplicasPlan{Next: in.Current.DeepCopy(), Recheck: again, Reason: reason}
}

// message of the same change, as it was: it stays until there is an answer.
func (in ReplicasInput) message() string {
	if in.Current == nil || in.Current.TargetReplicas != int64(in.Desired) {
		return ""
	}
	return in.Current.Message
}

// Started is the plan after the change was started; the message names what was left out.
func (p ReplicasPlan) Started(session, message string) ReplicasPlan {
	p.Next = &apiv1.ReplicasChange{TargetReplicas: p.Next.TargetReplicas, State: ChangeOngoing, SessionID: session, Message: message}
	p.Start, p.Recheck = false, Soon
	return p
}

// NotStarted is the plan after the change could not be started. It is tried again. The
// message is empty for a temporary error that users need not know.
func (p ReplicasPlan) NotStarted(message string) ReplicasPlan {
	p.Start, p.Recheck = false, AfterBackoff
	if message != "" {
		p.Next = p.Next.DeepCopy()
		p.Next.Message = message
	}
	return p
}

// differing are the partitions whose number of replicas will not be the desired one
// once what is known to be in flight is done.
func differing(desired int16, observed *Observed) []int {
	if desired == BrokerDefault {
		return nil
	}
	var off []int
	for partition := range observed.Replicas {
		if n := observed.target(partition); n > 0 && n != int(desired) {
			off = append(off, partition)
		}
	}
	return off
}

func (o *Observed) target(partition int) int {
	if n, moving := o.Moving[int32(partition)]; moving {
		return n
	}
	return int(o.Replicas[partition])
}

func (in ReplicasInput) unsupported(off []int) *Problem {
	why := in.NoEngine
	if why == "" {
		why = "nothing changes replication factors in this cluster"
	}
	return &Problem{apiv1.ReasonNotSupported, fmt.Sprintf(
		"spec.replicas: the replication factor cannot be changed: it is %d instead of %d on partitions %s, and %s. "+
			"Set spec.replicas back, or reassign the partitions with Kafka's own tools",
		in.Observed.target(off[0]), in.Desired, ranges(off), why)}
}

// hiddenReplicasWarning says that the desired number of replicas cannot be compared.
func hiddenReplicasWarning(w Desired, observed *Observed) []Problem {
	if w.Replicas == BrokerDefault || observed == nil || !slices.Contains(observed.Replicas, 0) {
		return nil
	}
	return []Problem{{apiv1.ReasonInvalidConfig,
		"spec.replicas: this Kafka does not show replicas, so it is not known how many the topic has. Remove the field"}}
}

// Unfinished is what the conditions say of a change that is not over. While it makes its way, the
// topic is ready, as with Strimzi, and a warning names it. One that cannot start is a problem.
func (p ReplicasPlan) Unfinished() (problem, warning *Problem) {
	switch c := p.Next; {
	case c == nil:
		return nil, nil
	case c.State == ChangePending && c.Message != "":
		return &Problem{apiv1.ReasonKafkaError, fmt.Sprintf(
			"spec.replicas: the change to %d has not started, and Sluice tries again: %s", c.TargetReplicas, c.Message)}, nil
	default:
		return nil, &Problem{apiv1.ReasonReplicasChanging, fmt.Sprintf(
			"spec.replicas: the change to %d is not complete. See status.replicasChange for its progress", c.TargetReplicas)}
	}
}

// ranges writes sorted numbers as "0-3, 7".
func ranges(numbers []int) string {
	var parts []string
	for i := 0; i < len(numbers); {
		j := i
		for j+1 < len(numbers) && numbers[j+1] == numbers[j]+1 {
			j++
		}
		part := strconv.Itoa(numbers[i])
		if j > i {
			part += "-" + strconv.Itoa(numbers[j])
		}
		parts = append(parts, part)
		i = j + 1
	}
	return strings.Join(parts, ", ")
}
