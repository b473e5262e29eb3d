// Package maintenance reads spec.maintenanceTimeWindows of a Kafka. As in Strimzi (isMaintenanceTimeWindowsSatisfied in
// its Util.java), a time is inside a window if it matches one of the cron expressions in UTC. Without any expression,
// maintenance is always allowed.
package maintenance

import (
	"encoding/json"
	"fmt"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/words"
)

const (
	// maxWindows and maxExpressionLength limit the CPU time that one Kafka resource can cost.
	maxWindows          = 100
	maxExpressionLength = 300
	// horizonYears is how far ahead Next searches. That is far enough to find a window on February 29.
	horizonYears = 5
)

// Windows are the times at which maintenance may start.
type Windows struct {
	expressions []expression
	// Problems describe the invalid windows, and how to fix them. An invalid window never opens.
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
		if e, err := parseExpression(text); err != nil {
			w.Problems = append(w.Problems, fmt.Sprintf("%s %v", words.Quote(text), err))
		} else {
			w.expressions = append(w.expressions, e)
		}
	}
	return w
}

// Open reports whether a time is inside a window.
func (w Windows) Open(now time.Time) bool {
	next, found := w.Next(now)
	return found && !next.After(now)
}

// Next returns when the next window opens. If a window is already open, it returns the time that was passed in. found is false
// if no window opens within horizonYears. A whole minute counts as open if one of its seconds matches, because reconciliations
// would miss a window of one second.
func (w Windows) Next(now time.Time) (next time.Time, found bool) {
	if len(w.expressions)+len(w.Problems) == 0 {
		return now, true
	}
	next = now.AddDate(horizonYears, 0, 0)
	for _, e := range w.expressions {
		if at, matches := e.firstMatch(now.UTC().Truncate(time.Minute), next); matches {
			next = at
			found = true
		}
	}
	if next.Before(now) {
		return now, found
	}
	return next, found
}
