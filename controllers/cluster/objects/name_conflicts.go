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

// An object that a cluster needs may have a name that is already in use. For example, the Kafka "a" with the pool "b-c" and the
// Kafka "a-b" with the pool "c" both need a pod "a-b-c-0". This file detects such conflicts, so that Sluice never overwrites
// somebody else's object, and describes them to the user.

// errNameTaken reports that an object that the cluster needs exists and belongs to somebody else.
var errNameTaken = errors.New("an object of this name exists and does not belong to the cluster")

// describeOwnerConflict returns "" if an object belongs to the cluster. Otherwise, it describes who owns the object.
//
// An object with owners belongs to the cluster if one of them is a Kafka with the cluster's name. The UID is not compared,
// because the Kafka may have been deleted and recreated.
//
// An object without an owner belongs to the cluster if Sluice wrote it and its cluster label matches. Examples are a PVC that
// was retained after its cluster was deleted, and the objects of a Kafka that was deleted with --cascade=orphan.
func describeOwnerConflict(o client.Object, cluster string) string {
	owners, clusterLabel := o.GetOwnerReferences(), o.GetLabels()[apiv1.LabelCluster]
	switch {
	case slices.ContainsFunc(owners, func(r metav1.OwnerReference) bool { return isKafka(r) && r.Name == cluster }):
		return ""
	case len(owners) > 0:
		return fmt.Sprintf("belongs to %s %s", owners[0].Kind, owners[0].Name)
	case !isWrittenBySluice(o):
		return "has no owner and was not created by Sluice"
	case clusterLabel != cluster:
		return "belongs to Kafka " + clusterLabel
	}
	return ""
}

func isKafka(r metav1.OwnerReference) bool { return isKind(r, apiv1.KindKafka) }

func isKind(r metav1.OwnerReference, kind string) bool {
	group, err := schema.ParseGroupVersion(r.APIVersion)
	return err == nil && group.Group == apiv1.Group && r.Kind == kind
}

// isWrittenBySluice reports whether an object has one of Sluice's labels, and lists Sluice in its managedFields. The label
// alone is enough for:
//   - a PVC, which may have been restored from a backup;
//   - a Secret, because cert-manager writes most Secrets;
//   - an object without managedFields, such as a cached object.
func isWrittenBySluice(o client.Object) bool {
	labels, fields := o.GetLabels(), o.GetManagedFields()
	// LabelFacts marks the ConfigMap in which Sluice publishes the observed state of Kafka. That ConfigMap has this label
	// instead of the managed-by label.
	if labels[apiv1.LabelManagedBy] != apiv1.FieldManager && labels[apiv1.LabelFacts] != "true" {
		return false
	}
	switch o.(type) {
	case *corev1.PersistentVolumeClaim, *corev1.Secret:
		return true
	}
	return len(fields) == 0 ||
		slices.ContainsFunc(fields, func(e metav1.ManagedFieldsEntry) bool { return e.Manager == apiv1.FieldManager })
}

// createIfNameIsFree creates a missing object of the cluster, unless an object with that name belongs to somebody else: a
// server-side apply would take that object over. In that case it returns errNameTaken, and a condition names the owner. The
// name is reserved during the call, because another cluster may be creating an object with the same name.
func (w *Writer) createIfNameIsFree(ctx context.Context, change plan.Change, create func() error) error {
	desired := change.Object
	gvk, err := apiutil.GVKForObject(desired, w.client.Scheme())
	if err != nil {
		return err
	}
	name := gvk.Kind + " " + desired.GetNamespace() + "/" + desired.GetName()
	if otherCluster, reserved := w.reservedNames.LoadOrStore(name, w.kafka.Name); reserved {
		w.conflicts.add(gvk.Kind, desired.GetName(), fmt.Sprintf("belongs to Kafka %s", otherCluster))
		return errNameTaken
	}
	defer w.reservedNames.Delete(name)
	if err := w.ensureNameIsUsable(ctx, desired.GetNamespace(), desired.GetName(), gvk, change); err != nil {
		return err
	}
	if c, ok := desired.(*certmanagerv1.Certificate); ok {
		// Check the name of the Certificate's Secret too, because cert-manager would overwrite an existing Secret.
		if err := w.ensureNameIsUsable(ctx, c.Namespace, c.Spec.SecretName, corev1.SchemeGroupVersion.WithKind("Secret"), change); err != nil {
			return err
		}
	}
	return create()
}

