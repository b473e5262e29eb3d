package validate

import (
	"path/filepath"
	"slices"
	"strings"
	"unicode"
)

// stages maps the common names of environments to a canonical name, such as "prd" and "production" to "prod".
var stages = map[string]string{
	"dev": "dev", "develop": "dev", "development": "dev", "local": "local", "sandbox": "sandbox",
	"test": "test", "testing": "test", "qa": "qa", "uat": "uat", "acceptance": "uat",
	"stg": "staging", "stage": "staging", "staging": "staging", "preprod": "preprod", "nonprod": "nonprod",
	"prd": "prod", "prod": "prod", "production": "prod",
}

var (
	// environmentFolders are the folders in which each subfolder is an environment, whatever the subfolder is called.
	environmentFolders = []string{"overlays", "environments", "envs", "clusters"}
	// sharedFolders are the exceptions: subfolders with these names are shared by all environments.
	sharedFolders = []string{"base", "common", "shared"}
)

// place is a file or a folder in the directory tree of the manifests. The tree is used to guess which files belong to the same
// environment, such as dev or prod, and so are applied together.
type place struct {
	name   string
	parent *place
	depth  int
	folder bool
	// stages are the canonical environment names that occur in the name of this file or folder.
	stages []string
	// repeated holds the objects that are defined in this file, or below this folder, and also in at least one other file.
	repeated map[key]bool
}

// places indexes the tree of all files and folders by path.
type places map[string]*place

// newPlaces builds the tree for the manifests. pathOf returns the path of each manifest.
func newPlaces(manifests []*manifest, pathOf func(*manifest) string) places {
	ps := places{"": {folder: true}}
	first := map[key]*place{}
	for _, m := range manifests {
		here := ps.file(pathOf(m))
		if m.gaps.patch || m.name == "" {
			continue // a patch is not a second definition of its object
		}
		if other, ok := first[m.key]; !ok {
			first[m.key] = here
		} else if other != here {
			here.repeats(m.key)
			other.repeats(m.key)
		}
	}
	return ps
}

// file returns the place of a file, which it adds if necessary. The empty path is the top of the tree.
func (ps places) file(path string) *place {
	if p := ps[path]; p != nil {
		return p
	}
	folder, name := filepath.Split(path)
	p := &place{name: name, parent: ps.file(strings.TrimSuffix(folder[len(filepath.VolumeName(folder)):], string(filepath.Separator)))}
	p.parent.folder, p.depth = true, p.parent.depth+1
	for _, word := range strings.FieldsFunc(strings.ToLower(name), func(r rune) bool { return !unicode.IsLetter(r) }) {
		if stage, ok := stages[word]; ok {
			p.stages = append(p.stages, stage)
		}
	}
	ps[path] = p
	return p
}

// repeats records in p, and in the folders above it, that the object k is defined in more than one file.
func (p *place) repeats(k key) {
	for ; p.parent != nil && !p.repeated[k]; p = p.parent {
		if p.repeated == nil {
			p.repeated = map[key]bool{}
		}
		p.repeated[k] = true
	}
}

// divergence returns the ancestors of a and b at which their paths diverge. If one path contains the other, both results are the
// same place.
func divergence(a, b *place) (*place, *place) {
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

// nearness scores how close another file is to p, and is highest for p itself. A longer common path scores higher. With the same
// common path, a file directly in the common folder scores higher than a file in one of its subfolders.
func (p *place) nearness(other *place) int {
	mine, theirs := divergence(p, other)
	switch {
	case mine == theirs:
		return 2*mine.depth + 2
	case theirs == other:
		return 2*mine.depth + 1
	}
	return 2 * mine.depth
}

// nearnessOfFolder returns the lowest nearness that a file can have if it is in the same folder as p, or in a subfolder.
func (p *place) nearnessOfFolder() int { return 2 * p.depth }

// inOtherEnvironment reports whether two files belong to different environments. It looks at the point where their paths diverge,
// and returns true in three cases:
//
//   - Both branches are environment folders, such as overlays/a and overlays/b.
//   - The branches mention different stages, such as dev and prod.
//   - Both branches define the same object.
//
// All other files, such as those in the folders of two teams, are assumed to be applied together.
func (p *place) inOtherEnvironment(other *place) bool {
	mine, theirs := divergence(p, other)
	if mine == theirs {
		return false
	}
	return mine.isEnvironment() && theirs.isEnvironment() ||
		disjoint(p.stagesUpTo(mine), other.stagesUpTo(theirs)) ||
		mine.sharesObjectWith(theirs)
}

func (p *place) isEnvironment() bool {
	return p.folder && slices.Contains(environmentFolders, p.parent.name) && !slices.Contains(sharedFolders, p.name)
}

// stagesUpTo returns the stages, such as dev or prod, that occur in the names of p and of its ancestors up to and including top.
func (p *place) stagesUpTo(top *place) []string {
	var all []string
	for ; p != top.parent; p = p.parent {
		all = append(all, p.stages...)
	}
	return all
}

// disjoint reports whether two lists of stages have no stage in common. It is false if either list is empty, because a path that
// mentions no stage can belong to any stage.
func disjoint(a, b []string) bool {
	return len(a) > 0 && len(b) > 0 && !slices.ContainsFunc(a, func(s string) bool { return slices.Contains(b, s) })
}

// sharesObjectWith reports whether two places define the same object. Such places are taken for alternatives, because one would
// overwrite the other if they were applied together.
func (p *place) sharesObjectWith(other *place) bool {
	fewer, more := p.repeated, other.repeated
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
