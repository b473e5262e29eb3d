package fields

import (
	"reflect"
	"strings"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// certificateAuthority has the fields of spec.clusterCa that Strimzi 1.2 does not have yet
// (https://github.com/strimzi/strimzi-kafka-operator/pull/13017).
type certificateAuthority struct {
	Type        string `json:"type"`
	CertManager any    `json:"certManager"`
}

// raw has the real Go types of the fields that package api/v1 stores as raw JSON. The key is the name of the struct and the
// JSON name of the field.
var raw = map[string]reflect.Type{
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

var ownTypes = reflect.TypeFor[apiv1.Kafka]().PkgPath()

// addKubernetes adds to o, the known fields of an object, the fields of the Go type t that Kubernetes or cert-manager has and
// Strimzi's CRD lacks, such as valueFrom.fieldRef of an environment variable. These fields work in clusters that Sluice runs,
// so they must not be reported as unknown.
func (o object) addKubernetes(t reflect.Type) {
	for i := range t.NumField() {
		f := t.Field(i)
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		value := item(f.Type)
		if known, ok := raw[t.Name()+"."+name]; ok {
			value = known
		}
		known, ok := o[name]
		switch {
		case name == "" && f.Anonymous:
			o.addKubernetes(value)
		case !ok && t.PkgPath() != ownTypes:
			o[name] = property{}
		case known.value != nil && value.Kind() == reflect.Struct:
			known.value.addKubernetes(value)
		}
	}
}
