package v1

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
)

// Annotations of a Kafka that select its rebalance engine. The engine plans and executes partition reassignments. It is either
// Sluice's built-in engine or a Cruise Control.
const (
	// AnnotationCruiseControlURL is the URL of a Cruise Control, and selects that Cruise Control as the engine. See
	// ParseCruiseControlURL for the valid URLs.
	AnnotationCruiseControlURL = "sluice.dev/cruise-control-url"
	// AnnotationCruiseControlCredentials names a Secret, in the Kafka's namespace, with the optional
	// keys ca.crt, username and password.
	AnnotationCruiseControlCredentials = "sluice.dev/cruise-control-credentials"
	// AnnotationRebalanceEngine is EngineBuiltin or EngineCruiseControl, and overrides the default engine for replication
	// factor changes. It is ignored if AnnotationCruiseControlURL is set.
	AnnotationRebalanceEngine = "sluice.dev/rebalance-engine"
)

// Engines that move replicas.
const (
	EngineBuiltin       = "builtin"
	EngineCruiseControl = "cruise-control"
)

// TopicsEngine returns the engine for replication factor changes, which are the only changes to a KafkaTopic that move
// replicas. It is EngineCruiseControl if the Kafka has AnnotationCruiseControlURL, and otherwise normally EngineBuiltin.
//
// The result is empty, which means no engine, if there is no URL and:
//   - AnnotationRebalanceEngine has a value other than EngineBuiltin, or
//   - that annotation is unset, and Strimzi runs the cluster with spec.cruiseControl.
//
// Sluice does not fall back to its built-in engine then, because that engine and Cruise Control would undo each other's moves.
func (k *Kafka) TopicsEngine() string {
	switch requestedEngine := k.Annotations[AnnotationRebalanceEngine]; {
	case k.Annotations[AnnotationCruiseControlURL] != "":
		return EngineCruiseControl
	// HandedOver means that the user has told Sluice to run the cluster instead of Strimzi (AnnotationSluiceManaged).
	case requestedEngine == EngineBuiltin, requestedEngine == "" && (k.HandedOver() || k.Spec.CruiseControl == nil):
		return EngineBuiltin
	}
	return ""
}

const maxURLLength = 300

// serviceURLPattern matches the URL of a Kubernetes Service. It captures the name of the Service, the namespace and the port.
var serviceURLPattern = regexp.MustCompile(`^https?://([a-z][a-z0-9-]{0,62})(?:\.([a-z0-9-]+)(?:\.svc(?:\.[a-z0-9-]+)*)?)?(?::([0-9]{1,5}))?(?:/[A-Za-z0-9_-]+)*/?$`)

// ParseCruiseControlURL returns the name of the Service that the URL in text points to. The Service must be in the given
// namespace, which is the Kafka's, so that a tenant cannot direct the operator's requests to another tenant. An empty namespace
// accepts a Service in any namespace. Errors do not quote the URL, which may contain a password.
func ParseCruiseControlURL(text, namespace string) (service string, err error) {
	m := serviceURLPattern.FindStringSubmatch(text[:min(len(text), maxURLLength)])
	if m == nil || len(text) > maxURLLength {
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
