package strimzi

import (
	"context"
	"errors"
	"reflect"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/internal/lookup"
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

// reconciliation holds what one call of Reconcile has read about a Kafka that Strimzi runs.
type reconciliation struct {
	*Reconciler
	strimziscaling.Input
	kafka  *apiv1.Kafka
	policy moves.Policy
	// inMemory is kept between reconciliations, but is lost in a restart. Input.Stored is the state that survives a
	// restart, in a ConfigMap.
	inMemory *inMemoryState
	// annotations are the parsed annotations of the Kafka, and annotationProblems say which of them are invalid.
	annotations        kafkaannotations.Values
	annotationProblems []kafkaannotations.Problem
	// hasRecord is true if the ConfigMap in which this reconciler keeps its state exists. recordErr is set if that ConfigMap
	// belongs to somebody else or cannot be parsed. It must not be written then.
	hasRecord bool
	recordErr error
}

func (s *reconciliation) key() driver.Key { return client.ObjectKeyFromObject(s.kafka) }

// lockHolder returns the identity under which an operation of the given kind locks the cluster.
func (s *reconciliation) lockHolder(kind moves.Mover) moves.Holder {
	return moves.Holder{Mover: kind, Name: strimziscaling.HolderName(s.key())}
}

// cluster returns the cluster to connect to, always as one that Strimzi runs. That includes a Kafka that has just been handed
// over to Sluice, because the moves that this reconciler began there still have to be stopped.
func (s *reconciliation) cluster() driver.Cluster {
	c := driver.ClusterOf(s.kafka)
	c.RunByStrimzi = true
	return c
}

// isEnabled reports whether the Kafka asks Sluice to move its replicas, with the annotation sluice.dev/rebalance.
func (s *reconciliation) isEnabled() bool { return s.Blocker.Cause != moves.NotEnabled }

// gather reads a Kafka, its state ConfigMap and the related resources. It returns nil if there is nothing to move, to stop or
// to report.
func (r *Reconciler) gather(ctx context.Context, k driver.Key) (*reconciliation, error) {
	kafka, err := lookup.Get[apiv1.Kafka](ctx, r.env.Live, k)
	if kafka == nil && err == nil {
		r.env.Metrics.ForgetCluster(k.Namespace, k.Name) // this reconciler sees the deletion of every Kafka
	}
	if kafka == nil || kafka.DeletionTimestamp != nil {
		return nil, err
	}
	s := &reconciliation{Reconciler: r, kafka: kafka}
	s.KafkaName = k
	s.Blocker = moves.PolicyOf(kafka).Blocker(moves.Scaling)
	s.IsExecuting = r.executions.Of(strimziscaling.HolderName(k)) != nil
	s.Approval = kafka.Annotations[apiv1.AnnotationRebalanceApprove]
	s.annotations, s.annotationProblems = kafkaannotations.Parse(kafka.Annotations)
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
	// Compare the node pools with the stored list of known brokers, to find the brokers that are being added or removed.
	s.BrokerChanges = s.policy.StrimziScaling(s.Stored.KnownBrokers)
	if s.isEnabled() {
		s.Request = s.Stored.Request.Update(s.annotations.Request, s.BrokerChanges)
	}
	s.inMemory = r.inMemoryStates.Of(kafka)
	if s.inMemory.scalingRunner == nil {
		// A runner (moves.Run) plans, executes and verifies one operation. It also counts the failures, and times the retries.
		s.inMemory.scalingRunner = moves.NewRun(moves.Scaling, r.env.Clock)
		s.inMemory.requestRunner = moves.NewRun(moves.RequestedRebalance, r.env.Clock)
	}
	return s, nil
}

func (s *reconciliation) readRecord(ctx context.Context) error {
	data, exists, err := s.store.Read(ctx, s.stateConfigMap())
	if errors.Is(err, records.ErrNameTaken) {
		s.recordErr = err
		return nil
	}
	if !exists {
		return err
	}
	s.hasRecord = true
	s.Stored, s.recordErr = strimziscaling.ParseRecord(data)
	return s.readOfferedRebalance(ctx)
}

// readOfferedRebalance handles the full rebalance that the leader balancing reconciler offers to the user when the traffic of
// a Kafka with sluice.dev/keep-balanced is uneven. Unless the user has requested a rebalance with an annotation, the offer is
// treated as if it were such a request. The offer is stored in the leaders ConfigMap, because Sluice does not write to a Kafka
// that Strimzi runs.
func (s *reconciliation) readOfferedRebalance(ctx context.Context) error {
	if !s.isEnabled() || s.annotations.Request != "" || !s.kafka.KeepsBalanced() && s.Stored.Request.Text == "" {
		return nil
	}
	data, _, err := s.store.Read(ctx, records.LeadersConfigMap(s.kafka))
	if err != nil && !errors.Is(err, records.ErrNameTaken) {
		return err
	}
	leaders, _ := leadership.ParseRecord(data) // the leader balancing reconciler reports a parse error
	s.annotations.Request = leaders.OfferedRequest()
	s.annotations.Operation = placement.Operation{Mode: placement.Full}
	return nil
}

// fillInputFromKafka asks Kafka about the brokers, and fills in the fields of the Input that strimziscaling.Decide needs in the
// current state.
func (s *reconciliation) fillInputFromKafka(ctx context.Context) {
	inMemory := s.inMemory
	switch {
	case s.IsScaling():
		// A scale-up only starts once the leaving brokers are empty, so they count as drained while it runs. The exception is
		// a broker that began to leave after the scale-up was planned. Such a broker is still in running.EligibleBrokers, the brokers
		// that the plan uses.
		running := s.Stored.Operation
		s.BrokerChanges.Drained = running.Mode == apiv1.ModeAddBrokers && len(brokerids.Intersection(s.BrokerChanges.Leaving, running.EligibleBrokers)) == 0
		s.Next = inMemory.cachedStep
		if !reflect.DeepEqual(inMemory.cachedStepBrokerChanges, s.BrokerChanges) || s.env.Clock.Since(inMemory.cachedStepAt) >= pollInterval {
			s.Next = s.nextStep(ctx)
		}
	case s.CanStartOperation():
		removal := autorebalance.Operation{Mode: apiv1.ModeRemoveBrokers, Brokers: s.BrokerChanges.Leaving}
		// Checker returns a function that asks Kafka whether a goal is met. The goal here is that the leaving brokers are empty.
		s.BrokerChanges.Drained = len(removal.Brokers) > 0 && s.env.Checker(s.policy)(ctx, goalOf(removal)).Answer == goal.Met
		s.Next = s.nextStep(ctx)
		if inMemory.lastAccess.err != nil {
			s.CannotConnect = s.describeAccessFailure()
		}
		if inMemory.scalingRunner.RetryIn() > 0 && inMemory.failedOperation == s.Next.String() {
			s.RecentFailure = inMemory.failureMessage
		}
	}
}

// nextStep returns which brokers to empty, which new brokers to fill with replicas, or what to wait for. It calls Kafka only
// if there are such brokers, if no list of known brokers is stored yet, or if it is time to check that Sluice has access.
func (s *reconciliation) nextStep(ctx context.Context) autorebalance.Step {
	inMemory := s.inMemory
	inMemory.cachedStepBrokerChanges = s.BrokerChanges
	inMemory.cachedStepAt = s.env.Clock.Now()
	var cluster observed.Cluster
	if !s.BrokerChanges.Done() || s.Stored.KnownBrokers == nil || s.isAccessCheckDue() {
		cluster = s.observeCluster(ctx)
	}
	if registration, isKnown := cluster.Registration.Get(); isKnown && s.Stored.KnownBrokers == nil && !s.BrokerChanges.IsModeOff(apiv1.ModeAddBrokers) {
		// Sluice sees this cluster for the first time. One kubectl apply may have both added sluice.dev/rebalance and scaled a
		// pool up, so the brokers that have not registered with Kafka yet count as new.
		s.BrokerChanges.AwaitingReplicas = slices.DeleteFunc(slices.Clone(s.BrokerChanges.Staying), func(id int32) bool {
			_, isRegistered := registration.Broker(id)
			return isRegistered
		})
	}
	inMemory.cachedStep, inMemory.brokerWaits = s.BrokerChanges.Next(cluster, inMemory.brokerWaits)
	return inMemory.cachedStep
}

// observeCluster reads from Kafka what nextStep depends on: which brokers are registered, and whether the new brokers accept
// replicas. It also records whether Sluice has access to the cluster.
func (s *reconciliation) observeCluster(ctx context.Context) observed.Cluster {
	cluster := observed.Cluster{
		At: s.env.Clock.Now(), LogDirs: map[int32]observed.Value[[]observed.LogDir]{}, Configs: map[int32]observed.Value[observed.Config]{},
	}
	kafka, err := s.env.Connect(ctx, s.cluster())
	if err != nil {
		cluster.Registration = observed.Unknown[observed.Registration](err)
		s.recordAccess(err)
		return cluster
	}
	defer kafka.Close()
	cluster.Registration = observed.From(kafka.DescribeCluster(ctx))
	registration, known := cluster.Registration.Get()
	if !known {
		s.recordAccess(cluster.Registration.Err())
		return cluster
	}
	s.recordAccess(checkAuthorization(ctx, kafka, registration))
	cluster.Features = observed.From(kafka.Features(ctx))
	for _, id := range s.BrokerChanges.AwaitingReplicas {
		if b, registered := registration.Broker(id); registered && !b.Fenced {
			cluster.LogDirs[id] = observed.From(kafka.Replicas(ctx, id))
			cluster.Configs[id] = observed.From(kafka.BrokerConfig(ctx, id))
		}
	}
	return cluster
}
