package goal

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Answer to the question whether a goal is met. Only Met is a success.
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
	// Why says what is left or not known, and the remedy where a plan is none; empty if the goal is met.
	Why string
	// Obstacles are the parts of Why that no plan can change, such as a hidden topic.
	Obstacles []string
	// Warnings do not change the answer.
	Warnings []string
	// Settling reports that the answer may become Met by itself within seconds: brokers learn of a
	// change one after the other, and delete a log after that.
	Settling bool
}

const (
	// Patience is how long a settling verdict is asked for again.
	Patience = time.Minute
	// Again is the pause between two of these checks.
	Again = 2 * time.Second
)

// Watch bounds how long a settling verdict is waited for. The zero value is ready for use.
type Watch struct{ since time.Time }

// Final reports whether a verdict has to be acted on. If not, check once more after Again.
func (w *Watch) Final(v Verdict, now time.Time) bool {
	if w.since.IsZero() {
		w.since = now
	}
	if v.Settling && now.Sub(w.since) < Patience {
		return false
	}
	w.since = time.Time{}
	return true
}

// duration says what ends a finding.
type duration int

const (
	// settles by itself if it only comes from a broker that is behind.
	settles duration = iota
	// lasts until replicas are moved.
	lasts
	// blocks until somebody does something else.
	blocks
	// mayBlock is one that settles, or else blocks.
	mayBlock
)

// findings are what stands against a goal.
type findings struct {
	leftOver, notKnown, obstacles, warnings []string
	lasting                                 bool
}

func (f *findings) left(d duration, format string, args ...any) {
	f.leftOver = append(f.leftOver, f.note(d, fmt.Sprintf(format, args...)))
}

func (f *findings) unknown(d duration, format string, args ...any) {
	f.notKnown = append(f.notKnown, f.note(d, fmt.Sprintf(format, args...)))
}

func (f *findings) note(d duration, text string) string {
	f.lasting = f.lasting || d == lasts || d == blocks
	if d == blocks || d == mayBlock {
		f.obstacles = append(f.obstacles, text)
	}
	return text
}

func (f *findings) warn(format string, args ...any) {
	f.warnings = append(f.warnings, fmt.Sprintf(format, args...))
}

// maxNamed bounds the reasons of a verdict: they have to fit into a condition.
const maxNamed = 5

func (f *findings) verdict() Verdict {
	v := Verdict{Answer: Met, Obstacles: named(f.obstacles), Warnings: named(f.warnings)}
	switch {
	case len(f.leftOver) > 0:
		v.Answer = NotMet
	case len(f.notKnown) > 0:
		v.Answer = Unknown
	default:
		return v
	}
	others := slices.DeleteFunc(slices.Concat(f.leftOver, f.notKnown), func(why string) bool { return slices.Contains(f.obstacles, why) })
	v.Why = strings.Join(named(slices.Concat(f.obstacles, others)), "; ")
	v.Settling = !f.lasting
	return v
}

func named(all []string) []string {
	if len(all) <= maxNamed {
		return all
	}
	return append(all[:maxNamed:maxNamed], fmt.Sprintf("and %d more", len(all)-maxNamed))
}
