package connection

import (
	"errors"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
)

// securedKafka returns a Kafka that names the Secret "login" and has a TLS listener for each authentication type.
func securedKafka(types ...string) *apiv1.Kafka {
	k := fake.Kafka("k", fake.Annotated(apiv1.AnnotationTopicsCredentials, "login"))
	k.Spec.Kafka.Listeners, k.Status.Listeners = nil, nil
	for _, name := range types {
		k.Spec.Kafka.Listeners = append(k.Spec.Kafka.Listeners, apiv1.KafkaListener{
			Name: name, Type: apiv1.ListenerInternal, TLS: true, Authentication: &apiextensionsv1.JSON{Raw: []byte(`{"type":"` + name + `"}`)},
		})
		k.Status.Listeners = append(k.Status.Listeners, apiv1.ListenerStatus{Name: name, BootstrapServers: name + ":9093", Certificates: []string{"CA of " + name}})
	}
	return k
}

func scramSecret() *corev1.Secret {
	return &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: "login"}, Data: map[string][]byte{
		"sasl.jaas.config": []byte(`org.apache.kafka.common.security.scram.ScramLoginModule required username="sluice" password="secret";`),
	}}
}

func TestSCRAMCredentialsInTheSecretSelectTheSCRAMListener(t *testing.T) {
	e := newEnv(t)
	e.CreateObject(scramSecret())
	want := []string{"scram-sha-512:9093"}
	config, err := ConfigOf(e.ctx, e.Client, securedKafka("tls", "scram-sha-512"))
	if err != nil || !slices.Equal(config.BootstrapServers, want) || string(config.Security.TLS.CA) != "CA of scram-sha-512" || config.Security.SASL == nil {
		t.Errorf("to move replicas: %v with %v, %v", config.BootstrapServers, config.Security, err)
	}

	cluster, blocker := ClusterOf(securedKafka("tls", "scram-sha-512"))
	c := e.pool.New(cluster, blocker, idle{})
	if err := c.Check(e.ctx); err != nil || len(e.dialled) != 1 || !slices.Equal(e.dialled[0].BootstrapServers, want) {
		t.Fatalf("for topics: dialled %+v, %v", e.dialled, err)
	}
	if message := c.UnreachableMessage(); !strings.Contains(message, want[0]) {
		t.Errorf("%q does not name the listener in use", message)
	}
	c.SetCluster(ClusterOf(securedKafka("custom", "scram-sha-512")))
	if err := c.Check(e.ctx); err != nil || len(e.dialled) != 1 {
		t.Errorf("a change of another listener: dialled %d times, %v", len(e.dialled), err)
	}
}

func TestSluiceWarnsWithoutConnectingWhenNoListenerAcceptsTheCredentials(t *testing.T) {
	e := newEnv(t)
	e.CreateObject(scramSecret())
	cluster, blocker := ClusterOf(securedKafka("tls"))
	err := e.pool.New(cluster, blocker, idle{}).Check(e.ctx)
	if blocked, ok := errors.AsType[*BlockedError](err); !ok || !strings.Contains(blocked.Message, apiv1.AnnotationTopicsCredentials) {
		t.Errorf("got %v", err)
	}
	if events := e.CountEvents(ReasonTopicsListenerMissing); events != 1 || len(e.dialled) > 0 {
		t.Errorf("%d Events, dialled %+v", events, e.dialled)
	}
}
