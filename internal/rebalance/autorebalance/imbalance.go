package autorebalance

import (
	"cmp"
	"math"
	"slices"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// judgeInterval is how long after the last rebalance of a cluster its balance is checked.
const judgeInterval = time.Hour

// balanceDue reports whether it is time to check the balance of a cluster. A user who rebalances it may want
// it to be uneven, for example to remove a broker.
func (m *machine) balanceDue() bool {
	before := m.in.Kafka.Status.AutoRebalance
	if !Enabled(m.in.Kafka, apiv1.ModeImbalance) || before == nil || before.State != apiv1.AutoRebalanceIdle || len(m.in.ScaleDown.Cordon) > 0 {
		return false
	}
	runs := slices.ContainsFunc(m.in.Rebalances, func(r *apiv1.KafkaRebalance) bool {
		state := r.State()
		return m.isOfCluster(r) && (state == apiv1.RebalanceNew || state == apiv1.RebalancePendingProposal || state == apiv1.RebalanceRebalancing)
	})
	return !runs && m.in.Observed.At.Sub(m.restingSince()) >= judgeInterval
}

// restingSince is when a rebalance of the cluster last changed its state; zero if that does not matter or is
// not known. The status keeps it, because KafkaRebalances are deleted.
func (m *machine) restingSince() (last time.Time) {
	if !Enabled(m.in.Kafka, apiv1.ModeImbalance) {
		return last
	}
	last, _ = time.Parse(time.RFC3339, m.in.Kafka.Status.AutoRebalance.LastTransitionTime)
	for _, r := range m.in.Rebalances {
		at, _ := time.Parse(time.RFC3339, stateCondition(r).LastTransitionTime)
		if r.DeletionTimestamp != nil {
			at = r.DeletionTimestamp.Time
		}
		if m.isOfCluster(r) && at.After(last) && at.Before(m.in.Observed.At.Add(judgeInterval)) {
			last = at
		}
	}
	return last
}

// uneven reports whether the disk usage of the brokers differs by more than a rebalance
// leaves. Cordoned brokers do not count. It is false if the disks of one broker are not known.
func (m *machine) uneven() bool {
	var n, sum, squares float64
	byHand, _ := nodepool.ParseCordon(m.in.Kafka.Annotations[apiv1.AnnotationCordon])
	for _, id := range m.in.Staying {
		if cordoned, _ := m.in.Observed.Cordoned(id); cordoned || byHand.Contains(id) {
			continue
		}
		dirs, _ := m.in.Observed.LogDirs[id].Get()
		share, known := fullness(dirs)
		if !known {
			return false
		}
		n, sum, squares = n+1, sum+share, squares+share*share
	}
	mean := sum / n
	return n > 1 && mean > 0 && math.Sqrt(max(squares/n-mean*mean, 0))/mean > placement.DefaultDeviation
}

// fullness is the used share of a broker's disks.
func fullness(dirs []observed.LogDir) (share float64, known bool) {
	var total, used int64
	for _, d := range dirs {
		if d.Offline || d.Total <= 0 || d.Usable < 0 {
			return 0, false
		}
		total, used = total+d.Total, used+d.Total-d.Usable
	}
	if total == 0 {
		return 0, false
	}
	return float64(used) / float64(total), true
}

// balance continues with the rebalance of an uneven cluster. Adding and removing brokers
// comes first.
func (m *machine) balance(r *apiv1.KafkaRebalance) {
	m.state = stateDuring(apiv1.ModeImbalance)
	why := m.invalid(r, apiv1.ModeImbalance)
	if m.next.Mode != "" {
		why = cmp.Or(why, "brokers are being added or removed first")
	}
	switch {
	case why != "":
		m.delete(r, Stopped, why)
	case stoppedByUser(r):
		m.leaveStopped(r)
	case stateOf(r) == apiv1.RebalanceReady:
		m.delete(r, Finished, "")
	case stateOf(r) == apiv1.RebalanceNotReady:
		m.delete(r, Failed, "KafkaRebalance "+r.Name+" could not balance the brokers: "+cmp.Or(message(r), "it gives no reason"))
	default:
		m.reportProgress(r)
	}
}
