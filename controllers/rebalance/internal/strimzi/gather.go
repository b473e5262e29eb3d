package strimzi

import (
	"context"
	"errors"
	"reflect"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/records"
	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkaannotations"
	"github.com/sluice-kafka/sluice/internal/rebalance/leadership"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/strimziscaling"
)

// reconciliation is what the steps for one Kafka share.
type reconciliation struct {
	*Reconciler
	strimziscaling.Input
	kafka    *apiv1.Kafka
	policy   moves.Policy
	attempts *attempts
	// annotations are those of the Kafka, and problems say which of them are invalid.
	annotations kafkaannotations.Values
	problems    []kafkaannotations.Problem
	// hasRecord is true if the ConfigMap in which this reconciler keeps its state exists. recordErr is set if that ConfigMap
	// belongs to somebody else or cannot be parsed. It must not be written then.
	hasRecord bool
	recordErr error
}

func (s *reconciliation) key() driver.Key { return client.ObjectKeyFromObject(s.kafka) }

func (s *reconciliation) holder(m moves.Mover) moves.Holder {
	return moves.Holder{Mover: m, Name: strimziscaling.HolderName(s.key())}
}

// cluster returns the cluster to connect to, always as one that Strimzi runs. That includes a Kafka that has just been handed
// over to Sluice, because the moves that this reconciler began there still have to be stopped.
func (s *reconciliation) cluster() driver.Cluster {
	c := driver.ClusterOf(s.kafka)
	c.RunByStrimzi = true
	return c
}

func (s *reconciliation) isEnabled() bool { return s.Blocker.Cause != moves.NotEnabled }

// gather reads Kubernetes. It returns nil where there is nothing to move, to stop or to report.
func (r *Reconciler) gather(ctx context.Context, k driver.Key) (*reconciliation, error) {
	kafka, err := driver.Get[apiv1.Kafka](ctx, r.env.Live, k)
	if kafka == nil && err == nil {
		r.env.Metrics.ForgetCluster(k.Namespace, k.Name) // this reconciler sees the deletion of every Kafka
	}
	if kafka == nil || kafka.DeletionTimestamp != nil {
		return nil, err
	}
	s := &reconciliation{Reconciler: r, kafka: kafka}
	s.Blocker = moves.PolicyOf(kafka).Blocker(moves.Scaling)
	s.IsExecuting = r.executions.Of(strimziscaling.HolderName(k)) != nil
	s.Approval = kafka.Annotations[apiv1.AnnotationRebalanceApprove]
	s.annotations, s.problems = kafkaannotations.Parse(kafka.Annotations)
	if err := s.readRecord(ctx); err != nil {
		return nil, err
	}
	if !s.isEnabled() && !s.hasRecord && !s.IsExecuting && s.annotations.Request == "" {
		return nil, nil
	}
	if s.policy, err = r.env.ReadPolicy(ctx, kafka); err != nil {
		return nil, err
	}
	s.Blocker = s.policy.Blocker(moves.Scaling)
	s.Pools = s.policy.StrimziScaling(s.Stored.Known)
	if s.isEnabled() {
		s.Request = s.Stored.Request.Update(s.annotations.Request, s.Pools)
	}
	s.attempts = r.allAttempts.Of(kafka)
	if s.attempts.scalingRun == nil {
		s.attempts.scalingRun = moves.NewRun(moves.Scaling, r.env.Clock)
		s.attempts.requestRun = moves.NewRun(moves.Request, r.env.Clock)
	}
	return s, nil
}

func (s *reconciliation) readRecord(ctx context.Context) error {
	data, exists, err := s.store.Read(ctx, s.record())
	if errors.Is(err, records.ErrNameTaken) {
		s.recordErr = err
		return nil
	}
	if !exists {
		return err
	}
	s.hasRecord = true
	s.Stored, s.recordErr = strimziscaling.ParseRecord(data)
	return s.readOffer(ctx)
}

