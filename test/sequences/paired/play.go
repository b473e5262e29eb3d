package paired

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"testing"
)

// Violation is a way in which a story fails.
type Violation string

// The violations.
const (
	GuardCostRecords      Violation = "a guard made the outcome worse"
	ProtectedLoss         Violation = "a protected topic lost records"
	DeletionHangs         Violation = "a deletion did not finish"
	LostWithKafka         Violation = "a topic that was deleted after its Kafka lost records"
	HarmlessChangeBlocked Violation = "a harmless change did not arrive"
)

// Outcome is the result of a story.
type Outcome struct {
	// Violation is the first violation, and Details say what happened. Both are empty if there is none.
	Violation Violation
	Details   string
	// Excuses has an item for each topic and each excuse that the topic needed.
	Excuses []Excuse
	// Refusals and Harmless count the refused requests and the changes that had to arrive.
	Refusals, Harmless int
	// Saved counts the topics of which the guarded run kept a record that another run lost.
	Saved int
	// Trace has the requests and the losses of the guarded run, and of the run that has done better.
	Trace []string
}

func (o *Outcome) violate(v Violation, details string) {
	if o.Violation == "" {
		o.Violation, o.Details = v, details
	}
}

// run is the result of one world. Only the Outcome of the guarded run counts.
type run struct {
	Outcome
	lost map[record]loss
	// refusedDefaults are the defaults, in minutes, of the refused updates of the Kafka.
	refusedDefaults []string
}

// Play plays a story with all guards, without the Kafka's annotation, and without admission, and compares the results.
func Play(t *testing.T, story Story) Outcome {
	t.Helper()
	var commands []command
	var lost map[record]loss
	outcome := inWorld(t, story, allGuards, func(w *world) {
		u := user{files: story.Manifests, run: func(c command) []Resource {
			commands = append(commands, c)
			return w.execute(c)
		}}
		u.follow(story.Steps)
		lost = w.countLosses()
		w.makeHarmlessChanges()
	}).Outcome

	excused, saved := map[string][]Excuse{}, map[string]bool{}
	for _, fewer := range []guards{withoutAnnotation, withoutAdmission} {
		if fewer == withoutAnnotation && !story.everProtectsKafka() {
			continue // it would repeat the guarded run
		}
		other := inWorld(t, story, fewer, func(w *world) {
			for _, c := range commands {
				w.execute(c)
			}
			w.lost = w.countLosses()
		})
		for _, r := range onlyIn(other.lost, lost) {
			saved[r.topic] = true
		}
		for _, r := range onlyIn(lost, other.lost) {
			l := lost[r]
			if l.excuse == "" && slices.Contains(other.refusedDefaults, l.newDefault) {
				l.excuse = DefaultAccepted
			}
			switch {
			case l.excuse == "" && outcome.Violation == "":
				outcome.violate(GuardCostRecords, fmt.Sprintf("%s lost its record of %v days, because %s, and keeps it %s", r.topic, r.age, l.how, fewer))
				outcome.Trace = slices.Concat(outcome.Trace, []string{string(fewer) + ":"}, other.Trace)
			case l.excuse != "" && !slices.Contains(excused[r.topic], l.excuse):
				excused[r.topic], outcome.Excuses = append(excused[r.topic], l.excuse), append(outcome.Excuses, l.excuse)
			}
		}
	}
	outcome.Saved = len(saved)
	return outcome
}

// countLosses lets everything take effect that is still pending, and returns the records that are lost by then.
func (w *world) countLosses() map[record]loss {
	w.execute(command{Step: Step{Action: Wait}})
	w.letOperatorsWork(recoveryTime)
	return maps.Clone(w.lost)
}

// onlyIn returns the records that one run has lost and another has not, in a fixed order.
func onlyIn(lost, other map[record]loss) (records []record) {
	for r := range lost {
		if _, alsoLost := other[r]; !alsoLost {
			records = append(records, r)
		}
	}
	slices.SortFunc(records, func(a, b record) int { return cmp.Or(cmp.Compare(a.topic, b.topic), cmp.Compare(a.age, b.age)) })
	return records
}
