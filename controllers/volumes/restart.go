package volumes

import (
	"context"
	"encoding/json"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/volumes/volumerestarts"
)

// isStaleWrite reports whether a write was refused because its object was changed or deleted meanwhile.
func isStaleWrite(err error) bool { return apierrors.IsConflict(err) || apierrors.IsNotFound(err) }

// apply carries out a decision about a pod whose templated volumes, which Sluice's webhook fills in for each pod, are outdated.
// Normally it annotates the pod so that Strimzi restarts it. A pod that never started is deleted instead.
//
// First, apply records the restart in an annotation of the pod's owner, which here is the resource that lists the volumes, such
// as a KafkaNodePool. Without that annotation, a restart that does not fix the pod would be repeated forever.
func (r *reconciler) apply(ctx context.Context, k clusterKey, observed *volumerestarts.Cluster, d volumerestarts.Decision) error {
	log := ctrl.LoggerFrom(ctx)
	// Each update has the new value of one owner's annotation: the restarts of its pods that are in progress or did not help.
	for _, update := range d.RestartAnnotations {
		owner, ok := observed.Object(update.Owner).(client.Object)
		if !ok {
			continue
		}
		log.Info("Recording restarts", "owner", update.Owner.Kind+"/"+update.Owner.Name, "record", update.Restarts.String())
		var value any // null removes the annotation
		if text := update.Restarts.String(); text != "" {
			value = text
		}
		if err := r.annotate(ctx, owner, apiv1.AnnotationVolumeRestarts, value); err != nil {
			return fmt.Errorf("recording restarts on %s %s/%s: %w", update.Owner.Kind, k.namespace, update.Owner.Name, err)
		}
	}
	if d.Action == volumerestarts.Wait {
		return nil
	}
	log = log.WithValues("pod", d.Pod.Name, "reason", d.Reason, "change", d.Change)
	var eventFormat string
	switch d.Action {
	case volumerestarts.Mark:
		log.Info("Marking a pod for a restart")
		if err := r.annotate(ctx, d.Pod, apiv1.AnnotationManualRollingUpdate, "true"); err != nil {
			return fmt.Errorf("marking pod %s/%s for a restart: %w", k.namespace, d.Pod.Name, err)
		}
		eventFormat = "Asked Strimzi to restart pod %s. %s"
	case volumerestarts.Delete:
		log.Info("Deleting a pod that never started")
		err := r.writer.Delete(ctx, d.Pod, client.Preconditions{UID: &d.Pod.UID, ResourceVersion: &d.Pod.ResourceVersion})
		if err != nil {
			return fmt.Errorf("deleting pod %s/%s: %w", k.namespace, d.Pod.Name, err)
		}
		eventFormat = "Deleted pod %s, which never started, to replace it. %s"
	}
	if owner, ok := observed.Object(d.Owner).(runtime.Object); ok {
		r.recorder.Eventf(owner, d.Pod, corev1.EventTypeNormal, "VolumesRestart", string(d.Action), eventFormat, d.Pod.Name, d.Change)
	}
	return nil
}

// annotate sets one annotation of an object, or removes it if value is nil. It fails with a conflict if the object has changed
// since it was read.
func (r *reconciler) annotate(ctx context.Context, object client.Object, name string, value any) error {
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{
		"uid":             object.GetUID(),
		"resourceVersion": object.GetResourceVersion(),
		"annotations":     map[string]any{name: value},
	}})
	if err != nil {
		return fmt.Errorf("encoding the patch: %w", err)
	}
	target := &metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{Namespace: object.GetNamespace(), Name: object.GetName()}}
	gvk, err := r.writer.GroupVersionKindFor(object)
	if err != nil {
		return err
	}
	target.SetGroupVersionKind(gvk)
	return r.writer.Patch(ctx, target, client.RawPatch(types.MergePatchType, patch), client.FieldOwner(apiv1.FieldManager))
}
