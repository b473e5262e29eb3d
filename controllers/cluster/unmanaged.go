package cluster

import (
	"context"
	"reflect"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kube/podsets"
	"github.com/sluice-kafka/sluice/internal/words"
)

// noOperatorEventDelay is how old a Kafka must be before an Event says that no operator manages it. Another operator has this
// long to pick the Kafka up.
const noOperatorEventDelay = 2 * time.Minute

// reportIfNoOperator records one Event if no operator manages a Kafka. Another operator, such as Strimzi, is assumed to manage
// the Kafka if the Kafka has a status or StrimziPodSets.
func (r *reconciler) reportIfNoOperator(ctx context.Context, k clusterKey, kafka *apiv1.Kafka) (ctrl.Result, error) {
	if kafka == nil {
		r.reportedUnmanagedKafkas.Forget(k) // forget that an Event was recorded for the deleted Kafka
		return ctrl.Result{}, nil
	}
	// TopicsHandedOver is true if the Kafka's annotations ask Sluice to manage its topics.
	if kafka.DeletionTimestamp != nil || kafka.TopicsHandedOver() || apiv1.Paused(kafka) || !reflect.ValueOf(kafka.Status).IsZero() {
		return ctrl.Result{}, nil
	}
	if wait := noOperatorEventDelay - r.opts.Clock.Since(kafka.CreationTimestamp.Time); wait > 0 {
		return ctrl.Result{RequeueAfter: wait}, nil
	}
	apiServer := r.live.Live
	podSets, err := podsets.Of(ctx, r.live.Mapper, apiServer, k)
	if err != nil || len(podSets) > 0 {
		return ctrl.Result{}, err
	}
	if r.reportedUnmanagedKafkas.IsNew(k, string(kafka.UID)) {
		reasonNoOperator.record(r.recorder, kafka, nil, "No operator manages this Kafka. "+
			"For Strimzi to run it, check that its cluster operator is running and watches this namespace. For Sluice to run it, annotate it: %s",
			words.Kubectl("annotate", "kafka", []string{kafka.Name}, kafka.Namespace, apiv1.AnnotationSluiceManaged+"=true", "--overwrite"))
	}
	return ctrl.Result{}, nil
}
