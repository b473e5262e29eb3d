package validate

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

// With --old, the command compares two revisions of the files. This file finds the Kafkas, node pools and topics whose manifests
// the change removes or moves, because Argo CD or Flux may then prune (delete) the resources along with their records. An
// environment is a set of files that are applied together, such as overlays/dev or overlays/prod. It is guessed from the names of
// files and folders, and from objects that are defined twice (see environments.go).

// revision holds either the old files, from --old, or the new files, together with their parsed contents. paths[i] is the path
// under which files[i] is compared. For an old file, that is the path that it has, or would have, among the new files.
type revision struct {
	files    []File
	contents []fileContent
	paths    []string
	index    fileIndex
}

// buildRevisions builds the old and the new revision. An old file and its new version get the same entry in paths.
func buildRevisions(oldFiles []File, oldContents []fileContent, files []File, contents []fileContent) (old, current revision) {
	old, current = revision{files: oldFiles, contents: oldContents}, revision{files: files, contents: contents}
	byRelative := map[string]string{}
	for _, f := range files {
		current.paths, byRelative[f.Relative] = append(current.paths, f.Name), f.Name
	}
	for _, f := range oldFiles {
		old.paths = append(old.paths, cmp.Or(f.Successor, byRelative[f.Relative], f.Relative))
	}
	old.index, current.index = newFileIndex(old.paths, oldFiles, oldContents), newFileIndex(current.paths, files, contents)
	return old, current
}

// removal is an old manifest, together with the way in which the change removes or moves it.
type removal struct {
	*manifest
	// originalPath is the path of the manifest's file before the change, written like the paths of the new files: topics/a.yaml,
	// not .old/topics/a.yaml. The file may not exist anymore.
	originalPath string
	// droppedByKustomization is set if the manifest still exists, but a kustomization no longer includes it. It is the path of that
	// kustomization.
	droppedByKustomization string
	// movedTo is the folder that now contains the resource, if it has moved.
	movedTo string
}

// describe says what happened to the manifest, in words that follow "the manifest" in a message.
func (r removal) describe() string {
	if r.droppedByKustomization != "" {
		return "is no longer included by " + r.droppedByKustomization
	}
	return "is removed"
}

// removalChecker compares the Kafkas, pools and topics in the old files with those in the new ones.
type removalChecker struct {
	// pathTree is the directory tree of the files. It tells which files belong to the same environment, such as dev or prod.
	pathTree pathTree
	// byName indexes the new manifests by kind and name, and byTopic indexes the new KafkaTopics by the topic's name in Kafka.
	byName  map[objectKey][]*manifest
	byTopic map[string][]*manifest
	// oldPaths has the paths of the old manifests, by kind and name.
	oldPaths map[objectKey][]string
	// oldManifests are all old manifests that define a resource. addedKafkasAndPools are new in their file.
	oldManifests        []removal
	addedKafkasAndPools []*manifest
	// cachedPoolsInNewFiles caches the result of poolsInNewFiles.
	cachedPoolsInNewFiles []*manifest
	// partlyReadFiles has an entry for each new file that could not be read completely, and so may contain unknown objects. The
	// value is true if that problem is new, and false if the file's old version had it too.
	partlyReadFiles map[string]bool
	// removedManifests are gone or have been dropped from a kustomization, and movedManifests are in another folder.
	// possiblyRemoved has, by kind, the names of the resources that are missing but may still be defined in a file that was not
	// read.
	removedManifests, movedManifests []removal
	possiblyRemoved                  map[string][]string
}

// isKafkaPoolOrTopic reports whether the manifest is a Kafka, KafkaNodePool or KafkaTopic. Deleting these can delete records.
func (m *manifest) isKafkaPoolOrTopic() bool {
	return m.kind == apiv1.KindKafkaTopic || m.kind == apiv1.KindKafka || m.kind == apiv1.KindKafkaNodePool
}

func (m *manifest) kindAndName() objectKey { return objectKey{kind: m.kind, name: m.name} }

