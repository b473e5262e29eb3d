package pod

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/api/meta"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// webhookPath is where the manager's webhook server serves the handler.
const webhookPath = "/mutate-pod"

// Add registers the pod webhook, which adds templated volumes (volumes with placeholders such as {nodeId}) to new pods.
// registerHandler must add a handler to the webhook server at a path, and use kind to label the handler's metrics. Add also
// starts the informers for the resources that define these volumes, so that the manager's cache is synced when the first pod
// arrives.
func Add(mgr ctrl.Manager, registerHandler func(path, kind string, h admission.Handler)) error {
	for _, owner := range []client.Object{
		&apiv1.Kafka{}, &apiv1.KafkaNodePool{}, &apiv1.KafkaConnect{}, &apiv1.KafkaMirrorMaker2{},
	} {
		// If a kind is not installed yet, the first pod that needs it requests the informer again.
		_, err := mgr.GetCache().GetInformer(context.Background(), owner, cache.BlockUntilSynced(false))
		if err != nil && !meta.IsNoMatchError(err) {
			return fmt.Errorf("watching %T for the pod webhook: %w", owner, err)
		}
	}
	registerHandler(webhookPath, "Pod", newHandler(mgr.GetCache(), mgr.GetAPIReader()))
	return nil
}
