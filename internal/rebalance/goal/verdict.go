package goal

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sluice-kafka/sluice/internal/words"
)

// Answer says whether a rebalance has met its goal, such as emptying a broker. Only Met is a success.
type Answer string

// Answers.
const (
	Met     Answer = "Met"
	NotMet  Answer = "NotMet"
	Unknown Answer = "Unknown"
)

// Verdict is an Answer with its reasons.
type Verdict struct {
	Answer Answer
	// Why says what is unmet or unknown, and is empty if the goal is met. For problems that no plan can solve, it also says
	// what the user has to do.
	Why string
	// Obstacles are the parts of Why that no plan can change, such as a topic that Sluice's Kafka user may not describe.
	Obstacles []string
	// Warnings do not change the answer.
	Warnings []string
	// Settling reports that the answer may become Met by itself within seconds. Brokers learn of a change one after the
	// other, and each deletes the log of a removed replica only after that.
	Settling bool
}

const (
	// SettleTimeout is how long a check is repeated while its verdict is Settling.
	SettleTimeout = time.Minute
	// RecheckInterval is the pause between two of these checks.
	RecheckInterval = 2 * time.Second
)

// SettleTimer is a timer that limits how long a caller repeats a check whose verdict is Settling. The zero value is ready for use.
type SettleTimer struct{ firstCheckAt time.Time }

// IsFinal reports whether the caller has to accept a verdict, because it is not Settling or SettleTimeout has passed. If IsFinal
// returns false, check again after RecheckInterval.
func (w *SettleTimer) IsFinal(v Verdict, now time.Time) bool {
	if w.firstCheckAt.IsZero() {
		w.firstCheckAt = now
	}
	if v.Settling && now.Sub(w.firstCheckAt) < SettleTimeout {
		return false
	}
	w.firstCheckAt = time.Time{}
	return true
}

// remedy says what it takes for a finding to go away. A finding is one reason why a goal is not met or not known.
type remedy int

const (
	// mayResolveSoon findings go away within seconds if their only cause is a broker with stale metadata.
	mayResolveSoon remedy = iota
	// willNotResolveSoon findings last longer than a few seconds: until a reassignment ends or another plan is executed.
	willNotResolveSoon
	// needsManualFix findings stay until somebody fixes their cause. No plan can do that.
	needsManualFix
	// mayNeedManualFix findings may be transient. If they stay, somebody has to fix their cause.
	mayNeedManualFix
)

// findings collects the reasons why a goal is not met, or cannot be verified.
type findings struct {
	unmet, unverified, obstacles, warnings []string
	// hasLastingFinding reports that some finding will not go away by itself, so the verdict is not Settling.
	hasLastingFinding bool
}

// addNotMet records a reason why the goal is not met.
func (f *findings) addNotMet(kind remedy, format string, args ...any) {
	f.unmet = append(f.unmet, f.recordRemedy(kind, fmt.Sprintf(format, args...)))
}

// addUnknown records a reason why it is unknown whether the goal is met.
func (f *findings) addUnknown(kind remedy, format string, args ...any) {
	f.unverified = append(f.unverified, f.recordRemedy(kind, fmt.Sprintf(format, args...)))
}

// recordRemedy updates hasLastingFinding and obstacles for a new finding, and returns the finding's text unchanged.
func (f *findings) recordRemedy(kind remedy, text string) string {
	f.hasLastingFinding = f.hasLastingFinding || kind == willNotResolveSoon || kind == needsManualFix
	if kind == needsManualFix || kind == mayNeedManualFix {
		f.obstacles = append(f.obstacles, text)
	}
	return text
}

func (f *findings) warn(format string, args ...any) {
	f.warnings = append(f.warnings, fmt.Sprintf(format, args...))
}

// maxListedItems limits the lists in a verdict, whose text has to fit into a Kubernetes status condition.
const maxListedItems = 5

func (f *findings) verdict() Verdict {
	v := Verdict{Answer: Met, Obstacles: words.AtMost(f.obstacles, maxListedItems),
		Warnings: words.AtMost(f.warnings, maxListedItems)}
	switch {
	case len(f.unmet) > 0:
		v.Answer = NotMet
	case len(f.unverified) > 0:
		v.Answer = Unknown
	default:
		return v
	}
	others := slices.DeleteFunc(slices.Concat(f.unmet, f.unverified), func(why string) bool { return slices.Contains(f.obstacles, why) })
	v.Why = strings.Join(words.AtMost(slices.Concat(f.obstacles, others), maxListedItems), "; ")
	v.Settling = !f.hasLastingFinding
	return v
}
