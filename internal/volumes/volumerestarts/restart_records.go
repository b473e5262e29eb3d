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

// stopped returns a warning if no pod of an owner is restarted, because its record is unreadable or a restart did not help.
func stopped(o Owner, b *restartRecords) []Note {
	if err := b.unreadable[o]; err != nil {
		return []Note{note(o, ReasonVolumesRestartStopped, "", fmt.Sprintf("No pod is restarted: %v; remove it", err))}
	}
	if len(b.failed[o]) == 0 {
		return nil
	}
	return []Note{note(o, ReasonVolumesRestartStopped, "", fmt.Sprintf(
		"%s was restarted and still lacks the templated volumes, so no other pod is restarted: find out why, then change the list or remove the annotation %s from this %s. %s",
		names(b.failed[o]), apiv1.AnnotationVolumeRestarts, o.Kind, describe(b.failed[o][0].drift)))}
}

// restartRecords are the records of a cluster's owners.
type restartRecords struct {
	owners []Owner
	// before and after are the old and the new records.
	before, after map[Owner]Record
	// failed are the restarts that did not help, by their owner.
	failed map[Owner][]*podState
	// unreadable has the error of each owner whose record cannot be parsed. Such a record also stops restarts.
	unreadable map[Owner]error
}

// readRecords reads all records and removes the restarts that are over.
func readRecords(c *Cluster, states []*podState) *restartRecords {
	b := &restartRecords{
		owners: c.owners(), before: map[Owner]Record{}, after: map[Owner]Record{},
		failed: map[Owner][]*podState{}, unreadable: map[Owner]error{},
	}
	byName := make(map[string]*podState, len(states))
	for _, v := range states {
		byName[v.Name] = v
	}
	for _, o := range b.owners {
		record, err := parseRecord(c.Object(o).GetAnnotations()[apiv1.AnnotationVolumeRestarts])
		if err != nil {
			b.unreadable[o] = err
			continue
		}
		b.before[o], b.after[o] = record, Record{}
		for _, name := range sortedKeys(record) {
			attempt, v := record[name], byName[name]
			if canForget(attempt, v, o) {
				continue
			}
			b.after[o][name] = attempt
			if attempt.failed(v) {
				b.failed[o] = append(b.failed[o], v)
			}
		}
	}
	return b
}

// failed reports whether the restarted pod still lacks the desired volumes. The first restart does not count as failed if
// the pod got an outdated list, so that the pod is restarted once more.
func (a Attempt) failed(v *podState) bool {
	return v.state == drifted && v.Live.UID != a.UID && (a.Again || !v.hasOlderList())
}

// hasOlderList reports whether Sluice's webhook gave the pod the volumes of an older list, because it had not seen the latest
// list yet. The hash that the webhook wrote to the pod then differs from the hash for the latest list. If another webhook
// changed the volumes instead, the hashes are equal.
func (p *podState) hasOlderList() bool {
	noted := p.Live.Annotations[apiv1.AnnotationTemplatedVolumesHash]
	return noted != "" && noted != p.mark
}

// canForget reports whether a restart can be removed from its record. That is the case if the pod is no longer in the cluster,
// has the desired volumes or has another owner, or if the pod was replaced and the desired volumes have changed since the
// restart. A restart is kept while the pod's volumes cannot be checked.
func canForget(a Attempt, v *podState, o Owner) bool {
	switch {
	case v == nil:
		return true // the node is gone
	case v.state == unknown:
		return false
	case v.state == current || v.owner() != o:
		return true
	}
	return v.Live.UID != a.UID && v.desired != a.Desired
}

// stopped reports whether no pod may be restarted for an owner.
func (r *restartRecords) stopped(o Owner) bool {
	return r.unreadable[o] != nil || len(r.failed[o]) > 0
}

// underWay returns the name of a pod that is being restarted and has not been replaced yet.
func (r *restartRecords) underWay(states []*podState) string {
	for _, v := range states {
		if v.life != missing && v.life != terminating {
			continue
		}
		for _, o := range r.owners {
			if _, ok := r.after[o][v.Name]; ok {
				return v.Name
			}
		}
	}
	return ""
}

// begin records the restart of a pod.
func (r *restartRecords) begin(v *podState) {
	_, again := r.after[v.owner()][v.Name]
	r.after[v.owner()][v.Name] = Attempt{UID: v.Live.UID, Desired: v.desired, Again: again}
}

func (r *restartRecords) changes() []OwnerRecord {
	var out []OwnerRecord
	for _, o := range r.owners {
		if r.unreadable[o] == nil && !maps.Equal(r.before[o], r.after[o]) {
			out = append(out, OwnerRecord{Owner: o, Record: r.after[o]})
		}
	}
	return out
}

// Attempt is the restart of a pod for its templated volumes.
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
