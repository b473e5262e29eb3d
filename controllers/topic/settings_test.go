package topic

import (
	"fmt"
	"testing"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/test/settings"
)

func TestKafkaAnnotationsDecideWhetherAndHowSluiceConnectsToManageTopics(t *testing.T) {
	t.Parallel()
	settings.Observe(t, settings.TopicsAreServed, func(t *testing.T, c settings.Case) string {
		k := fake.Kafka("east", c.Configure)
		k.Spec.Kafka.Listeners = append(k.Spec.Kafka.Listeners, apiv1.KafkaListener{Name: "other", Port: 9093, Type: apiv1.ListenerInternal})
		k.Status.Listeners = append(k.Status.Listeners, apiv1.ListenerStatus{Name: "other", BootstrapServers: "east-kafka-bootstrap.ns.svc:9093"})
		var podSets []string
		if c.Mode != settings.RunsCluster {
			podSets = []string{"east-brokers"}
		}
		if decided, _ := decideAction(k, false, podSets); decided != manageTopics {
			return "not served"
		}
		api := fake.NewKubernetes(t)
		api.CreateObject(k.DeepCopy())
		cluster, _ := connection.ClusterOf(k)
		limits, err := connection.MoveLimits(api.Client, *cluster.Kafka)(t.Context())
		return fmt.Sprintf("%v %v %+v %v", cluster.BootstrapServers, cluster.Credentials, limits, err)
	})
}
