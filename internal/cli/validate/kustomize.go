package validate

import (
	"encoding/json"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/words/textfile"
)

// kustomization holds the fields of a kustomization.yaml that affect other files.
type kustomization struct {
	Resources             []string          `json:"resources"`
	Bases                 []string          `json:"bases"`
	Components            []string          `json:"components"`
	Patches               []patchEntry      `json:"patches"`
	PatchesJSON6902       []patchEntry      `json:"patchesJson6902"`
	PatchesStrategicMerge []patchEntry      `json:"patchesStrategicMerge"`
	CommonLabels          map[string]string `json:"commonLabels"`
	Labels                []struct {
		Pairs map[string]string `json:"pairs"`
	} `json:"labels"`
	// fields has all fields, including those that are not evaluated.
	fields map[string]any
	// name is the base name of the kustomization's file.
	name string
}

func (k *kustomization) includes() []string { return slices.Concat(k.Resources, k.Bases, k.Components) }

func (k *kustomization) patches() []patchEntry {
	return slices.Concat(k.Patches, k.PatchesJSON6902, k.PatchesStrategicMerge)
}

type patchEntry struct {
	Path   string `json:"path"`
	Patch  string `json:"patch"`
	Target *struct {
		Kind string `json:"kind"`
		Name string `json:"name"`
	} `json:"target"`
}

// UnmarshalJSON also accepts the older form of an entry, which is a string with either a path or an inline patch.
func (p *patchEntry) UnmarshalJSON(raw []byte) error {
	type plain patchEntry
	var text string
	switch {
	case json.Unmarshal(raw, &text) != nil:
		return json.Unmarshal(raw, (*plain)(p))
	case strings.Contains(text, "\n"):
		p.Patch = text
	default:
		p.Path = text
	}
	return nil
}

func isKustomization(file File) bool {
	return slices.Contains([]string{"kustomization.yaml", "kustomization.yml", "Kustomization"}, filepath.Base(file.Name))
}

// addition lists the paths of the fields that a kustomization sets, through a patch or a label, in the objects that match kind
// and name. An empty kind or a nil name matches all objects.
type addition struct {
	kind  string
	name  *regexp.Regexp
	paths []string
}

// tree indexes the input files by their cleaned, slash-separated paths, so that the paths in a kustomization can be resolved.
type tree struct {
	files     map[string]File
	manifests map[string][]*manifest
	// kustomizations and additions are keyed by the folder of the kustomization.
	kustomizations map[string]*kustomization
	additions      map[string][]addition
}

func slashed(name string) string { return path.Clean(filepath.ToSlash(name)) }

// newTree builds a tree in which files[i] and contents[i] are at paths[i].
func newTree(paths []string, files []File, contents []content) tree {
	t := tree{map[string]File{}, map[string][]*manifest{}, map[string]*kustomization{}, map[string][]addition{}}
	for i, c := range contents {
		name := slashed(paths[i])
		t.files[name], t.manifests[name] = files[i], c.manifests
		if c.kustomization != nil {
			c.kustomization.name = path.Base(name)
			t.kustomizations[path.Dir(name)] = c.kustomization
		}
	}
	return t
}

// applyKustomizations marks the manifests that are patches, and records in the other manifests which fields kustomize will set.
// It does not apply the patches. Its purpose is that validation does not report fields as missing that will be there in the end.
func applyKustomizations(files []File, contents []content) {
	paths := make([]string, len(files))
	for i, f := range files {
		paths[i] = f.Name
	}
	t := newTree(paths, files, contents)
	for folder, k := range t.kustomizations {
		t.additions[folder] = t.readAdditions(folder, k)
	}
	for folder, k := range t.kustomizations {
		additions := slices.Clone(t.additions[folder])
		for _, component := range k.Components {
			additions = append(additions, t.additions[path.Join(folder, component)]...)
		}
		if len(additions) > 0 {
			t.eachResource(folder, map[string]bool{}, func(m *manifest) { m.supply(additions) })
		}
	}
}

