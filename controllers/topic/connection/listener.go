package connection

import (
	"fmt"
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
)

// listenerOf returns the listener that topics are reconciled through, with its status: the
// one that the Kafka names, else the first of type internal that has an address in the
// status. Credentials are sent only to the first that is encrypted or uses SCRAM, which does
// not send the password.
func listenerOf(k *apiv1.Kafka) (listener apiv1.KafkaListener, status apiv1.ListenerStatus, blocker *BlockedError) {
	named := k.Annotations[apiv1.AnnotationTopicsListener]
	login := k.Annotations[apiv1.AnnotationTopicsCredentials] != ""
	var names []string
	var fit []apiv1.KafkaListener
	for _, l := range k.Spec.Kafka.Listeners {
		names = append(names, l.Name)
		fits := l.Name == named
		if named == "" {
			fits = l.Type == apiv1.ListenerInternal && (!login || protectsLogin(l))
		}
		if fits {
			fit = append(fit, l)
		}
	}
	for _, l := range fit {
		i := slices.IndexFunc(k.Status.Listeners, func(s apiv1.ListenerStatus) bool { return s.Name == l.Name && s.BootstrapServers != "" })
		if i >= 0 {
			return l, k.Status.Listeners[i], nil
		}
	}
	if len(fit) > 0 {
		return listener, status, &BlockedError{Reason: ReasonTopicsAwaitKafka, Temporary: true, Message: fmt.Sprintf(
			"status.listeners has no address of the listener %s yet: the topics wait until the operator that runs this Kafka adds it", fit[0].Name)}
	}
	return listener, status, &BlockedError{Reason: ReasonTopicsListenerMissing, Message: noListener(named, login, names)}
}

// noListener says which listener is missing, and which exist.
func noListener(named string, login bool, names []string) string {
	existing := "it has none"
	if len(names) > 0 {
		existing = "it has " + strings.Join(names, ", ")
	}
	switch {
	case named != "":
		return fmt.Sprintf("the annotation %s names the listener %s, which spec.kafka.listeners does not have (%s): correct the annotation",
			apiv1.AnnotationTopicsListener, named, existing)
	case login:
		return fmt.Sprintf("spec.kafka.listeners has no listener of type internal with tls: true or with the authentication scram-sha-512 (%s), and "+
			"credentials are not sent to any other unless it is named: add one, or name a listener in the annotation %s", existing, apiv1.AnnotationTopicsListener)
	}
	return fmt.Sprintf("spec.kafka.listeners has no listener of type internal (%s): add one", existing)
}

// protectsLogin reports whether nobody on the network can read a password that is sent to a
// listener.
func protectsLogin(l apiv1.KafkaListener) bool {
	return l.TLS || brokerconfig.AuthenticationType(l) == brokerconfig.AuthenticationScram
}
