package objects

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

// errNameTaken reports that an object that the cluster needs exists and belongs to somebody else.
var errNameTaken = errors.New("an object of this name exists and does not belong to the cluster")

// ownerConflict says who owns an object if it does not belong to the cluster; empty if it does. An
// owner of the same name with another UID is the Kafka before it was deleted and created again.
//
// Claims that outlive their cluster have no owner. Their labels are enough, because they may have
// been restored from a backup. Any other object without an owner was left by a Kafka that was
// deleted with --cascade=orphan if Sluice wrote it, or else is a user's own. Caches hold no
// managedFields, so there the labels decide.
func ownerConflict(o client.Object, cluster string) string {
	owners, labelled := o.GetOwnerReferences(), o.GetLabels()[apiv1.LabelCluster]
	switch {
	case slices.ContainsFunc(owners, func(r metav1.OwnerReference) bool { return isKafka(r) && r.Name == cluster }):
		return ""
	case len(owners) > 0:
		return fmt.Sprintf("belongs to %s %s", owners[0].Kind, owners[0].Name)
	case !bySluice(o):
		return "has no owner and was not created by Sluice"
	case labelled != cluster:
		return "belongs to Kafka " + labelled
	}
	return ""
}

func isKafka(r metav1.OwnerReference) bool {
	group, err := schema.ParseGroupVersion(r.APIVersion)
	return err == nil && group.Group == apiv1.Group && r.Kind == apiv1.KindKafka
}

func bySluice(o client.Object) bool {
	labels, fields := o.GetLabels(), o.GetManagedFields()
	if labels[apiv1.LabelManagedBy] != apiv1.FieldManager && labels[apiv1.LabelFacts] != "true" {
		return false
	}
	switch o.(type) {
	case *corev1.PersistentVolumeClaim, *corev1.Secret: // cert-manager writes most Secrets
		return true
	}
	return len(fields) == 0 ||
		slices.ContainsFunc(fields, func(e metav1.ManagedFieldsEntry) bool { return e.Manager == apiv1.FieldManager })
}

// createIfFree creates a missing object of the cluster. If an object of its name belongs to somebody
// else, which an apply would take over, it returns errNameTaken, and a condition names the owner. The
// name is reserved meanwhile, because another cluster may create the same object.
func (w *Writer) createIfFree(ctx context.Context, desired client.Object, create func() error) error {
	gvk, err := apiutil.GVKForObject(desired, w.client.Scheme())
	if err != nil {
		return err
	}
	name := gvk.Kind + " " + desired.GetNamespace() + "/" + desired.GetName()
	if by, reserved := w.creating.LoadOrStore(name, w.kafka.Name); reserved {
		w.conflicts.add(gvk.Kind, desired.GetName(), fmt.Sprintf("belongs to Kafka %s", by))
		return errNameTaken
	}
	defer w.creating.Delete(name)
	if err := w.checkName(ctx, desired.GetNamespace(), desired.GetName(), gvk); err != nil {
		return err
	}
	if c, ok := desired.(*certmanagerv1.Certificate); ok {
		// cert-manager overwrites any Secret of that name.
		if err := w.checkName(ctx, c.Namespace, c.Spec.SecretName, corev1.SchemeGroupVersion.WithKind("Secret")); err != nil {
			return err
		}
	}
	return create()
}

func (w *Writer) checkName(ctx context.Context, namespace, name string, gvk schema.GroupVersionKind) error {
	// A list by name needs no other permission than the caches.
	list := &metav1.PartialObjectMetadataList{}
	list.SetGroupVersionKind(gvk.GroupVersion().WithKind(gvk.Kind + "List"))
	err := w.live.List(ctx, list, client.InNamespace(namespace), client.MatchingFields{metav1.ObjectNameField: name})
	if err != nil {
		return fmt.Errorf("checking whether %s %s/%s exists: %w", gvk.Kind, namespace, name, err)
	}
	for i := range list.Items {
		if gvk.Kind == "PersistentVolumeClaim" && leftByStrimzi(&list.Items[i], w.kafka) {
			continue
		}
		if gvk.Kind == "Secret" && isLabelled(&list.Items[i], w.kafka.Name) {
			continue // cert-manager wrote it for the cluster
		}
		if whose := ownerConflict(&list.Items[i], w.kafka.Name); whose != "" {
			w.conflicts.add(gvk.Kind, name, whose)
			return errNameTaken
		}
	}
	return nil
}

