package autorebalance

import (
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/maintenance"
)

const (
	// reasonAwaitsWindow is a reason of the Rebalancing condition, and reasonNoWindow is a reason of a warning.
	reasonAwaitsWindow = "AwaitsMaintenanceWindow"
	reasonNoWindow     = "NoMaintenanceWindow"
)

// balanceInWindow creates the KafkaRebalance that evens out the disks if a maintenance window is open. Otherwise it reports
// when the next window opens, or warns that none will.
func (m *machine) balanceInWindow() {
	windows := maintenance.Of(m.in.Kafka)
	now := m.in.Observed.At
	next, found := windows.Next(now)
	switch {
	case !found:
		why := "none of them opens in the coming years; correct their dates"
		if len(windows.Problems) > 0 {
			why = windows.Problems[0]
		}
		m.Warning = Warning{reasonNoWindow, "spec.maintenanceTimeWindows: the uneven disks are not balanced, because " + why}
	case next.After(now):
		m.MovingFor = reasonAwaitsWindow
		m.RequeueAfter = next.Sub(now)
		m.Moving = "The disks are uneven: waiting for the next of spec.maintenanceTimeWindows, at " + next.UTC().Format(time.RFC3339)
	default:
		m.create(Operation{Mode: apiv1.ModeImbalance})
	}
}

// missedWindow reports whether a rebalance would start to move replicas outside a maintenance window. That can happen
// after it has waited for traffic samples or for another rebalance. A rebalance that is already moving replicas
// continues.
func (m *machine) missedWindow(r *apiv1.KafkaRebalance) bool {
	return r.State() != apiv1.RebalanceRebalancing && !maintenance.Of(m.in.Kafka).Open(m.in.Observed.At)
}
