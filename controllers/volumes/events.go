package volumes

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/internal/volumes/volumerestarts"
)

// subject is what a note is about.
type subject struct {
	cluster         key
	owner           types.UID
	reason, subject string
}

// recordEvents records the notes of a cluster that are new, and forgets those that no longer apply.
func (r *reconciler) recordEvents(k key, observed *volumerestarts.Cluster, notes []volumerestarts.Note) {
	lasting := map[subject]bool{}
	for _, n := range notes {
		owner, ok := observed.Object(n.Owner).(client.Object)
		if !ok {
			continue
		}
		s := subject{cluster: k, owner: owner.GetUID(), reason: n.Reason, subject: n.Subject}
		lasting[s] = true
		if r.reported.IsNew(s, n.Message) {
			r.recorder.Eventf(owner, nil, corev1.EventTypeWarning, n.Reason, "Compare", "%s", n.Message)
		}
	}
	r.reported.EndFunc(func(s subject) bool { return s.cluster == k && !lasting[s] })
}