func isLabelled(o client.Object, cluster string) bool {
	labels := o.GetLabels()
	return labels[apiv1.LabelManagedBy] == apiv1.FieldManager && labels[apiv1.LabelCluster] == cluster
}

// leftByStrimzi reports whether a disk is from the time when Strimzi ran this cluster.
// One that is older than the Kafka belonged to an earlier cluster.
func leftByStrimzi(o client.Object, kafka *apiv1.Kafka) bool {
	labels, created := o.GetLabels(), o.GetCreationTimestamp()
	return labels[apiv1.LabelManagedBy] == "strimzi-cluster-operator" && labels[apiv1.LabelCluster] == kafka.Name &&
		!created.Before(&kafka.CreationTimestamp) && !hasOtherOwner(o, kafka)
}

// hasOtherOwner reports whether something else than a Kafka of this name owns an object.
func hasOtherOwner(o client.Object, kafka *apiv1.Kafka) bool {
	return slices.ContainsFunc(o.GetOwnerReferences(), func(r metav1.OwnerReference) bool { return !isKafka(r) || r.Name != kafka.Name })
}

// adoptClaim takes over a claim that Strimzi created. Its size is changed in a later reconciliation,
// like that of the cluster's other claims.
func (w *Writer) adoptClaim(ctx context.Context, desired *corev1.PersistentVolumeClaim) error {
	var list corev1.PersistentVolumeClaimList
	err := w.live.List(ctx, &list, client.InNamespace(desired.Namespace), client.MatchingFields{metav1.ObjectNameField: desired.Name})
	if err != nil {
		return fmt.Errorf("reading the PersistentVolumeClaim that Strimzi created: %w", err)
	}
	for i := range list.Items {
		live := &list.Items[i]
		adopted, _ := brokerpod.ClaimChange(live, desired)
		if adopted == nil || !leftByStrimzi(live, w.kafka) {
			continue
		}
		adopted.Spec = live.Spec
		return w.Patch(ctx, adopted, live)
	}
	return errNameTaken
}

// nameConflicts collects the objects of others that have the names of the cluster's own. Nodes are
// created concurrently.
type nameConflicts struct {
	mu      sync.Mutex
	objects []string
}

func (n *nameConflicts) add(kind, name, whose string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.objects = append(n.objects, fmt.Sprintf("%s %s %s", kind, name, whose))
}

// message is empty if no name is taken.
func (n *nameConflicts) message() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.objects) == 0 {
		return ""
	}
	slices.Sort(n.objects)
	return "objects with names that this cluster needs already exist: " + strings.Join(n.objects, ", ") +
		". Sluice does not change them: rename this Kafka or its node pool, or delete the objects if nobody needs them"
}

// createOrAdopt creates an object. It takes over a claim that Strimzi created for the cluster.
func (w *Writer) createOrAdopt(ctx context.Context, o client.Object) error {
	err := w.Create(ctx, o)
	if claim, ok := o.(*corev1.PersistentVolumeClaim); ok && apierrors.IsAlreadyExists(err) {
		return w.adoptClaim(ctx, claim)
	}
	return err
}

// IsOwn reports whether an existing object belongs to the cluster. If not, TakenNames names it.
func (w *Writer) IsOwn(kind string, o client.Object) bool {
	owner := ownerConflict(o, w.kafka.Name)
	if owner != "" {
		w.conflicts.add(kind, o.GetName(), owner)
	}
	return owner == ""
}

// TakenNames says which names are taken; empty if none is.
func (w *Writer) TakenNames() string { return w.conflicts.message() }
