package volumerestarts

import (
	"encoding/json"
	"fmt"
	"maps"

	"k8s.io/apimachinery/pkg/types"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Each restart of a pod is recorded in an annotation of the pod's owner, which is the resource that lists the pod's templated
// volumes. If the new pod still lacks the volumes, the record shows that the restart did not help, and no more pods of that
// owner are restarted.

// ReasonVolumesRestartStopped is the reason of Events for an owner whose last restart did not help.
const ReasonVolumesRestartStopped = "VolumesRestartStopped"

// stoppedRestartsWarnings returns a warning if restarts are stopped for an owner, because its record cannot be parsed or a
// restart did not help.
func stoppedRestartsWarnings(o Owner, records *restartRecords) []Warning {
	if err := records.parseErrors[o]; err != nil {
		return []Warning{newWarning(o, ReasonVolumesRestartStopped, "", fmt.Sprintf("No pod is restarted: %v; remove the annotation", err))}
	}
	if len(records.failedPods[o]) == 0 {
		return nil
	}
	return []Warning{newWarning(o, ReasonVolumesRestartStopped, "", fmt.Sprintf(
		"%s was restarted and still lacks the templated volumes, so no other pod is restarted: find out why, then change the templated volumes or remove the annotation %s from this %s. %s",
		formatPodNames(records.failedPods[o]), apiv1.AnnotationVolumeRestarts, o.Kind,
		describeDifferences(records.failedPods[o][0].drift)))}
}

// restartRecords are the records of a cluster's owners.
type restartRecords struct {
	owners []Owner
	// stored has the records as they were read from the annotations, and updated has the records as they should be.
	stored, updated map[Owner]Record
	// failedPods are the pods whose restart did not help, by their owner.
	failedPods map[Owner][]*podState
	// parseErrors has the error of each owner whose record cannot be parsed. Such a record also stops restarts.
	parseErrors map[Owner]error
}

// readRecords reads the records of all owners, and drops the attempts that need not be remembered.
func readRecords(c *Cluster, states []*podState) *restartRecords {
	records := &restartRecords{
		owners: c.owners(), stored: map[Owner]Record{}, updated: map[Owner]Record{},
		failedPods: map[Owner][]*podState{}, parseErrors: map[Owner]error{},
	}
	byName := make(map[string]*podState, len(states))
	for _, pod := range states {
		byName[pod.Name] = pod
	}
	for _, o := range records.owners {
		record, err := parseRecord(c.Object(o).GetAnnotations()[apiv1.AnnotationVolumeRestarts])
		if err != nil {
			records.parseErrors[o] = err
			continue
		}
		records.stored[o], records.updated[o] = record, Record{}
		for _, name := range sortedKeys(record) {
			attempt, pod := record[name], byName[name]
			if canForgetAttempt(attempt, pod, o) {
				continue
			}
			records.updated[o][name] = attempt
			if attempt.hasFailed(pod) {
				records.failedPods[o] = append(records.failedPods[o], pod)
			}
		}
	}
	return records
}

// hasFailed reports whether the pod was replaced and still lacks the desired volumes. If the new pod got an outdated list of
// volumes, a first restart does not count as failed, so that the pod is restarted once more.
func (a Attempt) hasFailed(pod *podState) bool {
	return pod.volumeStatus == volumesDrifted && pod.Live.UID != a.UID && (a.Again || !pod.gotOutdatedVolumeList())
}

// gotOutdatedVolumeList reports whether Sluice's pod webhook created the pod's volumes from an outdated list, because it had
// not seen the owner's latest change yet. The webhook annotates each pod with a hash of its templated volumes, so an outdated
// list shows as a different hash. If another webhook changed the volumes afterward, the hash still matches, and the result is
// false.
func (p *podState) gotOutdatedVolumeList() bool {
	hashOnPod := p.Live.Annotations[apiv1.AnnotationTemplatedVolumesHash]
	return hashOnPod != "" && hashOnPod != p.expectedHashAnnotation
}

// canForgetAttempt reports whether a restart can be removed from the record of owner o. That is so in these cases:
//   - The pod is no longer in the cluster.
//   - The pod has the desired volumes, or has another owner.
//   - The pod was replaced, and the desired volumes have changed since the restart.
//
// A restart is kept while the pod's volumes cannot be checked.
func canForgetAttempt(attempt Attempt, pod *podState, o Owner) bool {
	switch {
	case pod == nil:
		return true // the node is gone
	case pod.volumeStatus == volumesUnknown:
		return false
	case pod.volumeStatus == volumesCurrent || pod.owner() != o:
		return true
	}
	return pod.Live.UID != attempt.UID && pod.addedVolumesHash != attempt.Desired
}

// areRestartsStopped reports whether no pod may be restarted for an owner.
func (r *restartRecords) areRestartsStopped(o Owner) bool {
	return r.parseErrors[o] != nil || len(r.failedPods[o]) > 0
}

// podBeingReplaced returns the name of a pod that Sluice restarted and that is still terminating or missing, or "".
func (r *restartRecords) podBeingReplaced(states []*podState) string {
	for _, pod := range states {
		if pod.phase != podMissing && pod.phase != podTerminating {
			continue
		}
		for _, o := range r.owners {
			if _, ok := r.updated[o][pod.Name]; ok {
				return pod.Name
			}
		}
	}
	return ""
}

// recordRestart records the restart of a pod.
func (r *restartRecords) recordRestart(pod *podState) {
	_, again := r.updated[pod.owner()][pod.Name]
	r.updated[pod.owner()][pod.Name] = Attempt{UID: pod.Live.UID, Desired: pod.addedVolumesHash, Again: again}
}

func (r *restartRecords) changedRecords() []OwnerRecord {
	var out []OwnerRecord
	for _, o := range r.owners {
		if r.parseErrors[o] == nil && !maps.Equal(r.stored[o], r.updated[o]) {
			out = append(out, OwnerRecord{Owner: o, Restarts: r.updated[o]})
		}
	}
	return out
}

// Attempt is one restart of a pod, made so that the pod gets its templated volumes.
type Attempt struct {
	// UID of the pod before the restart.
	UID types.UID `json:"uid"`
	// Desired is a hash of the volumes that the new pod should get.
	Desired string `json:"wanted"`
	// Again reports that this is the second restart for these volumes, because the first restart gave the pod the volumes of
	// an outdated list.
	Again bool `json:"again,omitempty"`
}

// Record has the restarts of an owner's pods, by the pod's name: those in progress, and those
// that did not help. It is stored in the annotation AnnotationVolumeRestarts.
type Record map[string]Attempt

// parseRecord reads the annotation of an owner.
func parseRecord(annotation string) (Record, error) {
	if annotation == "" {
		return nil, nil
	}
	var r Record
	if err := json.Unmarshal([]byte(annotation), &r); err != nil {
		return nil, fmt.Errorf("annotation %s is not a record of restarts: %w", apiv1.AnnotationVolumeRestarts, err)
	}
	return r, nil
}

// String is the value of the annotation; "" for an empty record.
func (r Record) String() string {
	if len(r) == 0 {
		return ""
	}
	raw, err := json.Marshal(r)
	if err != nil {
		// Strings always encode.
		panic(err)
	}
	return string(raw)
}
