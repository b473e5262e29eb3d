package leaders

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/records"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/leadership"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// This file implements the annotation sluice.dev/keep-balanced. If the brokers' traffic stays uneven, Sluice changes
// partition leaders. If that cannot help, Sluice gives the user advice in l.record, the state in the leaders ConfigMap. If
// replicas have to be copied, the advice comes with an offer: a full rebalance that waits for the user's approval.

// AdviceLifetime is how long advice and its offer are kept after the imbalance was last seen. It is over a day, so that an
// imbalance that returns daily is reported only once.
const AdviceLifetime = 25 * time.Hour

// balance watches the traffic of the brokers, and acts on an imbalance that has lasted long enough. It begins to change
// leaders if that helps. Otherwise it tells the user what would help.
func (l *reconciliation) balance(ctx context.Context, snapshot *proposal.Snapshot) error {
	if why := cmp.Or(l.whyBalanceWaits(), l.record.CooldownMessage(l.env.Clock.Now(), l.minImbalanceDuration)); why != "" ||
		!l.kafka.KeepsBalanced() {
		l.postponeBalance(why)
		return nil
	}
	latestTraffic := l.measurements.Latest(l.cluster())
	missingACLsSuffix := describeMissingACLs(latestTraffic)
	status, imbalance := l.inMemory.imbalances.Add(snapshot, latestTraffic, l.minImbalanceDuration)
	if imbalance == nil {
		l.record.Balance = cmp.Or(status, l.inMemory.advice)
		l.record.Balance.Message += missingACLsSuffix
		return nil
	}
	diskLimit, err := l.policy.DiskLimit()
	if err != nil {
		return err
	}
	remedy, err := imbalance.Remedy(snapshot, l.measurements.LongTermMean(l.cluster()), diskLimit)
	if err != nil {
		return err
	}
	if remedy.Proposal == nil {
		l.advise(ctx, remedy)
		l.record.Balance.Message += missingACLsSuffix
		return nil
	}
	switch err := l.executions.Lock(l.cluster(), l.lockHolder(moves.AutoLeaderBalancing)); {
	case errors.Is(err, moves.ErrBusy):
		l.postponeBalance(err.Error())
		return nil
	case err != nil:
		return err
	}
	if err := l.withdrawOffer(ctx); err != nil { // new leaders would make the offered proposal out of date
		return err
	}
	l.record.ChangedAt = l.env.Clock.Now()
	l.inMemory.imbalances.Reset()
	l.beginChange(&leaderChange{
		kind: moves.AutoLeaderBalancing, plan: remedy.Proposal,
		messagePrefix: "Balancing leaders: " + remedy.OverloadDetails, successSuffix: missingACLsSuffix,
	})
	return nil
}

// postponeBalance records why balancing waits. It forgets the imbalance seen so far, so traffic has to be uneven for the
// whole minImbalanceDuration again afterward.
func (l *reconciliation) postponeBalance(why string) {
	l.inMemory.imbalances.Reset()
	l.record.Balance = leadership.Status{State: leadership.Waiting, Message: why}
}

// advise handles an imbalance that changing leaders cannot relieve. It puts the advice into the status, offers a full
// rebalance if replicas have to be copied, and records an Event unless the user has already been told.
func (l *reconciliation) advise(ctx context.Context, remedy leadership.Remedy) {
	inMemory := l.inMemory
	wasAlreadyOffered := false
	if remedy.State == leadership.NeedsCopying {
		wasAlreadyOffered = !l.record.OfferedAt.IsZero()
		if err := l.createOffer(ctx); err != nil {
			remedy.Message += ": " + driver.ShortErrorText(err)
		} else {
			remedy.Message += ": " + l.explainHowToGetProposal()
		}
	}
	l.record.Balance = remedy.Status
	inMemory.advice = remedy.Status
	if remedy.OverloadDetails == "" { // there is no overload that the user has to act on, so no Event is due
		return
	}
	inMemory.advisedAt = l.env.Clock.Now()
	if !wasAlreadyOffered && inMemory.reportedEvents.IsNew(driver.ReasonTrafficUneven, remedy.Message) {
		l.event(driver.ReasonTrafficUneven, remedy.OverloadDetails+"; "+remedy.Message)
	}
}

