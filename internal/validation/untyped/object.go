// Package untyped reads resources, and parts of them, for which Sluice has no Go types.
package untyped

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Object is a KafkaUser, KafkaConnector or KafkaBridge. It is not registered in any runtime.Scheme, because Sluice installs no
// CRDs for these kinds and does not watch them.
type Object struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec runtime.RawExtension `json:"spec,omitzero"`
}

// New returns an empty object of a kind.
func New(kind string) *Object {
	return &Object{TypeMeta: metav1.TypeMeta{APIVersion: apiv1.GroupVersion.String(), Kind: kind}}
}

// DeepCopyObject implements runtime.Object.
func (o *Object) DeepCopyObject() runtime.Object {
	return &Object{TypeMeta: o.TypeMeta, ObjectMeta: *o.DeepCopy(), Spec: runtime.RawExtension{Raw: slices.Clone(o.Spec.Raw)}}
}

// HasAPIVersionBeforeV1 reports whether a manifest has an API version before v1, such as v1beta2. Such a manifest may be meant for
// a Strimzi release before 0.49.
func HasAPIVersionBeforeV1(t metav1.TypeMeta) bool {
	return t.APIVersion != "" && t.APIVersion != apiv1.GroupVersion.String()
}
