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
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkaannotations"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/replicationfactor"
)

// MoveLimits returns the limits for moving replicas of a Kafka that are known in Kubernetes:
// brokers that accept no new replicas, because an administrator cordoned them or they are being
// emptied, how full disks may get, and the engine. All is read from the API server, because a replica
// on such a broker would have to move again.
func MoveLimits(live client.Reader, kafka types.NamespacedName) func(context.Context) (replicationfactor.Limits, error) {
	return func(ctx context.Context) (limits replicationfactor.Limits, err error) {
		ctx, cancel := context.WithTimeout(ctx, RequestTimeout)
		defer cancel()
		k := &apiv1.Kafka{}
		if err := live.Get(ctx, kafka, k); err != nil {
			return limits, fmt.Errorf("reading which brokers of Kafka %s are cordoned: %w", kafka, err)
		}
		if limits.DiskLimit, err = kafkarebalance.DiskLimit(k); err != nil {
			return limits, err
		}
		if limits.CruiseControl, err = kafkarebalance.CruiseControlOf(k); err != nil {
			return limits, err
		}
		if limits.Demoted, err = kafkaannotations.Demoted(k); err != nil {
			return limits, err
		}
		if k.TopicsEngine() == "" { // the connection has not been replaced yet
			return limits, fmt.Errorf("no replicas are moved: %s", noEngineCruiseControl)
		}
		limits.Namespace, limits.Name = k.Namespace, k.Name
		limits.RackAware = k.Spec.Kafka.Rack != nil
		limits.Cordons, err = closedBrokers(ctx, live, k)
		return limits, err
	}
}

func closedBrokers(ctx context.Context, live client.Reader, kafka *apiv1.Kafka) (moves.Closed, error) {
	name := client.ObjectKeyFromObject(kafka)
	var list apiv1.KafkaNodePoolList
	published, found, err := PublishedFacts(ctx, live, name)
	if err == nil && !kafka.HandedOver() {
		err = live.List(ctx, &list, client.InNamespace(kafka.Namespace), client.MatchingLabels{apiv1.LabelCluster: kafka.Name})
	}
	if err != nil {
		return nil, fmt.Errorf("reading which brokers of Kafka %s are being emptied: %w", name, err)
	}
	pools := make([]*apiv1.KafkaNodePool, len(list.Items))
	for i := range list.Items {
		pools[i] = &list.Items[i]
	}
	if !found {
		return moves.ClosedBrokers(kafka, pools, nil)
	}
	return moves.ClosedBrokers(kafka, pools, &published)
}

// PublishedFacts reads the facts that the cluster controller published about a Kafka, if there are
// any.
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
