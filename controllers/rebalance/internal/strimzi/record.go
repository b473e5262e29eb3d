package strimzi

import (
	"context"
	"errors"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/records"
	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/strimziscaling"
)

// stateConfigMap identifies the ConfigMap in which this reconciler keeps the state of a Kafka between reconciliations and
// restarts.
func (s *reconciliation) stateConfigMap() records.ConfigMapRef {
	return records.StrimziStateConfigMap(s.kafka)
}

func (s *reconciliation) writeRecord(ctx context.Context, next strimziscaling.Record, progress map[string]string) error {
	if next.State != s.Stored.State {
		next.Since = s.env.Clock.Now()
	}
	err := s.store.Write(ctx, s.stateConfigMap(), func(before map[string]string) map[string]string { return next.Data(before, progress) })
	s.inMemory.recordWrittenAt = s.env.Clock.Now()
	return err
}

// writeMessage updates the message and the progress in the state ConfigMap. It keeps the stored state and plan, because they
// are needed to continue or stop the reassignments in flight.
func (s *reconciliation) writeMessage(ctx context.Context, message string, progress map[string]string) error {
	next := s.Stored
	next.Message = message
	return s.writeRecord(ctx, next, progress)
}

// writeStateAndPrunePlans writes a state in which no replica is moved. It deletes the stored plans, except the proposal of a
// rebalance that the user has requested.
func (s *reconciliation) writeStateAndPrunePlans(ctx context.Context, state, message string) error {
	return s.writeStateWithReasonAndPrunePlans(ctx, state, "", message)
}

func (s *reconciliation) writeStateWithReasonAndPrunePlans(ctx context.Context, state, reason, message string) error {
	next := strimziscaling.Record{State: state, Reason: reason, Message: message, KnownBrokers: s.knownBrokers(),
		PlanLocation: s.Stored.PlanLocation, Request: s.Request}
	if !s.Request.HasPlan() {
		// Point past the stored plan, to the ConfigMaps that the next plan will use. prunePlans deletes all earlier ones.
		next.PlanLocation = next.PlanLocation.Next()
	}
	if err := s.writeRecord(ctx, next, nil); err != nil {
		return err
	}
	s.prunePlans(ctx, next.PlanLocation)
	return nil
}

// writeFailure reports, in the record and in an Event, a problem that keeps replicas from moving until a user acts.
func (s *reconciliation) writeFailure(ctx context.Context, message string) error {
	s.eventOnce(driver.ReasonRebalanceFailed, message)
	return s.writeStateWithReasonAndPrunePlans(ctx, strimziscaling.Waiting, autorebalance.ReasonFailed, message)
}

// writeStopped records that a plan has ended early. The next reconciliation decides what follows.
func (s *reconciliation) writeStopped(ctx context.Context, subject, why string) (time.Duration, error) {
	message := subject + ": stopped: " + why
	if err := s.writeStateAndPrunePlans(ctx, strimziscaling.Waiting, message); err != nil {
		return 0, err
	}
	s.event(driver.ReasonRebalanceStopped, message)
	return driver.ShortPause, nil
}

// knownBrokers returns the IDs of the brokers to store as known. Later, any broker that is not in this list counts as new,
// and is filled with replicas.
//
//   - Brokers that stay in the cluster are known, unless they still have to be filled.
//   - Brokers that are being removed are normally not known. An emptied broker must be filled again if its removal is
//     canceled, or if a new broker gets its ID.
//   - If the mode remove-brokers is off, brokers that are being removed stay known. Sluice has not emptied them, so it should
//     not fill them either if the removal is canceled.
func (s *reconciliation) knownBrokers() []int32 {
	if s.Stored.KnownBrokers == nil && (s.kafka.Status.ClusterID == "" || len(s.BrokerChanges.Staying)+len(s.BrokerChanges.Leaving) == 0) {
		return nil // no list yet: the pools of a new cluster get their node IDs one after the other
	}
	known := brokerids.Without(s.BrokerChanges.Staying, s.BrokerChanges.AwaitingReplicas)
	if s.BrokerChanges.IsModeOff(apiv1.ModeRemoveBrokers) {
		known = brokerids.Union(known, s.BrokerChanges.Leaving)
	}
	return append([]int32{}, known...)
}

// prunePlans deletes the plans before the current one. If that fails, the next call of writeStateAndPrunePlans tries again.
func (s *reconciliation) prunePlans(ctx context.Context, current kafkarebalance.PlanLocation) {
	if err := s.store.PrunePlans(ctx, s.stateConfigMap(), current); err != nil && !errors.Is(err, records.ErrNameTaken) {
		ctrl.LoggerFrom(ctx).Info("Failed to delete an earlier proposal", "error", err.Error())
	}
}
