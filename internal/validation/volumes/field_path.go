package volumes

import "k8s.io/apimachinery/pkg/util/validation/field"

// fieldLocation says where a value is in a list of volumes or mounts, for example at volumes[2].secret.items[0].path. It is
// cheaper than a field.Path, which costs several allocations, so the field.Path is built only when a rule reports a finding.
type fieldLocation struct {
	listPath *field.Path
	index    int
	// source is the volume source that contains the value, such as secret. It is empty for other fields.
	source string
	// inItem reports that the value is in the list "items" of a Secret or ConfigMap source, at itemIndex.
	inItem    bool
	itemIndex int
	// field is the name of the value's own field, such as secretName or path.
	field string
}

func (p fieldLocation) path() *field.Path {
	path := p.listPath.Index(p.index)
	if p.source != "" {
		path = path.Child(p.source)
	}
	if p.inItem {
		path = path.Child("items").Index(p.itemIndex)
	}
	return path.Child(p.field)
}

// pathOfField returns the path of the named field in the same volume, mount or item.
func (p fieldLocation) pathOfField(name string) *field.Path {
	p.field = name
	return p.path()
}
