package kafkarebalance

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// Moving returns the report and the ConfigMap's data for a run in progress.
func Moving(p executor.Progress) (Report, map[string]string) {
	shown := &apiv1.RebalanceProgress{Moved: fmt.Sprintf("%d%%", Percent(p))}
	message := fmt.Sprintf("%s of %s copied, %d of %d partitions done", shown.Moved, proposal.Size(p.Bytes), p.Finished, p.Partitions)
	switch {
	case p.Note != "" && p.Partitions == 0:
		message = p.Note
	case p.Note != "":
		message = p.Note + ": " + message
	}
	if p.Rate > 0 {
		shown.Rate = proposal.Size(p.Rate) + "/s"
		message += ", " + shown.Rate
	}
	data := map[string]string{keyPercent: strconv.Itoa(Percent(p)), keyState: executorState(p)}
	if p.Left > 0 {
		shown.TimeLeft = duration.HumanDuration(p.Left)
		message += ", about " + shown.TimeLeft + " left"
		data[keyMinutes] = strconv.Itoa(int(p.Left.Round(time.Minute).Minutes()))
	}
	if len(p.Waits) > 0 {
		shown.WaitingFor = stalledFirst(p.Waits)[0].Message
		message += "; waiting: " + Waits(p)
	}
	report := Report{State: apiv1.RebalanceRebalancing, Message: message + skipped(p), Progress: shown}
	report.Warn(reasonLeftovers, p.Warnings...)
	if p.Stalled > 0 {
		report.Warn(reasonStalled, fmt.Sprintf("the copying of %s has gained nothing for two minutes: %s", proposal.Counted(p.Stalled, "replica"), Waits(p)))
	}
	return report, data
}

// stalledFirst keeps stalled copies from being hidden by the many partitions that wait behind them.
func stalledFirst(waits []executor.Wait) []executor.Wait {
	stalled := func(w executor.Wait) bool { return w.Reason == executor.Stalled }
	others := func(w executor.Wait) bool { return !stalled(w) }
	return append(slices.DeleteFunc(slices.Clone(waits), others), slices.DeleteFunc(slices.Clone(waits), stalled)...)
}

// Waits describes what partitions wait for.
func Waits(p executor.Progress) string {
	const few = 3
	var texts []string
	for _, w := range stalledFirst(p.Waits)[:min(few, len(p.Waits))] {
		texts = append(texts, w.Message)
	}
	if more := len(p.Waits) - few; more > 0 {
		texts = append(texts, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(texts, "; ")
}

// skipped says what is left out of a run.
func skipped(p executor.Progress) string {
	if p.Skipped == 0 {
		return ""
	}
	text := fmt.Sprintf("; %d partitions have changed since the proposal and are left out", p.Skipped)
	if len(p.SkippedSteps) > 0 {
		s := p.SkippedSteps[0]
		text += fmt.Sprintf(", such as %s-%d: %s", s.Topic, s.Partition, s.Why)
	}
	return text
}

// Settings of a run, which can be changed while it is in progress.
func Settings(r *apiv1.KafkaRebalance) executor.Settings {
	spec := r.Spec
	return executor.Settings{
		Throttle:          max(0, spec.ReplicationThrottle),
		MovesPerBroker:    count(spec.ConcurrentPartitionMovementsPerBroker),
		MovesWithinBroker: count(spec.ConcurrentIntraBrokerPartitionMovements),
		LeaderMoves:       count(spec.ConcurrentLeaderMovements),
	}
}

func count(n int64) int { return int(min(max(0, n), math.MaxInt32)) }
