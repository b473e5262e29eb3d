package objects

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/kube/podsets"
)

// When Sluice takes a cluster over from Strimzi, the brokers keep their disks. This file recognizes the PVCs that Strimzi
// created for the cluster, and "adopts" them: it gives them Sluice's labels and owner instead of creating new PVCs.

// isWrittenByStrimzi reports whether Strimzi wrote an object for this cluster: the object has Strimzi's labels, and no owner
// other than the Kafka or the object's node pool, which are the owners that Strimzi sets.
func isWrittenByStrimzi(o client.Object, kafka *apiv1.Kafka) bool {
	labels := o.GetLabels()
	return labels[apiv1.LabelManagedBy] == podsets.ManagedByStrimzi && labels[apiv1.LabelCluster] == kafka.Name &&
		!slices.ContainsFunc(o.GetOwnerReferences(), func(r metav1.OwnerReference) bool {
			return (!isKafka(r) || r.Name != kafka.Name) && (!isPool(r) || r.Name != labels[apiv1.LabelPoolName])
		})
}

func isPool(r metav1.OwnerReference) bool { return isKind(r, apiv1.KindKafkaNodePool) }

// mayAdopt reports whether a PVC was written by Strimzi and is a disk of this cluster. That is assumed if the PVC is no older
// than the Kafka. An older PVC may hold the data of an earlier cluster. It is adopted only if a pod of this cluster has already
// mounted it, or if a user has annotated it with the cluster ID.
func mayAdopt(pvc client.Object, kafka *apiv1.Kafka, c plan.Change) bool {
	created, id := pvc.GetCreationTimestamp(), pvc.GetAnnotations()[apiv1.AnnotationClusterID]
	return isWrittenByStrimzi(pvc, kafka) &&
		(!created.Before(&kafka.CreationTimestamp) || c.WasMounted || id != "" && id == kafka.Status.ClusterID)
}

// createOrAdopt creates an object. If the object is a PVC that Strimzi has already written for the cluster, it adopts the
// PVC.
func (w *Writer) createOrAdopt(ctx context.Context, c plan.Change) error {
	// The client overwrites its argument with the API server's answer, and later steps still use the plan's objects.
	objectCopy, _ := c.Object.DeepCopyObject().(client.Object)
	err := w.Create(ctx, objectCopy)
	if err == nil {
		w.created.Store(c.Object, true)
	}
	if pvc, ok := c.Object.(*corev1.PersistentVolumeClaim); ok && apierrors.IsAlreadyExists(err) {
		return w.adoptPVC(ctx, pvc, c)
	}
	return err
}

// HasCreated reports whether this Writer has created o, which must be the Object of a plan.Change. It is false if the creation
// was refused, or if an existing PVC was adopted instead.
func (w *Writer) HasCreated(o client.Object) bool {
	_, created := w.created.Load(o)
	return created
}

// adoptPVC takes over a PVC from Strimzi. It removes the node pool from the PVC's owners, because deleting the pool would
// otherwise delete the PVC without the check that its broker holds no replicas. A later reconciliation resizes the PVC, like
// any other PVC of the cluster.
func (w *Writer) adoptPVC(ctx context.Context, desired *corev1.PersistentVolumeClaim, c plan.Change) error {
	var list corev1.PersistentVolumeClaimList
	err := w.live.List(ctx, &list, client.InNamespace(desired.Namespace), client.MatchingFields{metav1.ObjectNameField: desired.Name})
	if err != nil {
		return fmt.Errorf("reading the PersistentVolumeClaim that Strimzi created: %w", err)
	}
	for i := range list.Items {
		live := &list.Items[i]
		adopted, _ := brokerpod.UpdatedPVC(live, desired)
		if adopted == nil || !mayAdopt(live, w.kafka, c) {
			continue
		}
		adopted.Spec, adopted.OwnerReferences = live.Spec, slices.DeleteFunc(adopted.OwnerReferences, isPool)
		return w.Patch(ctx, adopted, live)
	}
	return errNameTaken
}
