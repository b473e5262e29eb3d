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

// validated reports whether Sluice has validation rules for the document's kind and API version.
func (h *header) validated() bool {
	gv := h.groupVersion()
	return gv.Group == apiv1.Group && validation.NewObject(h.Kind) != nil &&
		(gv == apiv1.GroupVersion || gv.Version == oldVersions[0] || (h.Kind == apiv1.KindKafkaTopic || h.Kind == apiv1.KindKafkaUser) && slices.Contains(oldVersions, gv.Version))
}

// templated reports whether the document's apiVersion or kind contains a placeholder, such as {{ .Values.kind }}, so that its
// type is unknown.
func (h *header) templated() bool {
	return placeholderIn(h.APIVersion, false) != "" || placeholderIn(h.Kind, false) != ""
}

// wrongKind returns a finding if a document seems to be meant for Strimzi, but Strimzi does not serve its kind or API version.
// content is the parsed document.
func (h *header) wrongKind(content map[string]any) []rule.Finding {
	if h.validated() || !h.meansStrimzi(content) {
		return nil
	}
	gv := h.groupVersion()
	f := rule.Finding{Rule: ruleKind, Severity: rule.Refuse, Path: field.NewPath("apiVersion"), Value: h.APIVersion}
	switch {
	case gv.Group != apiv1.Group:
		f.Message = "write " + apiv1.GroupVersion.String()
	case !slices.Contains(strimziKinds, h.Kind):
		return []rule.Finding{h.unknownKind()}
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

// meansStrimzi reports whether a document seems to be one of Strimzi's resources. Other operators have kinds of the
// same names, in groups of their own.
func (h *header) meansStrimzi(content map[string]any) bool {
	written := strings.ToLower(visible(h.APIVersion))
	group, _, hasGroup := strings.Cut(written, "/")
	switch {
	case group == apiv1.Group:
		return true
	case written == "":
		return content["metadata"] != nil && slices.Contains(strimziKinds, h.Kind)
	case strings.Contains(group, "strimzi") || len(words.Similar(group, []string{apiv1.Group})) > 0:
		return len(kindsLike(h.Kind)) > 0
	default:
		return !hasGroup && slices.Contains(strimziKinds, h.Kind)
	}
}

func (h *header) unknownKind() rule.Finding {
	f := rule.Finding{Rule: ruleKind, Severity: rule.Refuse, Path: field.NewPath("kind"), Value: h.Kind}
	switch similar := kindsLike(h.Kind); {
	case h.Kind == "":
		f.Message = "write the kind of the object, such as " + apiv1.KindKafkaTopic
	case len(similar) == 0:
		f.Severity, f.Message = rule.Warn, fmt.Sprintf("not checked, because this version of Sluice does not know the kind %s", words.Quote(h.Kind))
	case visible(h.Kind) != h.Kind:
		f.Message = fmt.Sprintf("has spaces, invisible characters or full-width letters: write %s", similar[0])
	default:
		f.Message = fmt.Sprintf("did you mean %s?", words.OneOf(similar))
	}
	return f
}

// kindsLike returns the Strimzi kinds that a misspelled kind may stand for, in quotes.
func kindsLike(written string) []string {
	if written = visible(written); written == "" {
		return nil
	}
	if similar := words.Similar(written, strimziKinds); len(similar) > 0 {
		return similar
	}
	return words.Similar("Kafka"+written, strimziKinds[1:])
}

// visible removes spaces and invisible characters from a name, and replaces full-width letters with their ASCII forms.
func visible(name string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.IsSpace(r) || invisible(r):
			return -1
		case r >= '！' && r <= '～':
			return r - '！' + '!'
		}
		return r
	}, name)
}

// skipCategory returns the category under which a skipped document is counted: its API version and kind, or noObject.
func (h *header) skipCategory() string {
	if h.APIVersion == "" || h.Kind == "" {
		return noObject
	}
	return h.APIVersion + " " + h.Kind
}

// noteRemovedKinds returns a note for each skipped kind that Strimzi has removed. In the summary alone, these would be easy to
// miss among the skipped kinds of other projects.
func noteRemovedKinds(skipped map[string]int) []Message {
	var messages []Message
	for _, what := range slices.Sorted(maps.Keys(skipped)) {
		if strings.HasPrefix(what, apiv1.Group+"/") {
			messages = append(messages, Message{Severity: Note, Text: fmt.Sprintf(
				"%s of %s not checked: Strimzi has removed this kind", words.Count(skipped[what], "object"), what)})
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
