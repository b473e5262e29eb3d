package ccexecutor

import (
	"time"

	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
)

// progressTracker has the last known progress of a task of Cruise Control.
type progressTracker struct {
	last executor.Progress
	// firstObservedAt is when the task was first observed, and initiallyCopied is how many bytes it had copied by then.
	firstObservedAt time.Time
	initiallyCopied int64
}

// measure updates the progress. The rate is averaged over all the time since the task was first observed. A shorter time
// would make it jump, because Cruise Control counts the bytes of a replica only when its copy is complete.
func (m *progressTracker) measure(executorState cruisecontrol.Executor, throttle int64, now time.Time) {
	if executorState.Movements == 0 {
		return
	}
	if m.firstObservedAt.IsZero() {
		m.firstObservedAt = now
		m.initiallyCopied = executorState.Copied
	}
	m.last = executor.Progress{
		Partitions: executorState.Movements, Finished: executorState.Finished, InFlight: executorState.InProgress,
		Bytes: executorState.Bytes, Copied: executorState.Copied, Throttle: throttle,
	}
	if elapsed := now.Sub(m.firstObservedAt); elapsed > 0 && executorState.Copied > m.initiallyCopied {
		rate := float64(executorState.Copied-m.initiallyCopied) / elapsed.Seconds()
		m.last.Rate = int64(rate)
		// Left is the estimated time until all bytes are copied.
		m.last.Left = time.Duration(float64(executorState.Bytes-executorState.Copied)/rate) * time.Second
	}
}

func (m *progressTracker) runningProgress(note string) executor.Progress {
	p := m.last
	p.State = executor.Running
	p.Again = PollInterval // the delay until the next poll
	p.Note = note
	return p
}

func (m *progressTracker) waitingProgress(reason executor.Reason, why string) executor.Progress {
	p := m.runningProgress("Cruise Control is not executing a task for this request now")
	p.InFlight = 0
	p.Rate = 0
	p.Left = 0 // the remaining time is unknown
	p.Waits = []executor.Wait{{Reason: reason, Message: why, Partitions: max(1, p.Partitions-p.Finished)}}
	return p
}

func (m *progressTracker) finalProgress(state executor.State, note string) executor.Progress {
	return executor.Progress{State: state, Note: note, Partitions: m.last.Partitions,
		Finished: m.last.Finished, Bytes: m.last.Bytes, Copied: m.last.Copied}
}
