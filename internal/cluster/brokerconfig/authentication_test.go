package brokerconfig_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
)

func raw(text string) *apiextensionsv1.JSON { return &apiextensionsv1.JSON{Raw: []byte(text)} }

// Without its authentication or encryption, a listener would let everybody in.
func TestListenerIsNotConfiguredIfItsAuthenticationIsUnsupported(t *testing.T) {
	t.Parallel()
	listener := func(tls bool, authentication string) apiv1.KafkaListener {
		l := apiv1.KafkaListener{Name: "open", Port: 9094, Type: apiv1.ListenerInternal, TLS: tls}
		if authentication != "" {
			l.Authentication = raw(authentication)
		}
		return l
	}
	external := listener(false, "")
	external.Type = "ingress"
	for name, tc := range map[string]struct {
		listener apiv1.KafkaListener
		// The expected authentication type and security protocol. The protocol is empty if the listener stays closed.
		authentication, protocol string
	}{
		"plain":                       {listener: listener(false, ""), protocol: "PLAINTEXT"},
		"TLS":                         {listener: listener(true, ""), protocol: "SSL"},
		"certificates of clients":     {listener: listener(true, `{"type":"tls"}`), authentication: "tls", protocol: "SSL"},
		"certificates without TLS":    {listener: listener(false, `{"type":"tls"}`), authentication: "tls"},
		"passwords":                   {listener: listener(false, `{"type":"scram-sha-512"}`), authentication: "scram-sha-512", protocol: "SASL_PLAINTEXT"},
		"passwords with TLS":          {listener: listener(true, `{"type":"scram-sha-512"}`), authentication: "scram-sha-512", protocol: "SASL_SSL"},
		"an authentication of others": {listener: listener(true, `{"type":"custom","sasl":true}`), authentication: "custom"},
		"an empty one":                {listener: listener(true, `{}`), authentication: "unknown"},
		"an empty type":               {listener: listener(true, `{"type":""}`), authentication: "unknown"},
		"a type that is no string":    {listener: listener(true, `{"type":["tls"]}`), authentication: "unknown"},
		"null":                        {listener: listener(true, `null`), authentication: "unknown"},
		"no object":                   {listener: listener(true, `"tls"`), authentication: "unknown"},
		"no JSON":                     {listener: listener(true, `{"type":"tls"`), authentication: "unknown"},
		"an unsupported type":         {listener: external},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			in := input()
			in.Kafka.Spec.Kafka.Listeners = append(in.Kafka.Spec.Kafka.Listeners, tc.listener)
			if got := brokerconfig.AuthenticationType(tc.listener); got != tc.authentication {
				t.Errorf("the authentication is %q, want %q", got, tc.authentication)
			}
			if open := len(brokerconfig.Listeners(in.Kafka)) == 2; open != (tc.protocol != "") {
				t.Errorf("it is open: %v", open)
			}
			options := brokerconfig.Render(in).Configs
			for _, option := range []string{"listeners", "advertised.listeners", "listener.security.protocol.map"} {
				if open := strings.Contains(options[option], "OPEN-9094"); open != (tc.protocol != "") {
					t.Errorf("%s is %s", option, options[option])
				}
			}
			if tc.protocol != "" && !strings.HasSuffix(options["listener.security.protocol.map"], ",OPEN-9094:"+tc.protocol) {
				t.Errorf("the protocols are %s, want %s", options["listener.security.protocol.map"], tc.protocol)
			}
		})
	}
}

func TestListenersGetTheConfigsForTheirTLSAndAuthentication(t *testing.T) {
	t.Parallel()
	files := func(certificate, clients string) map[string]string {
		return map[string]string{
			"ssl.engine.factory.class": "ReloadingSslEngineFactory", "ssl.client.auth": clients,
			"ssl.keystore.type": "PEM", "ssl.keystore.location": "/opt/kafka/tls/" + certificate,
			"ssl.truststore.type": "PEM", "ssl.truststore.location": "/opt/kafka/tls/clients-ca.crt",
		}
	}
	for name, tc := range map[string]struct {
		listener apiv1.KafkaListener
		issuer   string
		want     map[string]string
	}{
		"plain":                          {want: map[string]string{}},
		"TLS":                            {listener: apiv1.KafkaListener{TLS: true}, want: files("node.pem", "none")},
		"the user's own issuer":          {listener: apiv1.KafkaListener{TLS: true}, issuer: "corporate", want: files("listeners.pem", "none")},
		"an issuer that cannot exist":    {listener: apiv1.KafkaListener{TLS: true}, issuer: "?", want: files("node.pem", "none")},
		"clients that need certificates": {listener: apiv1.KafkaListener{TLS: true, Authentication: raw(`{"type":"tls"}`)}, want: files("node.pem", "required")},
		"passwords": {listener: apiv1.KafkaListener{Authentication: raw(`{"type":"scram-sha-512"}`)}, want: map[string]string{
			"sasl.enabled.mechanisms":        "SCRAM-SHA-512",
			"scram-sha-512.sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required;",
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			in := input()
			in.ListenerNames = map[int64]string{9094: "FIRST-9094"} // it was renamed
			in.Kafka.Annotations = map[string]string{apiv1.AnnotationClusterIssuer: tc.issuer}
			tc.listener.Name, tc.listener.Port, tc.listener.Type = "second", 9094, apiv1.ListenerInternal
			in.Kafka.Spec.Kafka.Listeners = []apiv1.KafkaListener{tc.listener}
			got := map[string]string{}
			for option, value := range brokerconfig.Render(in).Configs {
				if rest, ok := strings.CutPrefix(option, "listener.name."); ok {
					got[strings.TrimPrefix(rest, "first-9094.")] = value
				}
			}
			if diff := cmp.Diff(tc.want, got); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
			in.Node = node(1, "heads", "controller")
			for option := range brokerconfig.Render(in).Configs {
				if strings.HasPrefix(option, "listener.name.") {
					t.Errorf("the controllers have %s", option)
				}
			}
		})
	}
}
