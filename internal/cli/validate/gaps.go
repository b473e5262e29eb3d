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

// gaps describes how a manifest falls short of the object that will be applied, for example because it has placeholders or is a
// patch. Findings that may be caused by these gaps are not reported. All paths use only dots, as in spec.listeners.0.name.
type gaps struct {
	// patch and assertion mark a manifest that is only a fragment of an object: a kustomize patch, or an assertion in a kuttl or
	// Chainsaw test. keys is true if some field names are placeholders.
	patch, assertion, keys bool
	// vague is true if the manifest leaves a value open that determines the meaning of other fields, such as the roles of a node
	// pool.
	vague bool
	// clusterUnknown is true if it is unknown which cluster the manifest belongs to.
	clusterUnknown bool
	placeholders   []placeholder
	// supplied are the fields that a kustomization or an OpenShift Template sets later.
	supplied []string
}

// placeholder is a value that a tool replaces before the manifest is applied. at is the path of its field, and text is the
// placeholder as written, such as ${REPLICAS}.
type placeholder struct {
	at, text string
	// affects is the path of the enclosing section. Findings in that section may depend on the placeholder's real value, because
	// rules compare the fields of a section with each other.
	affects string
}

const clusterLabel = "metadata.labels." + apiv1.LabelCluster

var brackets = strings.NewReplacer("[", ".", "]", "")

// dotted converts a path such as a[0].b to a.0.b. This makes paths comparable, because the validation rules differ in where they
// use brackets.
func dotted(path string) string { return brackets.Replace(path) }

// within reports whether path equals outer or is nested below it.
func within(path, outer string) bool {
	rest, ok := strings.CutPrefix(path, outer)
	return ok && (rest == "" || rest[0] == '.')
}

