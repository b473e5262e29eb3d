// Package movepolicy reads the Kubernetes objects that say which brokers of a Kafka may get new replicas. The topic controller
// and the rebalance controller share it, because both move replicas.
package movepolicy

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
)

// ReadCordonsAndRemovals reads the Kubernetes objects that show which brokers are "closed", which means that they must not get new
// replicas. It stores the objects in policy, for moves.Policy.BrokersClosedToReplicas to evaluate. policy.Kafka must already be set.
//
//   - If Sluice runs the cluster, it reads the "facts" ConfigMap, in which the cluster controller publishes the state of the
//     brokers.
//   - Otherwise, it reads the KafkaNodePools, which show the brokers that Strimzi is removing.
//
// The reader must bypass the cache, because a replica placed on a broker that was just cordoned would have to move again.
func ReadCordonsAndRemovals(ctx context.Context, live client.Reader, policy *moves.Policy) (err error) {
	if policy.RebalanceOwner() != moves.SluiceRunsCluster {
		policy.Pools, err = NodePools(ctx, live, policy.Kafka)
		return err
	}
	key := types.NamespacedName{Namespace: policy.Kafka.Namespace, Name: facts.Name(policy.Kafka.Name)}
	factsConfigMap := &corev1.ConfigMap{}
	switch err := live.Get(ctx, key, factsConfigMap); {
	case err == nil:
		policy.BrokerStateConfigMap = factsConfigMap
	case client.IgnoreNotFound(err) != nil:
		return fmt.Errorf("reading ConfigMap %s: %w", key, err)
	}
	return nil
}

// NodePools lists the KafkaNodePools of a Kafka.
func NodePools(ctx context.Context, reader client.Reader, kafka *apiv1.Kafka) ([]*apiv1.KafkaNodePool, error) {
	var list apiv1.KafkaNodePoolList
	if err := reader.List(ctx, &list, client.InNamespace(kafka.Namespace), client.MatchingLabels{apiv1.LabelCluster: kafka.Name}); err != nil {
		return nil, fmt.Errorf("listing the KafkaNodePools of Kafka %s: %w", kafka.Name, err)
	}
	var pools []*apiv1.KafkaNodePool
	for i := range list.Items {
		pools = append(pools, &list.Items[i])
	}
	return pools, nil
}
