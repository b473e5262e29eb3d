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

// Session is the decoded status.sessionId of a KafkaRebalance. Sluice uses that field to record where the proposal is stored,
// which Kafka and spec it was made for, and its hash.
//
// The proposal itself is stored in ConfigMaps, which anyone with write access to the namespace can edit. Such users cannot
// edit the status, so the hash in the status shows whether the proposal was tampered with.
type Session struct {
	// Kafka is the name of the Kafka whose replicas the proposal moves.
	Kafka string
	// SpecHash is the hash of the spec for which the proposal was made. See HashSpec.
	SpecHash string
	// PlanLocation locates the stored proposal. Its ConfigMapCount is zero if no proposal is stored.
	PlanLocation PlanLocation
	// CruiseControl is the address of the Cruise Control that made the proposal, or zero if Sluice made it. The same Cruise
	// Control executes the proposal, even if the settings of the Kafka change in between.
	CruiseControl cruisecontrol.Location
}

// String encodes the session for status.sessionId as "<kafka>/<spec hash>/<first>+<count>/<proposal hash>", followed by the
// URL and the Secret of Cruise Control, if any. ParseSession decodes it.
func (s Session) String() string {
	return strings.TrimSpace(fmt.Sprintf("%s/%s/%s %s %s", s.Kafka, s.SpecHash, s.PlanLocation, s.CruiseControl.URL, s.CruiseControl.Secret))
}

var sessionIDRegexp = regexp.MustCompile(`^([a-z0-9.-]+)/([0-9a-f]{16})/` + planPattern)

// ParseSession decodes what Session.String has written. It returns the zero value for other session IDs, such as Strimzi's.
func ParseSession(text string) Session {
	text, engine, _ := strings.Cut(text, " ")
	url, secret, _ := strings.Cut(engine, " ")
	m := sessionIDRegexp.FindStringSubmatch(text)
	if m == nil {
		return Session{}
	}
	return Session{Kafka: m[1], SpecHash: m[2], PlanLocation: planFromMatch(m), CruiseControl: cruisecontrol.Location{URL: url, Secret: secret}}
}

// KafkaOf returns the name of the Kafka that a KafkaRebalance applies to. That is normally the value of its label
// strimzi.io/cluster. While the KafkaRebalance has Sluice's finalizer, reassignments may be in flight. KafkaOf then returns
// the Kafka that the proposal was made for, even if the label has changed.
func KafkaOf(r *apiv1.KafkaRebalance) string {
	if s := ParseSession(r.Status.SessionID); s.Kafka != "" && hasFinalizer(r) {
		return s.Kafka
	}
	return r.Labels[apiv1.LabelCluster]
}

// PlanLocation identifies a stored proposal by its ConfigMaps and its hash. It does not contain the proposal.
type PlanLocation struct {
	// First and ConfigMapCount select the ConfigMaps that hold the proposal. They are numbered from First to First+ConfigMapCount-1.
	First, ConfigMapCount int
	// Hash of the stored bytes.
	Hash string
}

// String encodes the location. ParsePlanLocation decodes it.
func (p PlanLocation) String() string {
	return fmt.Sprintf("%d+%d/%s", p.First, p.ConfigMapCount, p.Hash)
}

const planPattern = `([0-9]{1,9})\+([0-9]{1,2})/([0-9a-f]{64})?$`

var planRegexp = regexp.MustCompile("^" + planPattern)

// ParsePlanLocation returns the zero value for an invalid string.
func ParsePlanLocation(text string) PlanLocation {
	return planFromMatch(planRegexp.FindStringSubmatch(text))
}

// planFromMatch builds a PlanLocation from the last three groups of a regular expression match, which are those of planPattern.
func planFromMatch(m []string) PlanLocation {
	if m == nil {
		return PlanLocation{}
	}
	m = m[len(m)-3:]
	first, _ := strconv.Atoi(m[0]) // the pattern allows only a few digits, so this cannot fail
	count, _ := strconv.Atoi(m[1])
	return PlanLocation{First: first, ConfigMapCount: count, Hash: m[2]}
}

// Next returns where to store the next proposal: in the ConfigMaps that follow those of p. ConfigMapCount and Hash are not set.
func (p PlanLocation) Next() PlanLocation { return PlanLocation{First: p.First + p.ConfigMapCount} }

// ID returns the ID by which users approve the proposal. It depends on the hash of the stored bytes, which include the time
// when the cluster was observed. So an approval never applies to another proposal.
func (p PlanLocation) ID() string {
	sum := sha256.Sum256([]byte(p.String()))
	return fmt.Sprintf("p-%x", sum[:8])
}

// IsPlanLocation reports whether text has the format that PlanLocation.String writes.
func IsPlanLocation(text string) bool { return planRegexp.MatchString(text) }
