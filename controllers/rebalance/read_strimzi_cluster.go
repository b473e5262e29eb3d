package rebalance

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/kube/podsets"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkaannotations"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
)

// scaling is a Kafka that Strimzi runs with what is known of its brokers.
type scaling struct {
	*strimziScaler
	kafka    *apiv1.Kafka
	attempts *scalingAttempts
	// kept is the state in the ConfigMap.
	kept kafkarebalance.Scaling
	// pools has the brokers that are being removed, and the new ones.
	pools autorebalance.Scaling
	// cordons are the brokers that get no new replicas.
	cordons map[int32]bool
	// asked are the annotations, and problems the invalid ones.
	asked    kafkaannotations.Values
	problems []kafkaannotations.Problem
	// request is the one in kept, as far as it still applies.
	request kafkarebalance.Requested
	// hold keeps replicas from being moved; zero if nothing does.
	hold hold
	// recorded reports that the ConfigMap exists. With unusable, it must not be written.
	recorded bool
	unusable hold
}

func (s *scaling) key() key       { return client.ObjectKeyFromObject(s.kafka) }
func (s *scaling) holder() string { return scalingHolder(s.key()) }
func (s *scaling) target() target { return target{name: s.key(), id: s.kafka.Status.ClusterID} }

func recordOf(kafka *apiv1.Kafka) record {
	return record{
		key:     key{Namespace: kafka.Namespace, Name: kafka.Name + "-sluice-rebalance"},
		owner:   metav1.OwnerReference{APIVersion: apiv1.GroupVersion.String(), Kind: apiv1.KindKafka, Name: kafka.Name, UID: kafka.UID, Controller: ptr.To(true)},
		cluster: kafka.Name,
	}
}

// gather returns nil where there is nothing to do.
func (r *strimziScaler) gather(ctx context.Context, k key) (*scaling, error) {
	kafka, err := get[apiv1.Kafka](ctx, r.gatherer.live, k)
	if kafka == nil && err == nil {
		r.opts.Metrics.ForgetCluster(k.Namespace, k.Name) // the deletion of any Kafka leads here
	}
	if kafka == nil || kafka.DeletionTimestamp != nil || err != nil {
		return nil, err
	}
	s := &scaling{strimziScaler: r, kafka: kafka}
	s.asked, s.problems = kafkaannotations.Parse(kafka.Annotations)
	if err := s.readRecord(ctx); err != nil || !s.concerned() {
		return nil, err
	}
	podSets, err := podsets.Of(ctx, r.gatherer.mapper, r.gatherer.live, k)
	if err != nil {
		return nil, err
	}
	s.hold = s.findHold(len(podSets) > 0)
	pools, err := r.pools(ctx, kafka)
	s.pools = autorebalance.ScalingOf(pools, s.kept.Known)
	s.cordons = closedByStrimzi(kafka, pools)
	if s.enabled() {
		s.request = s.kept.Request.Update(s.asked.Request, s.pools)
	}
	s.attempts = r.allAttempts.Of(kafka)
	return s, err
}

// closedByStrimzi returns the brokers that get no new replicas in a cluster that Strimzi runs.
func closedByStrimzi(kafka *apiv1.Kafka, pools []*apiv1.KafkaNodePool) map[int32]bool {
	closed, _ := moves.Policy{Kafka: kafka, Pools: pools}.Closed() // only a Kafka that Sluice runs can be invalid
	return moves.WithoutReasons(closed)
}

func (s *scaling) enabled() bool {
	return s.kafka.Annotations[apiv1.AnnotationSluiceRebalance] == "true"
}

// concerned reports whether there is something to move, to stop or to say.
func (s *scaling) concerned() bool { return s.enabled() || s.recorded || s.asked.Request != "" }

func (s *scaling) readRecord(ctx context.Context) error {
	record := recordOf(s.kafka)
	cm, err := s.store.get(ctx, record.key)
	if cm == nil || err != nil {
		return err
	}
	if s.recorded = record.owns(cm); !s.recorded {
		s.unusable = hold{reason: reasonRebalanceIgnored, message: fmt.Sprintf("no replica is moved, because ConfigMap %s %v", record.key, errNameTaken)}
	} else if s.kept, err = kafkarebalance.ParseScaling(cm.Data); err != nil {
		s.unusable = hold{reason: reasonRecordUnreadable, message: fmt.Sprintf("ConfigMap %s cannot be read: %v. It is kept, and no more replicas are moved: "+
			"correct the value, or go back to the version of Sluice that wrote it. If you delete it, throttles may stay and new brokers are not filled", record.key, err)}
	}
	return s.readOffer(ctx)
}

// observe reads what the next step depends on: who is registered, and whether new brokers take replicas. It
// also notes whether Sluice has access to the cluster.
func (s *scaling) observe(ctx context.Context) observed.Cluster {
	seen := observed.Cluster{
		At: s.opts.Clock.Now(), LogDirs: map[int32]observed.Value[[]observed.LogDir]{}, Configs: map[int32]observed.Value[observed.Config]{},
	}
	kafka, err := s.runner.connect(ctx, s.target())
	if err != nil {
		seen.Registration = observed.Unknown[observed.Registration](err)
		s.noteAccess(err)
		return seen
	}
	defer kafka.Close()
	seen.Registration = observed.From(kafka.DescribeCluster(ctx))
	registration, known := seen.Registration.Get()
	if !known {
		s.noteAccess(seen.Registration.Err())
		return seen
	}
	s.noteAccess(denial(ctx, kafka, registration))
	seen.Features = observed.From(kafka.Features(ctx))
	for _, id := range s.pools.Gained {
		if b, registered := registration.Broker(id); registered && !b.Fenced {
			seen.LogDirs[id], seen.Configs[id] = observed.From(kafka.Replicas(ctx, id)), observed.From(kafka.BrokerConfig(ctx, id))
		}
	}
	return seen
}

func (r *strimziScaler) pools(ctx context.Context, kafka *apiv1.Kafka) ([]*apiv1.KafkaNodePool, error) {
	var list apiv1.KafkaNodePoolList
	if err := r.gatherer.live.List(ctx, &list, client.InNamespace(kafka.Namespace), client.MatchingLabels{apiv1.LabelCluster: kafka.Name}); err != nil {
		return nil, fmt.Errorf("listing the KafkaNodePools of Kafka %s: %w", kafka.Name, err)
	}
	pools := make([]*apiv1.KafkaNodePool, len(list.Items))
	for i := range list.Items {
		pools[i] = &list.Items[i]
	}
	return pools, nil
}
