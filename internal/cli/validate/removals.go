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

// version holds either the old files, from --old, or the new files, together with their parsed contents. paths[i] is the path
// under which files[i] is compared. For an old file, that is the path that it has, or would have, among the new files.
type version struct {
	files    []File
	contents []content
	paths    []string
	tree     tree
}

// versions pairs the old files with the new ones.
func versions(oldFiles []File, olds []content, files []File, contents []content) (old, current version) {
	old, current = version{files: oldFiles, contents: olds}, version{files: files, contents: contents}
	byRelative := map[string]string{}
	for _, f := range files {
		current.paths, byRelative[f.Relative] = append(current.paths, f.Name), f.Name
	}
	for _, f := range oldFiles {
		old.paths = append(old.paths, cmp.Or(f.Successor, byRelative[f.Relative], f.Relative))
	}
	old.tree, current.tree = newTree(old.paths, oldFiles, olds), newTree(current.paths, files, contents)
	return old, current
}

// removal is an old manifest that the change removes or moves, so that Argo CD or Flux may prune, that is, delete its resource.
type removal struct {
	*manifest
	// successor is the path that the manifest's file has, or would have, among the new files.
	successor string
	// droppedBy is set if the manifest still exists, but a kustomization no longer includes it. It is the path of that
	// kustomization.
	droppedBy string
	// movedTo is the folder that now contains the resource, if it has moved.
	movedTo string
}

// describe says what happened to the manifest, in words that follow "the manifest" in a message.
func (r removal) describe() string {
	if r.droppedBy != "" {
		return "is no longer included by " + r.droppedBy
	}
	return "is removed"
}

// removals compares the Kafkas, pools and topics in the old files with those in the new ones.
type removals struct {
	// places is the directory tree of the files. It tells which files belong to the same environment, such as dev or prod.
	places places
	// byName indexes the new manifests by kind and name, and byTopic indexes the new KafkaTopics by the topic's name in Kafka.
	byName  map[key][]*manifest
	byTopic map[string][]*manifest
	// oldPaths has the paths of the old manifests, by kind and name.
	oldPaths map[key][]string
	// olds are all old manifests that define a resource. added are the Kafkas and node pools that are new in their file.
	olds  []removal
	added []*manifest
	// pools caches the result of newPools.
	pools []*manifest
	// unclear has an entry for each new file that could not be read completely, and so may contain unknown objects. The value is
	// true if that problem is new, and false if the file's old version had it too.
	unclear map[string]bool
	// found are the manifests that were removed, and moved are those that are now in another folder. unsure has, by kind, the
	// names of the resources that are missing but may still be defined in a file that was not read.
	found, moved []removal
	unsure       map[string][]string
}

// holdsRecords reports whether deleting the resource can delete records.
func (m *manifest) holdsRecords() bool {
	return m.kind == apiv1.KindKafkaTopic || m.kind == apiv1.KindKafka || m.kind == apiv1.KindKafkaNodePool
}

func (m *manifest) kindAndName() key { return key{kind: m.kind, name: m.name} }

func findRemovals(old, current version) *removals {
	r := &removals{
		byName: map[key][]*manifest{}, byTopic: map[string][]*manifest{}, oldPaths: map[key][]string{}, unclear: map[string]bool{}, unsure: map[string][]string{},
	}
	if len(old.files) == 0 {
		return r
	}
	r.addCurrent(current)
	for i, c := range old.contents {
		if r.unclear[old.paths[i]] && c.hidesObjects() {
			r.unclear[old.paths[i]] = false
		}
		for _, m := range c.manifests {
			r.oldPaths[m.kindAndName()] = append(r.oldPaths[m.kindAndName()], old.paths[i])
		}
	}
	before, after := old.tree.inclusions(), current.tree.inclusions()
	for i, c := range old.contents {
		for _, m := range c.manifests {
			// In a folder with a kustomization, a manifest that no kustomization includes was never deployed.
			unused := old.tree.kustomizations[filepath.ToSlash(filepath.Dir(old.paths[i]))] != nil && len(before.of[m]) == 0
			if m.holdsRecords() && m.definesObject() && !unused {
				r.classify(removal{manifest: m, successor: old.paths[i]}, old.files[i], before, after)
			}
		}
	}
	for _, c := range current.contents {
		for _, m := range c.manifests {
			if m.kind != apiv1.KindKafkaTopic && m.holdsRecords() && m.object != nil && !m.gaps.patch && !r.existedBefore(m) {
				r.added = append(r.added, m)
			}
		}
	}
	return r
}