func findRemovals(old, current revision) *removalChecker {
	r := &removalChecker{
		byName: map[objectKey][]*manifest{}, byTopic: map[string][]*manifest{}, oldPaths: map[objectKey][]string{},
		partlyReadFiles: map[string]bool{}, possiblyRemoved: map[string][]string{},
	}
	if len(old.files) == 0 {
		return r
	}
	r.indexNewFiles(current)
	for i, c := range old.contents {
		if r.partlyReadFiles[old.paths[i]] && c.mayDefineUnknownObjects() {
			r.partlyReadFiles[old.paths[i]] = false
		}
		for _, m := range c.manifests {
			r.oldPaths[m.kindAndName()] = append(r.oldPaths[m.kindAndName()], old.paths[i])
		}
	}
	before, after := old.index.inclusions(), current.index.inclusions()
	for i, c := range old.contents {
		for _, m := range c.manifests {
			// In a folder with a kustomization, a manifest that no kustomization includes was never deployed.
			neverDeployed := old.index.kustomizations[filepath.ToSlash(filepath.Dir(old.paths[i]))] != nil &&
				len(before.kustomizationsOf[m]) == 0
			if m.isKafkaPoolOrTopic() && m.definesObject() && !neverDeployed {
				r.classify(removal{manifest: m, originalPath: old.paths[i]}, old.files[i], before, after)
			}
		}
	}
	for _, c := range current.contents {
		for _, m := range c.manifests {
			if m.kind != apiv1.KindKafkaTopic && m.isKafkaPoolOrTopic() && m.object != nil &&
				!m.incompleteness.isPatch && !r.existedBefore(m) {
				r.addedKafkasAndPools = append(r.addedKafkasAndPools, m)
			}
		}
	}
	return r
}

// classify finds out what has become of an old manifest. Unless it is still deployed as before, it is recorded as removed, moved
// or possibly removed. before and after say which kustomizations include which manifests in the old and the new files.
func (r *removalChecker) classify(old removal, file File, before, after inclusions) {
	if old.object != nil {
		r.oldManifests = append(r.oldManifests, old)
	}
	successor := r.successorOf(old.manifest, old.originalPath)
	switch {
	case successor == nil &&
		(old.object == nil || file.NewVersionNotChecked || r.mayBeInPartlyReadFile(old.originalPath) || r.hasCopy(old.manifest, old.originalPath)):
		r.possiblyRemoved[old.kind] = append(r.possiblyRemoved[old.kind], old.name)
	case successor == nil:
		r.removedManifests = append(r.removedManifests, old)
	case old.object == nil:
	default:
		r.classifyRemaining(old, successor, before, after)
	}
}

// classifyRemaining finds out whether a manifest that still exists has left the folder or the kustomization that deploys it.
// kustomizationsOf has the folders of all kustomizations that include a manifest, directly or indirectly.
// topLevelKustomizationsOf returns only those that no other kustomization includes, such as overlays/prod but not its base.
func (r *removalChecker) classifyRemaining(old removal, successor *manifest, before, after inclusions) {
	from, to := filepath.Dir(old.originalPath), filepath.Dir(successor.file)
	droppingFolder := before.droppedFrom(old.manifest, after)
	newTopLevelFolders := slices.DeleteFunc(after.topLevelKustomizationsOf(successor),
		func(root string) bool { return slices.Contains(before.kustomizationsOf[old.manifest], root) })
	switch {
	case droppingFolder != "" && len(newTopLevelFolders) > 0 &&
		r.inSameEnvironment(filepath.FromSlash(droppingFolder), filepath.FromSlash(newTopLevelFolders[0])):
		old.droppedByKustomization, old.movedTo = before.kustomizationFile(droppingFolder), filepath.FromSlash(newTopLevelFolders[0])
		r.movedManifests = append(r.movedManifests, old)
	case droppingFolder != "":
		old.droppedByKustomization = before.kustomizationFile(droppingFolder)
		r.removedManifests = append(r.removedManifests, old)
	case from == to || successor.file == Stdin:
	case !slices.ContainsFunc(before.topLevelKustomizationsOf(old.manifest),
		func(root string) bool { return slices.Contains(after.kustomizationsOf[successor], root) }):
		old.movedTo = to
		r.movedManifests = append(r.movedManifests, old)
	}
}

