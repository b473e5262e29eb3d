package validate

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

// incompleteness describes how a manifest falls short of the object that will be applied, for example because it has placeholders
// or is a patch. Findings that may be caused by the missing or unknown values are not reported. All paths use only dots, as in
// spec.listeners.0.name.
type incompleteness struct {
	// isPatch and isTestAssertion mark a manifest that is only a fragment of an object: a kustomize patch, or the expected state
	// in a test of the Kubernetes test tools kuttl and Chainsaw. hasPlaceholdersAtUnknownPaths is true if the list in
	// placeholders is incomplete, because some field names are placeholders, or because there are too many placeholders.
	isPatch, isTestAssertion, hasPlaceholdersAtUnknownPaths bool
	// crossFieldChecksUnreliable is true if a field that gives meaning to other fields, such as a node pool's roles, has no known
	// value. It is also true if the manifest's old version is too incomplete to compare with. In both cases, findings of rules
	// that read the whole object are dropped.
	crossFieldChecksUnreliable bool
	// clusterUnknown is true if it is unknown which cluster the manifest belongs to.
	clusterUnknown bool
	placeholders   []placeholder
	// fieldsSetByRendering are the fields that a kustomization or an OpenShift Template sets later.
	fieldsSetByRendering []string
}

// placeholder is a value that a tool replaces before the manifest is applied.
type placeholder struct {
	// path is the path of the field, and text is the placeholder as written, such as ${REPLICAS}.
	path, text string
	// affectedSection is the path of the enclosing section. Findings in that section may depend on the placeholder's real value,
	// because rules compare the fields of a section with each other.
	affectedSection string
}

const clusterLabelPath = "metadata.labels." + apiv1.LabelCluster

var bracketsToDots = strings.NewReplacer("[", ".", "]", "")

// dottedPath converts a path such as a[0].b to a.0.b. This makes paths comparable, because the validation rules differ in where
// they use brackets.
func dottedPath(path string) string { return bracketsToDots.Replace(path) }

// isFieldWithin reports whether path equals outer or is nested below it.
func isFieldWithin(path, outer string) bool {
	rest, ok := strings.CutPrefix(path, outer)
	return ok && (rest == "" || rest[0] == '.')
}

// sectionAffectedBy returns the path of the section in which findings may depend on the value of the field at path. For most
// fields below spec, that is the parent of the field.
func sectionAffectedBy(path []string) string {
	switch at := strings.Join(path, "."); {
	case at == "metadata.name" || at == clusterLabelPath:
		return "metadata"
	case at == "spec.kafka.version":
		return "spec.kafka.metadataVersion"
	case len(path) > 2 && path[0] == "spec" && (len(path) > 3 || path[1] != "kafka"):
		return strings.Join(path[:len(path)-1], ".")
	default:
		return at
	}
}

// affectsOtherFields reports whether the value of the field at path determines the meaning of other fields.
func affectsOtherFields(path []string) bool {
	key := path[len(path)-1]
	if path[0] == "spec" {
		return slices.Contains([]string{"type", "mode", "roles"}, key)
	}
	return len(path) == 3 && path[1] == "annotations" && (strings.HasPrefix(key, "strimzi.io/") || strings.HasPrefix(key, "sluice.dev/"))
}

// mayLackFields reports whether the applied object may have fields that the manifest lacks. One cause is a template, such as a
// Helm template, that could be parsed only by dropping some fields along with the template syntax.
func (m *manifest) mayLackFields() bool {
	return m.incompleteness.isPatch || m.incompleteness.isTestAssertion ||
		m.incompleteness.hasPlaceholdersAtUnknownPaths || m.doc.hasDroppedFields
}

