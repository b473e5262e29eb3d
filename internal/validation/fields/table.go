package fields

import (
	_ "embed" // the table
	"reflect"
	"strings"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// tableText is the table that is generated from Strimzi's CRDs. Each line describes one shape, which is what a CRD requires of a
// value. A line has the shape's name, its type, its constraints (key=value) and its fields (name:shape):
//
//	port integer minimum=9092
//	listeners object port!:port tls!:boolean networkPolicyPeers:[]networkPolicyPeers
//
// The first example defines the shape "port", an integer of at least 9092. The second defines "listeners", an object whose
// field port has the shape "port". "!" marks a required field, and "[]" marks a list.
//
// The shape of a whole resource is named after its kind and API version, as in Kafka@v1. The table's first line names the Strimzi
// releases from which the schemas of the API versions v1 and v1beta2 were taken.
//
//go:embed strimzi.txt
var tableText string

// fieldSet has the fields that an object can have in any version of the API, by name.
type fieldSet map[string]knownField

// knownField describes one field of an object across both API versions. In contrast, a shape and its shapeFields describe a
// single API version.
type knownField struct {
	// onlyInVersion is the API version that has the field. It is empty if both versions have the field.
	onlyInVersion string
	// nestedFields has the fields of the value, or of each item of a list. It is nil for scalars, and for
	// objects that can have any fields.
	nestedFields fieldSet
	isList       bool
}

func (p knownField) existsIn(version string) bool {
	return p.onlyInVersion == "" || p.onlyInVersion == version
}

// kindVersion is a kind in a version of the API.
type kindVersion struct{ kind, version string }

// table is the parsed form of tableText.
type table struct {
	// strimziReleases has, by API version, the Strimzi release from which the schemas were taken.
	strimziReleases map[string]string
	// shapes has the shape of each whole resource.
	shapes map[kindVersion]*shape
	// fieldsByKind has the fields of each kind, merged across both API versions.
	fieldsByKind map[string]fieldSet
	// sharedTypeFields has, by kind, the paths of fields that the kind does not really have. Sluice's CRD lists them only
	// because it is generated from Go types that several kinds share.
	sharedTypeFields map[string]map[string]bool
}

// specTypes has the Go type of each kind's spec, in the order of the documentation.
var specTypes = []struct {
	kind string
	spec reflect.Type
}{
	{apiv1.KindKafkaTopic, reflect.TypeFor[apiv1.KafkaTopicSpec]()},
	{apiv1.KindKafka, reflect.TypeFor[apiv1.KafkaSpec]()},
	{apiv1.KindKafkaNodePool, reflect.TypeFor[apiv1.KafkaNodePoolSpec]()},
	{apiv1.KindKafkaRebalance, reflect.TypeFor[apiv1.KafkaRebalanceSpec]()},
	{apiv1.KindKafkaConnect, reflect.TypeFor[apiv1.ConnectSpec]()},
	{apiv1.KindKafkaMirrorMaker2, reflect.TypeFor[apiv1.ConnectSpec]()},
	{apiv1.KindKafkaUser, noGoType},
	{apiv1.KindKafkaConnector, noGoType},
	{apiv1.KindKafkaBridge, noGoType},
}

// noGoType is the placeholder in specTypes for a kind whose spec has no Go type in package api/v1.
var noGoType = reflect.TypeFor[struct{}]()

// loadCRDTable parses the table on first use.
var loadCRDTable = sync.OnceValue(func() table {
	first, lines, _ := strings.Cut(tableText, "\n")
	versions, shapesOfTable := strings.Fields(first), readShapes(lines)
	t := table{
		strimziReleases: map[string]string{v1: versions[1], v1beta2: versions[2]},
		shapes:          map[kindVersion]*shape{}, fieldsByKind: map[string]fieldSet{}, sharedTypeFields: map[string]map[string]bool{},
	}
	metadata := fieldSet{}
	metadata.addKubernetesFields(reflect.TypeFor[metav1.ObjectMeta]())
	// common has the top-level fields besides spec. Their values are not checked here, because the API server validates them
	// itself or ignores them.
	common := map[string]*shape{"apiVersion": {}, "kind": {}, "metadata": {fields: map[string]shapeField{}}, "status": {}}
	for name := range metadata {
		common["metadata"].fields[name] = shapeField{shape: &shape{}}
	}
	merged := versionMerger{}
	for _, s := range specTypes {
		for _, version := range []string{v1, v1beta2} {
			root := shapesOfTable[s.kind+"@"+version]
			for name, value := range common {
				root.fields[name] = shapeField{shape: value}
			}
			t.shapes[kindVersion{s.kind, version}] = root
		}
		t.fieldsByKind[s.kind] = merged.merge(t.shapes[kindVersion{s.kind, v1}], t.shapes[kindVersion{s.kind, v1beta2}])
		spec := t.fieldsByKind[s.kind]["spec"].nestedFields
		spec.addKubernetesFields(s.spec)
		t.sharedTypeFields[s.kind] = map[string]bool{}
		addSharedTypeFields(t.sharedTypeFields[s.kind], "spec", s.spec, spec)
	}
	return t
})

// versionMerger merges the fields of both API versions. It caches the result for each pair of a v1 shape and a v1beta2 shape.
type versionMerger map[[2]*shape]fieldSet

// merge merges the fields that a value has in v1 and in v1beta2. It returns nil if the value can have arbitrary fields.
func (m versionMerger) merge(v1Shape, betaShape *shape) fieldSet {
	v1Shape, betaShape = v1Shape.itemShape(), betaShape.itemShape()
	if o, ok := m[[2]*shape{v1Shape, betaShape}]; ok || v1Shape.fields == nil && betaShape.fields == nil {
		return o
	}
	o := fieldSet{}
	for name, f := range betaShape.fields {
		if _, ok := v1Shape.fields[name]; !ok {
			o[name] = knownField{onlyInVersion: v1beta2, nestedFields: m.merge(f.shape, f.shape), isList: f.typeName == typeArray}
		}
	}
	for name, f := range v1Shape.fields {
		betaField, onlyInVersion := betaShape.fields[name], ""
		if betaField.shape == nil {
			betaField, onlyInVersion = f, v1
		}
		o[name] = knownField{onlyInVersion: onlyInVersion, nestedFields: m.merge(f.shape, betaField.shape), isList: f.typeName == typeArray}
	}
	m[[2]*shape{v1Shape, betaShape}] = o
	return o
}

// addSharedTypeFields adds to paths each field that goType has, but that Strimzi's API version v1 lacks. known has Strimzi's
// fields for the object at path.
func addSharedTypeFields(paths map[string]bool, path string, goType reflect.Type, known fieldSet) {
	for _, f := range reflect.VisibleFields(goType) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if name == "" || name == "-" {
			continue // an embedded struct, whose fields VisibleFields lists too, or a field that is not encoded
		}
		fieldPath, value := path+"."+name, elementType(f.Type)
		knownField, ok := known[name]
		switch {
		case !ok || !knownField.existsIn(v1):
			paths[fieldPath] = true
		case knownField.nestedFields != nil && value.Kind() == reflect.Struct && value.PkgPath() == apiPackagePath:
			addSharedTypeFields(paths, fieldPath, value, knownField.nestedFields)
		}
	}
}

// elementType strips pointers and slices from a type. For example, it returns T for []*T.
func elementType(t reflect.Type) reflect.Type {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	return t
}
