package validate

import (
	"cmp"
	"encoding/json"
	"maps"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strings"
)

const ruleNotCompared = "change-not-compared"

// source is what is remembered of a file to decide whether a change to it can affect Kafka resources indirectly, through a tool
// that renders manifests, such as Helm, kustomize or Flux. `sluice validate --old` does not run these tools, so it can only note
// that it has not compared such a change.
type source struct {
	// digest is a hash of the file's text, which shows whether the file has changed.
	digest uint64
	// aboutKafka reports that a file without manifests mentions Kafka.
	aboutKafka bool
	// deployers are the objects that tell Argo CD or Flux what to deploy, by kind and name. The content of a Chart.yaml is stored
	// under the empty key.
	deployers map[string]map[string]any
	// variables are the short values of ConfigMaps and Secrets, which Flux can substitute for placeholders.
	variables map[string]string
}

var (
	mentionsKafka = regexp.MustCompile(`(?i)kafka|strimzi`)
	deployerKinds = regexp.MustCompile(`^(argoproj\.io/\w+ Application(Set)?|\w+\.toolkit\.fluxcd\.io/\w+ (Kustomization|HelmRelease))$`)
	isValuesFile  = regexp.MustCompile(`(?i)values|helmfile`)
)

// keep stores a document that is not a Strimzi resource, if it can influence what is rendered: an object of Argo CD or Flux, a
// Chart.yaml, a ConfigMap or a Secret.
func (s *source) keep(file File, h header, raw []byte) {
	switch what := h.skipCategory(); {
	case deployerKinds.MatchString(what), path.Base(slashed(file.Name)) == chartFile:
		var object map[string]any
		_ = json.Unmarshal(raw, &object) // a document that is not an object stays empty
		if spec, ok := object["spec"].(map[string]any); ok {
			object = spec
		}
		s.deployers = mergeMaps(s.deployers, map[string]map[string]any{h.Kind + h.Metadata.Name: object})
	case what == "v1 ConfigMap", what == "v1 Secret":
		var object struct{ Data, StringData map[string]string }
		_ = json.Unmarshal(raw, &object)
		s.variables = mergeMaps(mergeMaps(s.variables, object.Data), object.StringData)
		maps.DeleteFunc(s.variables, func(_, value string) bool { return len(value) > 1<<10 })
	}
}

func mergeMaps[V any](into, more map[string]V) map[string]V {
	if into == nil {
		return more
	}
	maps.Copy(into, more)
	return into
}

const chartFile = "Chart.yaml"

// change is a file that differs between the old and the new version. For an added or removed file, the missing content is empty.
type change struct {
	path     string
	oldName  string
	old, now content
	// removed reports that only the old version has the file, and added that only the new one has it.
	removed, added bool
}

// renderedChanges finds the changed files whose effect on Kafka resources can only be determined by rendering them.
type renderedChanges struct {
	// In versions and inclusions, index 0 is for the old files, and index 1 is for the new files. inclusions says which
	// kustomizations include which manifests.
	versions   [2]version
	inclusions [2]inclusions
	// reported are the old manifests that are already known to be removed or moved.
	reported map[*manifest]bool
	// deployed are the folders of the kustomizations that include Kafka resources, and of their components. charts are the
	// folders of the Helm charts that contain Kafka resources. folders are all folders that contain Kafka resources, at any
	// depth.
	deployed, charts, folders map[string]bool
	// referenced are the patches and other files that the deployed kustomizations name besides their resources.
	referenced map[string]bool
	// placeholders are the placeholders in the manifests of Kafka resources, such as ${RETENTION}.
	placeholders []string
}

// noteNotCompared returns a note for each changed file that can affect Kafka resources in a way that this command does not
// evaluate.
func noteNotCompared(old, current version, removed *removals) (notes []Message) {
	if len(old.files) == 0 || slices.Contains(current.paths, Stdin) {
		return nil
	}
	r := renderedChanges{versions: [2]version{old, current}, deployed: map[string]bool{}, charts: map[string]bool{}, folders: map[string]bool{}, referenced: map[string]bool{}}
	r.reported = map[*manifest]bool{}
	for _, gone := range slices.Concat(removed.found, removed.moved) {
		r.reported[gone.manifest] = true
	}
	for i, v := range r.versions {
		r.inclusions[i] = v.tree.inclusions()
		r.survey(v, r.inclusions[i])
	}
	for _, c := range changesBetween(old, current) {
		what, command := r.rendererOf(c)
		if what == "" {
			continue
		}
		note := fileMessage(File{Name: c.path}, 0, Note, ruleNotCompared, "this change was not compared, although it can change or delete Kafka resources, because "+
			what+": render both revisions with "+command+", and compare the results with -f and --old (see docs/guides/pull-requests.md#rendering-both-revisions)")
		if c.removed {
			note.File, note.removedFrom = c.oldName, c.path
		}
		notes = append(notes, note)
	}
	return notes
}

