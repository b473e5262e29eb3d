package rebalance

import (
	"context"
	"fmt"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/kube/brokerhosts"
	"github.com/sluice-kafka/sluice/internal/kube/podsets"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
)

// state is what is known of a KafkaRebalance and its cluster.
type state struct {
	kafkarebalance.Input
	// kafka is nil where there is none.
	kafka *apiv1.Kafka
	// podSets are those from which Strimzi runs the cluster although it was handed over.
	podSets []string
	// noEngine is what is wrong with the annotations that select the engine.
	noEngine error
	// begun reports that the run may have moved replicas before this reconciliation.
	begun bool
}

func (s *state) session() kafkarebalance.Session {
	return kafkarebalance.ParseSession(s.Rebalance.Status.SessionID)
}

func (s *state) target() target {
	return target{name: client.ObjectKeyFromObject(s.kafka), id: s.kafka.Status.ClusterID}
}

// record returns the owner of the KafkaRebalance's ConfigMaps. blockOwnerDeletion would need the permission to
// change finalizers.
func (s *state) record() record {
	r := s.Rebalance
	return record{
		key: client.ObjectKeyFromObject(r), cluster: kafkarebalance.KafkaOf(r),
		owner: metav1.OwnerReference{APIVersion: apiv1.GroupVersion.String(), Kind: apiv1.KindKafkaRebalance, Name: r.Name, UID: r.UID, Controller: ptr.To(true)},
	}
}

// gatherer reads from the API server: with an outdated cache replicas could be moved for a KafkaRebalance that
// was stopped.
type gatherer struct {
	live   client.Reader
	cached client.Reader
	mapper meta.RESTMapper
}

// gather returns nil for a KafkaRebalance that is gone.
func (g gatherer) gather(ctx context.Context, k key) (*state, error) {
	r, err := get[apiv1.KafkaRebalance](ctx, g.live, k)
	if r == nil || err != nil {
		return nil, err
	}
	s := &state{Input: kafkarebalance.Input{Rebalance: r}, begun: slices.Contains(r.Finalizers, apiv1.FinalizerRebalance)}
	name := kafkarebalance.KafkaOf(r)
	if name != "" {
		if s.kafka, err = get[apiv1.Kafka](ctx, g.live, key{Namespace: k.Namespace, Name: name}); err != nil {
			return nil, err
		}
	}
	if s.Missing = missing(name, s.kafka); s.Missing != "" {
		s.Cluster, err = g.withoutSluice(ctx, s)
		return s, err
	}
	s.ClusterPaused = apiv1.Paused(s.kafka)
	s.CruiseControl, s.noEngine = moves.PolicyOf(s.kafka).CruiseControl()
	s.podSets, err = podsets.Of(ctx, g.mapper, g.live, client.ObjectKeyFromObject(s.kafka))
	if len(s.podSets) > 0 {
		s.Cluster = kafkarebalance.Foreign
	}
	return s, err
}

func get[T any, P interface {
	*T
	client.Object
}](ctx context.Context, from client.Reader, k key) (P, error) {
	o := P(new(T))
	err := from.Get(ctx, k, o)
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading %s %s: %w", reflect.TypeFor[T]().Name(), k, err)
	}
	return o, nil
}

// cordons returns the brokers that get no new replicas in a cluster that Sluice runs.
func (g gatherer) cordons(ctx context.Context, kafka *apiv1.Kafka) (map[int32]bool, error) {
	cm, err := get[corev1.ConfigMap](ctx, g.live, key{Namespace: kafka.Namespace, Name: facts.Name(kafka.Name)})
	if err != nil {
		return nil, err
	}
	closed, err := moves.Policy{Kafka: kafka, Facts: cm}.Closed()
	return moves.WithoutReasons(closed), err
}

// servers returns the addresses of a Kafka's nodes.
func (g gatherer) servers(ctx context.Context, kafka key) (brokers, controllers []string, err error) {
	var pods corev1.PodList
	err = g.live.List(ctx, &pods, client.InNamespace(kafka.Namespace),
		client.MatchingLabels{apiv1.LabelCluster: kafka.Name, apiv1.LabelComponentType: apiv1.ComponentKafka})
	if err != nil {
		return nil, nil, fmt.Errorf("listing the pods of Kafka %s: %w", kafka, err)
	}
	brokers, controllers = brokerhosts.Servers(kafka, func(yield func(*corev1.Pod) bool) {
		for i := range pods.Items {
			if !yield(&pods.Items[i]) {
				return
			}
		}
	})
	return brokers, controllers, nil
}
