package validate

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/topic/loss"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

const ruleRemoved = "topic-removed"

// version is the old or the new files, with what each holds.
type version struct {
	files    []File
	contents []content
}

// removal is the manifest of a topic that only the old files have.
type removal struct {
	*manifest
	topic *apiv1.KafkaTopic
	// successor is the path of its file among the new ones, if that is known.
	successor string
}

// removals compares the topics in the old files with those in the new ones. Paths are those among the new files.
type removals struct {
	places places
	// byName and byTopic have the new manifests of topics, by the name of the resource and by the name in Kafka.
	byName, byTopic map[string][]*manifest
	// oldPaths has the paths of the old manifests of topics, by name.
	oldPaths map[string][]string
	// unclear are the files that may hold topics which could not be read; true for those that became so with this change.
	unclear map[string]bool
	// found are the removed manifests. unsure are the names of those that may only not have been read.
	found  []removal
	unsure []string
}

func findRemovals(old, current version) *removals {
	r := &removals{byName: map[string][]*manifest{}, byTopic: map[string][]*manifest{}, oldPaths: map[string][]string{}, unclear: map[string]bool{}}
	if len(old.files) == 0 {
		return r
	}
	paths := r.addCurrent(current)
	pathOf := func(f File) string {
		if f.Successor != "" {
			return f.Successor
		}
		return cmp.Or(paths[f.Relative], f.Relative)
	}
	for i, c := range old.contents {
		path := pathOf(old.files[i])
		if r.unclear[path] && c.hidesTopics() {
			r.unclear[path] = false
		}
		for _, m := range c.manifests {
			if m.kind == apiv1.KindKafkaTopic {
				r.oldPaths[m.name] = append(r.oldPaths[m.name], path)
			}
		}
	}
	for i, c := range old.contents {
		path := pathOf(old.files[i])
		for _, m := range c.manifests {
			switch t, ok := m.object.(*apiv1.KafkaTopic); {
			case m.kind != apiv1.KindKafkaTopic || !m.definesTopic() || r.remains(m, path):
			case !ok || old.files[i].OutOfScope || r.mayHide(path) || r.hasCopy(m, path):
				r.unsure = append(r.unsure, m.name)
			default:
				r.found = append(r.found, removal{m, t, path})
			}
		}
	}
	return r
}

// addCurrent indexes the new files, and returns their paths by their relative names.
func (r *removals) addCurrent(current version) map[string]string {
	paths := map[string]string{}
	var all []*manifest
	for i, c := range current.contents {
		f := current.files[i]
		if paths[f.Relative] = f.Name; c.hidesTopics() {
			r.unclear[f.Name] = true
		}
		all = append(all, c.manifests...)
	}
	for _, m := range all {
		if m.kind != apiv1.KindKafkaTopic || m.gaps.patch || m.gaps.assertion {
			continue
		}
		r.byName[m.name] = append(r.byName[m.name], m)
		if t, ok := m.object.(*apiv1.KafkaTopic); ok && effective.MayBeManaged(t) {
			r.byTopic[t.EffectiveName()] = append(r.byTopic[t.EffectiveName()], m)
		}
	}
	r.places = newPlaces(all, func(m *manifest) string { return m.file })
	return paths
}

// hidesTopics reports whether a file may define topics whose names are unknown.
func (c content) hidesTopics() bool {
	return c.failed || len(c.unread) > 0 ||
		slices.ContainsFunc(c.messages, func(m Message) bool { return m.Severity == Error }) ||
		slices.ContainsFunc(c.manifests, func(m *manifest) bool {
			return validation.NewObject(m.kind) == nil || m.kind == apiv1.KindKafkaTopic && (m.name == "" || m.gaps.hasPlaceholderAt("metadata.name"))
		})
}

// definesTopic reports whether applying a manifest surely creates a resource with its name and annotations.
func (m *manifest) definesTopic() bool {
	rejected := slices.ContainsFunc(m.faults, func(f rule.Finding) bool { return f.Rule == ruleMetadata && f.Path.String() == "metadata.name" })
	return !rejected && !m.partial() && !m.doc.template && !slices.ContainsFunc(m.gaps.placeholders, func(p placeholder) bool {
		return p.at == "metadata.name" || p.at == "spec.topicName" || m.gaps.vague && within(p.at, "metadata.annotations")
	})
}

// remains reports whether the resource of an old manifest is still defined, in its file or in one that it has moved to.
func (r *removals) remains(old *manifest, path string) bool {
	return slices.ContainsFunc(r.byName[old.name], func(m *manifest) bool {
		return sameNamespace(old, m) && (m.file == path || !r.existedBefore(m) && r.movedFrom(path, m))
	})
}

// movedFrom reports whether a manifest in a new place may be the one from a path. Between environments, it is only if
// the environment may have been renamed.
func (r *removals) movedFrom(path string, m *manifest) bool {
	from, to := r.places.file(path), r.places.file(m.file)
	mine, theirs := fork(from, to)
	hasOwnPredecessor := slices.ContainsFunc(r.oldPaths[m.name], func(other string) bool { return r.together(other, m.file) })
	return !from.apart(to) || !hasOwnPredecessor && !disjoint(from.stagesUpTo(mine), to.stagesUpTo(theirs))
}

