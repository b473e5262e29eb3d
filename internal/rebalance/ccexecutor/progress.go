package ccexecutor

import (
	"time"

	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
)

// meter has the last known progress of a task.
type meter struct {
	last executor.Progress
	// since is when the task was first observed, and copied what it had copied by then.
	since  time.Time
	copied int64
}

// measure takes the rate over the whole task: Cruise Control counts a replica only when it is complete.
func (m *meter) measure(current cruisecontrol.Executor, throttle int64, now time.Time) {
	if current.Movements == 0 {
		return
	}
	if m.since.IsZero() {
		m.since, m.copied = now, current.Copied
	}
	m.last = executor.Progress{
		Partitions: current.Movements, Finished: current.Finished, InFlight: current.InProgress, Bytes: current.Bytes, Copied: current.Copied, Throttle: throttle,
	}
	if took := now.Sub(m.since); took > 0 && current.Copied > m.copied {
		rate := float64(current.Copied-m.copied) / took.Seconds()
		m.last.Rate, m.last.Left = int64(rate), time.Duration(float64(current.Bytes-current.Copied)/rate)*time.Second
	}
}

func (m *meter) running(note string) executor.Progress {
	p := m.last
	p.State, p.Again, p.Note = executor.Running, Interval, note
	return p
}

func (m *meter) waiting(reason executor.Reason, why string) executor.Progress {
	p := m.running("Cruise Control is not executing it now")
	p.InFlight, p.Rate, p.Left = 0, 0, 0
	p.Waits = []executor.Wait{{Reason: reason, Message: why, Partitions: max(1, p.Partitions-p.Finished)}}
	return p
}

func (m *meter) ended(state executor.State, note string) executor.Progress {
	return executor.Progress{State: state, Note: note, Partitions: m.last.Partitions, Finished: m.last.Finished, Bytes: m.last.Bytes, Copied: m.last.Copied}
}
