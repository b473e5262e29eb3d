package validate

import (
	"path/filepath"
	"slices"
	"strings"
	"unicode"
)

// stages maps the words by which people name environments to one word for each.
var stages = map[string]string{
	"dev": "dev", "develop": "dev", "development": "dev", "local": "local", "sandbox": "sandbox",
	"test": "test", "testing": "test", "qa": "qa", "uat": "uat", "acceptance": "uat",
	"stg": "staging", "stage": "staging", "staging": "staging", "preprod": "preprod", "nonprod": "nonprod",
	"prd": "prod", "prod": "prod", "production": "prod",
}

var (
	// environmentFolders have a subfolder for each environment, whatever its name.
	environmentFolders = []string{"overlays", "environments", "envs", "clusters"}
	// sharedFolders are the subfolders of those that all environments use.
	sharedFolders = []string{"base", "common", "shared"}
)

// place is a file or a folder.
type place struct {
	name   string
	parent *place
	depth  int
	folder bool
	// stages are those that its name mentions.
	stages []string
	// repeated are the objects in it that several files define.
	repeated map[key]bool
}

// places is the tree of the files, by path. It says which of them are applied together.
type places map[string]*place

// newPlaces returns the places of manifests, each of which is at the path that pathOf returns.
func newPlaces(manifests []*manifest, pathOf func(*manifest) string) places {
	ps := places{"": {folder: true}}
	first := map[key]*place{}
	for _, m := range manifests {
		here := ps.file(pathOf(m))
		if m.gaps.patch || m.name == "" {
			continue // a patch is applied together with the object of its name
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

func (p *place) repeats(k key) {
	for ; p.parent != nil && !p.repeated[k]; p = p.parent {
		if p.repeated == nil {
			p.repeated = map[key]bool{}
		}
		p.repeated[k] = true
	}
}

// fork returns the files or folders at which the paths of two places part. They are the same if one path contains the other.
func fork(a, b *place) (*place, *place) {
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

// nearness is highest for the file itself. Of other files, those with the longer path in common are nearer, and
// those in a folder nearer than those in its subfolders.
func (p *place) nearness(other *place) int {
	mine, theirs := fork(p, other)
	switch {
	case mine == theirs:
		return 2*mine.depth + 2
	case theirs == other:
		return 2*mine.depth + 1
	}
	return 2 * mine.depth
}

// nearnessOfFolder is the least nearness of what lies in the folder of a file, or in its subfolders.
func (p *place) nearnessOfFolder() int { return 2 * p.depth }

// apart reports whether two files belong to different environments. Other files are assumed to be applied together,
// as the folders of two teams are.
func (p *place) apart(other *place) bool {
	mine, theirs := fork(p, other)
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

// stagesUpTo returns the stages that the path from top to p mentions.
func (p *place) stagesUpTo(top *place) []string {
	var all []string
	for ; p != top.parent; p = p.parent {
		all = append(all, p.stages...)
	}
	return all
}

// disjoint is false if a list is empty: a path that mentions no stage goes with all.
func disjoint(a, b []string) bool {
	return len(a) > 0 && len(b) > 0 && !slices.ContainsFunc(a, func(s string) bool { return slices.Contains(b, s) })
}

// sharesObjectWith reports whether both define one object. If they were applied together, one would overwrite the other.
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
