package workload

import (
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
)

// LargeBrokers is the number of brokers of a LargeCluster.
const LargeBrokers = 200

// LargeCluster returns a Kafka that Strimzi runs, its one pool of brokers with the status, and the monitor's facts.
func LargeCluster(name string) (*apiv1.Kafka, *apiv1.KafkaNodePool, *corev1.ConfigMap, error) {
	kafka, pool := Kafka(name), NodePools(name)[1]
	kafka.Annotations, kafka.Spec.Kafka.Template = map[string]string{apiv1.AnnotationSluiceRebalance: "true"}, nil
	pool.Spec.Replicas, pool.Status.Roles = new(int64(LargeBrokers)), pool.Spec.Roles
	observed := facts.Cluster{
		ObservedAt: time.Now(), ExpiresAt: new(time.Now().Add(24 * time.Hour)), HighestFactor: &facts.TopicFactor{Topic: "orders", Factor: 3},
	}
	for id := range int32(LargeBrokers) {
		pool.Status.NodeIDs = append(pool.Status.NodeIDs, int64(id))
		broker := facts.Broker{ID: id, Rack: fmt.Sprint("zone-", id%3), Replicas: new(int64(1500)), RackBoundReplicas: 1500}
		for volume := range int64(2) {
			broker.Volumes = append(broker.Volumes, facts.Volume{ID: volume, Replicas: 750, Bytes: 50e9, Used: 51e9, Capacity: 107e9})
		}
		observed.Brokers = append(observed.Brokers, broker)
	}
	published, err := facts.Encode(Namespace, name, observed)
	return kafka, pool, published, err
}
