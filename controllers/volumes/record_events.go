package volumes

import (
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	"github.com/sluice-kafka/sluice/internal/volumes/volumerestarts"
)

// subject is what a note is about: a note is only reported if it has changed.
type subject struct {
	owner           types.UID
	reason, subject string
}

// memory has the last notes about each cluster, so that each is reported only once. After a restart of the operator
// they are reported again.
type memory struct {
	mu       sync.Mutex
	reported map[key]map[subject]string
}

func newMemory() *memory { return &memory{reported: map[key]map[subject]string{}} }

// changed returns the notes of a cluster that were not reported before, and forgets those that no longer apply.
func (m *memory) changed(k key, observed *volumerestarts.Cluster, notes []volumerestarts.Note) []volumerestarts.Note {
	m.mu.Lock()
	defer m.mu.Unlock()
	before, now := m.reported[k], map[subject]string{}
	var out []volumerestarts.Note
	for _, n := range notes {
		owner := observed.Object(n.Owner)
		if owner == nil {
			continue
		}
		a := subject{owner: owner.GetUID(), reason: n.Reason, subject: n.Subject}
		now[a] = n.Message
		if before[a] != n.Message {
			out = append(out, n)
		}
	}
	if len(now) == 0 {
		delete(m.reported, k)
	} else {
		m.reported[k] = now
	}
	return out
}

// recordEvents records new notes as Events.
func (r *reconciler) recordEvents(k key, observed *volumerestarts.Cluster, notes []volumerestarts.Note) {
	for _, n := range r.reported.changed(k, observed, notes) {
		if owner, ok := observed.Object(n.Owner).(runtime.Object); ok {
			r.recorder.Eventf(owner, nil, corev1.EventTypeWarning, n.Reason, "Compare", "%s", n.Message)
		}
	}
}
