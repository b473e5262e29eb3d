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

// A changed file can affect Kafka resources indirectly, through a tool that renders manifests, such as Helm, kustomize or Flux.
// `sluice validate --old` does not run these tools. This file finds such changes, so that the report can say that they were not
// compared. "Kafka resources" are Kafkas, KafkaNodePools and KafkaTopics here.

const ruleNotCompared = "change-not-compared"

// renderInput holds the parts of a file that show whether a change to the file can affect the rendered manifests.
type renderInput struct {
	// digest is a hash of the file's text, which shows whether the file has changed.
	digest uint64
	// mentionsKafka is true if the file mentions Kafka or Strimzi. It is set only for templates, and for files with documents
	// that are not Kubernetes objects, such as Helm values.
	mentionsKafka bool
	// deployers are the objects that tell Argo CD or Flux what to deploy, by kind and name. The content of a Chart.yaml is stored
	// under the empty key.
	deployers map[string]map[string]any
	// variables are the short values of ConfigMaps and Secrets, which Flux can substitute for placeholders.
	variables map[string]string
}

var (
	kafkaOrStrimzi = regexp.MustCompile(`(?i)kafka|strimzi`)
	deployerKinds  = regexp.MustCompile(`^(argoproj\.io/\w+ Application(Set)?|\w+\.toolkit\.fluxcd\.io/\w+ (Kustomization|HelmRelease))$`)
	valuesFileName = regexp.MustCompile(`(?i)values|helmfile`)
)

