package livecluster

import (
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/strimziscaling"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Kafkas lists the Kafkas in a namespace, or in all namespaces, for suggestions. After an error, it suggests nothing.
func (c *Cluster) Kafkas(ctx context.Context, namespace string) []metav1.PartialObjectMetadata {
	list := &metav1.PartialObjectMetadataList{}
	list.SetGroupVersionKind(apiv1.GroupVersion.WithKind(apiv1.KindKafka + "List"))
	_ = c.reader.List(ctx, list, client.InNamespace(namespace))
	return list.Items
}

func (c *Cluster) getKafka(ctx context.Context, name types.NamespacedName) (*apiv1.Kafka, error) {
	k := &apiv1.Kafka{}
	switch err := c.reader.Get(ctx, name, k); {
	case meta.IsNoMatchError(err):
		return nil, fmt.Errorf("context %q has no Kafkas of %s, which Strimzi serves from 0.49 on: choose another context, or use --bootstrap-server", c.context, apiv1.GroupVersion)
	case !apierrors.IsNotFound(err):
		return k, c.explainAccess(access{"get", apiv1.Group, "kafkas", name.Namespace, name.Name}, err)
	}
	var others []string
	for _, namespace := range []string{name.Namespace, ""} {
		for _, other := range c.Kafkas(ctx, namespace) {
			if (other.Namespace == name.Namespace) == (namespace != "") {
				others = append(others, other.Name+" in "+other.Namespace)
			}
		}
	}
	advice := "check the name, the namespace and the context"
	if len(others) > 0 {
		advice = "it has " + words.List(others, words.DefaultListLimit)
	}
	return nil, fmt.Errorf("context %q has no Kafka %s in the namespace %s: %s", c.context, name.Name, name.Namespace, advice)
}

// RebalanceResources reads the objects that limit a rebalance of the Kafka.
func (k *Kafka) RebalanceResources(ctx context.Context) (r rebalance.Resources, err error) {
	c, name := k.cluster, client.ObjectKeyFromObject(k.Resource)
	if r.Kafka, err = c.getKafka(ctx, name); err != nil {
		return r, err
	}
	list := func(resource string, into client.ObjectList) error {
		return c.explainAccess(access{"list", apiv1.Group, resource, name.Namespace, ""},
			c.reader.List(ctx, into, client.InNamespace(name.Namespace), client.MatchingLabels{apiv1.LabelCluster: name.Name}))
	}
	pools, rebalances, stored := &apiv1.KafkaNodePoolList{}, &apiv1.KafkaRebalanceList{}, &corev1.ConfigMap{}
	err = errors.Join(list("kafkanodepools", pools), list("kafkarebalances", rebalances))
	for i := range pools.Items {
		r.Pools = append(r.Pools, &pools.Items[i])
	}
	if r.Rebalances = rebalances.Items; err != nil || r.RebalanceOwner() == moves.Strimzi {
		return r, err
	}
	key := types.NamespacedName{Namespace: name.Namespace, Name: strimziscaling.ConfigMapName(name.Name)}
	if r.Kafka.HandedOver() {
		key.Name = facts.Name(name.Name)
	}
	if err := c.reader.Get(ctx, key, stored); err != nil {
		return r, c.explainAccess(access{"get", "", "configmaps", key.Namespace, key.Name}, client.IgnoreNotFound(err))
	}
	if r.Kafka.HandedOver() {
		r.BrokerStateConfigMap = stored
	} else if r.Record, err = strimziscaling.ParseRecord(stored.Data); err != nil {
		return r, fmt.Errorf("the ConfigMap %s cannot be read (%w): use the version of Sluice that the operator has", key, err)
	}
	return r, nil
}
