package crds

import (
	"encoding/json"
	"fmt"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// withoutSpecOwnership returns a copy of the CRD whose managedFields do not list Sluice as the owner of the spec. It returns
// nil if Sluice does not own the spec. Once the copy is written, a server-side apply, such as that of Helm 4, can replace
// Sluice's CRD with Strimzi's without a conflict.
//
// Sluice remains the owner of its annotation sluice.dev/crd-revision. If managedFields were empty, the API server would
// assign all fields to a manager named before-first-apply
// (https://kubernetes.io/docs/reference/using-api/server-side-apply/#clearing-managedfields).
func withoutSpecOwnership(crd *apiextensionsv1.CustomResourceDefinition) (*apiextensionsv1.CustomResourceDefinition, error) {
	var out *apiextensionsv1.CustomResourceDefinition
	for i, entry := range crd.ManagedFields {
		if entry.Manager != fieldManager || entry.FieldsV1 == nil {
			continue
		}
		var fields map[string]json.RawMessage
		if err := json.Unmarshal(entry.FieldsV1.GetRawBytes(), &fields); err != nil {
			return nil, fmt.Errorf("reading its managedFields: %w", err)
		}
		if _, owned := fields["f:spec"]; !owned {
			continue
		}
		delete(fields, "f:spec")
		raw, err := json.Marshal(fields)
		if err != nil {
			return nil, fmt.Errorf("encoding its managedFields: %w", err)
		}
		if out == nil {
			out = crd.DeepCopy()
		}
		out.ManagedFields[i].FieldsV1 = metav1.NewFieldsV1(string(raw))
	}
	return out, nil
}
