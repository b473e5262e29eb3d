package brokerconfig_test

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
)

var errNoRule = errors.New("no rule matches")

// principalOf applies a rule as SslPrincipalMapper does.
func principalOf(rule, subject string) (string, error) {
	parts := regexp.MustCompile(`^RULE:((?:\\.|[^\\/])*)/((?:\\.|[^\\/])*)/([LU]?)$`).FindStringSubmatch(rule)
	if parts == nil {
		return "", fmt.Errorf("%q is no rule", rule)
	}
	pattern, err := regexp.Compile("^(?:" + parts[1] + ")$")
	if err != nil {
		return "", err
	}
	if !pattern.MatchString(subject) {
		return "", fmt.Errorf("%w %s", errNoRule, subject)
	}
	return pattern.ReplaceAllString(subject, strings.ReplaceAll(parts[2], "$1", "${1}")), nil
}

func TestListenersBetweenNodesRejectCertificatesFromOtherClusters(t *testing.T) {
	t.Parallel()
	in := input()
	in.Kafka.Name, in.Encryption = "orders.eu", brokerconfig.Encrypted
	options := brokerconfig.ParseContent(brokerconfig.Render(in).Content())
	for subject, want := range map[string]string{
		"CN=node,OU=orders.eu,O=shop":          "sluice·node",
		"CN=operator,OU=orders.eu,O=shop":      "sluice·operator",
		"CN=user-operator,OU=orders.eu,O=shop": "sluice·user-operator",
		"CN=alice,OU=orders.eu,O=shop":         "",
		"CN=node,OU=orders-eu,O=shop":          "",
		"CN=node,OU=payments,O=shop":           "",
		"CN=node,OU=orders.eu,O=shop2":         "",
		"CN=node,OU=orders.eu,O=shop,C=DE":     "",
		"C=DE,CN=node,OU=orders.eu,O=shop":     "",
		"CN=node":                              "",
		"":                                     "",
	} {
		for _, listener := range []string{"controlplane-9090", "replication-9091"} {
			got, err := principalOf(options["listener.name."+listener+".ssl.principal.mapping.rules"], subject)
			if got != want || errors.Is(err, errNoRule) != (want == "") {
				t.Errorf("%s at %s: got %q, %v, want %q", subject, listener, got, err, want)
			}
		}
	}
}

// The user's configs for all listeners must not apply to the listeners between nodes.
func TestCustomTLSConfigsDoNotApplyToListenersBetweenNodes(t *testing.T) {
	t.Parallel()
	in := input("principal.builder.class", "com.example.Builder", "ssl.protocol", "TLSv1.2", "ssl.enabled.protocols", "TLSv1.2", "ssl.cipher.suites", "TLS_RSA_WITH_AES_128_CBC_SHA")
	in.Encryption = brokerconfig.Encrypted
	rendered := brokerconfig.Render(in).Configs
	for name := range in.Kafka.Spec.Kafka.Config {
		for _, listener := range []string{"controlplane-9090", "replication-9091"} {
			if value, own := rendered["listener.name."+listener+"."+name]; !own || value == rendered[name] {
				t.Errorf("%s of %s is %q", name, listener, value)
			}
		}
	}
}
