package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// These are the values of the label verdict, which is the outcome of an admission request.
const (
	// VerdictAllowed means that the request was allowed.
	VerdictAllowed = "allowed"
	// VerdictWarned means that the request was allowed with a warning.
	VerdictWarned = "warned"
	// VerdictRefused means that an admission rule refused the request.
	VerdictRefused = "refused"
	// VerdictUnreadable means that the object could not be decoded.
	VerdictUnreadable = "unreadable"
	// VerdictUnavailable means that the webhook could not read data that an admission rule needs.
	VerdictUnavailable = "unavailable"
	// VerdictFailed means that the webhook had an internal error, such as a panic.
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
	requests         *prometheus.CounterVec
	refusals         *prometheus.CounterVec
	waivedRefusals   *prometheus.CounterVec
	policyViolations *prometheus.CounterVec
	requestSeconds   *prometheus.HistogramVec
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
			Help: "Rule violations that caused an admission request to be refused, by kind and rule; one request may have several.",
		}, []string{"kind", "rule"}),
		waivedRefusals: f.NewCounterVec(prometheus.CounterOpts{
			Name: "sluice_admission_waived_refusals_total",
			Help: "Rule violations that warn-only mode turned from refusals into warnings, by kind and rule.",
		}, []string{"kind", "rule"}),
		policyViolations: f.NewCounterVec(prometheus.CounterOpts{
			Name: "sluice_admission_policy_violations_total",
			Help: "Admission requests that broke a topic policy, by policy and verdict (refused, warned).",
		}, []string{"policy", "verdict"}),
		requestSeconds: f.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "sluice_admission_request_duration_seconds",
			Help:    "Time from an admission request to its answer, by kind and operation.",
			Buckets: prometheus.ExponentialBuckets(0.0001, 2, 16),
		}, []string{"kind", "operation"}),
	}
}

// Answered counts an admission request, and records the time d that the webhook took to answer it.
func (m *Admission) Answered(kind, operation, verdict string, d time.Duration) {
	m.requests.WithLabelValues(kind, operation, verdict).Inc()
	m.requestSeconds.WithLabelValues(kind, operation).Observe(d.Seconds())
}

// Waived counts a violation of an admission rule that caused only a warning, because the operator runs with --warn-only.
func (m *Admission) Waived(kind, rule string) {
	m.waivedRefusals.WithLabelValues(kind, rule).Inc()
}

// Refused records a rule that refused a request.
func (m *Admission) Refused(kind, rule string) {
	m.refusals.WithLabelValues(kind, rule).Inc()
}

// AddPolicy starts the counters of a topic policy (an administrator's own rule for KafkaTopics, from --policies) at zero, so
// that Prometheus sees the first violation as an increase.
func (m *Admission) AddPolicy(policy string) {
	m.policyViolations.WithLabelValues(policy, VerdictRefused)
	m.policyViolations.WithLabelValues(policy, VerdictWarned)
}

// PolicyViolated records a request that violated a topic policy.
func (m *Admission) PolicyViolated(policy, verdict string) {
	m.policyViolations.WithLabelValues(policy, verdict).Inc()
}
