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
	index fileIndex
	// kustomizationsOf maps each manifest to the kustomizations that include it, directly or indirectly. resourcesIn maps each
	// kustomization to the resources that it includes.
	kustomizationsOf map[*manifest][]string
	resourcesIn      map[string]map[objectKey]bool
	// includedPaths maps each kustomization to the files and folders that it includes, directly or indirectly. unreadPaths has
	// only the included paths that the command has not read, such as remote bases.
	includedPaths map[string]map[string]bool
	unreadPaths   map[string][]string
	// isNested is true for the kustomizations that are included by another kustomization.
	isNested map[string]bool
}

func (t fileIndex) inclusions() inclusions {
	all := inclusions{index: t, kustomizationsOf: map[*manifest][]string{}, resourcesIn: map[string]map[objectKey]bool{},
		isNested: map[string]bool{}}
	all.includedPaths, all.unreadPaths = map[string]map[string]bool{}, map[string][]string{}
	for _, folder := range slices.Sorted(maps.Keys(t.kustomizations)) {
		all.resourcesIn[folder], all.includedPaths[folder] = map[objectKey]bool{}, map[string]bool{}
		t.eachResource(folder, all.includedPaths[folder], func(m *manifest) {
			if m.isKafkaPoolOrTopic() {
				all.kustomizationsOf[m], all.resourcesIn[folder][m.kindAndName()] = append(all.kustomizationsOf[m], folder), true
			}
		})
		for name := range all.includedPaths[folder] {
			if !t.has(name) {
				all.unreadPaths[folder] = append(all.unreadPaths[folder], name)
			}
		}
		for _, included := range t.kustomizations[folder].includes() {
			all.isNested[path.Join(folder, included)] = true
		}
	}
	return all
}

// topLevelKustomizationsOf returns the root kustomizations that include a manifest. A root, or top-level kustomization, is not
// included by any other kustomization.
func (i inclusions) topLevelKustomizationsOf(m *manifest) []string {
	return slices.DeleteFunc(slices.Clone(i.kustomizationsOf[m]), func(folder string) bool { return i.isNested[folder] })
}

// kustomizationFile returns the path of the kustomization file in a folder.
func (i inclusions) kustomizationFile(folder string) string {
	return filepath.FromSlash(path.Join(folder, i.index.kustomizations[folder].fileName))
}

// droppedFrom detects that an edit to a kustomization stops deploying the resource of manifest m. The receiver describes the old
// files, and after describes the new files. The result is the folder of the innermost kustomization that included the resource
// before the edit, and does not include it afterward.
//
// The result is empty unless a root kustomization has lost the resource. A root does not count if the edit also adds a source
// that was not read, such as a remote base, because the resource may come from that source.
func (i inclusions) droppedFrom(m *manifest, after inclusions) (innermost string) {
	hasLostResource := func(folder string) bool {
		return after.resourcesIn[folder] != nil && !after.resourcesIn[folder][m.kindAndName()]
	}
	hasNewSource := func(root string) bool {
		return slices.ContainsFunc(after.unreadPaths[root],
			func(source string) bool { return !slices.Contains(i.unreadPaths[root], source) })
	}
	if !slices.ContainsFunc(i.topLevelKustomizationsOf(m),
		func(root string) bool { return hasLostResource(root) && !hasNewSource(root) }) {
		return ""
	}
	for _, folder := range i.kustomizationsOf[m] {
		if hasLostResource(folder) && (innermost == "" || i.includedPaths[innermost][folder]) {
			innermost = folder
		}
	}
	return innermost
}

// has reports whether a path names a file that was read, or the folder of a kustomization.
func (t fileIndex) has(name string) bool {
	_, isFile := t.files[name]
	return isFile || t.kustomizations[name] != nil
}
