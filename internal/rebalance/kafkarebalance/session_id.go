package kafkarebalance

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
)

// Session is stored in status.sessionId to verify the stored proposal: users who may write to the namespace
// can change its ConfigMaps, but not the status.
type Session struct {
	// Kafka whose replicas the proposal moves.
	Kafka string
	// Request is the Digest of the specification.
	Request string
	// Plan has no Count if nothing is stored.
	Plan Plan
	// CruiseControl made the proposal, and executes it whatever the Kafka selects later. It is zero for the
	// builtin engine.
	CruiseControl cruisecontrol.Location
}

// String is read by ParseSession.
func (s Session) String() string {
	return strings.TrimSpace(fmt.Sprintf("%s/%s/%s %s %s", s.Kafka, s.Request, s.Plan, s.CruiseControl.URL, s.CruiseControl.Secret))
}

var sessionForm = regexp.MustCompile(`^([a-z0-9.-]+)/([0-9a-f]{16})/` + planForm)

// ParseSession returns the zero value for other session IDs, such as those that Strimzi writes.
func ParseSession(text string) Session {
	text, engine, _ := strings.Cut(text, " ")
	url, secret, _ := strings.Cut(engine, " ")
	m := sessionForm.FindStringSubmatch(text)
	if m == nil {
		return Session{}
	}
	return Session{Kafka: m[1], Request: m[2], Plan: planOf(m), CruiseControl: cruisecontrol.Location{URL: url, Secret: secret}}
}

// KafkaOf is the name of the Kafka that a KafkaRebalance applies to: that in its label, unless it is still
// moving replicas of another one.
func KafkaOf(r *apiv1.KafkaRebalance) string {
	if s := ParseSession(r.Status.SessionID); s.Kafka != "" && hasFinalizer(r) {
		return s.Kafka
	}
	return r.Labels[apiv1.LabelCluster]
}

// Plan is the location of a stored proposal.
type Plan struct {
	// First and Count of the ConfigMaps, which are numbered.
	First, Count int
	// Hash of the stored bytes.
	Hash string
}

// String is read by ParsePlan.
func (p Plan) String() string { return fmt.Sprintf("%d+%d/%s", p.First, p.Count, p.Hash) }

const planForm = `([0-9]{1,9})\+([0-9]{1,2})/([0-9a-f]{64})?$`

var wholePlan = regexp.MustCompile("^" + planForm)

// ParsePlan returns the zero value for an invalid string.
func ParsePlan(text string) Plan { return planOf(wholePlan.FindStringSubmatch(text)) }

// planOf reads the last three groups of a match.
func planOf(m []string) Plan {
	if m == nil {
		return Plan{}
	}
	m = m[len(m)-3:]
	first, _ := strconv.Atoi(m[0]) // digits, and few
	count, _ := strconv.Atoi(m[1])
	return Plan{First: first, Count: count, Hash: m[2]}
}

// Next returns the location for the next proposal, without a Count.
func (p Plan) Next() Plan { return Plan{First: p.First + p.Count} }

// ID is what users approve. It covers the stored bytes, which include when the cluster was observed, so no
// approval applies to another proposal.
func (p Plan) ID() string {
	sum := sha256.Sum256([]byte(p.String()))
	return fmt.Sprintf("p-%x", sum[:8])
}

// IsPlan reports whether ParsePlan can read a string.
func IsPlan(text string) bool { return wholePlan.MatchString(text) }
