package volumes

import (
	"maps"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/internal/volumes/volumerestarts"
)

// warningKey identifies a warning about the per-pod volumes of a resource, such as a Kafka or a KafkaNodePool. The reconciler
// remembers under this key that it has recorded the warning's Event.
type warningKey struct {
	cluster clusterKey
	// ownerUID is the UID of the resource that the warning is about.
	ownerUID types.UID
	reason   string
	// subject tells apart the warnings that have the same resource and reason. It is, for example, the name of a volume.
	subject string
}

// recordEvents records an Event for each new warning of a cluster, and forgets the warnings that have stopped applying. A
// warning with a delay (its field After) is recorded only once it has applied for that long. recordEvents returns the time until the
// next delayed warning is due, or zero if there is none.
func (r *reconciler) recordEvents(k clusterKey, observed *volumerestarts.Cluster, warnings []volumerestarts.Warning) (next time.Duration) {
	stillApplies := map[warningKey]bool{}
	for _, n := range warnings {
		owner, ok := observed.Object(n.Owner).(client.Object)
		if !ok {
			continue
		}
		s := warningKey{cluster: k, ownerUID: owner.GetUID(), reason: n.Reason, subject: n.Subject}
		stillApplies[s] = true
		if _, known := r.warningSince[s]; !known {
			r.warningSince[s] = r.clock.Now()
		}
		if wait := n.After - r.clock.Since(r.warningSince[s]); wait > 0 {
			next = earliestDelay(next, wait)
		} else if r.reportedWarnings.IsNew(s, n.Message) {
			const eventAction = "Compare" // the warnings come from comparing the pods' volumes with the desired volumes
			r.recorder.Eventf(owner, nil, corev1.EventTypeWarning, n.Reason, eventAction, "%s", n.Message)
		}
	}
	// Forget the warnings that have stopped applying, so that they are reported again if they recur.
	r.reportedWarnings.ForgetFunc(func(s warningKey) bool { return s.cluster == k && !stillApplies[s] })
	maps.DeleteFunc(r.warningSince, func(s warningKey, _ time.Time) bool { return s.cluster == k && !stillApplies[s] })
	return next
}
