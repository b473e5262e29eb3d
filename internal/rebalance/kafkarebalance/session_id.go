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

// Session is the content of status.sessionId of a KafkaRebalance. It says where the proposal is stored, what it was made for,
// and what its hash is. The proposal itself is in ConfigMaps, which users who may write to the namespace can change. They
// cannot change the status, so the hash in it shows whether the proposal was tampered with.
type Session struct {
	// Kafka whose replicas the proposal moves.
	Kafka string
	// Request is the Digest of the spec for which the proposal was made.
	Request string
	// Plan locates the stored proposal. Its Count is zero if no proposal is stored.
	Plan Plan
	// CruiseControl is the Cruise Control that made the proposal. It also executes the proposal, even if the Kafka selects
	// another engine later. It is zero for the builtin engine.
	CruiseControl cruisecontrol.Location
}

// String encodes the session for status.sessionId. ParseSession decodes it.
func (s Session) String() string {
	return strings.TrimSpace(fmt.Sprintf("%s/%s/%s %s %s", s.Kafka, s.Request, s.Plan, s.CruiseControl.URL, s.CruiseControl.Secret))
}

var sessionForm = regexp.MustCompile(`^([a-z0-9.-]+)/([0-9a-f]{16})/` + planForm)

// ParseSession decodes what Session.String has written. It returns the zero value for other session IDs, such as Strimzi's.
func ParseSession(text string) Session {
	text, engine, _ := strings.Cut(text, " ")
	url, secret, _ := strings.Cut(engine, " ")
	m := sessionForm.FindStringSubmatch(text)
	if m == nil {
		return Session{}
	}
	return Session{Kafka: m[1], Request: m[2], Plan: planOf(m), CruiseControl: cruisecontrol.Location{URL: url, Secret: secret}}
}

// KafkaOf returns the name of the Kafka that a KafkaRebalance applies to. That is normally the value of its label
// strimzi.io/cluster. While it may have replicas in flight, it is the Kafka of its proposal, even if the label has changed.
func KafkaOf(r *apiv1.KafkaRebalance) string {
	if s := ParseSession(r.Status.SessionID); s.Kafka != "" && hasFinalizer(r) {
		return s.Kafka
	}
	return r.Labels[apiv1.LabelCluster]
}

// Plan is the location of a stored proposal.
type Plan struct {
	// First and Count select the ConfigMaps that hold the proposal. They are numbered from First to First+Count-1.
	First, Count int
	// Hash of the stored bytes.
	Hash string
}

// String encodes the location. ParsePlan decodes it.
func (p Plan) String() string { return fmt.Sprintf("%d+%d/%s", p.First, p.Count, p.Hash) }

const planForm = `([0-9]{1,9})\+([0-9]{1,2})/([0-9a-f]{64})?$`

var wholePlan = regexp.MustCompile("^" + planForm)

// ParsePlan returns the zero value for an invalid string.
func ParsePlan(text string) Plan { return planOf(wholePlan.FindStringSubmatch(text)) }

// planOf builds a Plan from the last three groups of a regular expression match, which are those of planForm.
func planOf(m []string) Plan {
	if m == nil {
		return Plan{}
	}
	m = m[len(m)-3:]
	first, _ := strconv.Atoi(m[0]) // the pattern allows only a few digits, so this cannot fail
	count, _ := strconv.Atoi(m[1])
	return Plan{First: first, Count: count, Hash: m[2]}
}

// Next returns the location for the next proposal, without a Count.
func (p Plan) Next() Plan { return Plan{First: p.First + p.Count} }

// ID returns the ID by which users approve the proposal. It depends on the hash of the stored bytes, which include the time
// when the cluster was observed. So an approval never applies to another proposal.
func (p Plan) ID() string {
	sum := sha256.Sum256([]byte(p.String()))
	return fmt.Sprintf("p-%x", sum[:8])
}

// IsPlan reports whether ParsePlan can read a string.
func IsPlan(text string) bool { return wholePlan.MatchString(text) }
