package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// Verdicts of an admission request.
const (
	// VerdictAllowed: the request was allowed.
	VerdictAllowed = "allowed"
	// VerdictWarned: it was allowed with a warning.
	VerdictWarned = "warned"
	// VerdictRefused: a rule refused it.
	VerdictRefused = "refused"
	// VerdictUnreadable: the object could not be decoded.
	VerdictUnreadable = "unreadable"
	// VerdictUnavailable: something that a rule needs could not be read.
	VerdictUnavailable = "unavailable"
	// VerdictFailed: Sluice failed.
	VerdictFailed = "failed"
)

// Operations of an admission request.
const (
	OperationCreate = "create"
	OperationUpdate = "update"
	OperationDelete = "delete"
	// OperationScale is an update of the subresource scale.
	OperationScale = "scale"
	// OperationOther is any operation that no webhook is registered for.
	OperationOther = "other"
)

// Admission has the metrics of the webhooks. The kind label is a kind for which a webhook is registered, and the rule label
// names an admission rule.
type Admission struct {
	requests *prometheus.CounterVec
	refusals *prometheus.CounterVec
	waived   *prometheus.CounterVec
	policies *prometheus.CounterVec
	seconds  *prometheus.HistogramVec
}

// NewAdmission makes the metrics of the webhooks and registers them; a nil
// registerer leaves them unregistered.
func NewAdmission(reg prometheus.Registerer) *Admission {
	f := promauto.With(reg)
	return &Admission{
		requests: f.NewCounterVec(prometheus.CounterOpts{
			Name: "sluice_admission_requests_total",
			Help: "Admission requests, by kind, operation (create, update, delete, scale, other) and verdict (allowed, warned, refused, unreadable, unavailable, failed).",
		}, []string{"kind", "operation", "verdict"}),
		refusals: f.NewCounterVec(prometheus.CounterOpts{
			Name: "sluice_admission_refusals_total",
			Help: "Faults that admission requests were refused for, by kind and rule; one request may have several.",
		}, []string{"kind", "rule"}),
		waived: f.NewCounterVec(prometheus.CounterOpts{
			Name: "sluice_admission_waived_refusals_total",
			Help: "Faults that admission requests would have been refused for without warn-only mode, by kind and rule.",
		}, []string{"kind", "rule"}),
		policies: f.NewCounterVec(prometheus.CounterOpts{
			Name: "sluice_admission_policy_violations_total",
			Help: "Admission requests that broke a topic policy, by policy and verdict (refused, warned).",
		}, []string{"policy", "verdict"}),
		seconds: f.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "sluice_admission_request_duration_seconds",
			Help:    "Time from an admission request to its answer, by kind and operation.",
			Buckets: prometheus.ExponentialBuckets(0.0001, 2, 16),
		}, []string{"kind", "operation"}),
	}
}

// Answered records a request.
func (m *Admission) Answered(kind, operation, verdict string, d time.Duration) {
	m.requests.WithLabelValues(kind, operation, verdict).Inc()
	m.seconds.WithLabelValues(kind, operation).Observe(d.Seconds())
}

// Waived records a rule that would have refused a request without warn-only mode.
func (m *Admission) Waived(kind, rule string) {
	m.waived.WithLabelValues(kind, rule).Inc()
}

// Refused records a rule that refused a request.
func (m *Admission) Refused(kind, rule string) {
	m.refusals.WithLabelValues(kind, rule).Inc()
}

// AddPolicy starts the counters of a policy at zero, so that its first violation shows as an increase.
func (m *Admission) AddPolicy(policy string) {
	m.policies.WithLabelValues(policy, VerdictRefused)
	m.policies.WithLabelValues(policy, VerdictWarned)
}

// PolicyViolated records a request that broke a policy.
func (m *Admission) PolicyViolated(policy, verdict string) {
	m.policies.WithLabelValues(policy, verdict).Inc()
}
