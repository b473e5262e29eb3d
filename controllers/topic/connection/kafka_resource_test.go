package connection

import (
	"slices"
	"strings"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
)

func TestConnectionSettingsAreDerivedFromTheKafkaResource(t *testing.T) {
	second := apiv1.KafkaListener{Name: "tls", Port: 9093, Type: apiv1.ListenerInternal, TLS: true}
	secondStatus := apiv1.ListenerStatus{Name: "tls", BootstrapServers: "a:9093,b:9093", Certificates: []string{"one", "two"}}
	addSecond := func(k *apiv1.Kafka) {
		k.Spec.Kafka.Listeners = append(k.Spec.Kafka.Listeners, second)
		k.Status.Listeners = append(k.Status.Listeners, secondStatus)
	}
	external := func(k *apiv1.Kafka) { k.Spec.Kafka.Listeners[0].Type = "nodeport" }
	login := fake.Annotated(apiv1.AnnotationTopicsCredentials, "login")
	authentication := func(kind string) func(*apiv1.Kafka) {
		return func(k *apiv1.Kafka) {
			k.Spec.Kafka.Listeners[0].Authentication = &apiextensionsv1.JSON{Raw: []byte(`{"type":"` + kind + `"}`)}
		}
	}
	for name, test := range map[string]struct {
		edits []func(*apiv1.Kafka)
		want  []string
		ca    string
		// waits is the expected reason of the blocker, and says has parts of its message.
		waits string
		says  []string
	}{
		"by its first internal listener": {
			edits: []func(*apiv1.Kafka){addSecond}, want: []string{"k-kafka-bootstrap.ns.svc:9092"},
		},
		"by the first that is internal": {
			edits: []func(*apiv1.Kafka){external, addSecond}, want: []string{"a:9093", "b:9093"}, ca: "one\ntwo",
		},
		"by the first that is served": {
			edits: []func(*apiv1.Kafka){addSecond, func(k *apiv1.Kafka) { k.Status.Listeners = k.Status.Listeners[1:] }}, want: []string{"a:9093", "b:9093"}, ca: "one\ntwo",
		},
		"by the one that is named, whatever its type": {
			edits: []func(*apiv1.Kafka){external, addSecond, fake.Annotated(apiv1.AnnotationTopicsListener, "plain")}, want: []string{"k-kafka-bootstrap.ns.svc:9092"},
		},
		"with credentials by the first that is encrypted": {
			edits: []func(*apiv1.Kafka){addSecond, login}, want: []string{"a:9093", "b:9093"}, ca: "one\ntwo",
		},
		"with credentials by the first that does not ask for the password": {
			edits: []func(*apiv1.Kafka){addSecond, login, authentication("scram-sha-512")}, want: []string{"k-kafka-bootstrap.ns.svc:9092"},
		},
		"with credentials by a plain one where it is named": {
			edits: []func(*apiv1.Kafka){addSecond, login, fake.Annotated(apiv1.AnnotationTopicsListener, "plain")}, want: []string{"k-kafka-bootstrap.ns.svc:9092"},
		},
		"with credentials not by a plain one": {
			edits: []func(*apiv1.Kafka){login, authentication("custom")},
			waits: ReasonTopicsListenerMissing, says: []string{"tls: true", "scram-sha-512", "it has plain", apiv1.AnnotationTopicsListener},
		},
		"without credentials by the first that needs no login": {
			edits: []func(*apiv1.Kafka){addSecond, authentication("scram-sha-512")}, want: []string{"a:9093", "b:9093"}, ca: "one\ntwo",
		},
		"without credentials not where all need a login": {
			edits: []func(*apiv1.Kafka){authentication("scram-sha-512")},
			waits: ReasonTopicsCredentialsMissing, says: []string{"KafkaUser of type scram-sha-512", apiv1.AnnotationTopicsCredentials},
		},
		"not by a missing one": {
			edits: []func(*apiv1.Kafka){addSecond, fake.Annotated(apiv1.AnnotationTopicsListener, "scram")},
			waits: ReasonTopicsListenerMissing, says: []string{apiv1.AnnotationTopicsListener, "scram", "plain, tls"},
		},
		"not where none is internal": {
			edits: []func(*apiv1.Kafka){external}, waits: ReasonTopicsListenerMissing, says: []string{"type internal", "it has plain", "add one"},
		},
		"not before the status has listeners": {
			edits: []func(*apiv1.Kafka){func(k *apiv1.Kafka) { k.Status.Listeners = nil }}, waits: ReasonTopicsAwaitKafka, says: []string{"plain", "status.listeners"},
		},
		"not where the status has no address": {
			edits: []func(*apiv1.Kafka){func(k *apiv1.Kafka) { k.Status.Listeners[0].BootstrapServers = "" }}, waits: ReasonTopicsAwaitKafka,
		},
	} {
		t.Run(name, func(t *testing.T) {
			cluster, waits := ClusterOf(fake.Kafka("k", test.edits...))
			if test.waits != "" {
				if waits == nil || waits.Reason != test.waits {
					t.Fatalf("blocked by %+v, want %s", waits, test.waits)
				}
				for _, part := range test.says {
					if !strings.Contains(waits.Message, part) {
						t.Errorf("%q does not say %q", waits.Message, part)
					}
				}
				return
			}
			var ca string
			if cluster.Security.TLS != nil {
				ca = string(cluster.Security.TLS.CA)
			}
			if waits != nil || !slices.Equal(cluster.BootstrapServers, test.want) || ca != test.ca {
				t.Errorf("cluster %+v with CA %q, blocked by %v", cluster, ca, waits)
			}
		})
	}
}

func TestCruiseControlSettingsOfAKafkaDecideWhetherReplicationFactorsCanChange(t *testing.T) {
	cruiseControl := func(k *apiv1.Kafka) { k.Spec.CruiseControl = &apiv1.CruiseControlSpec{} }
	for name, test := range map[string]struct {
		kafka *apiv1.Kafka
		want  bool
	}{
		"Sluice":                         {fake.Kafka("k"), true},
		"nobody without the URL":         {fake.Kafka("k", cruiseControl), false},
		"Sluice where the Kafka says so": {fake.Kafka("k", cruiseControl, fake.Annotated(apiv1.AnnotationRebalanceEngine, "builtin")), true},
		"Cruise Control with its URL":    {fake.Kafka("k", cruiseControl, fake.Annotated(apiv1.AnnotationCruiseControlURL, "http://balancer:9090")), true},
		"nobody where the Kafka says so": {fake.Kafka("k", fake.Annotated(apiv1.AnnotationRebalanceEngine, "cruise-control")), false},
	} {
		if cluster, _ := ClusterOf(test.kafka); (cluster.NoEngine == "") != test.want {
			t.Errorf("%s: without an engine since %q, want one: %v", name, cluster.NoEngine, test.want)
		}
	}
}