// classify finds out what has become of an old manifest, and adds it to r.found, r.moved or r.unsure unless it is still deployed
// as before. before and after say which kustomizations include which manifests in the old and the new files.
func (r *removals) classify(old removal, file File, before, after inclusions) {
	if old.object != nil {
		r.olds = append(r.olds, old)
	}
	now := r.successorOf(old.manifest, old.successor)
	switch {
	case now == nil && (old.object == nil || file.OutOfScope || r.mayHide(old.successor) || r.hasCopy(old.manifest, old.successor)):
		r.unsure[old.kind] = append(r.unsure[old.kind], old.name)
	case now == nil:
		r.found = append(r.found, old)
	case old.object == nil:
	default:
		r.classifyRemaining(old, now, before, after)
	}
}

// classifyRemaining finds out whether a manifest that still exists has left the folder or the kustomization that deploys it.
func (r *removals) classifyRemaining(old removal, now *manifest, before, after inclusions) {
	from, to := filepath.Dir(old.successor), filepath.Dir(now.file)
	dropped := before.droppedFrom(old.manifest, after)
	joined := slices.DeleteFunc(after.roots(now), func(root string) bool { return slices.Contains(before.of[old.manifest], root) })
	switch {
	case dropped != "" && len(joined) > 0 && r.together(filepath.FromSlash(dropped), filepath.FromSlash(joined[0])):
		old.droppedBy, old.movedTo = before.file(dropped), filepath.FromSlash(joined[0])
		r.moved = append(r.moved, old)
	case dropped != "":
		old.droppedBy = before.file(dropped)
		r.found = append(r.found, old)
	case from == to || now.file == Stdin:
	case !slices.ContainsFunc(before.roots(old.manifest), func(root string) bool { return slices.Contains(after.of[now], root) }):
		old.movedTo = to
		r.moved = append(r.moved, old)
	}
}

// addCurrent indexes the new files.
func (r *removals) addCurrent(current version) {
	var all []*manifest
	for i, c := range current.contents {
		if c.hidesObjects() {
			r.unclear[current.paths[i]] = true
		}
		all = append(all, c.manifests...)
	}
	for _, m := range all {
		if !m.holdsRecords() || m.gaps.patch || m.gaps.assertion {
			continue
		}
		r.byName[m.kindAndName()] = append(r.byName[m.kindAndName()], m)
		if t, ok := m.object.(*apiv1.KafkaTopic); ok && effective.MayBeManaged(t) {
			r.byTopic[t.EffectiveName()] = append(r.byTopic[t.EffectiveName()], m)
		}
	}
	r.places = newPlaces(all, func(m *manifest) string { return m.file })
}

// hidesObjects reports whether a file may define objects whose names are unknown, for example because it has a syntax error or a
// placeholder in a name.
func (c content) hidesObjects() bool {
	return c.failed || len(c.unread) > 0 ||
		slices.ContainsFunc(c.messages, func(m Message) bool { return m.Severity == Error }) ||
		slices.ContainsFunc(c.manifests, func(m *manifest) bool {
			return validation.NewObject(m.kind) == nil || m.holdsRecords() && (m.name == "" || m.gaps.hasPlaceholderAt("metadata.name"))
		})
}

// definesObject reports whether applying a manifest is certain to create a resource with the name and the annotations as written.
// That is not so for patches, templates, invalid names, and placeholders in these fields.
func (m *manifest) definesObject() bool {
	rejected := slices.ContainsFunc(m.faults, func(f rule.Finding) bool { return f.Rule == ruleMetadata && f.Path.String() == "metadata.name" })
	return !rejected && !m.partial() && !m.doc.template && !slices.ContainsFunc(m.gaps.placeholders, func(p placeholder) bool {
		return p.at == "metadata.name" || p.at == "spec.topicName" || m.gaps.vague && within(p.at, "metadata.annotations")
	})
}