func offeredRebalanceName(kafka *apiv1.Kafka) string { return kafka.Name + "-uneven-traffic" }

// explainHowToGetProposal returns the part of the advice that tells the user where to find the offered proposal, or how to get one.
func (l *reconciliation) explainHowToGetProposal() string {
	switch isRunBySluice := l.policy.RebalanceOwner() == moves.SluiceRunsCluster; {
	case isRunBySluice && l.offeredRebalance == nil: // the user has deleted it
		return "create a KafkaRebalance to get a proposal"
	case isRunBySluice:
		return "read the proposal of KafkaRebalance " + offeredRebalanceName(l.kafka) + ", and approve or refresh it"
	case l.kafka.Annotations[apiv1.AnnotationRebalanceRequest] != "":
		return "remove the annotation " + apiv1.AnnotationRebalanceRequest + " to get a proposal"
	}
	// If Strimzi runs the cluster, one ConfigMap holds the proposals of both scalings and requested rebalances.
	return "read the proposal in ConfigMap " + records.StrimziStateConfigMap(l.kafka).Name + ", and approve it or request a new one"
}

// createOffer offers a full rebalance by creating a KafkaRebalance that waits for approval. For a cluster that Strimzi runs,
// it only writes the time of the offer to the leaders ConfigMap. The package strimzi reads that time, and makes a proposal as
// if a user had requested one.
func (l *reconciliation) createOffer(ctx context.Context) error {
	if l.policy.RebalanceOwner() != moves.SluiceRunsCluster || l.offeredRebalance != nil || !l.record.OfferedAt.IsZero() {
		l.record.OfferedAt = cmp.Or(l.record.OfferedAt, l.env.Clock.Now())
		return nil
	}
	r := &apiv1.KafkaRebalance{Spec: apiv1.KafkaRebalanceSpec{Mode: apiv1.ModeFull}, ObjectMeta: metav1.ObjectMeta{
		Namespace: l.kafka.Namespace, Name: offeredRebalanceName(l.kafka), OwnerReferences: []metav1.OwnerReference{records.OwnerReference(apiv1.KindKafka, l.kafka)},
		Labels: map[string]string{apiv1.LabelCluster: l.kafka.Name}, Annotations: map[string]string{apiv1.AnnotationTraffic: "true"},
	}}
	if err := l.env.Writer.Create(ctx, r, client.FieldOwner(apiv1.FieldManager)); err != nil {
		return fmt.Errorf("%s cannot be created: %w", kafkarebalance.LockHolder(r).Name, err)
	}
	l.offeredRebalance = r
	l.record.OfferedAt = l.env.Clock.Now()
	return nil
}

// expireAdvice withdraws the offer once the advice is too old, or sluice.dev/keep-balanced is turned off. An offer that may
// already be running is kept.
func (l *reconciliation) expireAdvice(ctx context.Context) error {
	inMemory := l.inMemory
	inMemory.advisedAt = cmp.Or(inMemory.advisedAt, l.env.Clock.Now())
	if l.offerMayBeRunning() ||
		l.kafka.KeepsBalanced() && l.env.Clock.Since(inMemory.advisedAt) < AdviceLifetime+l.minImbalanceDuration {
		return nil
	}
	return l.withdrawOffer(ctx)
}

// withdrawOffer deletes the offered KafkaRebalance and forgets the offer. It fails with a conflict if the KafkaRebalance has
// just been approved.
func (l *reconciliation) withdrawOffer(ctx context.Context) error {
	if r := l.offeredRebalance; r != nil && r.DeletionTimestamp == nil {
		if err := l.env.Writer.Delete(ctx, r, client.Preconditions{ResourceVersion: &r.ResourceVersion}); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("deleting %s: %w", kafkarebalance.LockHolder(r).Name, err)
		}
	}
	l.rebalances = slices.DeleteFunc(l.rebalances, func(r *apiv1.KafkaRebalance) bool { return r == l.offeredRebalance })
	l.offeredRebalance = nil
	l.record.OfferedAt = time.Time{}
	l.inMemory.reportedEvents.Forget(driver.ReasonTrafficUneven)
	return nil
}