// dropUnreliableFindings keeps only the findings that remain true no matter how the manifest's placeholders and missing fields are
// filled in. A rule that reads a single value depends only on that value. A rule that compares several fields can also be misled
// by unknown values in the other fields.
func (m *manifest) dropUnreliableFindings(found []rule.Finding) []rule.Finding {
	return slices.DeleteFunc(found, func(f rule.Finding) bool {
		// ChecksPartialManifests is an enum that follows from how much of the object a rule reads:
		//
		//   - IncludingPatches: a single value, so the findings hold even for a patch.
		//   - ExceptPatches: one section, such as a listener. The findings hold unless that section may lack fields or has
		//     placeholders, so crossFieldChecksUnreliable does not affect them.
		//   - NoPartialManifests: the whole object.
		ruleScope := descriptionOfRule(f).ChecksPartialManifests
		findingPath, readsOneValue := dottedPath(f.Path.String()), ruleScope == rule.IncludingPatches
		if !readsOneValue && (m.mayLackFields() || m.incompleteness.crossFieldChecksUnreliable && ruleScope != rule.ExceptPatches) ||
			m.mayBeFilledInLater(f, findingPath) {
			return true
		}
		return slices.ContainsFunc(m.incompleteness.placeholders,
			func(p placeholder) bool { return p.mayCause(f, findingPath, readsOneValue) })
	})
}

// mayBeFilledInLater reports whether a finding is about a missing field that a patch, a template or a kustomization may still
// supply.
func (m *manifest) mayBeFilledInLater(f rule.Finding, findingPath string) bool {
	if m.incompleteness.isPatch && findingPath == "metadata.name" {
		return true // kustomize ignores the name of a patch that has a target
	}
	if !m.mayLackFields() && !slices.ContainsFunc(m.incompleteness.fieldsSetByRendering, func(suppliedPath string) bool {
		return isFieldWithin(findingPath, suppliedPath) || isFieldWithin(suppliedPath, findingPath)
	}) {
		return false
	}
	// A finding without a value is about a missing field, unless it is about a field that is present but must not be set.
	return f.Value == "" && !f.ShowAsForbiddenField || f.Value == "null" || f.Rule != ruleInvalidMetadata && !m.hasFieldInText(f.Path.String())
}

// mayCause reports whether finding f may be caused by the placeholder. readsOneValue is true if the finding's rule reads only the
// value at findingPath, so that placeholders in neighboring fields do not matter.
func (p placeholder) mayCause(f rule.Finding, findingPath string, readsOneValue bool) bool {
	quotesPlaceholder := func(s string) bool { return p.text != "" && strings.Contains(s, p.text) }
	return isFieldWithin(findingPath, p.path) || f.Rule != ruleWrongType && quotesPlaceholder(f.Value) ||
		!readsOneValue && (isFieldWithin(findingPath, p.affectedSection) || quotesPlaceholder(f.Message))
}

// hasFieldInText reports whether the field at path is present in the text of the manifest.
func (m *manifest) hasFieldInText(path string) bool {
	root := m.doc.yamlTree()
	if root == nil {
		return false
	}
	return yamlNodeAt(root, joinFieldPath(m.pathInDocument, path)) != nil
}

func (in *incompleteness) hasPlaceholderAt(path string) bool {
	return slices.ContainsFunc(in.placeholders, func(p placeholder) bool { return p.path == path })
}

// asRelatedObjects returns the manifests in the form in which the checks of other objects may see them, as when a node pool is
// checked against its Kafka. A manifest whose important fields are missing or unknown is replaced by a copy whose object is nil,
// so that only its existence is known. Test assertions are omitted, because they would look like second definitions of the
// objects that they describe.
func asRelatedObjects(manifests []*manifest) []*manifest {
	others := make([]*manifest, 0, len(manifests))
	for _, m := range manifests {
		if m.incompleteness.isTestAssertion {
			continue
		}
		unnamed := m.incompleteness.hasPlaceholderAt("metadata.name")
		if unnamed || m.mayLackFields() || m.incompleteness.crossFieldChecksUnreliable ||
			m.doc.isTemplate || m.incompleteness.clusterUnknown {
			withoutContent := *m
			withoutContent.object, withoutContent.loadFindings = nil, nil
			if unnamed {
				withoutContent.name = ""
			}
			m = &withoutContent
		}
		others = append(others, m)
	}
	return others
}