// ensureNameIsUsable returns errNameTaken unless the cluster may use a name. If the name belongs to a ConfigMap that Strimzi
// wrote for the cluster, it deletes that ConfigMap.
func (w *Writer) ensureNameIsUsable(ctx context.Context, namespace, name string, gvk schema.GroupVersionKind, c plan.Change) error {
	// List by name instead of using Get, so that the operator does not need the RBAC verb "get". It already has "list" for its
	// informers.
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
		if ownerDescription := w.describeForeignOwner(existing, c); ownerDescription != "" {
			w.conflicts.add(gvk.Kind, name, ownerDescription)
			return errNameTaken
		}
	}
	return nil
}

// describeForeignOwner is like describeOwnerConflict, but two more kinds of objects count as the cluster's own: Secrets that
// cert-manager wrote for the cluster, and PVCs that Strimzi wrote and that Sluice may take over.
func (w *Writer) describeForeignOwner(existing *metav1.PartialObjectMetadata, c plan.Change) string {
	switch {
	case existing.Kind == "Secret" && hasClusterLabels(existing, w.kafka.Name): // cert-manager wrote it
		return ""
	case existing.Kind != "PersistentVolumeClaim" || !isWrittenByStrimzi(existing, w.kafka):
		return describeOwnerConflict(existing, w.kafka.Name)
	case mayAdopt(existing, w.kafka, c):
		return ""
	}
	// A PVC that is older than the Kafka may hold the data of an earlier cluster with the same name.
	return fmt.Sprintf("was created by Strimzi before this Kafka and may hold another cluster's data "+
		"(if it is a disk of this cluster, annotate it with %s=%s)", apiv1.AnnotationClusterID, w.kafka.Status.ClusterID)
}

func hasClusterLabels(o client.Object, cluster string) bool {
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
	mu           sync.Mutex
	descriptions []string
	// secrets are the names of the conflicting Secrets.
	secrets []string
}

func (n *nameConflicts) add(kind, name, ownerDescription string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.descriptions = append(n.descriptions, fmt.Sprintf("%s %s %s", kind, name, ownerDescription))
	if kind == "Secret" {
		n.secrets = append(n.secrets, name)
	}
}

// message describes the conflicts; empty if there are none.
func (n *nameConflicts) message(kafka *apiv1.Kafka) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.descriptions) == 0 {
		return ""
	}
	slices.Sort(n.descriptions)
	return "objects with names that this cluster needs already exist: " + strings.Join(n.descriptions, ", ") +
		". Sluice does not change them: rename this Kafka or its node pool" + n.describeAlternative(kafka)
}

// describeAlternative suggests what the user can do instead of renaming the Kafka. It never suggests deleting a Secret, which may
// hold the only copy of a CA's key.
func (n *nameConflicts) describeAlternative(kafka *apiv1.Kafka) string {
	caSecrets := slices.DeleteFunc(clustercerts.CASecretNames(kafka.Name), func(name string) bool { return !slices.Contains(n.secrets, name) })
	switch {
	case len(caSecrets) > 0:
		return ", or, to use these Secrets as your own CA, set generateCertificateAuthority: false and run " +
			clustercerts.LabelCommand(kafka, caSecrets)
	case len(n.secrets) > 0:
		return ", or give the objects other names"
	}
	return ", or delete the objects if nobody needs them"
}

// IsOwn reports whether an existing object belongs to the cluster. If not, it records the conflict for the message that
// TakenNames returns.
func (w *Writer) IsOwn(kind string, o client.Object) bool {
	owner := describeOwnerConflict(o, w.kafka.Name)
	if owner != "" {
		w.conflicts.add(kind, o.GetName(), owner)
	}
	return owner == ""
}

// TakenNames returns a message that lists the objects that have a name that the cluster needs, but belong to somebody else. It
// is empty if this Writer has found no such object.
func (w *Writer) TakenNames() (message string) { return w.conflicts.message(w.kafka) }
