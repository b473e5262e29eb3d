package rebalance

import (
	"cmp"
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/conditions"
	"github.com/sluice-kafka/sluice/internal/kube/podsets"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkaannotations"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/leadership"
)

// leaders is a Kafka with what Kubernetes says about changing its leaders.
type leaders struct {
	*leaderKeeper
	kafka    *apiv1.Kafka
	runner   *runner
	attempts *leaderAttempts
	// kept is the state in the ConfigMap. With unusable, that must not be written.
	kept     leadership.Record
	unusable hold
	// demoted are the brokers in the annotation.
	demoted, cordons map[int32]bool
	// ignored is why no leader changes until the user corrects something, and held why none does for now. With unsettled,
	// only the balance waits.
	ignored, held, unsettled string
	// offer is the KafkaRebalance that the keeper has created, if any. accepted reports that the offer was approved, and has not ended.
	offer    *apiv1.KafkaRebalance
	accepted bool
}

func (l *leaders) key() key       { return client.ObjectKeyFromObject(l.kafka) }
func (l *leaders) target() target { return target{name: l.key(), id: l.kafka.Status.ClusterID} }

// demotes reports whether brokers have to be demoted or promoted.
func (l *leaders) demotes() bool {
	return l.kafka.Annotations[apiv1.AnnotationDemote] != "" || len(l.kept.Demoted) > 0
}

func leadersRecord(kafka *apiv1.Kafka) record {
	r := recordOf(kafka)
	r.Name = kafka.Name + "-sluice-leaders"
	return r
}

// gather returns nil where there is nothing to do.
func (r *leaderKeeper) gather(ctx context.Context, k key) (*leaders, error) {
	kafka, err := get[apiv1.Kafka](ctx, r.gatherer.live, k)
	if kafka == nil || kafka.DeletionTimestamp != nil {
		return nil, err
	}
	l := &leaders{leaderKeeper: r, kafka: kafka, runner: r.strimzi, attempts: r.allAttempts.Of(kafka)}
	if kafka.HandedOver() {
		l.runner = r.own
	}
	recorded, err := l.readRecord(ctx)
	if err != nil || !recorded && !l.demotes() && !kafka.KeepsBalanced() {
		return nil, err
	}
	return l, nil
}

func (l *leaders) readRecord(ctx context.Context) (recorded bool, err error) {
	record := leadersRecord(l.kafka)
	cm, err := l.store.get(ctx, record.key)
	if cm == nil {
		return false, err
	}
	if recorded = record.owns(cm); !recorded {
		l.unusable = hold{reason: reasonRebalanceIgnored, message: fmt.Sprintf("no leader is changed, because ConfigMap %s %v", record.key, errNameTaken)}
	} else if l.kept, err = leadership.ParseRecord(cm.Data); err != nil {
		l.unusable = hold{reason: reasonRecordUnreadable, message: fmt.Sprintf("ConfigMap %s cannot be read: %v. It is kept, and no leader is changed: "+
			"correct the value, or go back to the version of Sluice that wrote it", record.key, err)}
	}
	return recorded, nil
}

// readHolds finds out what keeps leaders from changing.
func (l *leaders) readHolds(ctx context.Context) error {
	sets, err := podsets.Of(ctx, l.gatherer.mapper, l.gatherer.live, l.key())
	if err != nil {
		return err
	}
	l.readAnnotations()
	if why := notInCharge(l.kafka, len(sets) > 0); why != "" {
		l.ignored = "no leader is changed, because " + why
	}
	var list apiv1.KafkaNodePoolList
	if err := l.gatherer.cached.List(ctx, &list, client.InNamespace(l.kafka.Namespace), client.MatchingLabels{apiv1.LabelCluster: l.kafka.Name}); err != nil {
		return fmt.Errorf("listing the KafkaNodePools of Kafka %s: %w", l.kafka.Name, err)
	}
	var pools []*apiv1.KafkaNodePool
	for i := range list.Items {
		pools = append(pools, &list.Items[i])
	}
	if status := l.kafka.Status; !conditions.Ready(status.Conditions) || status.ObservedGeneration < l.kafka.Generation {
		l.unsettled = "the Kafka is not ready, or a change of it is being rolled out"
	}
	if l.kafka.HandedOver() {
		l.readPools(pools, nil)
		return l.readRebalances(ctx)
	}
	return l.readScaling(ctx, pools)
}