// pairWithOldVersions gives each manifest its previous version, from the --old files or the live cluster. It pairs complete
// objects only with complete objects, and patches and assertions only with other such fragments. If the old manifest is too
// incomplete to compare with, it sets crossFieldChecksUnreliable on the new manifest. That drops the findings of rules that read
// the whole object, so that no false changes are reported.
func pairWithOldVersions(manifests []*manifest, olds []fileContent, live liveContent, haveOld bool) {
	var old []*manifest
	for _, c := range olds {
		old = append(old, c.manifests...)
	}
	for _, pairFragments := range []bool{false, true} {
		isOtherSort := func(m *manifest) bool {
			return (m.incompleteness.isPatch || m.incompleteness.isTestAssertion) != pairFragments
		}
		assignOldObjects(slices.DeleteFunc(slices.Clone(manifests), isOtherSort),
			[]fileContent{{manifests: slices.DeleteFunc(slices.Clone(old), isOtherSort)}}, live, haveOld)
	}
	isTooIncompleteToCompare := map[metav1.Object]bool{}
	for _, m := range old {
		if m.object != nil && m.mayShowFalseChanges() {
			isTooIncompleteToCompare[m.object] = true
		}
	}
	for _, m := range manifests {
		m.incompleteness.crossFieldChecksUnreliable = m.incompleteness.crossFieldChecksUnreliable || isTooIncompleteToCompare[m.old]
	}
}

// mayShowFalseChanges reports whether this old manifest has placeholders or missing fields that could make a comparison report
// changes that are not real.
func (m *manifest) mayShowFalseChanges() bool {
	inSpec := func(p placeholder) bool { return isFieldWithin(p.path, "spec") || p.path == clusterLabelPath }
	return m.mayLackFields() || m.incompleteness.crossFieldChecksUnreliable ||
		m.kind != apiv1.KindKafkaTopic && slices.ContainsFunc(m.incompleteness.placeholders, inSpec)
}

// The reasons why a manifest is only partly checked. They are the keys of Report.PartlyCheckedByReason.
const (
	reasonTemplate          = "template"
	reasonPlaceholder       = "placeholder"
	reasonPatch             = "patch"
	reasonAssertion         = "assertion"
	reasonUncheckedTemplate = "unreadTemplate"
)

// incompleteReason returns the reason why a manifest is only partly checked, or an empty string if it is fully checked.
func (m *manifest) incompleteReason() string {
	switch {
	case m.incompleteness.isTestAssertion:
		return reasonAssertion
	case m.incompleteness.isPatch:
		return reasonPatch
	case m.doc.isTemplate:
		return reasonTemplate
	case m.incompleteness.hasPlaceholdersAtUnknownPaths || len(m.incompleteness.placeholders) > 0:
		return reasonPlaceholder
	}
	return ""
}

// summarizePartlyChecked counts the partly checked manifests by reason. It also returns a single note that names the first file
// for each reason.
func summarizePartlyChecked(contents []fileContent) (counts map[string]int, note []Message) {
	counts, firstFile := map[string]int{}, map[string]string{}
	count := func(reason, file string) {
		if counts[reason]++; counts[reason] == 1 {
			firstFile[reason] = file
		}
	}
	for _, c := range contents {
		for _, m := range c.manifests {
			if reason := m.incompleteReason(); reason != "" {
				count(reason, m.file)
			}
		}
		for _, file := range c.uncheckedTemplates {
			count(reasonUncheckedTemplate, file)
		}
	}
	var parts []string
	for _, category := range []struct{ reason, noun, rest string }{
		{reasonTemplate, "template", ""},
		{reasonPlaceholder, "object", " with placeholders"},
		{reasonPatch, "object", " in patches"},
		{reasonAssertion, "object", " in tests"},
		{reasonUncheckedTemplate, "template", " of which nothing could be checked"},
	} {
		if n := counts[category.reason]; n > 0 {
			parts = append(parts, fmt.Sprintf("%s%s (%s)", words.Count(n, category.noun), category.rest,
				strings.Repeat("first in ", min(n-1, 1))+firstFile[category.reason]))
		}
	}
	if len(parts) == 0 {
		return counts, nil
	}
	return counts, []Message{{Severity: Note, Text: "checked only in part: " + strings.Join(parts, ", ") +
		"; to check everything, pass the rendered manifests to -f - (standard input)"}}
}
