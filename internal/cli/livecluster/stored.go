package livecluster

import (
	"context"
	"encoding/json"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cli/validate"
)

// Each implements validate.Store. It calls visit with the JSON of each stored object of a kind. The objects are read as
// unstructured, because decoding into Go types would drop unknown fields, and would fail for the whole list if one object had a
// value of the wrong type.
func (c *Cluster) Each(ctx context.Context, kind, namespace string, visit func(raw []byte)) error {
	version, labels := apiv1.GroupVersion, client.MatchingLabels(nil)
	// KindConfigMap is "ConfigMap". List only the ConfigMaps in which the operator publishes the observed state of each Kafka cluster
	// (its "facts"). They have the label LabelFacts.
	if kind == validate.KindConfigMap {
		version, labels = corev1.SchemeGroupVersion, client.MatchingLabels{apiv1.LabelFacts: "true"}
	}
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(version.WithKind(kind + "List"))
	err := c.forEachItem(ctx, kind, list, namespace, labels, func(o runtime.Object) error {
		if u, ok := o.(*unstructured.Unstructured); ok {
			u.SetManagedFields(nil) // managedFields are large, and no validation rule reads them
		}
		raw, err := json.Marshal(o)
		if err == nil {
			visit(raw)
		}
		return err
	})
	if meta.IsNoMatchError(err) || apierrors.IsNotFound(err) {
		return validate.ErrNotInstalled
	}
	return err
}