// readOffer handles the full rebalance that the package leaders offers when the traffic of a Kafka with
// sluice.dev/keep-balanced is uneven. Unless the user has requested a rebalance with an annotation, the offer is treated as
// if it were such a request. The offer is stored in the leaders ConfigMap, because Sluice does not write to a Kafka that
// Strimzi runs.
func (s *reconciliation) readOffer(ctx context.Context) error {
	if !s.isEnabled() || s.annotations.Request != "" || !s.kafka.KeepsBalanced() && s.Stored.Request.Text == "" {
		return nil
	}
	data, _, err := s.store.Read(ctx, records.OfLeaders(s.kafka))
	if err != nil && !errors.Is(err, records.ErrNameTaken) {
		return err
	}
	leaders, _ := leadership.ParseRecord(data) // the package leaders reports a parse error
	s.annotations.Request = leaders.Request()
	s.annotations.Operation = placement.Operation{Mode: placement.Full}
	return nil
}

// observeBrokers asks Kafka about the brokers, and fills in the fields of the Input that strimziscaling.Decide needs in the
// current state.
func (s *reconciliation) observeBrokers(ctx context.Context) {
	a := s.attempts
	switch {
	case s.IsScaling():
		// New brokers are only filled after the leaving brokers are empty. So while a scale-up runs, the leaving brokers
		// count as drained, unless one of them was still meant to stay (is in Among) when the scale-up was planned.
		running := s.Stored.Operation
		s.Pools.Drained = running.Mode == apiv1.ModeAddBrokers && len(brokerids.Both(s.Pools.Leaving, running.Among)) == 0
		s.Next = a.next
		if !reflect.DeepEqual(a.nextPools, s.Pools) || s.env.Clock.Since(a.nextAt) >= interval {
			s.Next = s.nextStep(ctx)
		}
	case s.IsFree():
		removal := autorebalance.Operation{Mode: apiv1.ModeRemoveBrokers, Brokers: s.Pools.Leaving}
		s.Pools.Drained = len(removal.Brokers) > 0 && s.env.Checker(s.policy)(ctx, goalOf(removal)).Answer == goal.Met
		s.Next = s.nextStep(ctx)
		if a.access.err != nil {
			s.CannotConnect = s.noAccessMessage()
		}
		if a.scalingRun.RetryIn() > 0 && a.failedOperation == s.Next.String() {
			s.RecentFailure = a.failure
		}
	}
}

// nextStep returns which brokers to empty or to fill next, or what to wait for. Kafka is only asked if there are brokers to
// empty or to fill, or to check the access.
func (s *reconciliation) nextStep(ctx context.Context) autorebalance.Step {
	a := s.attempts
	a.nextPools = s.Pools
	a.nextAt = s.env.Clock.Now()
	var seen observed.Cluster
	if !s.Pools.Done() || s.Stored.Known == nil || s.accessCheckIsDue() {
		seen = s.observe(ctx)
	}
	if registration, isKnown := seen.Registration.Get(); isKnown && s.Stored.Known == nil && !s.Pools.IsOff(apiv1.ModeAddBrokers) {
		// The annotation may have come in one apply with more replicas.
		s.Pools.Gained = slices.DeleteFunc(slices.Clone(s.Pools.Staying), func(id int32) bool {
			_, isRegistered := registration.Broker(id)
			return isRegistered
		})
	}
	a.next, a.brokerWaits = s.Pools.Next(seen, a.brokerWaits)
	return a.next
}

// observe reads what the next step depends on: who is registered, and whether new brokers take replicas. It
// also notes whether Sluice has access to the cluster.
func (s *reconciliation) observe(ctx context.Context) observed.Cluster {
	seen := observed.Cluster{
		At: s.env.Clock.Now(), LogDirs: map[int32]observed.Value[[]observed.LogDir]{}, Configs: map[int32]observed.Value[observed.Config]{},
	}
	kafka, err := s.env.Connect(ctx, s.cluster())
	if err != nil {
		seen.Registration = observed.Unknown[observed.Registration](err)
		s.recordAccess(err)
		return seen
	}
	defer kafka.Close()
	seen.Registration = observed.From(kafka.DescribeCluster(ctx))
	registration, known := seen.Registration.Get()
	if !known {
		s.recordAccess(seen.Registration.Err())
		return seen
	}
	s.recordAccess(checkAuthorization(ctx, kafka, registration))
	seen.Features = observed.From(kafka.Features(ctx))
	for _, id := range s.Pools.Gained {
		if b, registered := registration.Broker(id); registered && !b.Fenced {
			seen.LogDirs[id] = observed.From(kafka.Replicas(ctx, id))
			seen.Configs[id] = observed.From(kafka.BrokerConfig(ctx, id))
		}
	}
	return seen
}
