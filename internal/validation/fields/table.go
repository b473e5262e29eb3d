package fields

import (
	_ "embed" // the table
	"reflect"
	"strings"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// data is the table that is generated from Strimzi's CRDs. Each line describes one shape, which is what a CRD requires of a
// value. A line has the shape's name, its type, its constraints (key=value) and its fields (name:shape):
//
//	port integer minimum=9092
//	listeners object port!:port tls!:boolean networkPolicyPeers:[]networkPolicyPeers
//
// A field with "!" is required. The lines of whole resources have names such as Kafka@v1. The first line names the Strimzi
// releases from which the schemas of the API versions v1 and v1beta2 were taken.
//
//go:embed strimzi.txt
var data string

// object has the fields of an object in all versions of the API, by name.
type object map[string]property

// property describes one field of an object.
type property struct {
	// only is the API version that has the field. It is empty if both versions have the field.
	only string
	// value has the fields of the value, or of each item of a list. It is nil for scalars, and for
	// objects that can have any fields.
	value object
	list  bool
}

func (p property) in(version string) bool { return p.only == "" || p.only == version }

// resource is a kind in a version of the API.
type resource struct{ kind, version string }

// table is the parsed form of data. kinds has the fields of each kind, merged across both API versions.
type table struct {
	// strimzi has the version of Strimzi that each version of the API is from.
	strimzi map[string]string
	// shapes has the shape of each whole resource.
	shapes map[resource]*shape
	kinds  map[string]object
	// shared has the fields that Sluice's CRD of a kind has only because other kinds use the same Go types.
	shared map[string]map[string]bool
}

// specs has the Go type of each kind's spec, in the order of the documentation.
var specs = []struct {
	kind string
	spec reflect.Type
}{
	{apiv1.KindKafkaTopic, reflect.TypeFor[apiv1.KafkaTopicSpec]()},
	{apiv1.KindKafka, reflect.TypeFor[apiv1.KafkaSpec]()},
	{apiv1.KindKafkaNodePool, reflect.TypeFor[apiv1.KafkaNodePoolSpec]()},
	{apiv1.KindKafkaRebalance, reflect.TypeFor[apiv1.KafkaRebalanceSpec]()},
	{apiv1.KindKafkaConnect, reflect.TypeFor[apiv1.ConnectSpec]()},
	{apiv1.KindKafkaMirrorMaker2, reflect.TypeFor[apiv1.ConnectSpec]()},
	{apiv1.KindKafkaUser, untyped},
	{apiv1.KindKafkaConnector, untyped},
	{apiv1.KindKafkaBridge, untyped},
}

// untyped is the placeholder in specs for a kind whose spec has no Go type in package api/v1.
var untyped = reflect.TypeFor[struct{}]()

// load reads the table on first use.
var load = sync.OnceValue(func() table {
	first, lines, _ := strings.Cut(data, "\n")
	versions, named := strings.Fields(first), readShapes(lines)
	t := table{
		strimzi: map[string]string{v1: versions[1], v1beta2: versions[2]},
		shapes:  map[resource]*shape{}, kinds: map[string]object{}, shared: map[string]map[string]bool{},
	}
	metadata := object{}
	metadata.addKubernetes(reflect.TypeFor[metav1.ObjectMeta]())
	// common has the top-level fields besides spec. Their values are not checked here, because the API server validates them
	// itself or ignores them.
	common := map[string]*shape{"apiVersion": {}, "kind": {}, "metadata": {fields: map[string]member{}}, "status": {}}
	for name := range metadata {
		common["metadata"].fields[name] = member{shape: &shape{}}
	}
	merged := merger{}
	for _, s := range specs {
		for _, version := range []string{v1, v1beta2} {
			root := named[s.kind+"@"+version]
			for name, value := range common {
				root.fields[name] = member{shape: value}
			}
			t.shapes[resource{s.kind, version}] = root
		}
		t.kinds[s.kind] = merged.object(t.shapes[resource{s.kind, v1}], t.shapes[resource{s.kind, v1beta2}])
		spec := t.kinds[s.kind]["spec"].value
		spec.addKubernetes(s.spec)
		t.shared[s.kind] = map[string]bool{}
		addShared(t.shared[s.kind], "spec", s.spec, spec)
	}
	return t
})

// merger caches the merged object for each pair of a v1 shape and a v1beta2 shape.
type merger map[[2]*shape]object

// object merges the fields that a value has in v1 and in v1beta2. It returns nil if the value can have arbitrary fields.
func (m merger) object(now, old *shape) object {
	now, old = now.item(), old.item()
	if o, ok := m[[2]*shape{now, old}]; ok || now.fields == nil && old.fields == nil {
		return o
	}
	o := object{}
	for name, f := range old.fields {
		if _, ok := now.fields[name]; !ok {
			o[name] = property{only: v1beta2, value: m.object(f.shape, f.shape), list: f.is == typeArray}
		}
	}
	for name, f := range now.fields {
		before, only := old.fields[name], ""
		if before.shape == nil {
			before, only = f, v1
		}
		o[name] = property{only: only, value: m.object(f.shape, before.shape), list: f.is == typeArray}
	}
	m[[2]*shape{now, old}] = o
	return o
}

// addShared adds the paths of the fields that a Go type has and version v1 of Strimzi's API lacks.
func addShared(paths map[string]bool, path string, of reflect.Type, known object) {
	for _, f := range reflect.VisibleFields(of) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if name == "" || name == "-" {
			continue // an embedded struct, whose fields VisibleFields lists too, or a field that is not encoded
		}
		at, value := path+"."+name, item(f.Type)
		property, ok := known[name]
		switch {
		case !ok || !property.in(v1):
			paths[at] = true
		case property.value != nil && value.Kind() == reflect.Struct && value.PkgPath() == ownTypes:
			addShared(paths, at, value, property.value)
		}
	}
}

// item returns the type of a value, or that of the items of a list.
func item(t reflect.Type) reflect.Type {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	return t
}
