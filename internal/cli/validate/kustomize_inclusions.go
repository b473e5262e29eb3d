package validate

import (
	"maps"
	"path"
	"path/filepath"
	"slices"
)

// inclusions say which kustomizations deploy which Kafkas, pools and topics. A kustomization is known by its folder.
type inclusions struct {
	tree tree
	// of has the kustomizations that include a manifest, directly or through others, and in has the opposite.
	of map[*manifest][]string
	in map[string]map[key]bool
	// nested are the kustomizations that another one includes.
	nested map[string]bool
}

func (t tree) inclusions() inclusions {
	all := inclusions{tree: t, of: map[*manifest][]string{}, in: map[string]map[key]bool{}, nested: map[string]bool{}}
	for _, folder := range slices.Sorted(maps.Keys(t.kustomizations)) {
		all.in[folder] = map[key]bool{}
		t.eachResource(folder, map[string]bool{}, func(m *manifest) {
			if m.holdsRecords() {
				all.of[m], all.in[folder][m.kindAndName()] = append(all.of[m], folder), true
			}
		})
		for _, included := range t.kustomizations[folder].includes() {
			all.nested[path.Join(folder, included)] = true
		}
	}
	return all
}

// roots returns the kustomizations that include a manifest, and that no other kustomization includes.
func (i inclusions) roots(m *manifest) []string {
	return slices.DeleteFunc(slices.Clone(i.of[m]), func(folder string) bool { return i.nested[folder] })
}

// file returns the path of a kustomization.
func (i inclusions) file(folder string) string {
	return filepath.FromSlash(path.Join(folder, i.tree.kustomizations[folder].name))
}

// droppedFrom returns the innermost kustomization that no longer includes a resource, if a root has lost it too. It is empty
// if the resource may come from a new source that was not read.
func (i inclusions) droppedFrom(m *manifest, after inclusions) (innermost string) {
	lost := func(folder string) bool { return after.in[folder] != nil && !after.in[folder][m.kindAndName()] }
	if !slices.ContainsFunc(i.roots(m), func(root string) bool {
		known := i.tree.unread(root, map[string]bool{})
		return lost(root) && !slices.ContainsFunc(after.tree.unread(root, map[string]bool{}), func(s string) bool { return !slices.Contains(known, s) })
	}) {
		return ""
	}
	for _, folder := range i.of[m] {
		if lost(folder) && (innermost == "" || i.tree.reaches(innermost, folder)) {
			innermost = folder
		}
	}
	return innermost
}

// unread returns the sources that a kustomization includes, directly or through others, and that are not among the files.
func (t tree) unread(name string, visited map[string]bool) (sources []string) {
	k := t.kustomizations[name]
	if _, isFile := t.files[name]; isFile || visited[name] {
		return nil
	}
	if visited[name] = true; k == nil {
		return []string{name}
	}
	for _, included := range k.includes() {
		sources = append(sources, t.unread(path.Join(name, included), visited)...)
	}
	return sources
}

// reaches reports whether a kustomization includes another one, directly or through others.
func (t tree) reaches(outer, inner string) bool {
	visited := map[string]bool{}
	t.eachResource(outer, visited, func(*manifest) {})
	return visited[inner]
}