func notInCharge(kafka *apiv1.Kafka, hasPodSets bool) string {
	switch own := kafka.HandedOver(); {
	case kafka.Annotations[apiv1.AnnotationCruiseControlURL] != "", !own && kafka.Spec.CruiseControl != nil:
		return "Cruise Control balances this cluster, and would change it back"
	case own && hasPodSets:
		return fmt.Sprintf("Strimzi runs this Kafka: replace the annotation %s with %s", apiv1.AnnotationSluiceManaged, apiv1.AnnotationSluiceRebalance)
	case !own && kafka.Annotations[apiv1.AnnotationSluiceRebalance] != "true":
		return fmt.Sprintf(`the Kafka lacks the annotation %s: "true"`, apiv1.AnnotationSluiceRebalance)
	}
	return ""
}

func (l *leaders) readAnnotations() {
	const pause = apiv1.AnnotationPauseRebalance
	asked, problems := kafkaannotations.Parse(map[string]string{pause: l.kafka.Annotations[pause]})
	var err error
	switch l.demoted, err = kafkaannotations.Demoted(l.kafka); {
	case err != nil: // taking it for an empty list would promote the brokers
		l.ignored = err.Error() + "; no leader is changed until it is corrected"
	case len(problems) > 0:
		l.ignored = problems[0].String() + "; no leader is changed until then"
	case asked.Paused:
		l.held = "no leader is changed until you remove the annotation " + pause
	case apiv1.Paused(l.kafka):
		l.held = "no leader is changed until you remove the annotation " + apiv1.AnnotationPauseReconciliation
	case l.kafka.Status.ClusterID == "":
		l.held = "the cluster has not started: the Kafka has no status.clusterId yet"
	}
}

func (l *leaders) readPools(pools []*apiv1.KafkaNodePool, known []int32) {
	scaling := autorebalance.ScalingOf(pools, known)
	if !scaling.Settled() || len(scaling.Unconfirmed) > 0 {
		l.unsettled = "brokers are being added, changed or removed"
	}
}

// readRebalances is for a cluster that Sluice runs. A run goes first even if this process has not continued it yet.
func (l *leaders) readRebalances(ctx context.Context) (err error) {
	var list apiv1.KafkaRebalanceList
	if err := l.gatherer.cached.List(ctx, &list, client.InNamespace(l.kafka.Namespace)); err != nil {
		return fmt.Errorf("listing the KafkaRebalances of Kafka %s: %w", l.kafka.Name, err)
	}
	var moving, waiting string // the cache has no order, so the last by name is taken
	for i := range list.Items {
		r := &list.Items[i]
		if kafkarebalance.KafkaOf(r) != l.kafka.Name || r.IsTemplate() {
			continue
		}
		verb := kafkarebalance.Decide(kafkarebalance.Input{Rebalance: r}).Verb
		moves := verb == kafkarebalance.Move || verb == kafkarebalance.Halt
		if moves {
			moving = max(moving, holder(r)+" is moving replicas")
		}
		if r.Name == offerName(l.kafka) && metav1.IsControlledBy(r, l.kafka) {
			l.offer, l.accepted = r, moves
		} else if awaitsApproval(r.State()) {
			waiting = max(waiting, "other leaders would outdate the proposal of "+holder(r)+": approve or delete it")
		}
	}
	l.held, l.unsettled = cmp.Or(l.held, moving), cmp.Or(l.unsettled, waiting)
	l.cordons, err = l.gatherer.cordons(ctx, l.kafka)
	return err
}

func awaitsApproval(state apiv1.RebalanceState) bool {
	return state == apiv1.RebalancePendingProposal || state == apiv1.RebalanceProposalReady
}

// readScaling is for a cluster that Strimzi runs.
func (l *leaders) readScaling(ctx context.Context, pools []*apiv1.KafkaNodePool) error {
	var kept kafkarebalance.Scaling
	cm, err := l.store.get(ctx, recordOf(l.kafka).key)
	if cm != nil {
		kept, err = kafkarebalance.ParseScaling(cm.Data)
	}
	if err != nil {
		return fmt.Errorf("ConfigMap %s does not say whether replicas are being moved: %w", recordOf(l.kafka).key, err)
	}
	l.readPools(pools, kept.Known)
	l.cordons = closedByStrimzi(l.kafka, pools)
	approved := kept.Request.Starts(kept.Plan, l.kafka.Annotations[apiv1.AnnotationRebalanceApprove])
	if approved || kept.Running() {
		l.held = cmp.Or(l.held, scalingHolder(l.key())+" is moving replicas")
	}
	if kept.Request.Text == l.kept.Request() {
		l.accepted = approved
	} else if awaitsApproval(kept.Request.State) && l.kafka.Annotations[apiv1.AnnotationRebalanceRequest] != "" {
		l.unsettled = cmp.Or(l.unsettled, "other leaders would outdate the requested proposal: approve it, or remove the annotation "+apiv1.AnnotationRebalanceRequest)
	}
	return nil
}
