package validate

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

const ruleKind = "manifest-kind"

// oldVersions are Strimzi's former API versions. Strimzi 0.51 was the last release to serve them, and it served v1beta1 and
// v1alpha1 only for KafkaTopics and KafkaUsers.
var oldVersions = []string{"v1beta2", "v1beta1", "v1alpha1"}

// strimziKinds are all current and former kinds in Strimzi's API group, whether or not Sluice has rules for them.
var strimziKinds = []string{
	apiv1.KindKafka, apiv1.KindKafkaNodePool, apiv1.KindKafkaTopic, apiv1.KindKafkaUser, apiv1.KindKafkaRebalance, apiv1.KindKafkaConnect,
	apiv1.KindKafkaConnector, apiv1.KindKafkaBridge, apiv1.KindKafkaMirrorMaker2, "KafkaMirrorMaker", "KafkaConnectS2I",
}

// groupVersion parses apiVersion. The result is empty if apiVersion is invalid.
func (h *header) groupVersion() schema.GroupVersion {
	gv, _ := schema.ParseGroupVersion(h.APIVersion)
	return gv
}

// hasRules reports whether Sluice has validation rules for the document's kind and API version.
func (h *header) hasRules() bool {
	gv := h.groupVersion()
	return gv.Group == apiv1.Group && validation.NewObject(h.Kind) != nil &&
		(gv == apiv1.GroupVersion || gv.Version == oldVersions[0] || (h.Kind == apiv1.KindKafkaTopic || h.Kind == apiv1.KindKafkaUser) && slices.Contains(oldVersions, gv.Version))
}

// hasTemplatedType reports whether the document's apiVersion or kind contains a placeholder, such as {{ .Values.kind }}, so that
// its type is unknown.
func (h *header) hasTemplatedType() bool {
	// In some fields, text in single braces, such as {nodeId}, is a variable that Sluice or Strimzi expands at run time.
	// apiVersion and kind have no such variables. Text in braces there must therefore be a placeholder of a templating tool.
	const operatorExpandsBraces = false
	return placeholderIn(h.APIVersion, operatorExpandsBraces) != "" || placeholderIn(h.Kind, operatorExpandsBraces) != ""
}

// checkKindAndVersion returns a finding if a document seems to be meant for Strimzi, but Strimzi does not serve its kind or API
// version. content is the parsed document.
func (h *header) checkKindAndVersion(content map[string]any) []rule.Finding {
	if h.hasRules() || !h.isMeantForStrimzi(content) {
		return nil
	}
	gv := h.groupVersion()
	f := rule.Finding{Rule: ruleKind, Severity: rule.Refuse, Path: field.NewPath("apiVersion"), Value: h.APIVersion}
	switch {
	case gv.Group != apiv1.Group:
		f.Message = "write " + apiv1.GroupVersion.String()
	case !slices.Contains(strimziKinds, h.Kind):
		return []rule.Finding{h.unknownKindFinding()}
	case validation.NewObject(h.Kind) == nil:
		return nil
	case newerVersion.MatchString(gv.Version):
		f.Severity, f.Message = rule.Warn, fmt.Sprintf("not checked, because this version of Sluice does not know %s", h.APIVersion)
	case slices.Contains(oldVersions, gv.Version) && h.Kind != apiv1.KindKafkaNodePool: // KafkaNodePools never had these versions
		f.Message = "Strimzi has removed this version, and has changed fields since: convert the fields too, and write " + apiv1.GroupVersion.String()
	default:
		f.Message = "write " + apiv1.GroupVersion.String()
	}
	return []rule.Finding{f}
}

var newerVersion = regexp.MustCompile(`^v[2-9]`)

// isMeantForStrimzi reports whether a document seems to be one of Strimzi's resources, even if its apiVersion is misspelled. The
// kind alone is not enough, because other operators have kinds of the same names in their own API groups.
func (h *header) isMeantForStrimzi(content map[string]any) bool {
	apiVersion := strings.ToLower(normalizeName(h.APIVersion))
	group, _, hasGroup := strings.Cut(apiVersion, "/")
	switch {
	case group == apiv1.Group:
		return true
	case apiVersion == "":
		return content["metadata"] != nil && slices.Contains(strimziKinds, h.Kind)
	case strings.Contains(group, "strimzi") || len(words.QuotedWithinOneTypo(group, []string{apiv1.Group})) > 0:
		return len(similarKinds(h.Kind)) > 0
	default:
		return !hasGroup && slices.Contains(strimziKinds, h.Kind)
	}
}

func (h *header) unknownKindFinding() rule.Finding {
	f := rule.Finding{Rule: ruleKind, Severity: rule.Refuse, Path: field.NewPath("kind"), Value: h.Kind}
	switch similar := similarKinds(h.Kind); {
	case h.Kind == "":
		f.Message = "write the kind of the object, such as " + apiv1.KindKafkaTopic
	case len(similar) == 0:
		f.Severity, f.Message = rule.Warn, fmt.Sprintf("not checked, because this version of Sluice does not know the kind %s", words.Quote(h.Kind))
	case normalizeName(h.Kind) != h.Kind:
		f.Message = fmt.Sprintf("has spaces, invisible characters or full-width letters: write %s", similar[0])
	default:
		f.Message = fmt.Sprintf("did you mean %s?", words.OneOf(similar))
	}
	return f
}

// similarKinds returns the Strimzi kinds that a misspelled kind may stand for, in quotes.
func similarKinds(kind string) []string {
	if kind = normalizeName(kind); kind == "" {
		return nil
	}
	if similar := words.QuotedWithinOneTypo(kind, strimziKinds); len(similar) > 0 {
		return similar
	}
	return words.QuotedWithinOneTypo("Kafka"+kind, strimziKinds[1:])
}

// normalizeName removes spaces and invisible characters from a name, and replaces full-width letters with their ASCII forms.
func normalizeName(name string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.IsSpace(r) || isInvisible(r):
			return -1
		case r >= '！' && r <= '～':
			return r - '！' + '!'
		}
		return r
	}, name)
}

// versionAndKind returns the category under which a skipped document is counted: its API version and kind, or
// skippedNotKubernetesObject.
func (h *header) versionAndKind() string {
	if h.APIVersion == "" || h.Kind == "" {
		return skippedNotKubernetesObject
	}
	return h.APIVersion + " " + h.Kind
}

// noteRemovedKinds returns a note for each skipped kind that Strimzi has removed. In the summary alone, these would be easy to
// miss among the skipped kinds of other projects.
func noteRemovedKinds(skipped map[string]int) []Message {
	var messages []Message
	for _, category := range slices.Sorted(maps.Keys(skipped)) {
		if strings.HasPrefix(category, apiv1.Group+"/") {
			messages = append(messages, Message{Severity: Note, Text: fmt.Sprintf(
				"%s of %s not checked: Strimzi has removed this kind", words.Count(skipped[category], "object"), category)})
		}
	}
	return messages
}

// noteOldVersions returns a note for each old API version in use, because newer releases of Strimzi refuse these versions.
func noteOldVersions(manifests []*manifest) []Message {
	count := map[string]int64{}
	for _, m := range manifests {
		if slices.Contains(oldVersions, m.version) {
			count[m.version]++
		}
	}
	var messages []Message
	for _, version := range slices.Sorted(maps.Keys(count)) {
		messages = append(messages, Message{Severity: Note, Text: fmt.Sprintf(
			"Strimzi 1.0 and newer do not serve %s/%s: convert %s with Strimzi's api-conversion tool",
			apiv1.Group, version, words.Count(count[version], "object"))})
	}
	return messages
}
