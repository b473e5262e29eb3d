package volumes

import "k8s.io/apimachinery/pkg/util/validation/field"

// place locates a value in a list of volumes or mounts. It stands in for a field.Path, which costs several allocations and is
// only needed for a finding.
type place struct {
	list  *field.Path
	index int
	// source is the volume source that contains the value, such as secret. It is empty for other fields.
	source string
	// inItem reports that the value is in the list "items" of a Secret or ConfigMap source. item is then its index in that
	// list. field is the name of the value's own field, such as secretName or path.
	inItem bool
	item   int
	field  string
}

func (p place) path() *field.Path {
	path := p.list.Index(p.index)
	if p.source != "" {
		path = path.Child(p.source)
	}
	if p.inItem {
		path = path.Child("items").Index(p.item)
	}
	return path.Child(p.field)
}

// child returns the path of the named field in the same volume, mount or item.
func (p place) child(name string) *field.Path {
	p.field = name
	return p.path()
}
