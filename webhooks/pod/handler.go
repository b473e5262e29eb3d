package pod

import (
	"cmp"
	"context"
	"fmt"
	"runtime/debug"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/sluice-kafka/sluice/internal/kube/decode"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/volumes/podvolumes"
)

// handler answers the admission requests for new pods. If a volumeMount of a pod has no entry in spec.volumes, the handler
// adds the pod's templated volumes, which are volumes with placeholders such as {nodeId}.
//
// The handler never refuses a pod because of its contents, because a crashed broker could then not start again. If the handler
// cannot determine the volumes, it answers with status 503, so that the pod's creator tries again.
type handler struct {
	ownerReader ownerReader
}

var _ admission.Handler = (*handler)(nil)

// newHandler returns a handler that reads the resources that define the volumes, such as a KafkaNodePool, from the API server.
// It falls back to the cache.
func newHandler(cache, apiServer getter) *handler {
	return &handler{ownerReader: ownerReader{cache: cache, apiServer: apiServer, timeout: defaultReadTimeout}}
}

// Handle answers one request.
func (h *handler) Handle(ctx context.Context, req admission.Request) (resp admission.Response) {
	logger := log.FromContext(ctx)
	defer func() {
		if r := recover(); r != nil {
			logger.Error(fmt.Errorf("panic: %v", r), "Recovered from a panic", "stack", string(debug.Stack()))
			resp = refuseAsUnavailable(fmt.Errorf("adding templated volumes to the pod: a bug in Sluice: %v", r))
		}
	}()

	resource := rule.WarningSubject{Kind: req.Kind.Kind, Namespace: req.Namespace, Name: req.Name}
	pod, err := readPod(req)
	if err != nil {
		logger.Info("Allowing an object that is not a pod", "reason", err.Error())
		return allowPod("not a valid pod", resource.Warning("spec", "no templated volumes added: "+err.Error()))
	}
	if len(podvolumes.Dangling(pod)) == 0 { // a dangling volumeMount has no entry in spec.volumes
		return allowPod("every mount names a volume")
	}
	resource.Name = cmp.Or(pod.Name, pod.GenerateName) // the API server generates a name only after this webhook
	id, err := podvolumes.Identify(pod)
	if err != nil {
		return allowPod("not the pod of a Kafka node or a Connect worker", resource.Warning("metadata.name", "no templated volumes added: "+err.Error()))
	}
	plan, err := h.planVolumes(ctx, req.Namespace, pod, id)
	if err != nil {
		logger.Error(err, "Asking the pod's creator to try again", "pod", pod.Name)
		return refuseAsUnavailable(fmt.Errorf("adding templated volumes to pod %s: %w; try again", pod.Name, err))
	}
	// A mount is outdated if it was removed, together with its volume, from the template of the pod's owner.
	logger.V(1).Info("Decided on the pod's volumes", "pod", pod.Name, "reason", plan.Reason,
		"added", len(plan.Add), "outdatedMounts", len(plan.Outdated))
	return respond(resource, pod, plan)
}

// readPod reads the pod of a request.
func readPod(req admission.Request) (*corev1.Pod, error) {
	if kind := req.Kind; kind.Group != "" || kind.Kind != "Pod" {
		return nil, fmt.Errorf("the request is for a %q of group %q", kind.Kind, kind.Group)
	}
	pod := &corev1.Pod{}
	if err := decode.Object(req.Object.Raw, pod); err != nil {
		return nil, fmt.Errorf("decoding the pod: %w", err)
	}
	return pod, nil
}
