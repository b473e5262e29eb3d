package volumerestarts

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/volumes/podvolumes"
	"github.com/sluice-kafka/sluice/internal/words"
)

// notes returns the warnings to record as Events on a cluster's owners, which are the resources that can list templated
// volumes. The order is fixed.
func notes(c *Cluster, states []*podState, b *restartRecords) []Note {
	var out []Note
	for _, o := range b.owners {
		var own []*podState
		for _, v := range states {
			if v.owner() == o || v.applied.Kind == "" && o.Kind == c.mainKind() {
				own = append(own, v)
			}
		}
		out = append(out, waiting(c, o, own)...)
		out = append(out, stopped(o, b)...)
		out = append(out, overridden(o, own)...)
		out = append(out, undetermined(o, own)...)
	}
	return out
}

// Note is an Event to report for an owner.
type Note struct {
	Owner  Owner
	Reason string
	// Subject distinguishes notes of the same owner and reason.
	Subject string
	Message string
	// After is how long the note must have applied before it is reported.
	After time.Duration
}

func note(o Owner, reason, subject, text string) Note {
	return Note{Owner: o, Reason: reason, Subject: subject, Message: text}
}

// names lists some pods for a message.
func names(states []*podState) string {
	pods := make([]string, len(states))
	for i, state := range states {
		pods[i] = state.Name
	}
	return words.Named("Pod", pods, 5)
}

// describe shows the actual and the desired source of the first few volumes that differ.
func describe(differences []podvolumes.Difference) string {
	const most, width = 2, 180
	texts := make([]string, 0, most)
	for i, d := range differences {
		if i == most {
			texts = append(texts, fmt.Sprintf("%d more volumes differ", len(differences)-most))
			break
		}
		own := "is missing"
		if d.Actual != nil {
			own = "is " + words.CutBytes(source(*d.Actual), width)
		}
		texts = append(texts, fmt.Sprintf("Volume %q %s, the template says %s", d.Desired.Name, own, words.CutBytes(source(d.Desired), width)))
	}
	return strings.Join(texts, ". ")
}

func source(v corev1.Volume) string {
	raw, err := json.Marshal(v.VolumeSource)
	if err != nil {
		return err.Error()
	}
	return string(raw)
}

// ReasonVolumesDiffer is the reason of Events for a volume that is used instead of a templated volume of the same name.
const ReasonVolumesDiffer = "VolumesDiffer"

// overridden returns a note for each templated volume that pods do not get because they have another volume of that name.
func overridden(o Owner, own []*podState) []Note {
	pods := map[string][]*podState{}
	var order []podvolumes.Difference
	for _, v := range own {
		for _, d := range v.overridden {
			if pods[d.Desired.Name] == nil {
				order = append(order, d)
			}
			pods[d.Desired.Name] = append(pods[d.Desired.Name], v)
		}
	}
	var out []Note
	for _, d := range order {
		out = append(out, note(o, ReasonVolumesDiffer, d.Desired.Name, fmt.Sprintf(
			"Another volume of the same name is used instead of the templated one in %s. %s",
			names(pods[d.Desired.Name]), describe([]podvolumes.Difference{d}))))
	}
	return out
}

// ReasonVolumesUnknown is the reason of Events for pods that cannot be checked.
const ReasonVolumesUnknown = "VolumesUnknown"

// undetermined returns a note for each reason why the volumes of existing pods cannot be checked.
func undetermined(o Owner, own []*podState) []Note {
	pods := map[string][]*podState{}
	for _, v := range own {
		if v.fault != "" && v.life != missing && v.life != terminating {
			pods[v.fault] = append(pods[v.fault], v)
		}
	}
	var out []Note
	for _, fault := range sortedKeys(pods) {
		out = append(out, note(o, ReasonVolumesUnknown, fault, fmt.Sprintf(
			"The templated volumes of %s cannot be checked: %s", names(pods[fault]), fault)))
	}
	return out
}

// ReasonVolumesWaitForRestart is the reason of Events for pods that need a restart which Sluice does not trigger.
const ReasonVolumesWaitForRestart = "VolumesWaitForRestart"

// podSetDelay is how long Strimzi may take to write a pod set after it has marked the node pool as reconciled in the pool's
// status (updateNodePoolStatuses comes before podSet in its KafkaReconciler).
const podSetDelay = time.Minute

// waiting returns notes for the pods that lack their templated volumes and that Sluice does not restart, either because the
// user has not permitted restarts, or because the pod is not ready.
func waiting(c *Cluster, o Owner, own []*podState) []Note {
	var asked, crashed []*podState
	for _, v := range own {
		switch {
		case v.state != drifted:
		case !v.consent && (c.ownersAreUnreconciled(v) || v.outdated()):
			// Strimzi may be about to restart the pod anyway, so no note is needed. Strimzi 1.2 applies the templatedVolumes
			// field itself when it reconciles the resources, and every version replaces a pod that differs from its
			// StrimziPodSet.
		case !v.consent:
			asked = append(asked, v)
		case v.life == unready:
			crashed = append(crashed, v)
		}
	}
	var out []Note
	if len(asked) > 0 {
		n := note(o, ReasonVolumesWaitForRestart, "", fmt.Sprintf(
			"%s must be restarted to get the templated volumes: restart each one, or annotate this %s with %s: \"true\" to let Sluice do it. %s",
			names(asked), o.Kind, apiv1.AnnotationRollVolumes, describe(asked[0].drift)))
		if o.Kind == apiv1.KindKafkaNodePool {
			n.After = podSetDelay
		}
		out = append(out, n)
	}
	if len(crashed) > 0 {
		out = append(out, note(o, ReasonVolumesWaitForRestart, "unready", fmt.Sprintf(
			"%s must be restarted to get the templated volumes, but Sluice waits while a pod is not ready: to restart such a pod now, delete it. %s",
			names(crashed), describe(crashed[0].drift))))
	}
	return out
}
