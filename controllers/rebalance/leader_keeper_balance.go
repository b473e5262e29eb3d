package rebalance

import (
	"cmp"
	"context"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/leadership"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// adviceTime is how long advice and its offer outlast their imbalance. One that returns every day is reported once.
const adviceTime = 25 * time.Hour

// balance watches the traffic, and acts on an imbalance that has lasted.
func (l *leaders) balance(ctx context.Context, s *proposal.Snapshot) error {
	if why := cmp.Or(l.unsettled, l.kept.Pause(l.opts.Clock.Now(), l.opts.ImbalanceFor)); why != "" || !l.kafka.KeepsBalanced() {
		l.kept.Balance = leadership.Status{State: leadership.Waiting, Message: why}
		l.attempts.imbalances.Reset()
		return nil
	}
	status, lasting := l.attempts.imbalances.Add(s, l.opts.measurements.latest(l.target()), l.opts.ImbalanceFor)
	if lasting == nil {
		l.kept.Balance = cmp.Or(status, l.attempts.advice)
		return nil
	}
	remedy, err := l.remedy(ctx, s, lasting)
	if err != nil {
		return err
	}
	if remedy.Proposal == nil {
		l.advise(ctx, remedy)
		return nil
	}
	if err := l.withdraw(ctx); err != nil { // other leaders outdate the offer
		return err
	}
	l.kept.ChangedAt = l.opts.Clock.Now()
	l.attempts.imbalances.Reset()
	l.begin(remedy.Proposal, "Balancing leaders: "+remedy.Why)
	return nil
}

// remedy locks the cluster only if leaders will change.
func (l *leaders) remedy(ctx context.Context, s *proposal.Snapshot, lasting *leadership.Imbalance) (none leadership.Remedy, err error) {
	limit, err := moves.PolicyOf(l.kafka).DiskLimit()
	if err != nil {
		return none, err
	}
	hours := l.opts.measurements.mean(l.target())
	if remedy, err := lasting.Remedy(s, hours, limit); remedy.Proposal == nil {
		return remedy, err
	}
	if s, err = l.lock(ctx); err != nil {
		return none, err
	}
	return lasting.Remedy(s, hours, limit)
}

// advise says once what would help where leaders do not.
func (l *leaders) advise(ctx context.Context, r leadership.Remedy) {
	m, offered := l.attempts, false
	if r.State == leadership.NeedsCopying {
		offered = !l.kept.OfferedAt.IsZero()
		if err := l.createOffer(ctx); err != nil {
			r.Message += ": " + words.CutBytes(err.Error(), maxCause)
		} else {
			r.Message += ": " + l.whereOffered()
		}
	}
	l.kept.Balance, m.advice = r.Status, r.Status
	if r.Why == "" {
		return
	}
	if m.advisedAt = l.opts.Clock.Now(); !offered && m.reported.IsNew(reasonTrafficUneven, r.Message) {
		l.event(reasonTrafficUneven, r.Why+"; "+r.Message)
	}
}

func offerName(kafka *apiv1.Kafka) string { return kafka.Name + "-uneven-traffic" }

func (l *leaders) whereOffered() string {
	switch own := l.kafka.HandedOver(); {
	case own && l.offer == nil: // the user has deleted it
		return "create a KafkaRebalance to get a proposal"
	case own:
		return "read the proposal of KafkaRebalance " + offerName(l.kafka) + ", and approve or refresh it"
	case l.kafka.Annotations[apiv1.AnnotationRebalanceRequest] != "":
		return "remove the annotation " + apiv1.AnnotationRebalanceRequest + " to get a proposal"
	}
	return "read the proposal in ConfigMap " + recordOf(l.kafka).Name + ", and approve it or request a new one"
}

// createOffer only records the offer beside Strimzi: see readOffer.
func (l *leaders) createOffer(ctx context.Context) error {
	if !l.kafka.HandedOver() || l.offer != nil || !l.kept.OfferedAt.IsZero() {
		l.kept.OfferedAt = cmp.Or(l.kept.OfferedAt, l.opts.Clock.Now())
		return nil
	}
	r := &apiv1.KafkaRebalance{Spec: apiv1.KafkaRebalanceSpec{Mode: apiv1.ModeFull}, ObjectMeta: metav1.ObjectMeta{
		Namespace: l.kafka.Namespace, Name: offerName(l.kafka), OwnerReferences: []metav1.OwnerReference{recordOf(l.kafka).owner},
		Labels: map[string]string{apiv1.LabelCluster: l.kafka.Name}, Annotations: map[string]string{apiv1.AnnotationTraffic: "true"},
	}}
	if err := l.store.writer.Create(ctx, r, client.FieldOwner(apiv1.FieldManager)); err != nil {
		return fmt.Errorf("%s cannot be created: %w", holder(r), err)
	}
	l.offer, l.kept.OfferedAt = r, l.opts.Clock.Now()
	return nil
}

// readOffer makes the keeper's offer the request of a Kafka that has none of its own: Sluice does not write to a Kafka
// that Strimzi runs.
func (s *scaling) readOffer(ctx context.Context) error {
	if !s.enabled() || s.asked.Request != "" || !s.kafka.KeepsBalanced() && s.kept.Request.Text == "" {
		return nil
	}
	cm, err := s.store.get(ctx, leadersRecord(s.kafka).key)
	if cm != nil {
		kept, _ := leadership.ParseRecord(cm.Data) // the keeper reports that
		s.asked.Request, s.asked.Operation = kept.Request(), placement.Operation{Mode: placement.Full}
	}
	return err
}

func (l *leaders) expireAdvice(ctx context.Context) error {
	m := l.attempts
	m.advisedAt = cmp.Or(m.advisedAt, l.opts.Clock.Now())
	if l.accepted || l.kafka.KeepsBalanced() && l.opts.Clock.Since(m.advisedAt) < adviceTime+l.opts.ImbalanceFor {
		return nil
	}
	return l.withdraw(ctx)
}

// withdraw takes the offer back. It fails with a conflict if its KafkaRebalance has just been approved.
func (l *leaders) withdraw(ctx context.Context) error {
	if r := l.offer; r != nil && r.DeletionTimestamp == nil {
		if err := l.store.writer.Delete(ctx, r, client.Preconditions{ResourceVersion: &r.ResourceVersion}); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("deleting %s: %w", holder(r), err)
		}
	}
	l.offer, l.kept.OfferedAt = nil, time.Time{}
	l.attempts.reported.End(reasonTrafficUneven)
	return nil
}