// indexNewFiles indexes the new files.
func (r *removalChecker) indexNewFiles(current revision) {
	var all []*manifest
	for i, c := range current.contents {
		if c.mayDefineUnknownObjects() {
			r.partlyReadFiles[current.paths[i]] = true
		}
		all = append(all, c.manifests...)
	}
	for _, m := range all {
		// Neither a kustomize patch nor a test assertion (the expected state in a kuttl or Chainsaw test) defines a resource.
		if !m.isKafkaPoolOrTopic() || m.incompleteness.isPatch || m.incompleteness.isTestAssertion {
			continue
		}
		r.byName[m.kindAndName()] = append(r.byName[m.kindAndName()], m)
		if t, ok := m.object.(*apiv1.KafkaTopic); ok && effective.IsManageableByAnyOperator(t) {
			r.byTopic[t.EffectiveName()] = append(r.byTopic[t.EffectiveName()], m)
		}
	}
	r.pathTree = newPathTree(all, func(m *manifest) string { return m.file })
}

// mayDefineUnknownObjects reports whether a file may define objects whose names are unknown, for example because it has a syntax
// error or a placeholder in a name.
func (c fileContent) mayDefineUnknownObjects() bool {
	return c.readFailed || len(c.uncheckedTemplates) > 0 ||
		slices.ContainsFunc(c.messages, func(m Message) bool { return m.Severity == Error }) ||
		slices.ContainsFunc(c.manifests, func(m *manifest) bool {
			return validation.NewObject(m.kind) == nil ||
				m.isKafkaPoolOrTopic() && (m.name == "" || m.incompleteness.hasPlaceholderAt("metadata.name"))
		})
}

// definesObject reports whether applying a manifest is certain to create a resource with the name and the annotations as written.
// That is not so for patches, templates, invalid names, and placeholders in these fields.
func (m *manifest) definesObject() bool {
	hasInvalidName := slices.ContainsFunc(m.loadFindings,
		func(f rule.Finding) bool { return f.Rule == ruleInvalidMetadata && f.Path.String() == "metadata.name" })
	return !hasInvalidName && !m.mayLackFields() && !m.doc.isTemplate &&
		!slices.ContainsFunc(m.incompleteness.placeholders, func(p placeholder) bool {
			return p.path == "metadata.name" || p.path == "spec.topicName" ||
				m.incompleteness.crossFieldChecksUnreliable && isFieldWithin(p.path, "metadata.annotations")
		})
}

// successorOf returns the new manifest that defines the same resource as an old manifest, either in the file at path or in a file
// that it has moved to. It returns nil if there is none.
func (r *removalChecker) successorOf(old *manifest, path string) (found *manifest) {
	for _, m := range r.byName[old.kindAndName()] {
		if mayShareNamespace(old, m) && (m.file == path || found == nil && !r.existedBefore(m) && r.mayHaveMovedFrom(path, m)) {
			found = m
		}
	}
	return found
}

// mayHaveMovedFrom reports whether manifest m may have been moved from the file at path. Within one environment, that is always
// possible. Across environments, it is possible only if the environment may have been renamed: the environment of m did not
// define the resource before, and the two paths do not contain different well-known stage names, such as dev and prod. For
// example, overlays/eu may have become overlays/europe, but overlays/dev has not become overlays/prod.
func (r *removalChecker) mayHaveMovedFrom(path string, m *manifest) bool {
	from, to := r.pathTree.getOrAddNode(path), r.pathTree.getOrAddNode(m.file)
	fromSubtree, toSubtree := divergingAncestors(from, to)
	hasOwnPredecessor := slices.ContainsFunc(r.oldPaths[m.kindAndName()],
		func(other string) bool { return r.inSameEnvironment(other, m.file) })
	return !from.inOtherEnvironment(to) ||
		!hasOwnPredecessor && !areDifferentStages(from.stagesUpTo(fromSubtree), to.stagesUpTo(toSubtree))
}

