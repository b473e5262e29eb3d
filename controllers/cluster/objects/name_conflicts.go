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
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/cluster/clustercerts"
)

// errNameTaken reports that an object that the cluster needs exists and belongs to somebody else.
var errNameTaken = errors.New("an object of this name exists and does not belong to the cluster")

// ownerConflict describes who owns an object that does not belong to the cluster. It returns "" if the object does belong to
// the cluster. An owner with the Kafka's name but another UID is the same Kafka before it was deleted and recreated.
//
// PVCs that outlive their cluster have no owner. They are recognized by their labels alone, because they may have been restored
// from a backup. Any other object without an owner belongs to the cluster only if Sluice wrote it, in which case it was left by
// a Kafka that was deleted with --cascade=orphan. Whether Sluice wrote an object is decided by its labels and managedFields, or
// by its labels alone for a cached object, which has no managedFields.
func ownerConflict(o client.Object, cluster string) string {
	owners, labelled := o.GetOwnerReferences(), o.GetLabels()[apiv1.LabelCluster]
	switch {
	case slices.ContainsFunc(owners, func(r metav1.OwnerReference) bool { return isKafka(r) && r.Name == cluster }):
		return ""
	case len(owners) > 0:
		return fmt.Sprintf("belongs to %s %s", owners[0].Kind, owners[0].Name)
	case !isWrittenBySluice(o):
		return "has no owner and was not created by Sluice"
	case labelled != cluster:
		return "belongs to Kafka " + labelled
	}
	return ""
}

func isKafka(r metav1.OwnerReference) bool { return isKind(r, apiv1.KindKafka) }

func isKind(r metav1.OwnerReference, kind string) bool {
	group, err := schema.ParseGroupVersion(r.APIVersion)
	return err == nil && group.Group == apiv1.Group && r.Kind == kind
}

func isWrittenBySluice(o client.Object) bool {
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

// createIfFree creates a missing object of the cluster, unless an object with that name belongs to somebody else: a
// server-side apply would take that object over. In that case it returns errNameTaken, and a condition names the owner. The
// name is reserved during the call, because another cluster may be creating an object with the same name.
func (w *Writer) createIfFree(ctx context.Context, change plan.Change, create func() error) error {
	desired := change.Object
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
	if err := w.checkName(ctx, desired.GetNamespace(), desired.GetName(), gvk, change); err != nil {
		return err
	}
	if c, ok := desired.(*certmanagerv1.Certificate); ok {
		// Check the name of the Certificate's Secret too, because cert-manager would overwrite an existing Secret.
		if err := w.checkName(ctx, c.Namespace, c.Spec.SecretName, corev1.SchemeGroupVersion.WithKind("Secret"), change); err != nil {
			return err
		}
	}
	return create()
}

// checkName returns errNameTaken unless the cluster may use a name. If the name belongs to a ConfigMap that Strimzi wrote
// for the cluster, it deletes that ConfigMap.
func (w *Writer) checkName(ctx context.Context, namespace, name string, gvk schema.GroupVersionKind, c plan.Change) error {
	// List by name instead of using Get, so that the operator needs no RBAC permission beyond the list permission of its
	// caches.
	list := &metav1.PartialObjectMetadataList{}
	list.SetGroupVersionKind(gvk.GroupVersion().WithKind(gvk.Kind + "List"))
	err := w.live.List(ctx, list, client.InNamespace(namespace), client.MatchingFields{metav1.ObjectNameField: name})
	if err != nil {
		return fmt.Errorf("checking whether %s %s/%s exists: %w", gvk.Kind, namespace, name, err)
	}
	for i := range list.Items {
		existing := &list.Items[i]
		existing.SetGroupVersionKind(gvk)
		if gvk.Kind == "ConfigMap" && isWrittenByStrimzi(existing, w.kafka) {
			// Delete the ConfigMap, because a server-side apply would keep Strimzi's keys and owner reference in it.
			return w.Delete(ctx, existing)
		}
		if whose := w.otherOwner(existing, c); whose != "" {
			w.conflicts.add(gvk.Kind, name, whose)
			return errNameTaken
		}
	}
	return nil
}

// otherOwner is like ownerConflict, but also accepts the Secrets that cert-manager and the PVCs that Strimzi wrote for the
// cluster.
func (w *Writer) otherOwner(existing *metav1.PartialObjectMetadata, c plan.Change) string {
	switch {
	case existing.Kind == "Secret" && isLabelled(existing, w.kafka.Name): // cert-manager wrote it
		return ""
	case existing.Kind != "PersistentVolumeClaim" || !isWrittenByStrimzi(existing, w.kafka):
		return ownerConflict(existing, w.kafka.Name)
	case mayAdopt(existing, w.kafka, c):
		return ""
	}
	return fmt.Sprintf("is Strimzi's and older than this Kafka (if it is a disk of this cluster, annotate it with %s=%s)", apiv1.AnnotationClusterID, w.kafka.Status.ClusterID)
}

func isLabelled(o client.Object, cluster string) bool {
	labels := o.GetLabels()
	return labels[apiv1.LabelManagedBy] == apiv1.FieldManager && labels[apiv1.LabelCluster] == cluster
}

// hasOtherOwner reports whether anything other than a Kafka of this name owns an object.
func hasOtherOwner(o client.Object, kafka *apiv1.Kafka) bool {
	return slices.ContainsFunc(o.GetOwnerReferences(), func(r metav1.OwnerReference) bool { return !isKafka(r) || r.Name != kafka.Name })
}

// nameConflicts collects the objects that have a name that the cluster needs, but belong to somebody else. It has a lock
// because nodes are created concurrently.
type nameConflicts struct {
	mu      sync.Mutex
	objects []string
	// secrets are the names of the conflicting Secrets.
	secrets []string
}

func (n *nameConflicts) add(kind, name, whose string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.objects = append(n.objects, fmt.Sprintf("%s %s %s", kind, name, whose))
	if kind == "Secret" {
		n.secrets = append(n.secrets, name)
	}
}

// message describes the conflicts; empty if there are none.
func (n *nameConflicts) message(kafka *apiv1.Kafka) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.objects) == 0 {
		return ""
	}
	slices.Sort(n.objects)
	return "objects with names that this cluster needs already exist: " + strings.Join(n.objects, ", ") +
		". Sluice does not change them: rename this Kafka or its node pool" + n.alternative(kafka)
}

// alternative suggests what the user can do instead of renaming the Kafka. It never suggests deleting a Secret, which may
// hold the only copy of a CA's key.
func (n *nameConflicts) alternative(kafka *apiv1.Kafka) string {
	cas := slices.DeleteFunc(clustercerts.NamesOfCAs(kafka.Name), func(name string) bool { return !slices.Contains(n.secrets, name) })
	switch {
	case len(cas) > 0:
		return ", or, to use these Secrets as your own CA, set generateCertificateAuthority: false and run " + clustercerts.LabelCommand(kafka, cas)
	case len(n.secrets) > 0:
		return ", or give the objects other names"
	}
	return ", or delete the objects if nobody needs them"
}

// IsOwn reports whether an existing object belongs to the cluster. If not, it records the conflict for TakenNames.
func (w *Writer) IsOwn(kind string, o client.Object) bool {
	owner := ownerConflict(o, w.kafka.Name)
	if owner != "" {
		w.conflicts.add(kind, o.GetName(), owner)
	}
	return owner == ""
}

// TakenNames returns a message that lists the objects that have a name that the cluster needs, but belong to somebody else. It
// is empty if this Writer has found no such object.
func (w *Writer) TakenNames() string { return w.conflicts.message(w.kafka) }
