package cluster

import (
	"context"
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/kube/podsets"
)

// leaveToStrimzi reports that Strimzi runs a cluster, and does nothing else.
func (r *reconciler) leaveToStrimzi(ctx context.Context, s *plan.State) (ctrl.Result, error) {
	k := client.ObjectKeyFromObject(s.Kafka)
	message := fmt.Sprintf("Strimzi runs this cluster from the StrimziPodSets %s: remove the annotation %s from this Kafka, or stop Strimzi from managing it and delete them",
		strings.Join(s.PodSets, ", "), apiv1.AnnotationSluiceManaged)
	c := r.begin(k, s)
	c.eventOnce(reasonStrimziPodSetExists, message)
	err := c.writeCondition(ctx, plan.Condition(apiv1.ConditionWarning, plan.ReasonStrimziPodSetExists, message))
	return ctrl.Result{RequeueAfter: r.opts.ResyncInterval}, err
}

// strimziDelay is how long a new cluster waits in case Strimzi creates it.
const strimziDelay = time.Minute

// awaitStrimzi returns how much longer a new cluster waits. Strimzi ignores the annotation that has
// Sluice manage a Kafka, and may create the same cluster if it is installed. Its StrimziPodSets show
// when it has started to. The time counts from when the cluster can be created, as it does for
// Strimzi.
func (r *reconciliation) awaitStrimzi() (time.Duration, error) {
	if r.state.Kafka.Status.ClusterID != "" || len(r.state.Pods) > 0 || len(r.plan.Problems) > 0 {
		r.history.awaitsStrimziSince = time.Time{}
		return 0, nil
	}
	served, err := podsets.Served(r.live.Mapper)
	if err != nil || !served {
		return 0, err
	}
	if r.history.awaitsStrimziSince.IsZero() {
		r.history.awaitsStrimziSince = r.opts.Clock.Now()
	}
	return strimziDelay - r.opts.Clock.Since(r.history.awaitsStrimziSince), nil
}

func (r *reconciliation) reportStrimzi(ctx context.Context, wait time.Duration) error {
	if wait <= 0 {
		return nil
	}
	return r.writeCondition(ctx, plan.Condition(apiv1.ConditionNotReady, plan.ReasonAwaitsStrimzi,
		"Strimzi is installed and may create this cluster: Sluice creates it unless Strimzi does so within "+duration.HumanDuration(strimziDelay)))
}