// hasCopy reports whether another file also defines the resource, and does not clearly belong to another environment.
func (r *removalChecker) hasCopy(old *manifest, path string) bool {
	return slices.ContainsFunc(r.byName[old.kindAndName()], func(m *manifest) bool {
		return mayShareNamespace(old, m) && m.clusterName() == old.clusterName() && r.inSameEnvironment(path, m.file)
	})
}

// existedBefore reports whether the old version of m's file already defined the same resource.
func (r *removalChecker) existedBefore(m *manifest) bool {
	return slices.Contains(r.oldPaths[m.kindAndName()], m.file)
}

// inSameEnvironment reports whether the files at two paths belong to the same environment, and so are applied together.
func (r *removalChecker) inSameEnvironment(a, b string) bool {
	return !r.pathTree.getOrAddNode(a).inOtherEnvironment(r.pathTree.getOrAddNode(b))
}

// mayShareNamespace reports whether two manifests may be in the same namespace. A missing namespace or a placeholder matches any
// namespace.
func mayShareNamespace(a, b *manifest) bool {
	isUnspecified := func(m *manifest) bool {
		return m.namespace == "" || m.incompleteness.hasPlaceholderAt("metadata.namespace")
	}
	return a.namespace == b.namespace || isUnspecified(a) || isUnspecified(b)
}

// mayBeInPartlyReadFile reports whether a manifest that was at path may now be in a file that could not be read.
func (r *removalChecker) mayBeInPartlyReadFile(path string) bool {
	for file, isNew := range r.partlyReadFiles {
		if file == path || isNew && r.inSameEnvironment(path, file) {
			return true
		}
	}
	return false
}

// removedTopics returns the manifests of the removed topics.
func (r *removalChecker) removedTopics() (all []*manifest) {
	for _, removed := range r.removedManifests {
		if removed.kind == apiv1.KindKafkaTopic {
			all = append(all, removed.manifest)
		}
	}
	return all
}

// messages returns all messages about removed and moved manifests, and about changed controllers.
func (r *removalChecker) messages(s *objectSet, req Request) []Message {
	var messages []Message
	for _, removed := range r.removedManifests {
		messages = append(messages, removed.messages(r.checkRemoval(removed, s, req))...)
	}
	for _, kind := range slices.Sorted(maps.Keys(r.possiblyRemoved)) {
		messages = append(messages, Message{Severity: Note, Text: fmt.Sprintf(
			"cannot tell whether this change removes the %s: a definition may remain in a template, in a file that was not read, or in a second copy",
			words.NounWithNames(kind, r.possiblyRemoved[kind], words.DefaultListLimit))})
	}
	return slices.Concat(messages, r.warnAboutMoves(s, req), r.warnAboutChangedControllers())
}

func (r removal) messages(found []rule.Finding) []Message {
	messages := r.manifest.messages(found)
	for i := range messages {
		messages[i].removedFrom = cmp.Or(r.droppedByKustomization, r.originalPath)
	}
	return messages
}

func (r *removalChecker) checkRemoval(removed removal, s *objectSet, req Request) (found []rule.Finding) {
	if isExemptFromPruning(removed.object) {
		return nil
	}
	switch o := removed.object.(type) {
	case *apiv1.KafkaTopic:
		found = r.checkTopic(removed, o, s, req)
	case *apiv1.Kafka:
		found = r.checkKafka(removed, o)
	case *apiv1.KafkaNodePool:
		found = r.checkPool(removed, o)
	}
	if removed.object.GetAnnotations()[helmResourcePolicy] == "keep" {
		for i := range found {
			found[i].Severity = rule.Warn
			found[i].Message += "; Helm keeps the resource because of " + helmResourcePolicy + ", but Argo CD prunes it all the same"
		}
	}
	return found
}

// deletionRefusals returns the findings with which admission would refuse the deletion of the resource, if any.
func (r removal) deletionRefusals(related rule.Related) []rule.Finding {
	refusals := validation.ValidateDeletion(r.object, related).Refusals
	for i := range refusals {
		refusals[i].Message = "the manifest " + r.describe() + ", but " + refusals[i].Message
	}
	return refusals
}
