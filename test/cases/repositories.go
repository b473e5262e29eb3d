package cases

import (
	_ "embed"
	"fmt"
	"maps"
	"strings"

	"sigs.k8s.io/yaml"
)

//go:embed repositories.yaml
var repositories []byte

// Tools that render a repository.
const (
	Plain     = "plain"
	Kustomize = "kustomize"
	Helm      = "helm"
)

// Repository is one commit to a Git repository, with what it does to the deployed resources. See repositories.yaml.
type Repository struct {
	Name, Tool string
	// Old and New are the files before and after the commit, by path.
	Old, New map[string]string
	// Sources are the folders that are deployed, each by an Application of its own. They are synced in this order.
	Sources []string
	// Destructive reports that the commit deletes records.
	Destructive bool
	// Deleted are the resources that Argo CD deletes, or deletes and creates again, as Kind/name.
	Deleted []string
	// NeedsRendering reports that the effect of the commit does not show in its source files. ChangesOtherKinds reports that the
	// commit changes a rendered resource that is not Strimzi's.
	NeedsRendering, ChangesOtherKinds bool
}

// Repositories returns the commits.
func Repositories() ([]Repository, error) {
	var layouts []struct {
		Tool                  string
		Sources               []string
		Files                 map[string]string
		Destructive, Harmless []commit
	}
	if err := yaml.UnmarshalStrict(repositories, &layouts); err != nil {
		return nil, fmt.Errorf("reading repositories.yaml: %w", err)
	}
	var all []Repository
	for _, layout := range layouts {
		for i, c := range append(layout.Destructive, layout.Harmless...) {
			r := Repository{Name: layout.Tool + ": " + c.Name, Tool: layout.Tool, Sources: layout.Sources, Destructive: i < len(layout.Destructive), Deleted: c.Deleted,
				NeedsRendering: c.NeedsRendering, ChangesOtherKinds: c.ChangesOtherKinds}
			var err error
			if r.Old, err = edited(layout.Files, c.Before); err == nil {
				r.New, err = edited(r.Old, c.Edits)
			}
			if err != nil {
				return nil, fmt.Errorf("%s: %w", r.Name, err)
			}
			all = append(all, r)
		}
	}
	return all, nil
}

type commit struct {
	Name          string
	Before, Edits []edit
	Deleted       []string

	NeedsRendering, ChangesOtherKinds bool
}

// edit replaces a text in a file, moves the file, writes it, or else removes it.
type edit struct {
	File, Replace, With, MoveTo, Write string
}

func edited(files map[string]string, edits []edit) (map[string]string, error) {
	files = maps.Clone(files)
	for _, e := range edits {
		text, exists := files[e.File]
		switch {
		case e.Write != "":
			files[e.File] = e.Write
		case !exists || !strings.Contains(text, e.Replace):
			return nil, fmt.Errorf("there is no file %s with the text %q", e.File, e.Replace)
		case e.Replace != "":
			files[e.File] = strings.Replace(text, e.Replace, e.With, 1)
		case e.MoveTo != "":
			files[e.MoveTo] = text
			fallthrough
		default:
			delete(files, e.File)
		}
	}
	return files, nil
}
