package effective_test

import (
	"fmt"
	"strings"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
)

func TestEntryLeadsToTheKafkaOfItsAddressOrElseToItsNamesakes(t *testing.T) {
	t.Parallel()
	const namesakes = "[a/entry b/entry]"
	for servers, want := range map[string]string{
		"c-kafka-bootstrap.kafka.svc:9092":                       "[kafka/c]",
		"C-Kafka-Bootstrap.Kafka.svc.cluster.local.:9092":        "[kafka/c]",
		"my-kafka-kafka-brokers.kafka:9092":                      "[kafka/my-kafka]",
		"c-kafka-tls2-bootstrap.kafka.svc:9094":                  "[kafka/c]",
		"c-kafka-bootstrap:9092":                                 "[sluice/c]",
		"c-p-0.c-kafka-brokers.kafka.svc:9092,10.0.0.1:9092":     "[kafka/c]",
		"c-p-0.c-kafka-brokers.k:9092,c-p-1.c-kafka-brokers.k:1": "[k/c]",
		"c-kafka-bootstrap.example.com:9092":                     namesakes,
		"kafka-1.example.com:9092":                               namesakes,
		"[::1]:9092":                                             namesakes,
		"":                                                       namesakes,
	} {
		if got := fmt.Sprint(effective.KafkasBehind("entry", []string{"a", "b"}, strings.Split(servers, ","), "sluice")); got != want {
			t.Errorf("%s: got %s, want %s", servers, got, want)
		}
	}
}

func TestTenantCannotClaimTheTopicsOfAnotherKafkaByWatchingTheirNamespace(t *testing.T) {
	t.Parallel()
	kafkas := []apiv1.Kafka{{ObjectMeta: metav1.ObjectMeta{Namespace: "tenant", Name: "c"}}, {ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c"}}}
	kafkas[0].Spec.EntityOperator = &apiv1.EntityOperatorSpec{TopicOperator: &apiextensionsv1.JSON{Raw: []byte(`{"watchedNamespace": "shop"}`)}}
	topic := &apiv1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Labels: map[string]string{apiv1.LabelCluster: "c"}}}
	if got := effective.ExternalClusters(nil).KafkasOf(topic, kafkas); len(got) != 1 || got[0].Namespace != "shop" {
		t.Errorf("beside its own Kafka: %v", got)
	}
	if got := (effective.ExternalClusters{{Name: "c", Namespaces: []string{"shop"}}}).KafkasOf(topic, kafkas[:1]); len(got) != 0 {
		t.Errorf("in an external cluster: %v", got)
	}
}
