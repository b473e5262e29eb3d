package validate

import (
	"context"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Connect implements validation.Source. It returns the named KafkaConnect from the manifests or the live cluster, or nil if it is
// not found.
func (l *relatedLookup) Connect(_ context.Context, namespace, name string) (*apiv1.KafkaConnect, error) {
	var connect *apiv1.KafkaConnect
	if m := l.find(objectKey{apiv1.KindKafkaConnect, namespace, name}); m != nil {
		connect, _ = m.object.(*apiv1.KafkaConnect)
	}
	return connect, nil
}

// Pools implements validation.Source. It returns the node pools of a Kafka. isComplete is true if the Kafka is known to have no
// other pools.
func (l *relatedLookup) Pools(ctx context.Context, kafka *apiv1.Kafka) (pools []apiv1.KafkaNodePool, isComplete bool, err error) {
	related, err := l.Cluster(ctx, kafka.Namespace, kafka.Name, kafka)
	return related.Pools, related.HasAllPools, err
}
