package connection

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/internal/movepolicy"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/replicationfactor"
)

// MoveLimits returns a function that reads the limits on replication factor changes in a Kafka, such as the brokers that must
// get no new replicas. live must bypass the cache.
func MoveLimits(live client.Reader, kafka types.NamespacedName) func(context.Context) (replicationfactor.Limits, error) {
	return func(ctx context.Context) (replicationfactor.Limits, error) {
		ctx, cancel := context.WithTimeout(ctx, RequestTimeout)
		defer cancel()
		// A Policy has the Kubernetes objects that say whether and where replicas may be moved. It starts empty, and is filled with
		// the Kafka, and then with the objects that show which brokers are cordoned or being emptied.
		policy := moves.PolicyOf(&apiv1.Kafka{})
		err := live.Get(ctx, kafka, policy.Kafka)
		if err == nil {
			err = movepolicy.ReadCordonsAndRemovals(ctx, live, &policy)
		}
		if err != nil {
			return replicationfactor.Limits{}, fmt.Errorf("reading which brokers of Kafka %s are cordoned or being emptied: %w", kafka, err)
		}
		return replicationfactor.ClusterSettingsOf(policy)
	}
}

// PublishedFacts reads the facts of a Kafka cluster, which are the state that the cluster controller has observed and published
// in a ConfigMap. found is false if the ConfigMap does not exist.
func PublishedFacts(
	ctx context.Context, reader client.Reader, kafka types.NamespacedName,
) (published facts.Cluster, found bool, err error) {
	cm := &corev1.ConfigMap{}
	err = reader.Get(ctx, types.NamespacedName{Namespace: kafka.Namespace, Name: facts.Name(kafka.Name)}, cm)
	if apierrors.IsNotFound(err) {
		return facts.Cluster{}, false, nil
	}
	if err != nil {
		return facts.Cluster{}, false, err
	}
	published, err = facts.Decode(cm)
	return published, err == nil, err
}
