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

// adviceDelay is how long a new Kafka may be without an operator before an Event says what to do.
const adviceDelay = 2 * time.Minute

// adviseUnmanaged records one Event if no operator manages a Kafka. Another operator, such as Strimzi, is assumed to manage the
// Kafka if the Kafka has a status or StrimziPodSets.
func (r *reconciler) adviseUnmanaged(ctx context.Context, k key, kafka *apiv1.Kafka) (ctrl.Result, error) {
	if kafka == nil {
		r.unmanaged.End(k)
		return ctrl.Result{}, nil
	}
	if kafka.DeletionTimestamp != nil || kafka.TopicsHandedOver() || apiv1.Paused(kafka) || !reflect.ValueOf(kafka.Status).IsZero() {
		return ctrl.Result{}, nil
	}
	if wait := adviceDelay - r.opts.Clock.Since(kafka.CreationTimestamp.Time); wait > 0 {
		return ctrl.Result{RequeueAfter: wait}, nil
	}
	podSets, err := podsets.Of(ctx, r.live.Mapper, r.live.Live, k)
	if err != nil || len(podSets) > 0 {
		return ctrl.Result{}, err
	}
	if r.unmanaged.IsNew(k, string(kafka.UID)) {
		reasonNoOperator.record(r.recorder, kafka, nil, "No operator manages this Kafka. "+
			"For Strimzi to run it, check that its cluster operator is running and watches this namespace. For Sluice to run it, annotate it: %s",
			words.Kubectl("annotate", "kafka", []string{kafka.Name}, kafka.Namespace, apiv1.AnnotationSluiceManaged+"=true", "--overwrite"))
	}
	return ctrl.Result{}, nil
}
