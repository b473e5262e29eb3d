package cluster

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
)

func TestUnsupportedListenersAreLeftOutOfTheKafkaStatusAndNamedInAWarning(t *testing.T) {
	t.Parallel()
	kafka := newKafka()
	kafka.Spec.Kafka.Listeners = []apiv1.KafkaListener{
		{Name: "users", Port: 9094, Type: apiv1.ListenerInternal, Authentication: &apiextensionsv1.JSON{Raw: []byte(`{"type": "custom"}`)}},
		{Name: "outside", Port: 9095, Type: "ingress"},
		{Name: "plain", Port: 9092, Type: apiv1.ListenerInternal},
	}
	e := startedCluster(t, kafka, 1, 1)
	host := "c-kafka-bootstrap.kafka.svc"
	want := []apiv1.ListenerStatus{{
		Name: "plain", BootstrapServers: host + ":9092", Addresses: []apiv1.ListenerAddress{{Host: host, Port: 9092}},
	}}
	if diff := cmp.Diff(want, e.kafkaResource().Status.Listeners); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
	if message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonListenerNotOpened); !strings.Contains(message, "users") || !strings.Contains(message, "outside") {
		t.Errorf("the warning does not name both listeners: %q", message)
	}
}

// A client learns only about the brokers that have a listener with the same name as the listener that it connected to.
func TestBrokerConfigsKeepTheOldNameWhenAListenerIsRenamed(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	edit(e, "c", func(k *apiv1.Kafka) {
		k.Spec.Kafka.Listeners[0].Name = "clients"
		k.Spec.Kafka.Config = apiv1.Config{"listener.name.clients-9092.max.connections": {Raw: []byte("100")}}
	})
	e.scale("brokers", 4)
	for range 12 {
		e.turns(1)
		for _, pod := range e.brokerPods() {
			if file := e.mustConfigMap(pod)["server.config"]; !strings.Contains(file, ",PLAIN-9092://0.0.0.0:9092\n") {
				t.Fatalf("pod %s has another listener than the others:\n%s", pod, file)
			}
		}
	}
	if got := e.kafka.Defaults()["listener.name.plain-9092.max.connections"]; got != "100" {
		t.Errorf("the listener's option is %q", got)
	}
	if got := e.kafkaResource().Status.Listeners[0].Name; got != "clients" {
		t.Errorf("the status names the listener %q", got)
	}
	e.settled()
}
