package component

import (
	"bytes"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

const reservedPrefix = "strimzi.io/"

var labelReserved = rule.Rule[Spec]{
	Name: "label-reserved",
	Summary: "Strimzi rejects labels that begin with `strimzi.io/`, except `strimzi.io/cluster`, and in templates also such annotations. " +
		"In a template this is a warning, because it may not be used.",
	Kinds:    []string{apiv1.KindKafka, apiv1.KindKafkaNodePool, apiv1.KindKafkaConnect, apiv1.KindKafkaMirrorMaker2, apiv1.KindKafkaBridge},
	Clusters: rule.OfStrimzi,
	Check:    checkTemplate,
}

// isReservedLabel follows Labels.additionalLabels in Strimzi.
func isReservedLabel(key string) bool {
	return strings.HasPrefix(key, reservedPrefix) && !strings.HasPrefix(key, apiv1.LabelCluster)
}

// CheckLabels refuses reserved labels of a resource, which Strimzi would copy to what it creates.
func CheckLabels(object metav1.Object) []rule.Finding {
	var found []rule.Finding
	for key := range object.GetLabels() {
		if isReservedLabel(key) {
			found = append(found, rule.Finding{
				Rule: labelReserved.Name, Severity: rule.Refuse, Path: field.NewPath("metadata", "labels").Key(key), Element: key, Value: "given", Forbidden: true,
				Message: "Strimzi rejects labels that begin with " + reservedPrefix + ": remove it or, if it is meant as an annotation, move it there",
			})
		}
	}
	return found
}

// mergedParts are the parts of templates that Strimzi merges with its own annotations. It then
// rejects all keys with its prefix (Util.mergeLabelsOrAnnotations).
var mergedParts = []string{
	"pod", "buildPod", "podSet", "deployment", "persistentVolumeClaim", "bootstrapService", "apiService", "clusterCaCert", "jmxSecret",
	"externalBootstrapService", "perPodService", "externalBootstrapIngress", "perPodIngress",
}

func checkTemplate(s Spec) []rule.Finding {
	if s.Template == nil || !bytes.Contains(s.Template.Raw, []byte(reservedPrefix)) {
		return nil
	}
	var found []rule.Finding
	for part, template := range Decode[map[string]struct {
		Metadata struct {
			Labels      map[string]any `json:"labels"`
			Annotations map[string]any `json:"annotations"`
		} `json:"metadata"`
	}](s.Template) {
		warn := func(what, key string) {
			path := s.Path.Child("template", part, "metadata", what).Key(key)
			found = append(found, rule.Finding{
				Path: path, Element: path.String(), Value: "given", Message: "Strimzi rejects " + what + " that begin with " + reservedPrefix + " here: remove it",
			})
		}
		for key := range template.Metadata.Labels {
			if isReservedLabel(key) || part == "pod" && strings.HasPrefix(key, reservedPrefix) {
				warn("labels", key)
			}
		}
		for key := range template.Metadata.Annotations {
			if strings.HasPrefix(key, reservedPrefix) && slices.Contains(mergedParts, part) {
				warn("annotations", key)
			}
		}
	}
	return found
}
