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
	// fileName is the base name of the kustomization's file.
	fileName string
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

// targetedFields lists the paths of the fields that a kustomization sets, through a patch or a label. It applies to the objects
// that match kind and name. An empty kind or a nil name matches all objects.
type targetedFields struct {
	kind  string
	name  *regexp.Regexp
	paths []string
}

// fileIndex indexes the input files by their cleaned, slash-separated paths, so that the paths in a kustomization can be resolved.
type fileIndex struct {
	files     map[string]File
	manifests map[string][]*manifest
	// kustomizations and additions are keyed by the folder of the kustomization.
	kustomizations map[string]*kustomization
	additions      map[string][]targetedFields
}

func cleanSlashPath(name string) string { return path.Clean(filepath.ToSlash(name)) }

// newFileIndex builds an index in which files[i] and contents[i] are at paths[i].
func newFileIndex(paths []string, files []File, contents []fileContent) fileIndex {
	t := fileIndex{map[string]File{}, map[string][]*manifest{}, map[string]*kustomization{}, map[string][]targetedFields{}}
	for i, c := range contents {
		name := cleanSlashPath(paths[i])
		t.files[name], t.manifests[name] = files[i], c.manifests
		if c.kustomization != nil {
			c.kustomization.fileName = path.Base(name)
			t.kustomizations[path.Dir(name)] = c.kustomization
		}
	}
	return t
}

// markPatchesAndPatchedFields marks the manifests that are patches, and records in the other manifests which fields kustomize
// will set, so that validation does not report these fields as missing. It does not apply the patches.
func markPatchesAndPatchedFields(files []File, contents []fileContent) {
	paths := make([]string, len(files))
	for i, f := range files {
		paths[i] = f.Name
	}
	t := newFileIndex(paths, files, contents)
	for folder, k := range t.kustomizations {
		t.additions[folder] = t.readAdditions(folder, k)
	}
	for folder, k := range t.kustomizations {
		additions := slices.Clone(t.additions[folder])
		for _, component := range k.Components {
			additions = append(additions, t.additions[path.Join(folder, component)]...)
		}
		if len(additions) > 0 {
			t.eachResource(folder, map[string]bool{}, func(m *manifest) { m.recordSuppliedFields(additions) })
		}
	}
}

// readAdditions returns the fields that the kustomization in a folder sets. It also marks the manifests in its patch files as
// patches.
func (t fileIndex) readAdditions(folder string, k *kustomization) []targetedFields {
	var additions []targetedFields
	setsClusterLabel := k.CommonLabels[apiv1.LabelCluster] != ""
	for _, l := range k.Labels {
		setsClusterLabel = setsClusterLabel || l.Pairs[apiv1.LabelCluster] != ""
	}
	if setsClusterLabel {
		additions = append(additions, targetedFields{paths: []string{clusterLabelPath}})
	}
	for _, p := range k.patches() {
		text := []byte(p.Patch)
		if name := path.Join(folder, p.Path); p.Path != "" && t.files[name].Open != nil {
			for _, m := range t.manifests[name] {
				m.incompleteness.isPatch = true
			}
			// A patch is small, so the lower of the size limits for files is enough.
			text, _, _ = t.files[name].load(maxNonStrimziTextSize) // readAll has already reported any error
		}
		for _, doc := range splitDocuments(textfile.ToUTF8(text)) {
			additions = append(additions, p.targetAndFields(doc))
		}
	}
	return additions
}

// targetAndFields returns the kind and name that a strategic merge patch or a JSON patch applies to, and the fields that it sets. A
// patch that cannot be parsed sets no fields.
func (p *patchEntry) targetAndFields(doc *document) targetedFields {
	raw, _, _ := doc.toJSON()
	var (
		operations []struct{ Op, Path string }
		object     map[string]any
		h          header
		a          targetedFields
	)
	_, _ = json.Unmarshal(raw, &operations), json.Unmarshal(raw, &object)
	for _, o := range operations {
		if o.Op != "remove" && o.Op != "test" {
			a.paths = append(a.paths, pointerToDotted.Replace(strings.TrimPrefix(o.Path, "/")))
		}
	}
	h.fill(object)
	a.paths = append(a.paths, leafPaths("", object)...)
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

// pointerToDotted converts a JSON Pointer (RFC 6901) such as spec/replicas to spec.replicas.
var pointerToDotted = strings.NewReplacer("/", ".", "~1", "/", "~0", "~")

// leafPaths returns the paths of all scalars and lists in an object, except apiVersion, kind and metadata.name.
func leafPaths(prefix string, object map[string]any) []string {
	var paths []string
	for key, value := range object {
		if inner, ok := value.(map[string]any); ok {
			paths = append(paths, leafPaths(prefix+key+".", inner)...)
		} else if at := prefix + key; value != nil && !slices.Contains([]string{"apiVersion", "kind", "metadata.name"}, at) {
			paths = append(paths, at)
		}
	}
	return paths
}

// eachResource calls do for each manifest in the named file. If name is a folder, it does so for each manifest that the folder's
// kustomization includes, directly or indirectly.
func (t fileIndex) eachResource(name string, visited map[string]bool, do func(*manifest)) {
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

// recordSuppliedFields records in m.incompleteness which fields kustomize or an OpenShift Template will set when it renders the
// manifest. Entries for other kinds or names are ignored.
func (m *manifest) recordSuppliedFields(additions []targetedFields) {
	for _, a := range additions {
		if a.kind != "" && a.kind != m.kind || a.name != nil && !a.name.MatchString(m.name) {
			continue
		}
		m.incompleteness.fieldsSetByRendering = append(m.incompleteness.fieldsSetByRendering, a.paths...)
	}
	// If kustomize supplies a node pool's replicas, roles or cluster label, their values are unknown here. Mark the pool
	// accordingly, so that checks of the whole cluster, such as counting its brokers, do not rely on it.
	isSetLater := func(at string) bool {
		return slices.Contains(m.incompleteness.fieldsSetByRendering, at) && !m.hasFieldInText(at)
	}
	if m.kind == apiv1.KindKafkaNodePool {
		m.incompleteness.crossFieldChecksUnreliable = m.incompleteness.crossFieldChecksUnreliable ||
			isSetLater("spec.replicas") || isSetLater("spec.roles")
		m.incompleteness.clusterUnknown = m.incompleteness.clusterUnknown || isSetLater(clusterLabelPath)
	}
}
