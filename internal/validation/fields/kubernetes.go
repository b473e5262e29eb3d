package fields

import (
	"reflect"
	"strings"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Strimzi's CRDs copy some Kubernetes types, such as EnvVar, but leave out some of their fields. The omitted fields work in
// clusters that Sluice runs, so they must not be reported as unknown. This file finds them by reflection on the Go types.

// certificateAuthority has the fields of spec.clusterCa that Strimzi 1.2 does not have yet
// (https://github.com/strimzi/strimzi-kafka-operator/pull/13017).
type certificateAuthority struct {
	Type        string `json:"type"`
	CertManager any    `json:"certManager"`
}

// rawFieldTypes has the real Go types of the fields that package api/v1 stores as raw JSON. The key is the name of the struct
// and the JSON name of the field.
var rawFieldTypes = map[string]reflect.Type{
	"KafkaSpec.clusterCa":                   reflect.TypeFor[certificateAuthority](),
	"PodTemplate.imagePullSecrets":          reflect.TypeFor[corev1.LocalObjectReference](),
	"PodTemplate.securityContext":           reflect.TypeFor[corev1.PodSecurityContext](),
	"PodTemplate.affinity":                  reflect.TypeFor[corev1.Affinity](),
	"PodTemplate.tolerations":               reflect.TypeFor[corev1.Toleration](),
	"PodTemplate.topologySpreadConstraints": reflect.TypeFor[corev1.TopologySpreadConstraint](),
	"PodTemplate.hostAliases":               reflect.TypeFor[corev1.HostAlias](),
	"PodTemplate.dnsConfig":                 reflect.TypeFor[corev1.PodDNSConfig](),
	"AdditionalVolume.emptyDir":             reflect.TypeFor[corev1.EmptyDirVolumeSource](),
	"AdditionalVolume.csi":                  reflect.TypeFor[corev1.CSIVolumeSource](),
	"AdditionalVolume.image":                reflect.TypeFor[corev1.ImageVolumeSource](),
	"ContainerTemplate.env":                 reflect.TypeFor[corev1.EnvVar](),
	"ContainerTemplate.securityContext":     reflect.TypeFor[corev1.SecurityContext](),
}

// apiPackagePath is the import path of package api/v1.
var apiPackagePath = reflect.TypeFor[apiv1.Kafka]().PkgPath()

// addKubernetesFields adds to the set each field that the Go type t has and Strimzi's CRD omits, such as valueFrom.fieldRef of
// an environment variable. The set and t describe the same object. The method descends into nested objects, and never adds a
// field that package api/v1 declares itself.
func (o fieldSet) addKubernetesFields(t reflect.Type) {
	for i := range t.NumField() {
		f := t.Field(i)
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		valueType := elementType(f.Type)
		if known, ok := rawFieldTypes[t.Name()+"."+name]; ok {
			valueType = known
		}
		known, ok := o[name]
		switch {
		case name == "" && f.Anonymous:
			o.addKubernetesFields(valueType)
		case !ok && t.PkgPath() != apiPackagePath:
			o[name] = knownField{} // the zero value is a field that all API versions have, and that may have any content
		case known.nestedFields != nil && valueType.Kind() == reflect.Struct:
			known.nestedFields.addKubernetesFields(valueType)
		}
	}
}
