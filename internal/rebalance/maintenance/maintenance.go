// Package maintenance reads spec.maintenanceTimeWindows of a Kafka. As for Strimzi
// (isMaintenanceTimeWindowsSatisfied in its Util.java), a time is inside a window if it matches one of the cron
// expressions in UTC, and every time is if there are none.
package maintenance

import (
	"encoding/json"
	"fmt"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/words"
)

const (
	// maxWindows and maxLength bound the work that a Kafka can cause.
	maxWindows = 100
	maxLength  = 300
	// horizonYears is how far Next looks: far enough for February 29.
	horizonYears = 5
)

// Windows are the times at which maintenance may start.
type Windows struct {
	readable []expression
	// Problems say what cannot be read, and how to fix it. Such a window never opens.
	Problems []string
}

// Of returns the windows of a Kafka.
func Of(k *apiv1.Kafka) (w Windows) {
	var texts []string
	if field := k.Spec.MaintenanceTimeWindows; field != nil && len(field.Raw) > 0 && json.Unmarshal(field.Raw, &texts) != nil {
		return Windows{Problems: []string{`it is not a list of strings; write it as in ["* * 0-1 ? * SUN"]`}}
	}
	if len(texts) > maxWindows {
		return Windows{Problems: []string{fmt.Sprintf("%d windows are too many; list %d at most", len(texts), maxWindows)}}
	}
	for _, text := range texts {
		if e, err := parse(text); err != nil {
			w.Problems = append(w.Problems, fmt.Sprintf("%s %v", words.Quote(text), err))
		} else {
			w.readable = append(w.readable, e)
		}
	}
	return w
}

// Open reports whether a time is inside a window.
func (w Windows) Open(now time.Time) bool {
	next, found := w.Next(now)
	return found && !next.After(now)
}

// Next returns now inside a window, and else when the next one opens, if any does. A minute counts as a whole if one
// of its seconds matches: no reconciliation would meet a window of one second.
func (w Windows) Next(now time.Time) (next time.Time, found bool) {
	if len(w.readable)+len(w.Problems) == 0 {
		return now, true
	}
	next = now.AddDate(horizonYears, 0, 0)
	for _, e := range w.readable {
		if at, matches := e.first(now.UTC().Truncate(time.Minute), next); matches {
			next, found = at, true
		}
	}
	if next.Before(now) {
		return now, found
	}
	return next, found
}
