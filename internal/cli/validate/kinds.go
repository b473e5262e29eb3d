package validate

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/fields"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

const ruleKind = "manifest-kind"

// oldVersions of the API: Strimzi 0.51 was the last to serve them, all but the first only for topics.
var oldVersions = []string{"v1beta2", "v1beta1", "v1alpha1"}

// otherKinds of Strimzi have no rules.
var otherKinds = []string{"KafkaBridge", "KafkaConnector", "KafkaMirrorMaker", "KafkaUser"}

// groupVersion returns the parts of apiVersion; they are empty if it is not valid.
func (h *header) groupVersion() schema.GroupVersion {
	gv, _ := schema.ParseGroupVersion(h.APIVersion)
	return gv
}

// validated reports whether there are rules for the document.
func (h *header) validated() bool {
	gv := h.groupVersion()
	return gv.Group == apiv1.Group && validation.NewObject(h.Kind) != nil &&
		(gv == apiv1.GroupVersion || gv.Version == oldVersions[0] || h.Kind == apiv1.KindKafkaTopic && slices.Contains(oldVersions, gv.Version))
}

// wrongKind returns a finding if Strimzi has no such kind, or not in this version, and one of Strimzi's seems to be
// meant.
func (h *header) wrongKind() []rule.Finding {
	gv, hasRules := h.groupVersion(), validation.NewObject(h.Kind) != nil
	f := rule.Finding{Rule: ruleKind, Severity: rule.Refuse, Path: field.NewPath("apiVersion"), Value: h.APIVersion}
	switch {
	case h.validated() || h.APIVersion == "" || gv.Group != apiv1.Group && (gv.Group != "" || !hasRules):
		return nil
	case !hasRules:
		similar := words.Similar(h.Kind, slices.Concat(fields.Kinds(), otherKinds))
		if len(similar) == 0 || slices.Contains(otherKinds, h.Kind) {
			return nil
		}
		f.Path, f.Value, f.Message = field.NewPath("kind"), h.Kind, fmt.Sprintf("did you mean %s?", words.OneOf(similar))
	case gv.Group != "" && !strings.HasPrefix(gv.Version, "v1"):
		f.Severity, f.Message = rule.Warn, fmt.Sprintf("not checked, because this version of Sluice does not know %s", h.APIVersion)
	default:
		f.Message = "write " + apiv1.GroupVersion.String()
	}
	return []rule.Finding{f}
}

// what names a document that has no rules.
func (h *header) what() string {
	if h.APIVersion == "" || h.Kind == "" {
		return "no Kubernetes object"
	}
	return h.APIVersion + " " + h.Kind
}

// noteOldVersions counts the manifests that new versions of Strimzi refuse.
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
