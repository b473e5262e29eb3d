package validate

import (
	"path/filepath"
	"slices"
	"strings"
	"unicode"
)

// A repository often holds several environments, such as dev and prod, which define objects of the same names. This file guesses
// from the directory tree which files belong to the same environment, and so are applied together.

// canonicalStages maps the common names of stages (dev, test, prod and so on) to one spelling, such as "prd" to "prod".
var canonicalStages = map[string]string{
	"dev": "dev", "develop": "dev", "development": "dev", "local": "local", "sandbox": "sandbox",
	"test": "test", "testing": "test", "qa": "qa", "uat": "uat", "acceptance": "uat",
	"stg": "staging", "stage": "staging", "staging": "staging", "preprod": "preprod", "nonprod": "nonprod",
	"prd": "prod", "prod": "prod", "production": "prod",
}

var (
	// environmentParentFolders are the folders in which each subfolder is an environment, whatever the subfolder is called.
	environmentParentFolders = []string{"overlays", "environments", "envs", "clusters"}
	// sharedFolders are the exceptions: subfolders with these names are shared by all environments.
	sharedFolders = []string{"base", "common", "shared"}
)

// pathNode is a file or a folder in the directory tree of the manifests.
type pathNode struct {
	name     string
	parent   *pathNode
	depth    int
	isFolder bool
	// stages are the canonical names of the stages that occur in the name of this file or folder, such as "prod" for
	// topics-prd.yaml.
	stages []string
	// repeatedObjects holds the objects that are defined in this file, or below this folder, and also in at least one other file.
	repeatedObjects map[objectKey]bool
}

// pathTree indexes the tree of all files and folders by path.
type pathTree map[string]*pathNode

// newPathTree builds the tree for the manifests. pathOf returns the path of each manifest.
func newPathTree(manifests []*manifest, pathOf func(*manifest) string) pathTree {
	nodes := pathTree{"": {isFolder: true}}
	firstDefinition := map[objectKey]*pathNode{}
	for _, m := range manifests {
		here := nodes.getOrAddNode(pathOf(m))
		if m.incompleteness.isPatch || m.name == "" {
			continue // a patch is not a second definition of its object
		}
		if other, ok := firstDefinition[m.objectKey]; !ok {
			firstDefinition[m.objectKey] = here
		} else if other != here {
			here.recordRepeatedObject(m.objectKey)
			other.recordRepeatedObject(m.objectKey)
		}
	}
	return nodes
}

// getOrAddNode returns the node of a file or folder, and adds it to the tree if necessary. The empty path is the root.
func (nodes pathTree) getOrAddNode(path string) *pathNode {
	if p := nodes[path]; p != nil {
		return p
	}
	folder, name := filepath.Split(path)
	p := &pathNode{name: name,
		parent: nodes.getOrAddNode(strings.TrimSuffix(folder[len(filepath.VolumeName(folder)):], string(filepath.Separator)))}
	p.parent.isFolder, p.depth = true, p.parent.depth+1
	for _, word := range strings.FieldsFunc(strings.ToLower(name), func(r rune) bool { return !unicode.IsLetter(r) }) {
		if stage, ok := canonicalStages[word]; ok {
			p.stages = append(p.stages, stage)
		}
	}
	nodes[path] = p
	return p
}

// recordRepeatedObject records in p, and in the folders above it, that the object k is defined in more than one file.
func (p *pathNode) recordRepeatedObject(k objectKey) {
	for ; p.parent != nil && !p.repeatedObjects[k]; p = p.parent {
		if p.repeatedObjects == nil {
			p.repeatedObjects = map[objectKey]bool{}
		}
		p.repeatedObjects[k] = true
	}
}

// divergingAncestors returns the ancestors of a and b at which their paths diverge. For envs/dev/a.yaml and envs/prod/b.yaml,
// these are envs/dev and envs/prod. If one path contains the other, both results are the same node.
func divergingAncestors(a, b *pathNode) (*pathNode, *pathNode) {
	for a.depth > b.depth {
		a = a.parent
	}
	for b.depth > a.depth {
		b = b.parent
	}
	for a.parent != b.parent {
		a, b = a.parent, b.parent
	}
	return a, b
}

// nearness scores how close another file is to p. A longer common path scores higher. With the same common path, a file directly
// in the common folder scores higher than a file in a subfolder. Seen from a/x.yaml, the file itself scores 6, a/y.yaml 5,
// a/b/y.yaml 4, and c/y.yaml 2.
func (p *pathNode) nearness(other *pathNode) int {
	ownSubtree, otherSubtree := divergingAncestors(p, other)
	switch {
	case ownSubtree == otherSubtree:
		return 2*ownSubtree.depth + 2
	case otherSubtree == other:
		return 2*ownSubtree.depth + 1
	}
	return 2 * ownSubtree.depth
}

// minNearnessWithinOwnFolder returns the lowest nearness that a file can have if it is in the same folder as p, or in a subfolder.
func (p *pathNode) minNearnessWithinOwnFolder() int { return 2 * p.depth }

// inOtherEnvironment reports whether two files belong to different environments. It looks at the point where their paths diverge,
// and returns true in three cases:
//
//   - Both paths continue with the folder of an environment, such as overlays/a and overlays/b.
//   - The remaining parts of the paths mention different stages, such as dev and prod.
//   - The two files or folders at that point define the same object.
//
// All other files, such as those in the folders of two teams, are assumed to be applied together.
func (p *pathNode) inOtherEnvironment(other *pathNode) bool {
	ownSubtree, otherSubtree := divergingAncestors(p, other)
	if ownSubtree == otherSubtree {
		return false
	}
	return ownSubtree.isEnvironment() && otherSubtree.isEnvironment() ||
		areDifferentStages(p.stagesUpTo(ownSubtree), other.stagesUpTo(otherSubtree)) ||
		ownSubtree.sharesObjectWith(otherSubtree)
}

func (p *pathNode) isEnvironment() bool {
	return p.isFolder && slices.Contains(environmentParentFolders, p.parent.name) && !slices.Contains(sharedFolders, p.name)
}

// stagesUpTo returns the stages, such as dev or prod, that occur in the names of p and of its ancestors up to and including top.
func (p *pathNode) stagesUpTo(top *pathNode) []string {
	var all []string
	for ; p != top.parent; p = p.parent {
		all = append(all, p.stages...)
	}
	return all
}

// areDifferentStages reports whether two lists of stages have no stage in common. It is false if either list is empty, because a
// path that mentions no stage can belong to any stage.
func areDifferentStages(a, b []string) bool {
	return len(a) > 0 && len(b) > 0 && !slices.ContainsFunc(a, func(s string) bool { return slices.Contains(b, s) })
}

// sharesObjectWith reports whether two files or folders define the same object. They are then assumed to be alternatives, because
// one definition would overwrite the other if they were applied together.
func (p *pathNode) sharesObjectWith(other *pathNode) bool {
	fewer, more := p.repeatedObjects, other.repeatedObjects
	if len(fewer) > len(more) {
		fewer, more = more, fewer
	}
	for k := range fewer {
		if more[k] {
			return true
		}
	}
	return false
}
