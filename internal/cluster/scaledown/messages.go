package scaledown

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-kafka/sluice/internal/words"
)

// This file builds the condition message of a scale-down that has to wait. The removal of a broker is held back (Held) until
// the broker is known to be empty.

// maxListedBrokers is the maximum number of brokers that a condition message describes.
const maxListedBrokers = 10

// Moves is a sentence for the condition message. The sentence tells the user who is responsible for moving the replicas off
// the brokers that are being removed.
type Moves string

// The sentences for each party that may move the replicas: Sluice, the user, or nobody.
const (
	SluiceMovesReplicas Moves = "Sluice moves the replicas to the remaining brokers."
	UserMovesReplicas   Moves = "Move the replicas to the remaining brokers, with a KafkaRebalance in mode remove-brokers or a reassignment."
	// NobodyMovesReplicas applies if Sluice should move the replicas but is prevented from doing so.
	NobodyMovesReplicas Moves = "The replicas are not being moved: another condition says why, and what to do. " +
		"As a last resort, the annotation strimzi.io/skip-broker-scaledown-check: \"true\" on the Kafka removes brokers and discards their replicas."
)

// Message returns the condition message that says which brokers cannot be removed yet, why, and what to do. It is empty if no
// removal is held back. whoMovesReplicas is the sentence to add if a broker still has replicas.
func (d Decision) Message(whoMovesReplicas Moves) string {
	if len(d.Held) == 0 {
		return ""
	}
	texts := make([]string, 0, maxListedBrokers)
	// An Awaits value is the reason why a broker's removal waits. For example, AwaitsDrain means that the broker has replicas.
	hasWaitReason := map[Awaits]bool{}
	for i, h := range d.Held {
		hasWaitReason[h.Awaits] = true
		if i < maxListedBrokers {
			texts = append(texts, h.Message)
		}
	}
	if more := len(d.Held) - len(texts); more > 0 {
		texts = append(texts, "and "+words.Count(more, "more broker"))
	}
	message := "The scale-down is waiting: " + strings.Join(texts, "; ") + "."
	if d.Shortage != "" {
		message += " The departing brokers are not cordoned, because " + d.Shortage + ". Add, start or uncordon other brokers."
		hasWaitReason[AwaitsCordon] = false
	}
	if hasWaitReason[AwaitsDrain] && (d.Shortage == "" || whoMovesReplicas != SluiceMovesReplicas) {
		message += " " + string(whoMovesReplicas)
	}
	for _, a := range adviceByCause {
		if hasWaitReason[a.awaits] {
			message += " " + a.fix
		}
	}
	return message
}

// adviceByCause lists the advice for each reason to wait, in the order in which the message gives it.
var adviceByCause = []struct {
	awaits Awaits
	fix    string
}{
	{AwaitsDrain, "To cancel the scale-down, restore spec.replicas or spec.roles of the pool."},
	{AwaitsLogs, "A broker deletes the logs of moved replicas within seconds. If logs stay, the authorizer hides their topics from Sluice: let it describe all topics."},
	{AwaitsLogDirsResponse, "If a broker stays registered without becoming ready, check its pod and its log; once it is stopped, it is fenced and can be removed."},
	{AwaitsCordon, "If a cordon does not take effect, an event of the Kafka shows the error with which the broker refused the cordon."},
}

// describeHeldBroker explains why the removal of one broker is held back.
func (in Input) describeHeldBroker(h Held, obs brokerObservation, state cordonState) string {
	subject := "broker " + strconv.Itoa(int(h.ID))
	if h.LosesRole {
		subject += " (which becomes a controller only)"
	}
	return subject + " " + in.explainWait(h, obs, state)
}

func (in Input) explainWait(h Held, obs brokerObservation, state cordonState) string {
	switch h.Awaits {
	case AwaitsDrain:
		return describeReplicas(h, obs.count.example)
	case AwaitsPartitions:
		return fmt.Sprintf("may hold replicas: the partitions could not be listed (%v)", in.Observed.Partitions.Err())
	case AwaitsLogs:
		return "has no replicas assigned, but its disks still hold " + words.Count(obs.index.logCount(obs.id), "partition log")
	case AwaitsRegistration:
		return fmt.Sprintf("is empty, but its registration could not be read (%v)", in.Observed.Registration.Err())
	case AwaitsFeatures:
		return fmt.Sprintf("is empty, but the features of the cluster could not be read (%v)", in.Observed.Features.Err())
	case AwaitsCordon:
		return "is empty, but does not report all its log directories as cordoned yet"
	case AwaitsLogDirsResponse:
		return in.describeNoAnswer(obs)
	case AwaitsConfirmation:
		return fmt.Sprintf("is empty%s and is checked again at %s", explainMissingCordon(state), formatTime(h.Until))
	}
	return string(h.Awaits)
}

// describeReplicas describes the replicas that a broker holds or is about to receive. example names one of their partitions.
func describeReplicas(h Held, example string) string {
	var parts []string
	if h.Replicas > 0 {
		text := "holds " + words.Count(h.Replicas, "replica")
		if bytes, known := h.Bytes.Get(); known {
			text += " (" + formatSize(bytes) + ")"
		}
		parts = append(parts, text)
	}
	// h.Targets counts incoming replicas: the reassignments in flight that have this broker as their target.
	if h.Targets > 0 {
		parts = append(parts, "is the target of "+words.Count(h.Targets, "reassignment"))
	}
	return strings.Join(parts, " and ") + ", including " + example
}

func (in Input) describeNoAnswer(obs brokerObservation) string {
	pod, exists := in.Pods[obs.id]
	state := "its pod is ready"
	switch {
	case !exists:
		state = "it has no pod"
	case !pod.Ready:
		state = "its pod is not ready"
	}
	return fmt.Sprintf("is empty and not fenced, but did not report whether it is cordoned (%v); %s", obs.index.logDirs[obs.id].Err(), state)
}

// explainMissingCordon explains why a broker counts as empty without a cordon. It returns "" for a cordoned broker.
func explainMissingCordon(state cordonState) string {
	switch state {
	case stateCordonUnsupported:
		return " (this Kafka, or its metadata version, cannot cordon it)"
	case stateFenced:
		return " (it is fenced or not registered)"
	}
	return ""
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// formatSize formats a number of bytes with two significant digits, so that the message does not change with every record
// that is produced.
func formatSize(bytes int64) string {
	step := uint64(1)
	for uint64(max(bytes, 0))/step >= 100 {
		step *= 10
	}
	return words.Size(int64((uint64(max(bytes, 0)) + step/2) / step * step))
}
