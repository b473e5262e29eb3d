package autorebalance

import (
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/maintenance"
)

const (
	// reasonAwaitsWindow is of the condition Rebalancing, and reasonNoWindow of a warning.
	reasonAwaitsWindow = "AwaitsMaintenanceWindow"
	reasonNoWindow     = "NoMaintenanceWindow"
)

// balanceInWindow starts to balance an uneven cluster, or says when it will.
func (m *machine) balanceInWindow() {
	windows, now := maintenance.Of(m.in.Kafka), m.in.Observed.At
	switch next, found := windows.Next(now); {
	case !found:
		why := "none of them opens in the coming years; correct their dates"
		if len(windows.Problems) > 0 {
			why = windows.Problems[0]
		}
		m.Warning = Warning{reasonNoWindow, "spec.maintenanceTimeWindows: the uneven disks are not balanced, because " + why}
	case next.After(now):
		m.MovingFor, m.RequeueAfter = reasonAwaitsWindow, next.Sub(now)
		m.Moving = "The disks are uneven: waiting for the next of spec.maintenanceTimeWindows, at " + next.UTC().Format(time.RFC3339)
	default:
		m.create(Operation{Mode: apiv1.ModeImbalance})
	}
}

// missedWindow reports whether a rebalance would begin to move replicas outside of a window, as after a wait for
// samples or for another one. One that moves already goes on.
func (m *machine) missedWindow(r *apiv1.KafkaRebalance) bool {
	return r.State() != apiv1.RebalanceRebalancing && !maintenance.Of(m.in.Kafka).Open(m.in.Observed.At)
}