func changesBetween(old, current version) (changes []change) {
	before := map[string]int{}
	for i, name := range old.paths {
		if !old.files[i].OutOfScope {
			before[name] = i
		}
	}
	for i, name := range current.paths {
		j, existed := before[name]
		delete(before, name)
		if !existed {
			changes = append(changes, change{path: name, now: current.contents[i], added: true})
		} else if old.contents[j].source.digest != current.contents[i].source.digest {
			changes = append(changes, change{path: name, old: old.contents[j], now: current.contents[i]})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(before)) {
		changes = append(changes, change{path: name, oldName: old.files[before[name]].Name, old: old.contents[before[name]], removed: true})
	}
	return changes
}

func (c content) hasKafkaResources() bool {
	return len(c.unread) > 0 || slices.ContainsFunc(c.manifests, (*manifest).holdsRecords)
}

// survey records which folders, charts, kustomizations and placeholders of one version have to do with Kafka resources.
func (r *renderedChanges) survey(v version, included inclusions) {
	for i, c := range v.contents {
		if !c.hasKafkaResources() {
			continue
		}
		for folder := path.Dir(slashed(v.paths[i])); ; folder = path.Dir(folder) {
			if _, isChart := v.tree.files[path.Join(folder, chartFile)]; isChart {
				r.charts[folder] = true
			}
			if r.folders[folder] = true; folder == path.Dir(folder) {
				break
			}
		}
		for _, m := range c.manifests {
			for _, p := range m.gaps.placeholders {
				r.placeholders = append(r.placeholders, p.text)
			}
		}
	}
	visited := map[string]bool{}
	for folder, resources := range included.in {
		if len(resources) > 0 || mentionsKafka.MatchString(strings.Join(stringsIn(v.tree.kustomizations[folder].renderingFields()), " ")) {
			r.addKustomization(v.tree, folder, visited)
		}
	}
}

func (r *renderedChanges) addKustomization(t tree, folder string, visited map[string]bool) {
	k := t.kustomizations[folder]
	if k == nil || visited[folder] {
		return
	}
	visited[folder], r.deployed[folder], r.folders[folder] = true, true, true
	for _, name := range stringsIn(k.renderingFields()) {
		r.referenced[path.Join(folder, name)] = true
	}
	for _, component := range k.Components {
		r.addKustomization(t, path.Join(folder, component), visited)
	}
}

// renderingFields returns the fields of a kustomization that can change Kafka resources, and whose effect this command does not
// compute, such as namePrefix or patches. It omits the list of resources, which the command does follow, and the fields and
// patches that cannot affect Kafka resources.
func (k *kustomization) renderingFields() map[string]any {
	fields := map[string]any{}
	if k == nil {
		return fields
	}
	maps.Copy(fields, k.fields)
	for _, name := range []string{"apiVersion", "kind", "metadata", "resources", "bases", "images", "replicas", "patches", "patchesJson6902", "patchesStrategicMerge"} {
		delete(fields, name)
	}
	if fields["replacements"] == nil && fields["vars"] == nil { // with these two, generated ConfigMaps and Secrets can affect any resource
		maps.DeleteFunc(fields, func(name string, _ any) bool {
			return strings.Contains(strings.ToLower(name), "generator") && name != "generators"
		})
	}
	var patches []any
	for _, p := range k.patches() {
		target := addition{}
		if p.Target != nil {
			target.kind = p.Target.Kind
		} else if docs := split([]byte(p.Patch)); len(docs) == 1 {
			target = p.addition(docs[0])
		}
		if target.kind == "" || strings.Contains(target.kind, "Kafka") {
			raw, _ := json.Marshal(p.Target) // cannot fail, because the value was decoded from JSON
			patches = append(patches, p.Path, p.Patch, string(raw))
		}
	}
	if patches != nil {
		fields["patches"] = patches
	}
	return fields
}

// stringsIn returns all strings among the values of a JSON document.
func stringsIn(value any) (all []string) {
	switch v := value.(type) {
	case string:
		all = append(all, v)
	case []any:
		for _, item := range v {
			all = append(all, stringsIn(item)...)
		}
	case map[string]any:
		for _, item := range v {
			all = append(all, stringsIn(item)...)
		}
	}
	return slices.DeleteFunc(all, func(s string) bool { return s == "" })
}

// rendererOf returns the reason why a change must be rendered before it can be compared, and the command that renders it. Both
// are empty if no rendering is needed.
func (r *renderedChanges) rendererOf(c change) (why, command string) {
	const kustomize, helm, yours = "kustomize build", "helm template", "the tool that deploys them"
	name, manifests := slashed(c.path), slices.Concat(c.old.manifests, c.now.manifests)
	switch {
	case c.old.kustomization != nil || c.now.kustomization != nil:
		if r.kustomizationChanges(c) {
			return "kustomizations are evaluated only for their local resources", kustomize
		}
	case r.referenced[name] && (len(manifests) > 0 || !onlyOtherKinds(c.old) || !onlyOtherKinds(c.now)):
		return "patches are not evaluated", kustomize
	case r.changesChart(name, c):
		return "Helm charts are not evaluated", helm
	case r.changesValues(name, c):
		return "Helm values are not evaluated", helm
	case r.redeploys(c):
		return "it changes what Argo CD or Flux deploys", yours
	case changesTemplate(name, c), r.changesVariable(c):
		return "templates and placeholders are not evaluated", yours
	case !c.added && !c.removed && slices.ContainsFunc(manifests, isPatchedLater):
		return "a patch changes these resources too", kustomize
	}
	return "", ""
}

func (c change) aboutKafka() bool { return c.old.source.aboutKafka || c.now.source.aboutKafka }

// changesValues reports whether a change is to Helm values that may affect Kafka resources. The file is recognized by its name,
// because its chart may be in another folder or repository.
func (r *renderedChanges) changesValues(name string, c change) bool {
	isValues := isValuesFile.MatchString(name) && len(c.old.manifests) == 0 && c.old.skipped[noObject] > 0
	return isValues && (c.aboutKafka() || len(r.charts) > 0 && !r.inOtherChart(name))
}

func changesTemplate(name string, c change) bool {
	return !c.added && (isTemplate(name) && c.aboutKafka() || len(c.old.unread) > 0 ||
		slices.ContainsFunc(slices.Concat(c.old.manifests, c.now.manifests), isTemplated))
}

// onlyOtherKinds reports whether all documents in a file that were not validated are ordinary Kubernetes objects of other kinds.
// It returns false if one of them is kustomize's own configuration or is not an object, such as a JSON patch, because those can
// change Kafka resources.
func onlyOtherKinds(c content) bool {
	for what := range c.skipped {
		if what == noObject || what == notYAML || strings.HasPrefix(what, "builtin") || strings.Contains(what, "kustomize.config") {
			return false
		}
	}
	return true
}

func isTemplated(m *manifest) bool {
	return m.holdsRecords() && (m.doc.template || m.gaps.keys || m.gaps.vague || m.gaps.patch || len(m.gaps.placeholders) > 0 && !m.definesObject())
}

// isPatchedLater reports whether a kustomize patch sets a field of the manifest that decides which records are deleted, such as a
// topic config or the storage.
func isPatchedLater(m *manifest) bool {
	return m.holdsRecords() && slices.ContainsFunc(m.gaps.supplied, func(at string) bool {
		return within(at, "spec.config") || within(at, "spec.storage") || strings.HasPrefix(at, "spec.kafka.config.log.") || at == "spec.roles"
	})
}

// kustomizationChanges reports whether a change to a kustomization file can affect Kafka resources in a way that is not compared:
// through its renderingFields, or by including other files or remote bases that were not read.
func (r *renderedChanges) kustomizationChanges(c change) bool {
	folder := path.Dir(slashed(c.path))
	switch {
	case c.added:
		return r.transformsExisting(folder)
	case c.removed && r.allReported(folder):
		return false
	}
	var unread [2][]string
	for i, k := range []*kustomization{c.old.kustomization, c.now.kustomization} {
		if k == nil {
			continue
		}
		for _, included := range k.includes() {
			remote := strings.Contains(included, "://") || strings.HasPrefix(included, "github.com/")
			if !r.versions[i].tree.has(path.Join(folder, included)) && (!remote || mentionsKafka.MatchString(included)) {
				unread[i] = append(unread[i], included)
			}
		}
		slices.Sort(unread[i])
	}
	changed := c.now.kustomization == nil || !reflect.DeepEqual(c.old.kustomization.renderingFields(), c.now.kustomization.renderingFields())
	return !slices.Equal(unread[0], unread[1]) || changed && (r.deployed[folder] || len(unread[0]) > 0)
}

// transformsExisting reports whether a newly added kustomization can change resources that were already deployed. It returns
// false for the kustomization of a new environment, whose resources are all new.
func (r *renderedChanges) transformsExisting(folder string) bool {
	if !r.deployed[folder] || !r.inclusions[1].nested[folder] {
		hadManifests := slices.ContainsFunc(r.versions[0].paths, func(old string) bool { return path.Dir(slashed(old)) == folder })
		return r.deployed[folder] && hadManifests
	}
	for old := range r.inclusions[0].of {
		if r.inclusions[1].in[folder][old.kindAndName()] {
			return len(r.versions[1].tree.kustomizations[folder].renderingFields()) > 0
		}
	}
	return false
}

// allReported reports whether all Kafka resources of an old kustomization are already reported as removed or moved, so that the
// removal of the kustomization needs no further note.
func (r *renderedChanges) allReported(folder string) bool {
	all := len(r.inclusions[0].in[folder]) > 0
	r.versions[0].tree.eachResource(folder, map[string]bool{}, func(m *manifest) { all = all && (r.reported[m] || !m.holdsRecords()) })
	return all
}

// changesChart reports whether a change to a Helm chart can affect Kafka resources. It ignores templates of other kinds, and the
// descriptive fields of Chart.yaml.
func (r *renderedChanges) changesChart(name string, c change) bool {
	if path.Base(name) == chartFile {
		was, is := c.old.source.deployers[""], c.now.source.deployers[""]
		relevant := r.charts[path.Dir(name)] || c.old.source.aboutKafka
		return !c.added && relevant && (was["name"] != is["name"] || !reflect.DeepEqual(was["dependencies"], is["dependencies"]))
	}
	for chart := range r.charts {
		if inChart, ok := strings.CutPrefix(name, strings.TrimPrefix(chart+"/", "./")); ok && r.existed(path.Join(chart, chartFile)) {
			if !strings.HasPrefix(inChart, "templates/") && !strings.Contains(inChart, "/templates/") {
				return true
			}
			manifests := slices.Concat(c.old.manifests, c.now.manifests)
			return isTemplate(name) || len(c.old.unread)+len(c.now.unread) > 0 || slices.ContainsFunc(manifests, func(m *manifest) bool { return m.holdsRecords() && m.incomplete() != "" })
		}
	}
	return false
}

func (r *renderedChanges) existed(name string) bool {
	_, existed := r.versions[0].tree.files[name]
	return existed
}

// inOtherChart reports whether a file belongs to a chart without Kafka resources.
func (r *renderedChanges) inOtherChart(name string) bool {
	return r.existed(path.Join(path.Dir(name), chartFile)) && !r.charts[path.Dir(name)]
}

// redeploys reports whether the change modifies an Application, ApplicationSet, Kustomization or HelmRelease that may deploy
// Kafka resources.
func (r *renderedChanges) redeploys(c change) bool {
	for name, was := range c.old.source.deployers {
		if name == "" || reflect.DeepEqual(was, c.now.source.deployers[name]) {
			continue
		}
		raw, _ := json.Marshal(was) // cannot fail, because the value was decoded from JSON
		candidates := pathField.FindAllSubmatch(raw, -1)
		if strings.HasPrefix(name, "ApplicationSet") { // its paths are templates, so any value of its generators may be a path
			candidates = anyValue.FindAllSubmatch(raw, -1)
		}
		if mentionsKafka.Match(raw) || slices.ContainsFunc(candidates, func(match [][]byte) bool { return r.hasFolder(string(match[1])) }) {
			return true
		}
	}
	return false
}

var (
	pathField = regexp.MustCompile(`"(?:path|chart)":"([^"]+)"`)
	anyValue  = regexp.MustCompile(`:"([^"]+)"`)
)

// hasFolder reports whether a path within a repository, which may end with a wildcard, can name a folder with Kafka resources.
func (r *renderedChanges) hasFolder(name string) bool {
	name, _, _ = strings.Cut(name, "*")
	name = cmp.Or(strings.Trim(path.Clean(name), "/"), ".")
	for folder := range r.folders {
		if folder == name || strings.HasSuffix(folder, "/"+name) {
			return true
		}
	}
	return false
}

// changesVariable reports whether the change modifies a value in a ConfigMap or Secret that Flux may substitute for a placeholder
// in a Kafka resource.
func (r *renderedChanges) changesVariable(c change) bool {
	for name, value := range c.old.source.variables {
		if value != c.now.source.variables[name] && slices.ContainsFunc(r.placeholders, func(p string) bool { return strings.HasPrefix(p, "${"+name) }) {
			return true
		}
	}
	return false
}
