package rebalance

import (
	"fmt"
	"strings"
	"time"

	"github.com/schollz/progressbar/v3"
	"k8s.io/apimachinery/pkg/util/duration"
	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

const (
	// lineEvery is how often a line is written without a terminal.
	lineEvery = 30 * time.Second
	// repeatEvery is how often a reason to wait is repeated.
	repeatEvery = 10 * time.Minute
)

// progressView shows the progress of a run: as a bar on a terminal, else as occasional lines.
type progressView struct {
	console Console
	clock   clock.PassiveClock
	bar     *progressbar.ProgressBar
	written time.Time
	// reported is when each reason to wait was last shown.
	reported map[string]time.Time
}

func newProgressView(console Console, clock clock.PassiveClock) *progressView {
	v := &progressView{console: console, clock: clock, reported: map[string]time.Time{}}
	if console.Columns != nil {
		v.bar = progressbar.NewOptions64(1, progressbar.OptionSetWriter(console.Err), progressbar.OptionSetWidth(20),
			progressbar.OptionSetPredictTime(false), progressbar.OptionClearOnFinish())
	}
	return v
}

func (v *progressView) show(p executor.Progress) {
	now := v.clock.Now()
	for _, w := range p.Waits {
		if last, said := v.reported[w.Reason]; !said || now.Sub(last) >= repeatEvery {
			v.reported[w.Reason] = now
			v.say("Waiting: %s", w.Message)
		}
	}
	if v.bar != nil {
		// If nothing is copied, the partitions are counted.
		total, done := p.Bytes, p.Copied
		if total == 0 {
			total, done = int64(max(1, p.Partitions)), int64(p.Finished+p.Skipped)
		}
		v.bar.Describe(summary(p, v.console.Columns()-leastBar))
		v.bar.ChangeMax64(total)
		_ = v.bar.Set64(min(done, total)) // a closed terminal does not stop the rebalance
		return
	}
	if v.written.IsZero() || now.Sub(v.written) >= lineEvery {
		v.written = now
		fmt.Fprintf(v.console.Err, "%s of %s copied, %s\n", proposal.Size(p.Copied), proposal.Size(p.Bytes), summary(p, proposal.Width))
	}
}

// leastBar is the space for the bar itself: if it does not fit, every update adds a line.
const leastBar = 16

// summary returns what fits into a width, the remaining time with priority.
func summary(p executor.Progress, width int) string {
	parts := []string{fmt.Sprintf("%d/%d partitions", p.Finished+p.Skipped, p.Partitions)}
	if p.Rate > 0 {
		parts = append(parts, proposal.Size(p.Rate)+"/s")
	}
	if p.Left > 0 {
		parts = append(parts, duration.HumanDuration(p.Left)+" left")
	}
	for len(parts) > 1 && len(strings.Join(parts, ", ")) > width {
		parts = parts[1:]
	}
	return strings.Join(parts, ", ")
}

// say writes a line of its own.
func (v *progressView) say(format string, args ...any) {
	if v.bar != nil {
		_ = v.bar.Clear()
	}
	v.console.say(format, args...)
}

func (v *progressView) finish() {
	if v.bar != nil {
		_ = v.bar.Finish()
		v.bar = nil
	}
}