// hasCopy reports whether another file has always defined the resource too, and is not clearly for another environment.
func (r *removals) hasCopy(old *manifest, path string) bool {
	return slices.ContainsFunc(r.byName[old.name], func(m *manifest) bool {
		return sameNamespace(old, m) && m.clusterName() == old.clusterName() && r.together(path, m.file)
	})
}

func (r *removals) existedBefore(m *manifest) bool {
	return slices.Contains(r.oldPaths[m.name], m.file)
}

func (r *removals) together(a, b string) bool { return !r.places.file(a).apart(r.places.file(b)) }

// sameNamespace assumes that a namespace which a manifest leaves open is that of the other.
func sameNamespace(a, b *manifest) bool {
	open := func(m *manifest) bool { return m.namespace == "" || m.gaps.hasPlaceholderAt("metadata.namespace") }
	return a.namespace == b.namespace || open(a) || open(b)
}

// mayHide reports whether a manifest at a path may now be in a file that could not be read.
func (r *removals) mayHide(path string) bool {
	for file, isNew := range r.unclear {
		if file == path || isNew && r.together(path, file) {
			return true
		}
	}
	return false
}

func (r *removals) manifests() []*manifest {
	all := make([]*manifest, len(r.found))
	for i, removed := range r.found {
		all[i] = removed.manifest
	}
	return all
}

func (r *removals) messages(s *set, req Request) []Message {
	var messages []Message
	for _, removed := range r.found {
		for _, m := range removed.messages(r.check(removed, s, req)) {
			m.removedFrom = removed.successor
			messages = append(messages, m)
		}
	}
	if len(r.unsure) > 0 {
		messages = append(messages, Message{Severity: Note, Text: fmt.Sprintf(
			"cannot tell whether this change removes the %s: a definition may remain in a template, in a file that was not read, or in a second copy",
			words.Named("KafkaTopic", r.unsure, words.Few))})
	}
	return messages
}

func (r *removals) check(removed removal, s *set, req Request) []rule.Finding {
	t := removed.topic
	if !effective.MayBeManaged(t) || exemptFromPruning(t) {
		return nil
	}
	related := removed.related(s, req)
	if refusals := validation.ValidateDeletion(t, related).Refusals; len(refusals) > 0 {
		refusals[0].Message = "the manifest is removed, but " + refusals[0].Message
		return refusals
	}
	what, advice := "is removed", ""
	for _, other := range r.byTopic[t.EffectiveName()] {
		switch {
		case other.clusterName() != removed.clusterName() || !sameNamespace(removed.manifest, other) || !r.together(removed.successor, other.file):
		case r.existedBefore(other) && related.TopicOperator() == effective.Sluice:
			return nil // Sluice keeps the topic for the other resource
		case r.existedBefore(other):
			advice = fmt.Sprintf(`, because Strimzi's Topic Operator does not keep it for KafkaTopic %s (to keep it, first apply %s: "false")`, other.name, apiv1.AnnotationManaged)
		default:
			// Admission refuses the new resource for as long as the old one manages the topic.
			what, advice = "is renamed to "+other.name, fmt.Sprintf(` (to hand the topic over, first apply %s: "false")`, apiv1.AnnotationManaged)
		}
	}
	protected := slices.ContainsFunc(related.Topics, func(o apiv1.KafkaTopic) bool { return o.Protected() && o.ClaimedName() == t.ClaimedName() })
	switch operator := related.TopicOperator(); {
	case !t.Managed() && operator != effective.Sluice:
		advice += fmt.Sprintf(`, because Strimzi's Topic Operator accepts %s: "false" only in lowercase`, apiv1.AnnotationManaged)
	case !topicplan.OutlivesResource(t) && (!protected || what != "is removed"):
	case operator != effective.Strimzi:
		return nil
	default:
		advice += ", because only Sluice would keep it, and Strimzi's topic operator manages it"
	}
	return []rule.Finding{{
		Rule: ruleRemoved, Path: field.NewPath("metadata", "name"), Value: t.Name, Losses: []loss.Change{{Cause: loss.TopicDeleted, Topic: t.EffectiveName()}},
		Message: fmt.Sprintf("the manifest %s: pruning the resource deletes the topic %s with all its records%s", what, t.EffectiveName(), advice),
	}}
}

// related looks for the Kafka and for other resources of the topic among the new files.
func (r removal) related(s *set, req Request) rule.Related {
	s.places.file(r.successor)
	l := &lookup{set: s, from: &manifest{key: r.key, file: r.successor}, external: req.ExternalClusters}
	related := rule.Related{External: slices.Contains(req.ExternalClusters, r.clusterName()), Topics: l.similarTopics(r.topic)}
	related.Kafka, _ = l.Kafka(context.Background(), r.namespace, r.clusterName())
	return related
}

// exemptFromPruning reports whether Argo CD, Flux or Helm is told to keep a resource whose manifest is removed.
func exemptFromPruning(t *apiv1.KafkaTopic) bool {
	const flux = "kustomize.toolkit.fluxcd.io/prune"
	return strings.Contains(t.Annotations["argocd.argoproj.io/sync-options"], "Prune=false") ||
		cmp.Or(t.Annotations[flux], t.Labels[flux]) == "disabled" ||
		t.Annotations["helm.sh/resource-policy"] == "keep"
}
