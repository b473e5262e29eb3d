package v1

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
)

// Annotations of a Kafka that select the engine that moves its replicas.
const (
	// AnnotationCruiseControlURL is the URL of a Cruise Control, and selects it as the engine. ParseCruiseControlURL says
	// which URLs are valid.
	AnnotationCruiseControlURL = "sluice.dev/cruise-control-url"
	// AnnotationCruiseControlCredentials names a Secret, in the Kafka's namespace, with the optional
	// keys ca.crt, username and password.
	AnnotationCruiseControlCredentials = "sluice.dev/cruise-control-credentials"
	// AnnotationRebalanceEngine overrides which engine changes the replication factors of a Kafka
	// without AnnotationCruiseControlURL.
	AnnotationRebalanceEngine = "sluice.dev/rebalance-engine"
)

// Engines that move replicas.
const (
	EngineBuiltin       = "builtin"
	EngineCruiseControl = "cruise-control"
)

// TopicsEngine returns the engine with which Sluice changes replication factors. The result is empty if the Kafka has a Cruise
// Control whose URL Sluice does not know. Sluice does not fall back to its built-in engine then, because the two engines would
// undo each other's moves.
func (k *Kafka) TopicsEngine() string {
	switch named := k.Annotations[AnnotationRebalanceEngine]; {
	case k.Annotations[AnnotationCruiseControlURL] != "":
		return EngineCruiseControl
	case named == EngineBuiltin, named == "" && (k.HandedOver() || k.Spec.CruiseControl == nil):
		return EngineBuiltin
	}
	return ""
}

const maxURL = 300

// serviceURL matches the URL of a Kubernetes Service. It captures the name of the Service, the namespace and the port.
var serviceURL = regexp.MustCompile(`^https?://([a-z][a-z0-9-]{0,62})(?:\.([a-z0-9-]+)(?:\.svc(?:\.[a-z0-9-]+)*)?)?(?::([0-9]{1,5}))?(?:/[A-Za-z0-9_-]+)*/?$`)

// ParseCruiseControlURL returns the Service that a URL names. The Service must be in the namespace of the Kafka, so that a
// tenant cannot direct the operator's requests to another tenant. If the namespace argument is empty, every namespace is
// accepted. The error does not repeat the text, which may contain a password.
func ParseCruiseControlURL(text, namespace string) (service string, err error) {
	m := serviceURL.FindStringSubmatch(text[:min(len(text), maxURL)])
	if m == nil || len(text) > maxURL {
		return "", errors.New("must be the URL of a Service in the Kafka's namespace, without a user or a query, such as http://cruise-control:9090")
	}
	if m[2] != "" && namespace != "" && m[2] != namespace {
		return "", fmt.Errorf("must name a Service in the Kafka's namespace %s, not in %s", namespace, m[2])
	}
	if port, err := strconv.ParseUint(m[3], 10, 16); m[3] != "" && (err != nil || port == 0) {
		return "", errors.New("must have a port from 1 to 65535")
	}
	return m[1], nil
}
