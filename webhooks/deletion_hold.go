package webhooks

import (
	"context"
	"errors"
	"slices"
	"time"

	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/protection"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/topic"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
)

// This file holds the topics of a Kafka whose deletion was refused. Package deletionhold explains why.

// holdTopics starts a hold if a refused deletion was meant to remove a whole cluster, and returns a warning if that fails.
func (h *handler) holdTopics(ctx context.Context, req admission.Request, refused validation.Object) (warnings []string) {
	v := h.validator
	if v.holds == nil || ptr.Deref(req.DryRun, false) {
		return nil
	}
	kafka := v.clusterBeingRemoved(ctx, refused)
	if kafka == nil {
		return nil
	}
	if err := v.holds.Record(ctx, kafka.UID, time.Now()); err != nil {
		log.FromContext(ctx).Error(err, "Failed to record the refused deletion of a Kafka", "kafka", kafka.Namespace+"/"+kafka.Name)
		return []string{h.resourceForWarnings(req, refused.GetName()).Warning("metadata.name",
			"the cluster's topics may still be deleted by the same command, because Sluice could not record this refusal: "+err.Error())}
	}
	return nil
}

// clusterBeingRemoved returns the Kafka that the deletion of an object is meant to remove, or nil.
func (v validator) clusterBeingRemoved(ctx context.Context, object validation.Object) *apiv1.Kafka {
	switch o := object.(type) {
	case *apiv1.Kafka:
		// The webhook does not authenticate its callers, so a Kafka that is known not to exist does not count.
		if stored, err := get[apiv1.Kafka](ctx, v.apiServer, o.Namespace, o.Name); err != nil || stored != nil && stored.UID == o.UID {
			return o
		}
	case *apiv1.KafkaNodePool:
		// Many files list the pools first. A pool of brokers may be deleted on its own, but a cluster needs its controllers.
		if kafka, _ := v.source.Kafka(ctx, o.Namespace, o.Labels[apiv1.LabelCluster]); protection.Protected(kafka) && nodepool.HasControllers(o) {
			return kafka
		}
	}
	return nil
}

// errHoldUnknown marks an error after which the topics of a protected Kafka may be held.
var errHoldUnknown = errors.New("the Kafka is protected, and it is unknown whether its deletion has just been refused")

// holdOn returns the hold on the deletion of a KafkaTopic, or nil. A hold ends early once the Kafka could be deleted, as after
// its protection was lifted.
func (v validator) holdOn(ctx context.Context, t *apiv1.KafkaTopic) (*rule.DeletionHold, error) {
	if v.holds == nil || !topic.MayBeHeld(t) {
		return nil, nil
	}
	var all apiv1.KafkaList
	if err := list(ctx, v.cache, &all); err != nil {
		return nil, err
	}
	kafkas := v.externalClusters.KafkasOf(t, all.Items)
	if len(kafkas) == 0 {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, 2*apiServerReadTimeout)
	defer cancel()
	holds, err := v.holds.Read(ctx)
	if err != nil && slices.ContainsFunc(kafkas, protection.Protected) {
		return nil, errors.Join(errHoldUnknown, err)
	}
	for _, kafka := range kafkas {
		if until := holds.Until(kafka.UID); time.Now().Before(until) && v.mayRefuseDeletionOf(ctx, kafka) {
			return &rule.DeletionHold{Kafka: kafka, Until: until}, nil
		}
	}
	return nil, nil
}

// mayRefuseDeletionOf reports whether the deletion of a Kafka would be refused now, or whether that is unknown. It reads the
// Kafka from the API server, so that lifting the protection takes effect at once.
func (v validator) mayRefuseDeletionOf(ctx context.Context, cached *apiv1.Kafka) bool {
	kafka, err := get[apiv1.Kafka](ctx, v.apiServer, cached.Namespace, cached.Name)
	if kafka == nil || protection.Protected(kafka) {
		return err != nil || kafka != nil
	}
	related, err := v.relatedToKafka(ctx, kafka)
	return err != nil || len(validation.ValidateDeletion(kafka, related).Refusals) > 0
}