// successorOf returns the new manifest that defines the same resource as an old manifest, either in the file at path or in a file
// that it has moved to. It returns nil if there is none.
func (r *removals) successorOf(old *manifest, path string) (found *manifest) {
	for _, m := range r.byName[old.kindAndName()] {
		if sameNamespace(old, m) && (m.file == path || found == nil && !r.existedBefore(m) && r.movedFrom(path, m)) {
			found = m
		}
	}
	return found
}

// movedFrom reports whether manifest m may have been moved from the file at path. A manifest in another environment counts as
// moved only if the environment may have been renamed.
func (r *removals) movedFrom(path string, m *manifest) bool {
	from, to := r.places.file(path), r.places.file(m.file)
	mine, theirs := divergence(from, to)
	hasOwnPredecessor := slices.ContainsFunc(r.oldPaths[m.kindAndName()], func(other string) bool { return r.together(other, m.file) })
	return !from.inOtherEnvironment(to) || !hasOwnPredecessor && !disjoint(from.stagesUpTo(mine), to.stagesUpTo(theirs))
}

// hasCopy reports whether another file also defines the resource, and does not clearly belong to another environment.
func (r *removals) hasCopy(old *manifest, path string) bool {
	return slices.ContainsFunc(r.byName[old.kindAndName()], func(m *manifest) bool {
		return sameNamespace(old, m) && m.clusterName() == old.clusterName() && r.together(path, m.file)
	})
}

func (r *removals) existedBefore(m *manifest) bool {
	return slices.Contains(r.oldPaths[m.kindAndName()], m.file)
}

// together reports whether the files at two paths belong to the same environment, and so are applied together.
func (r *removals) together(a, b string) bool {
	return !r.places.file(a).inOtherEnvironment(r.places.file(b))
}

// sameNamespace reports whether two manifests may be in the same namespace. A missing namespace or a placeholder matches any
// namespace.
func sameNamespace(a, b *manifest) bool {
	open := func(m *manifest) bool { return m.namespace == "" || m.gaps.hasPlaceholderAt("metadata.namespace") }
	return a.namespace == b.namespace || open(a) || open(b)
}

// mayHide reports whether a manifest that was at path may now be in a file that could not be read.
func (r *removals) mayHide(path string) bool {
	for file, isNew := range r.unclear {
		if file == path || isNew && r.together(path, file) {
			return true
		}
	}
	return false
}

// topics returns the manifests of the removed topics.
func (r *removals) topics() (all []*manifest) {
	for _, removed := range r.found {
		if removed.kind == apiv1.KindKafkaTopic {
			all = append(all, removed.manifest)
		}
	}
	return all
}

func (r *removals) messages(s *set, req Request) []Message {
	var messages []Message
	for _, removed := range r.found {
		messages = append(messages, removed.messages(r.check(removed, s, req))...)
	}
	for _, kind := range slices.Sorted(maps.Keys(r.unsure)) {
		messages = append(messages, Message{Severity: Note, Text: fmt.Sprintf(
			"cannot tell whether this change removes the %s: a definition may remain in a template, in a file that was not read, or in a second copy",
			words.Named(kind, r.unsure[kind], words.Few))})
	}
	return slices.Concat(messages, r.moveMessages(s, req), r.controllerMessages())
}

func (r removal) messages(found []rule.Finding) []Message {
	messages := r.manifest.messages(found)
	for i := range messages {
		messages[i].removedFrom = cmp.Or(r.droppedBy, r.successor)
	}
	return messages
}

func (r *removals) check(removed removal, s *set, req Request) (found []rule.Finding) {
	if exemptFromPruning(removed.object) {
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

// refusedDeletion returns the findings with which admission would refuse the deletion of the resource, if any.
func (r removal) refusedDeletion(related rule.Related) []rule.Finding {
	refusals := validation.ValidateDeletion(r.object, related).Refusals
	for i := range refusals {
		refusals[i].Message = "the manifest " + r.describe() + ", but " + refusals[i].Message
	}
	return refusals
}