func (t tree) readAdditions(folder string, k *kustomization) []addition {
	var additions []addition
	labelled := k.CommonLabels[apiv1.LabelCluster] != ""
	for _, l := range k.Labels {
		labelled = labelled || l.Pairs[apiv1.LabelCluster] != ""
	}
	if labelled {
		additions = append(additions, addition{paths: []string{clusterLabel}})
	}
	for _, p := range k.patches() {
		text := []byte(p.Patch)
		if name := path.Join(folder, p.Path); p.Path != "" && t.files[name].Open != nil {
			for _, m := range t.manifests[name] {
				m.gaps.patch = true
			}
			text, _, _ = t.files[name].load(maxForeign) // readAll has already reported any error
		}
		for _, doc := range split(textfile.Plain(text)) {
			additions = append(additions, p.addition(doc))
		}
	}
	return additions
}

// addition returns the fields that a strategic merge patch or a JSON patch sets. A patch that cannot be parsed sets no fields.
func (p *patchEntry) addition(doc *document) addition {
	raw, _, _ := doc.toJSON()
	var (
		operations []struct{ Op, Path string }
		object     map[string]any
		h          header
		a          addition
	)
	_, _ = json.Unmarshal(raw, &operations), json.Unmarshal(raw, &object)
	for _, o := range operations {
		if o.Op != "remove" && o.Op != "test" {
			a.paths = append(a.paths, pointerToDotted.Replace(strings.TrimPrefix(o.Path, "/")))
		}
	}
	h.fill(object)
	a.paths = append(a.paths, leaves("", object)...)
	kind, name := h.Kind, regexp.QuoteMeta(h.Metadata.Name)
	if p.Target != nil {
		kind, name = p.Target.Kind, p.Target.Name
	}
	a.kind = kind
	if name != "" {
		a.name, _ = regexp.Compile("^(" + name + ")$") // kustomize itself refuses an invalid pattern
	}
	return a
}

var pointerToDotted = strings.NewReplacer("/", ".", "~1", "/", "~0", "~")

// leaves returns the paths of all scalars and lists in an object, except apiVersion, kind and metadata.name.
func leaves(prefix string, object map[string]any) []string {
	var paths []string
	for key, value := range object {
		if inner, ok := value.(map[string]any); ok {
			paths = append(paths, leaves(prefix+key+".", inner)...)
		} else if at := prefix + key; value != nil && !slices.Contains([]string{"apiVersion", "kind", "metadata.name"}, at) {
			paths = append(paths, at)
		}
	}
	return paths
}

// eachResource calls do for each manifest in the named file. If name is a folder, it does so for each manifest that the folder's
// kustomization includes, directly or indirectly.
func (t tree) eachResource(name string, visited map[string]bool, do func(*manifest)) {
	if visited[name] {
		return
	}
	visited[name] = true
	for _, m := range t.manifests[name] {
		do(m)
	}
	if k := t.kustomizations[name]; k != nil {
		for _, resource := range k.includes() {
			t.eachResource(path.Join(name, resource), visited, do)
		}
	}
}

// supply records which fields of the manifest the matching additions set.
func (m *manifest) supply(additions []addition) {
	for _, a := range additions {
		if a.kind != "" && a.kind != m.kind || a.name != nil && !a.name.MatchString(m.name) {
			continue
		}
		m.gaps.supplied = append(m.gaps.supplied, a.paths...)
	}
	// If kustomize supplies a node pool's replicas, roles or cluster label, their values are unknown here. Mark the pool
	// accordingly, so that checks of the whole cluster, such as counting its brokers, do not rely on it.
	later := func(at string) bool { return slices.Contains(m.gaps.supplied, at) && !m.written(at) }
	if m.kind == apiv1.KindKafkaNodePool {
		m.gaps.vague = m.gaps.vague || later("spec.replicas") || later("spec.roles")
		m.gaps.clusterUnknown = m.gaps.clusterUnknown || later(clusterLabel)
	}
}
