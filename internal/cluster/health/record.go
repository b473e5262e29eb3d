package health

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"
)

// State sums up the health of a cluster.
type State string

// States, from the worst to the best.
const (
	// Unavailable clusters fail their clients: they have no active controller, partitions that are offline or refuse writes with
	// acks=all, an expired certificate, or no consumer groups.
	Unavailable State = "Unavailable"
	// Degraded clusters serve all partitions, but lack replicas, brokers, controllers, disks or disk space.
	Degraded State = "Degraded"
	// Unknown clusters have no known problem, but could not be observed completely.
	Unknown State = "Unknown"
	// Healthy clusters have nothing broken. They may have risks, such as topics with one replica.
	Healthy State = "Healthy"
)

var statesWorstFirst = []State{Unavailable, Degraded, Unknown, Healthy}

// IsWorseThan reports whether s is a worse state than other.
func (s State) IsWorseThan(other State) bool {
	return slices.Index(statesWorstFirst, s) < slices.Index(statesWorstFirst, other)
}

// MaxAge is how long a Record describes its cluster after the observation.
const MaxAge = 5 * time.Minute

// Record is the health of a cluster as the operator publishes it in a ConfigMap.
type Record struct {
	State State
	Since time.Time
	// ObservedAt is when the last successful observation began. It is zero if the cluster has never been observed, and in the
	// records of Sluice 0.4.0 and earlier.
	ObservedAt time.Time
	// Problems lists the current problems, with the most urgent first.
	Problems []Problem
}

// Problem is a Finding without its lists of partitions and topics, which might not fit into a ConfigMap.
type Problem struct {
	Kind    Kind      `json:"kind"`
	Message string    `json:"message"`
	Brokers []int32   `json:"brokers,omitempty"`
	Since   time.Time `json:"since"`
}

// ConfigMapName is the name of the ConfigMap with the Record of a Kafka.
func ConfigMapName(kafka string) string { return kafka + "-sluice-health" }

// Keys of the ConfigMap.
const (
	keyState      = "state"
	keySince      = "since"
	keyProblems   = "problems"
	keyObservedAt = "observedAt"
)

// IsOutdated reports whether the record is older than MaxAge. Every reader must then treat the state as Unknown. A record that
// already says that the cluster is NotObserved stays valid, and so does a record without a time.
func (r Record) IsOutdated(now time.Time) bool {
	return !r.ObservedAt.IsZero() && now.Sub(r.ObservedAt).Abs() > MaxAge &&
		!slices.ContainsFunc(r.Problems, func(p Problem) bool { return p.Kind == NotObserved })
}

// Findings returns the findings in Broken, Risks and Unknown as one list. Of the Notices, it includes only an expiry,
// because the others describe harmless states such as a reassignment in flight.
func (r Report) Findings() []Finding {
	expiring := slices.DeleteFunc(slices.Clone(r.Notices), func(f Finding) bool { return f.Kind != CertificatesExpiring })
	return slices.Concat(r.Broken, expiring, r.Risks, r.Unknown)
}

// Next returns the record after a new observation. A state or a problem that persists keeps its Since time. The caller
// advances ObservedAt if the observation has succeeded.
func (r Record) Next(found []Finding, now time.Time) Record {
	now = now.UTC().Truncate(time.Second)
	next := Record{State: Healthy, Since: now, ObservedAt: r.ObservedAt, Problems: []Problem{}}
	for _, f := range found {
		p := Problem{Kind: f.Kind, Message: f.Message, Brokers: f.Brokers, Since: now}
		if i := slices.IndexFunc(r.Problems, func(before Problem) bool { return before.Kind == f.Kind }); i >= 0 {
			p.Since = r.Problems[i].Since
		}
		next.Problems = append(next.Problems, p)
	}
	slices.SortStableFunc(next.Problems, func(a, b Problem) int {
		return slices.Index(statesWorstFirst, a.Kind.State()) - slices.Index(statesWorstFirst, b.Kind.State())
	})
	if len(next.Problems) > 0 {
		next.State = next.Problems[0].Kind.State()
	}
	if next.State == r.State {
		next.Since = r.Since
	}
	return next
}

// Data returns the ConfigMap data that stores the record. Unrelated keys in the existing data are kept.
func (r Record) Data(existing map[string]string) map[string]string {
	problems, err := json.MarshalIndent(r.Problems, "", "  ")
	if err != nil {
		panic(err) // marshaling fails only for a time after the year 9999
	}
	data := map[string]string{}
	maps.Copy(data, existing)
	data[keyState] = string(r.State)
	data[keySince] = r.Since.Format(time.RFC3339)
	data[keyProblems] = string(problems)
	if !r.ObservedAt.IsZero() {
		data[keyObservedAt] = r.ObservedAt.UTC().Format(time.RFC3339)
	}
	return data
}

// ParseRecord reads what Data wrote. The error names a value that it cannot read.
func ParseRecord(data map[string]string) (r Record, err error) {
	invalid := func(key string) (Record, error) {
		return Record{}, fmt.Errorf("data.%s has the invalid value %.80q", key, data[key])
	}
	if r.State = State(data[keyState]); !slices.Contains(statesWorstFirst, r.State) {
		return invalid(keyState)
	}
	if r.Since, err = time.Parse(time.RFC3339, data[keySince]); err != nil {
		return invalid(keySince)
	}
	if text, found := data[keyObservedAt]; found {
		if r.ObservedAt, err = time.Parse(time.RFC3339, text); err != nil {
			return invalid(keyObservedAt)
		}
	}
	if json.Unmarshal([]byte(data[keyProblems]), &r.Problems) != nil {
		return invalid(keyProblems)
	}
	for i := range r.Problems {
		// Go parses some time zone offsets that it cannot marshal again. Data would panic on such a time.
		if _, err := r.Problems[i].Since.MarshalJSON(); err != nil {
			return invalid(keyProblems)
		}
	}
	return r, nil
}
