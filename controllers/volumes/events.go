package volumes

import (
	"maps"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/internal/volumes/volumerestarts"
)

// subject identifies a note, which is a warning about the templated volumes of a resource (the owner). It is the key under
// which the reconciler remembers that the note's Event was recorded.
type subject struct {
	cluster         key
	owner           types.UID
	reason, subject string
}

// recordEvents records an Event for each new note of a cluster, and forgets the notes that no longer apply. A note with a delay
// (After) is recorded only once it has applied for that long. recordEvents returns the time until the next such note is due, or
// zero if there is none.
func (r *reconciler) recordEvents(k key, observed *volumerestarts.Cluster, notes []volumerestarts.Note) (next time.Duration) {
	lasting := map[subject]bool{}
	for _, n := range notes {
		owner, ok := observed.Object(n.Owner).(client.Object)
		if !ok {
			continue
		}
		s := subject{cluster: k, owner: owner.GetUID(), reason: n.Reason, subject: n.Subject}
		lasting[s] = true
		if _, known := r.notedSince[s]; !known {
			r.notedSince[s] = r.clock.Now()
		}
		if wait := n.After - r.clock.Since(r.notedSince[s]); wait > 0 {
			next = sooner(next, wait)
		} else if r.reported.IsNew(s, n.Message) {
			r.recorder.Eventf(owner, nil, corev1.EventTypeWarning, n.Reason, "Compare", "%s", n.Message)
		}
	}
	r.reported.EndFunc(func(s subject) bool { return s.cluster == k && !lasting[s] })
	maps.DeleteFunc(r.notedSince, func(s subject, _ time.Time) bool { return s.cluster == k && !lasting[s] })
	return next
}