// affected returns the path of the section in which findings may depend on the value of the field at path. For most fields below
// spec, that is the parent of the field.
func affected(path []string) string {
	switch at := strings.Join(path, "."); {
	case at == "metadata.name" || at == clusterLabel:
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

// partial reports whether the applied object will have fields that the manifest lacks.
func (m *manifest) partial() bool {
	return m.gaps.patch || m.gaps.assertion || m.gaps.keys || m.doc.partial
}

// certainFindings returns the findings that remain true no matter how the manifest's gaps are filled in.
func (m *manifest) certainFindings(found []rule.Finding) []rule.Finding {
	return slices.DeleteFunc(found, func(f rule.Finding) bool {
		reads := ruleOf(f).Reads
		at, alone := dotted(f.Path.String()), reads == rule.ReadsValue
		if !alone && (m.partial() || m.gaps.vague && reads != rule.ReadsSection) || m.filledLater(f, at) {
			return true
		}
		return slices.ContainsFunc(m.gaps.placeholders, func(p placeholder) bool { return p.explains(f, at, alone) })
	})
}

// filledLater reports whether a finding is about a missing field that a patch, a template or a kustomization may still supply.
func (m *manifest) filledLater(f rule.Finding, at string) bool {
	if m.gaps.patch && at == "metadata.name" {
		return true // kustomize ignores the name of a patch that has a target
	}
	if !m.partial() && !slices.ContainsFunc(m.gaps.supplied, func(set string) bool { return within(at, set) || within(set, at) }) {
		return false
	}
	return f.Value == "" && !f.Forbidden || f.Value == "null" || f.Rule != ruleMetadata && !m.written(f.Path.String())
}

// explains reports whether finding f, whose path is at, may be caused by the placeholder. alone is true if the finding's rule
// reads only that one value, so that placeholders in neighboring fields do not matter.
func (p placeholder) explains(f rule.Finding, at string, alone bool) bool {
	quotes := func(s string) bool { return p.text != "" && strings.Contains(s, p.text) }
	return within(at, p.at) || f.Rule != ruleType && quotes(f.Value) || !alone && (within(at, p.affects) || quotes(f.Message))
}

// written reports whether the field at path is present in the text of the manifest.
func (m *manifest) written(path string) bool {
	root := m.doc.node()
	if root == nil {
		return false
	}
	_, node := find(root, join(m.prefix, path), 0, maxDepth)
	return node != nil
}

func (g *gaps) hasPlaceholderAt(path string) bool {
	return slices.ContainsFunc(g.placeholders, func(p placeholder) bool { return p.at == path })
}

// asRelatedObjects returns the manifests in the form in which the checks of other objects may see them, as when a node pool is
// checked against its Kafka. A manifest with significant gaps is replaced by a copy whose object is nil, so that only its
// existence is known. Test assertions are omitted, because they would look like second definitions of the objects that they
// describe.
func asRelatedObjects(manifests []*manifest) []*manifest {
	others := make([]*manifest, 0, len(manifests))
	for _, m := range manifests {
		if m.gaps.assertion {
			continue
		}
		unnamed := m.gaps.hasPlaceholderAt("metadata.name")
		if unnamed || m.partial() || m.gaps.vague || m.doc.template || m.gaps.clusterUnknown {
			unknown := *m
			unknown.object, unknown.faults = nil, nil
			if unnamed {
				unknown.name = ""
			}
			m = &unknown
		}
		others = append(others, m)
	}
	return others
}

// pairWithOldVersions gives each manifest its previous version, from the --old files or the live cluster. It pairs complete
// objects only with complete objects, and patches and assertions only with other such fragments. If the old manifest has
// significant gaps, the new manifest is marked as vague, so that no false changes are reported.
func pairWithOldVersions(manifests []*manifest, olds []content, live liveContent, haveOld bool) {
	var old []*manifest
	for _, c := range olds {
		old = append(old, c.manifests...)
	}
	for _, fragments := range []bool{false, true} {
		other := func(m *manifest) bool { return (m.gaps.patch || m.gaps.assertion) != fragments }
		pair(slices.DeleteFunc(slices.Clone(manifests), other), []content{{manifests: slices.DeleteFunc(slices.Clone(old), other)}}, live, haveOld)
	}
	vague := map[metav1.Object]bool{}
	for _, m := range old {
		if m.object != nil && m.mayShowFalseChanges() {
			vague[m.object] = true
		}
	}
	for _, m := range manifests {
		m.gaps.vague = m.gaps.vague || vague[m.old]
	}
}

// mayShowFalseChanges reports whether this old manifest has gaps that could make a comparison report changes that are not real.
func (m *manifest) mayShowFalseChanges() bool {
	inSpec := func(p placeholder) bool { return within(p.at, "spec") || p.at == clusterLabel }
	return m.partial() || m.gaps.vague || m.kind != apiv1.KindKafkaTopic && slices.ContainsFunc(m.gaps.placeholders, inSpec)
}

// The reasons why a manifest is only partly checked. They are the keys of Report.Incomplete.
const (
	inTemplate      = "template"
	withPlaceholder = "placeholder"
	asPatch         = "patch"
	asAssertion     = "assertion"
	unreadTemplate  = "unreadTemplate"
)

// incomplete returns the reason why a manifest is only partly checked, or an empty string if it is fully checked.
func (m *manifest) incomplete() string {
	switch {
	case m.gaps.assertion:
		return asAssertion
	case m.gaps.patch:
		return asPatch
	case m.doc.template:
		return inTemplate
	case m.gaps.keys || len(m.gaps.placeholders) > 0:
		return withPlaceholder
	}
	return ""
}

// noteIncomplete counts the partly checked manifests by reason. It also returns a single note that names the first file for each
// reason.
func noteIncomplete(contents []content) (counts map[string]int, note []Message) {
	counts, first := map[string]int{}, map[string]string{}
	count := func(what, file string) {
		if counts[what]++; counts[what] == 1 {
			first[what] = file
		}
	}
	for _, c := range contents {
		for _, m := range c.manifests {
			if what := m.incomplete(); what != "" {
				count(what, m.file)
			}
		}
		for _, file := range c.unread {
			count(unreadTemplate, file)
		}
	}
	var parts []string
	for _, sort := range []struct{ what, noun, rest string }{
		{inTemplate, "template", ""},
		{withPlaceholder, "object", " with placeholders"},
		{asPatch, "object", " in patches"},
		{asAssertion, "object", " in tests"},
		{unreadTemplate, "template", " of which nothing could be checked"},
	} {
		if n := counts[sort.what]; n > 0 {
			parts = append(parts, fmt.Sprintf("%s%s (%s)", words.Count(n, sort.noun), sort.rest, strings.Repeat("first in ", min(n-1, 1))+first[sort.what]))
		}
	}
	if len(parts) == 0 {
		return counts, nil
	}
	return counts, []Message{{Severity: Note, Text: "checked only in part: " + strings.Join(parts, ", ") +
		"; to check everything, pass the rendered manifests to -f -"}}
}
