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

// AdviceLifetime is how long advice about uneven traffic is kept after the imbalance was last seen. The same goes for the
// offer, a full rebalance that Sluice proposes for the user to approve. It is over a day, so that a daily imbalance is
// reported once.
const AdviceLifetime = 25 * time.Hour

// balance watches the traffic of the brokers, and acts on an imbalance that has lasted long enough. It begins to change
// leaders if that helps. Otherwise it tells the user what would help.
func (l *reconciliation) balance(ctx context.Context, s *proposal.Snapshot) error {
	if why := cmp.Or(l.whyBalanceWaits(), l.record.Pause(l.env.Clock.Now(), l.imbalanceFor)); why != "" || !l.kafka.KeepsBalanced() {
		l.postponeBalance(why)
		return nil
	}
	latest := l.measurements.Latest(l.cluster())
	hidden := describeHiddenTraffic(latest)
	status, imbalance := l.attempts.imbalances.Add(s, latest, l.imbalanceFor)
	if imbalance == nil {
		l.record.Balance = cmp.Or(status, l.attempts.advice)
		l.record.Balance.Message += hidden
		return nil
	}
	diskLimit, err := l.policy.DiskLimit()
	if err != nil {
		return err
	}
	remedy, err := imbalance.Remedy(s, l.measurements.Mean(l.cluster()), diskLimit)
	if err != nil {
		return err
	}
	if remedy.Proposal == nil {
		l.advise(ctx, remedy)
		l.record.Balance.Message += hidden
		return nil
	}
	switch err := l.executions.Lock(l.cluster(), l.holder(moves.KeepBalanced)); {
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
	l.attempts.imbalances.Reset()
	l.begin(&change{mover: moves.KeepBalanced, plan: remedy.Proposal, title: "Balancing leaders: " + remedy.Why, caveat: hidden})
	return nil
}

// postponeBalance records why balancing waits. It forgets the imbalance seen so far, which has to last its full time again
// afterwards.
func (l *reconciliation) postponeBalance(why string) {
	l.attempts.imbalances.Reset()
	l.record.Balance = leadership.Status{State: leadership.Waiting, Message: why}
}

// advise handles an imbalance that changing leaders cannot relieve. It puts the advice into the status, offers a full
// rebalance if replicas have to be copied, and records an Event unless the user has already been told.
func (l *reconciliation) advise(ctx context.Context, r leadership.Remedy) {
	a := l.attempts
	offered := false
	if r.State == leadership.NeedsCopying {
		offered = !l.record.OfferedAt.IsZero()
		if err := l.createOffer(ctx); err != nil {
			r.Message += ": " + driver.Cause(err)
		} else {
			r.Message += ": " + l.whereOffered()
		}
	}
	l.record.Balance = r.Status
	a.advice = r.Status
	if r.Why == "" {
		return
	}
	a.advisedAt = l.env.Clock.Now()
	if !offered && a.reported.IsNew(driver.ReasonTrafficUneven, r.Message) {
		l.event(driver.ReasonTrafficUneven, r.Why+"; "+r.Message)
	}
}

func offerName(kafka *apiv1.Kafka) string { return kafka.Name + "-uneven-traffic" }

// whereOffered returns the part of the advice that tells the user where to find the offered proposal, or how to get one.
func (l *reconciliation) whereOffered() string {
	switch own := l.policy.Owner() == moves.SluiceAlone; {
	case own && l.offer == nil: // the user has deleted it
		return "create a KafkaRebalance to get a proposal"
	case own:
		return "read the proposal of KafkaRebalance " + offerName(l.kafka) + ", and approve or refresh it"
	case l.kafka.Annotations[apiv1.AnnotationRebalanceRequest] != "":
		return "remove the annotation " + apiv1.AnnotationRebalanceRequest + " to get a proposal"
	}
	return "read the proposal in ConfigMap " + records.OfScaling(l.kafka).Name + ", and approve it or request a new one"
}

// createOffer offers a full rebalance by creating a KafkaRebalance that waits for approval. For a cluster that Strimzi runs,
// it only notes the time of the offer in the leaders ConfigMap. The package strimzi treats that note like a user's request
// for a proposal.
func (l *reconciliation) createOffer(ctx context.Context) error {
	if l.policy.Owner() != moves.SluiceAlone || l.offer != nil || !l.record.OfferedAt.IsZero() {
		l.record.OfferedAt = cmp.Or(l.record.OfferedAt, l.env.Clock.Now())
		return nil
	}
	r := &apiv1.KafkaRebalance{Spec: apiv1.KafkaRebalanceSpec{Mode: apiv1.ModeFull}, ObjectMeta: metav1.ObjectMeta{
		Namespace: l.kafka.Namespace, Name: offerName(l.kafka), OwnerReferences: []metav1.OwnerReference{records.OwnerReference(apiv1.KindKafka, l.kafka)},
		Labels: map[string]string{apiv1.LabelCluster: l.kafka.Name}, Annotations: map[string]string{apiv1.AnnotationTraffic: "true"},
	}}
	if err := l.env.Writer.Create(ctx, r, client.FieldOwner(apiv1.FieldManager)); err != nil {
		return fmt.Errorf("%s cannot be created: %w", kafkarebalance.Holder(r).Name, err)
	}
	l.offer = r
	l.record.OfferedAt = l.env.Clock.Now()
	return nil
}

// expireAdvice withdraws the offer once the advice is too old, or sluice.dev/keep-balanced is turned off. It leaves an offer
// alone that may be running.
func (l *reconciliation) expireAdvice(ctx context.Context) error {
	a := l.attempts
	a.advisedAt = cmp.Or(a.advisedAt, l.env.Clock.Now())
	if l.offerMayBeRunning() || l.kafka.KeepsBalanced() && l.env.Clock.Since(a.advisedAt) < AdviceLifetime+l.imbalanceFor {
		return nil
	}
	return l.withdrawOffer(ctx)
}

// withdrawOffer deletes the offered KafkaRebalance and forgets the offer. It fails with a conflict if the KafkaRebalance has
// just been approved.
func (l *reconciliation) withdrawOffer(ctx context.Context) error {
	if r := l.offer; r != nil && r.DeletionTimestamp == nil {
		if err := l.env.Writer.Delete(ctx, r, client.Preconditions{ResourceVersion: &r.ResourceVersion}); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("deleting %s: %w", kafkarebalance.Holder(r).Name, err)
		}
	}
	l.rebalances = slices.DeleteFunc(l.rebalances, func(r *apiv1.KafkaRebalance) bool { return r == l.offer })
	l.offer = nil
	l.record.OfferedAt = time.Time{}
	l.attempts.reported.End(driver.ReasonTrafficUneven)
	return nil
}
