package connection

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/replicationfactor"
)

// MoveLimits returns a function that reads the limits on replication factor changes in a Kafka, such as the brokers that must
// get no new replicas. The function bypasses the cache, because a replica placed on a broker that was just cordoned would have
// to move again.
func MoveLimits(live client.Reader, kafka types.NamespacedName) func(context.Context) (replicationfactor.Limits, error) {
	return func(ctx context.Context) (replicationfactor.Limits, error) {
		ctx, cancel := context.WithTimeout(ctx, RequestTimeout)
		defer cancel()
		policy, err := readPolicy(ctx, live, kafka)
		if err != nil {
			return replicationfactor.Limits{}, fmt.Errorf("reading which brokers of Kafka %s are cordoned or being emptied: %w", kafka, err)
		}
		return replicationfactor.LimitsOf(policy)
	}
}

// readPolicy reads a Kafka, and the objects that say which of its brokers are being emptied. If Sluice runs the cluster, that
// is the ConfigMap in which the cluster controller publishes the observed state of the brokers (see package facts). Otherwise,
// these are the KafkaNodePools.
func readPolicy(ctx context.Context, live client.Reader, kafka types.NamespacedName) (moves.Policy, error) {
	policy := moves.PolicyOf(&apiv1.Kafka{})
	if err := live.Get(ctx, kafka, policy.Kafka); err != nil {
		return policy, err
	}
	if policy.Owner() == moves.SluiceAlone {
		cm := &corev1.ConfigMap{}
		err := live.Get(ctx, types.NamespacedName{Namespace: kafka.Namespace, Name: facts.Name(kafka.Name)}, cm)
		if err == nil {
			policy.Facts = cm
		}
		return policy, client.IgnoreNotFound(err)
	}
	var list apiv1.KafkaNodePoolList
	err := live.List(ctx, &list, client.InNamespace(kafka.Namespace), client.MatchingLabels{apiv1.LabelCluster: kafka.Name})
	for i := range list.Items {
		policy.Pools = append(policy.Pools, &list.Items[i])
	}
	return policy, err
}

// PublishedFacts reads the observed state of a Kafka cluster from the ConfigMap in which the cluster controller publishes it.
// found is false if the ConfigMap does not exist.
func PublishedFacts(ctx context.Context, from client.Reader, kafka types.NamespacedName) (published facts.Cluster, found bool, err error) {
	cm := &corev1.ConfigMap{}
	err = from.Get(ctx, types.NamespacedName{Namespace: kafka.Namespace, Name: facts.Name(kafka.Name)}, cm)
	if apierrors.IsNotFound(err) {
		return facts.Cluster{}, false, nil
	}
	if err != nil {
		return facts.Cluster{}, false, err
	}
	published, err = facts.Decode(cm)
	return published, err == nil, err
}
