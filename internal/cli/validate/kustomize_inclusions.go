package validate

import (
	"maps"
	"path"
	"path/filepath"
	"slices"
)

// inclusions records which kustomizations deploy which Kafkas, node pools and topics. A kustomization is identified by its
// folder.
type inclusions struct {
	tree tree
	// of maps each manifest to the kustomizations that include it, directly or indirectly. in maps each kustomization to the
	// resources that it includes.
	of map[*manifest][]string
	in map[string]map[key]bool
	// reached maps each kustomization to the files and folders that it includes, directly or indirectly. unread maps it to those
	// of them that the command has not read, such as remote bases.
	reached map[string]map[string]bool
	unread  map[string][]string
	// nested are the kustomizations that are included by another kustomization.
	nested map[string]bool
}

func (t tree) inclusions() inclusions {
	all := inclusions{tree: t, of: map[*manifest][]string{}, in: map[string]map[key]bool{}, nested: map[string]bool{}}
	all.reached, all.unread = map[string]map[string]bool{}, map[string][]string{}
	for _, folder := range slices.Sorted(maps.Keys(t.kustomizations)) {
		all.in[folder], all.reached[folder] = map[key]bool{}, map[string]bool{}
		t.eachResource(folder, all.reached[folder], func(m *manifest) {
			if m.holdsRecords() {
				all.of[m], all.in[folder][m.kindAndName()] = append(all.of[m], folder), true
			}
		})
		for name := range all.reached[folder] {
			if !t.has(name) {
				all.unread[folder] = append(all.unread[folder], name)
			}
		}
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

// file returns the path of the kustomization file in a folder.
func (i inclusions) file(folder string) string {
	return filepath.FromSlash(path.Join(folder, i.tree.kustomizations[folder].name))
}

// droppedFrom checks whether a change stops deploying the resource of manifest m by editing a kustomization. i describes the old
// files, and after describes the new files. It returns the folder of the innermost kustomization that no longer includes the
// resource.
//
// It returns an empty string unless a root kustomization has lost the resource. A root does not count if it now includes
// something new that was not read, such as a remote base, because the resource may come from there.
func (i inclusions) droppedFrom(m *manifest, after inclusions) (innermost string) {
	lost := func(folder string) bool { return after.in[folder] != nil && !after.in[folder][m.kindAndName()] }
	hasNewSource := func(root string) bool {
		return slices.ContainsFunc(after.unread[root], func(source string) bool { return !slices.Contains(i.unread[root], source) })
	}
	if !slices.ContainsFunc(i.roots(m), func(root string) bool { return lost(root) && !hasNewSource(root) }) {
		return ""
	}
	for _, folder := range i.of[m] {
		if lost(folder) && (innermost == "" || i.reached[innermost][folder]) {
			innermost = folder
		}
	}
	return innermost
}

// has reports whether a path names a file that was read, or the folder of a kustomization.
func (t tree) has(name string) bool {
	_, isFile := t.files[name]
	return isFile || t.kustomizations[name] != nil
}
