package kafka

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// typesWithoutDefaultHosts are the listener types that have no default host names, so the user must set them.
var typesWithoutDefaultHosts = []string{listenerIngress, listenerTLSRoute}

// requiredOptions are the settings in a listener's configuration that some listener types require (ListenersValidator in
// Strimzi). fix is the end of the message for a listener that lacks the setting.
var requiredOptions = []struct {
	// anyOf has dot-separated paths, at least one of which must be set.
	anyOf []string
	types []string
	fix   string
}{
	{[]string{"bootstrap.host"}, typesWithoutDefaultHosts, "the host that clients connect to first: set one such as kafka.example.com"},
	{[]string{"hostTemplate", "brokers"}, typesWithoutDefaultHosts,
		"a host for each broker: set a template such as broker-{nodeId}.example.com, or list the hosts in brokers"},
	{[]string{"parentRefs"}, []string{listenerTLSRoute}, "a Gateway: name it, as in [{name: my-gateway}]"},
}

var listenerIncompleteRule = rule.Rule[input]{
	Name: "kafka-listener-incomplete",
	Summary: "A listener lacks a required setting. The `ingress` and `tlsroute` types require hosts, `tlsroute` requires `parentRefs`, and `ingress` " +
		"and `route` require `tls: true`. No field of `brokerCertChainAndKey` may be empty.",
	Clusters:               rule.RunByStrimzi,
	ChecksPartialManifests: rule.ExceptPatches,
	BlocksPodUpdates:       true,
	Check:                  onlyInStrimziClusters(eachListener(checkListenerIncomplete)),
}

func checkListenerIncomplete(l listener) []rule.Finding {
	var found []rule.Finding
	refuseMissing := func(option, message string) {
		found = append(found, rule.Finding{
			Severity: rule.Refuse, Path: l.path.Child("configuration", strings.Split(option, ".")...), DedupKey: l.Name + " " + option, Message: message,
		})
	}
	for _, r := range requiredOptions {
		if slices.Contains(r.types, l.Type) && !slices.ContainsFunc(r.anyOf, l.hasOption) {
			refuseMissing(r.anyOf[0], fmt.Sprintf("a listener of type %s needs %s", l.Type, r.fix))
		}
	}
	if certificate, set := l.configuration["brokerCertChainAndKey"].(map[string]any); set {
		for _, part := range []string{"secretName", "certificate", "key"} {
			if name, _ := certificate[part].(string); name == "" {
				refuseMissing("brokerCertChainAndKey."+part,
					"set the name of the Secret, and the keys under which it has the certificate and the private key")
			}
		}
	}
	if !l.TLS && (l.Type == listenerIngress || l.Type == listenerRoute) {
		found = append(found, rule.Finding{
			Severity: rule.Refuse, Path: l.path.Child("tls"), DedupKey: l.Name, Value: "false",
			Message: fmt.Sprintf("a listener of type %s finds the broker by the host in the TLS handshake: set tls: true", l.Type),
		})
	}
	return found
}

// hasOption reports whether the listener's configuration has a value at a dot-separated path.
func (l listener) hasOption(option string) bool {
	value, _, _ := unstructured.NestedFieldNoCopy(l.configuration, strings.Split(option, ".")...)
	return value != nil
}