// addIfRelevant stores a document that is not a Strimzi resource, if it can influence what is rendered: an object of Argo CD or
// Flux, a Chart.yaml, a ConfigMap or a Secret.
func (s *renderInput) addIfRelevant(file File, h header, raw []byte) {
	switch versionAndKind := h.versionAndKind(); {
	case deployerKinds.MatchString(versionAndKind), path.Base(cleanSlashPath(file.Name)) == chartFile:
		var object map[string]any
		_ = json.Unmarshal(raw, &object) // a document that is not an object stays empty
		if spec, ok := object["spec"].(map[string]any); ok {
			object = spec
		}
		s.deployers = mergeMaps(s.deployers, map[string]map[string]any{h.Kind + h.Metadata.Name: object})
	case versionAndKind == "v1 ConfigMap", versionAndKind == "v1 Secret":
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

// changedFile is a file that differs between the old and the new revision. For an added or removed file, the missing content is
// empty.
type changedFile struct {
	path                   string
	oldName                string
	oldContent, newContent fileContent
	// removed is true if only the old revision has the file, and added is true if only the new revision has it.
	removed, added bool
}

// indirectChangeFinder finds the changed files whose effect on Kafka resources can only be determined by rendering them.
type indirectChangeFinder struct {
	// In revisions and inclusions, index 0 is for the old files, and index 1 is for the new files. inclusions says which
	// kustomizations include which manifests.
	revisions  [2]revision
	inclusions [2]inclusions
	// removedOrMoved are the old manifests that are already known to be removed or moved.
	removedOrMoved map[*manifest]bool
	// These are sets of folders. kafkaKustomizations are the kustomizations that include Kafka resources, and their components.
	// kafkaCharts are the Helm charts that contain Kafka resources. kafkaFolders are all folders that contain Kafka resources, at
	// any depth.
	kafkaKustomizations, kafkaCharts, kafkaFolders map[string]bool
	// referencedFiles are the patches and other files that kafkaKustomizations name besides their resources.
	referencedFiles map[string]bool
	// placeholders are the placeholders in the manifests of Kafka resources, such as ${RETENTION}.
	placeholders []string
}

// noteUncomparedFiles returns a note for each changed file that can affect Kafka resources in a way that this command does not
// evaluate.
func noteUncomparedFiles(old, current revision, removed *removalChecker) (notes []Message) {
	if len(old.files) == 0 || slices.Contains(current.paths, Stdin) {
		return nil
	}
	r := indirectChangeFinder{revisions: [2]revision{old, current}, kafkaKustomizations: map[string]bool{},
		kafkaCharts: map[string]bool{}, kafkaFolders: map[string]bool{}, referencedFiles: map[string]bool{}}
	r.removedOrMoved = map[*manifest]bool{}
	for _, gone := range slices.Concat(removed.removedManifests, removed.movedManifests) {
		r.removedOrMoved[gone.manifest] = true
	}
	for i, v := range r.revisions {
		r.inclusions[i] = v.index.inclusions()
		r.indexKafkaResources(v, r.inclusions[i])
	}
	for _, c := range changesBetween(old, current) {
		reason, command := r.explainNeedToRender(c)
		if reason == "" {
			continue
		}
		note := fileMessage(File{Name: c.path}, 0, Note, ruleNotCompared, "this change was not compared, although it can change or delete Kafka resources, because "+
			reason+": render both revisions with "+command+", and compare the results with -f and --old (see docs/guides/pull-requests.md#rendering-both-revisions)")
		if c.removed {
			note.File, note.removedFrom = c.oldName, c.path
		}
		notes = append(notes, note)
	}
	return notes
}

func changesBetween(old, current revision) (changes []changedFile) {
	oldIndexByPath := map[string]int{}
	for i, name := range old.paths {
		if !old.files[i].NewVersionNotChecked {
			oldIndexByPath[name] = i
		}
	}
	for i, name := range current.paths {
		j, existed := oldIndexByPath[name]
		delete(oldIndexByPath, name)
		if !existed {
			changes = append(changes, changedFile{path: name, newContent: current.contents[i], added: true})
		} else if old.contents[j].renderInput.digest != current.contents[i].renderInput.digest {
			changes = append(changes, changedFile{path: name, oldContent: old.contents[j], newContent: current.contents[i]})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(oldIndexByPath)) {
		changes = append(changes, changedFile{path: name, oldName: old.files[oldIndexByPath[name]].Name,
			oldContent: old.contents[oldIndexByPath[name]], removed: true})
	}
	return changes
}

func (c fileContent) hasKafkaResources() bool {
	return len(c.uncheckedTemplates) > 0 || slices.ContainsFunc(c.manifests, (*manifest).isKafkaPoolOrTopic)
}

// indexKafkaResources records which folders, charts, kustomizations and placeholders of one revision have to do with Kafka
// resources.
func (r *indirectChangeFinder) indexKafkaResources(v revision, included inclusions) {
	for i, c := range v.contents {
		if !c.hasKafkaResources() {
			continue
		}
		for folder := path.Dir(cleanSlashPath(v.paths[i])); ; folder = path.Dir(folder) {
			if _, isChart := v.index.files[path.Join(folder, chartFile)]; isChart {
				r.kafkaCharts[folder] = true
			}
			if r.kafkaFolders[folder] = true; folder == path.Dir(folder) {
				break
			}
		}
		for _, m := range c.manifests {
			for _, p := range m.incompleteness.placeholders {
				r.placeholders = append(r.placeholders, p.text)
			}
		}
	}
	visited := map[string]bool{}
	for folder, resources := range included.resourcesIn {
		if len(resources) > 0 ||
			kafkaOrStrimzi.MatchString(strings.Join(stringsIn(v.index.kustomizations[folder].renderingFields()), " ")) {
			r.addKustomization(v.index, folder, visited)
		}
	}
}

func (r *indirectChangeFinder) addKustomization(t fileIndex, folder string, visited map[string]bool) {
	k := t.kustomizations[folder]
	if k == nil || visited[folder] {
		return
	}
	visited[folder], r.kafkaKustomizations[folder], r.kafkaFolders[folder] = true, true, true
	for _, name := range stringsIn(k.renderingFields()) {
		r.referencedFiles[path.Join(folder, name)] = true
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
	// Generated ConfigMaps and Secrets normally cannot affect Kafka resources, so their fields are omitted. The fields are kept if
	// the kustomization has replacements or vars, which can copy generated values into any resource.
	if fields["replacements"] == nil && fields["vars"] == nil {
		maps.DeleteFunc(fields, func(name string, _ any) bool {
			return strings.Contains(strings.ToLower(name), "generator") && name != "generators"
		})
	}
	var patches []any
	for _, p := range k.patches() {
		targetKind := "" // the kind of the objects that the patch applies to; empty for any kind
		if p.Target != nil {
			targetKind = p.Target.Kind
		} else if docs := splitDocuments([]byte(p.Patch)); len(docs) == 1 {
			// A patch without a target applies to the kind that is written in the patch itself.
			targetKind = p.targetAndFields(docs[0]).kind
		}
		if targetKind == "" || strings.Contains(targetKind, "Kafka") {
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

// explainNeedToRender returns the reason why a change must be rendered before it can be compared, and the command that renders
// it. Both are empty if no rendering is needed.
func (r *indirectChangeFinder) explainNeedToRender(c changedFile) (why, command string) {
	const kustomize, helm, deploymentTool = "kustomize build", "helm template", "the tool that deploys them"
	name, manifests := cleanSlashPath(c.path), slices.Concat(c.oldContent.manifests, c.newContent.manifests)
	switch {
	case c.oldContent.kustomization != nil || c.newContent.kustomization != nil:
		if r.kustomizationNeedsRendering(c) {
			return "only the local files that a kustomization lists are read, and its other settings and remote bases are not evaluated", kustomize
		}
	case r.referencedFiles[name] &&
		(len(manifests) > 0 || !skipsOnlyOrdinaryObjects(c.oldContent) || !skipsOnlyOrdinaryObjects(c.newContent)):
		return "patches are not evaluated", kustomize
	case r.changesChart(name, c):
		return "Helm charts are not evaluated", helm
	case r.changesValues(name, c):
		return "Helm values are not evaluated", helm
	case r.changesDeployer(c):
		return "it changes what Argo CD or Flux deploys", deploymentTool
	case changesTemplate(name, c), r.changesVariable(c):
		return "templates and placeholders are not evaluated", deploymentTool
	case !c.added && !c.removed && slices.ContainsFunc(manifests, isPatchedLater):
		return "a patch changes these resources too", kustomize
	}
	return "", ""
}

func (c changedFile) mentionsKafka() bool {
	return c.oldContent.renderInput.mentionsKafka || c.newContent.renderInput.mentionsKafka
}

// changesValues reports whether a change is to Helm values that may affect Kafka resources. The file is recognized by its name,
// because its chart may be in another folder or repository.
func (r *indirectChangeFinder) changesValues(name string, c changedFile) bool {
	isValues := valuesFileName.MatchString(name) && len(c.oldContent.manifests) == 0 && c.oldContent.skipped[skippedNotKubernetesObject] > 0
	return isValues && (c.mentionsKafka() || len(r.kafkaCharts) > 0 && !r.isInUnrelatedChart(name))
}

// changesTemplate reports whether a change edits or removes a template that may render Kafka resources.
func changesTemplate(name string, c changedFile) bool {
	return !c.added && (isTemplate(name) && c.mentionsKafka() || len(c.oldContent.uncheckedTemplates) > 0 ||
		slices.ContainsFunc(slices.Concat(c.oldContent.manifests, c.newContent.manifests), isTemplated))
}

// skipsOnlyOrdinaryObjects reports whether all skipped documents of a file are ordinary Kubernetes objects, such as Deployments.
// Other documents, such as a JSON patch or kustomize's own configuration, can change Kafka resources.
func skipsOnlyOrdinaryObjects(c fileContent) bool {
	for category := range c.skipped {
		if category == skippedNotKubernetesObject || category == skippedNotYAML || strings.HasPrefix(category, "builtin") ||
			strings.Contains(category, "kustomize.config") {
			return false
		}
	}
	return true
}

// isTemplated reports whether a manifest is a Kafka resource that cannot be compared until it is rendered. That is so for a
// template, for a patch, and for a manifest with placeholders in its field names or in the resource's identity. It is also so if
// an important value is unknown (crossFieldChecksUnreliable), such as a pool's roles or the old version's spec.
func isTemplated(m *manifest) bool {
	return m.isKafkaPoolOrTopic() && (m.doc.isTemplate || m.incompleteness.hasPlaceholdersAtUnknownPaths ||
		m.incompleteness.crossFieldChecksUnreliable || m.incompleteness.isPatch ||
		len(m.incompleteness.placeholders) > 0 && !m.definesObject())
}

// isPatchedLater reports whether a kustomize patch sets a field of the manifest that decides which records are deleted, such as a
// topic config or the storage.
func isPatchedLater(m *manifest) bool {
	return m.isKafkaPoolOrTopic() && slices.ContainsFunc(m.incompleteness.fieldsSetByRendering, func(at string) bool {
		return isFieldWithin(at, "spec.config") || isFieldWithin(at, "spec.storage") ||
			strings.HasPrefix(at, "spec.kafka.config.log.") || at == "spec.roles"
	})
}

// kustomizationNeedsRendering reports whether a change to a kustomization file can affect Kafka resources in a way that is not
// compared. The change may edit the renderingFields, or it may add or remove an included file or remote base that was not read.
func (r *indirectChangeFinder) kustomizationNeedsRendering(c changedFile) bool {
	folder := path.Dir(cleanSlashPath(c.path))
	switch {
	case c.added:
		return r.transformsExistingResources(folder)
	case c.removed && r.allResourcesRemovedOrMoved(folder):
		return false
	}
	var unreadIncludes [2][]string
	for i, k := range []*kustomization{c.oldContent.kustomization, c.newContent.kustomization} {
		if k == nil {
			continue
		}
		for _, included := range k.includes() {
			remote := strings.Contains(included, "://") || strings.HasPrefix(included, "github.com/")
			if !r.revisions[i].index.has(path.Join(folder, included)) && (!remote || kafkaOrStrimzi.MatchString(included)) {
				unreadIncludes[i] = append(unreadIncludes[i], included)
			}
		}
		slices.Sort(unreadIncludes[i])
	}
	changed := c.newContent.kustomization == nil ||
		!reflect.DeepEqual(c.oldContent.kustomization.renderingFields(), c.newContent.kustomization.renderingFields())
	return !slices.Equal(unreadIncludes[0], unreadIncludes[1]) ||
		changed && (r.kafkaKustomizations[folder] || len(unreadIncludes[0]) > 0)
}

// transformsExistingResources reports whether a newly added kustomization can change resources that were already deployed. It
// returns false for the kustomization of a new environment, whose resources are all new.
func (r *indirectChangeFinder) transformsExistingResources(folder string) bool {
	if !r.kafkaKustomizations[folder] || !r.inclusions[1].isNested[folder] {
		hadManifests := slices.ContainsFunc(r.revisions[0].paths,
			func(old string) bool { return path.Dir(cleanSlashPath(old)) == folder })
		return r.kafkaKustomizations[folder] && hadManifests
	}
	for old := range r.inclusions[0].kustomizationsOf {
		if r.inclusions[1].resourcesIn[folder][old.kindAndName()] {
			return len(r.revisions[1].index.kustomizations[folder].renderingFields()) > 0
		}
	}
	return false
}

// allResourcesRemovedOrMoved reports whether all Kafka resources of an old kustomization are already reported as removed or
// moved, so that the removal of the kustomization needs no further note.
func (r *indirectChangeFinder) allResourcesRemovedOrMoved(folder string) bool {
	all := len(r.inclusions[0].resourcesIn[folder]) > 0
	r.revisions[0].index.eachResource(folder, map[string]bool{},
		func(m *manifest) { all = all && (r.removedOrMoved[m] || !m.isKafkaPoolOrTopic()) })
	return all
}

// changesChart reports whether a change to a Helm chart can affect Kafka resources. It ignores templates of other kinds, and the
// descriptive fields of Chart.yaml.
func (r *indirectChangeFinder) changesChart(name string, c changedFile) bool {
	if path.Base(name) == chartFile {
		oldChart, newChart := c.oldContent.renderInput.deployers[""], c.newContent.renderInput.deployers[""]
		relevant := r.kafkaCharts[path.Dir(name)] || c.oldContent.renderInput.mentionsKafka
		return !c.added && relevant &&
			(oldChart["name"] != newChart["name"] || !reflect.DeepEqual(oldChart["dependencies"], newChart["dependencies"]))
	}
	for chart := range r.kafkaCharts {
		if inChart, ok := strings.CutPrefix(name, strings.TrimPrefix(chart+"/", "./")); ok &&
			r.isInOldFiles(path.Join(chart, chartFile)) {
			if !strings.HasPrefix(inChart, "templates/") && !strings.Contains(inChart, "/templates/") {
				return true
			}
			manifests := slices.Concat(c.oldContent.manifests, c.newContent.manifests)
			return isTemplate(name) || len(c.oldContent.uncheckedTemplates)+len(c.newContent.uncheckedTemplates) > 0 ||
				slices.ContainsFunc(manifests, func(m *manifest) bool { return m.isKafkaPoolOrTopic() && m.incompleteReason() != "" })
		}
	}
	return false
}

func (r *indirectChangeFinder) isInOldFiles(name string) bool {
	_, existed := r.revisions[0].index.files[name]
	return existed
}

// isInUnrelatedChart reports whether a file belongs to a chart without Kafka resources.
func (r *indirectChangeFinder) isInUnrelatedChart(name string) bool {
	return r.isInOldFiles(path.Join(path.Dir(name), chartFile)) && !r.kafkaCharts[path.Dir(name)]
}

// changesDeployer reports whether the change modifies an Application, ApplicationSet, Kustomization or HelmRelease that may deploy
// Kafka resources.
func (r *indirectChangeFinder) changesDeployer(c changedFile) bool {
	for name, oldSpec := range c.oldContent.renderInput.deployers {
		if name == "" || reflect.DeepEqual(oldSpec, c.newContent.renderInput.deployers[name]) {
			continue
		}
		raw, _ := json.Marshal(oldSpec) // cannot fail, because the value was decoded from JSON
		candidates := pathField.FindAllSubmatch(raw, -1)
		if strings.HasPrefix(name, "ApplicationSet") { // its paths are templates, so any value of its generators may be a path
			candidates = anyValue.FindAllSubmatch(raw, -1)
		}
		if kafkaOrStrimzi.Match(raw) ||
			slices.ContainsFunc(candidates, func(match [][]byte) bool { return r.mayNameKafkaFolder(string(match[1])) }) {
			return true
		}
	}
	return false
}

var (
	pathField = regexp.MustCompile(`"(?:path|chart)":"([^"]+)"`)
	anyValue  = regexp.MustCompile(`:"([^"]+)"`)
)

// mayNameKafkaFolder reports whether a path within a repository, which may end with a wildcard, can name a folder with Kafka
// resources.
func (r *indirectChangeFinder) mayNameKafkaFolder(name string) bool {
	name, _, _ = strings.Cut(name, "*")
	name = cmp.Or(strings.Trim(path.Clean(name), "/"), ".")
	for folder := range r.kafkaFolders {
		if folder == name || strings.HasSuffix(folder, "/"+name) {
			return true
		}
	}
	return false
}

// changesVariable reports whether the change modifies a value in a ConfigMap or Secret that Flux may substitute for a placeholder
// in a Kafka resource.
func (r *indirectChangeFinder) changesVariable(c changedFile) bool {
	for name, value := range c.oldContent.renderInput.variables {
		if value != c.newContent.renderInput.variables[name] &&
			slices.ContainsFunc(r.placeholders, func(p string) bool { return strings.HasPrefix(p, "${"+name) }) {
			return true
		}
	}
	return false
}
