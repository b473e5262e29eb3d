package rule

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/words"
)

// EnumAnnotation describes an annotation that has a fixed list of allowed values.
type EnumAnnotation struct {
	Annotation string
	Values     []string
	// EffectIfInvalid says what happens if the annotation has any other value. It becomes the end of the warning.
	EffectIfInvalid string
}

// TrueOrFalse are the values of boolean annotations.
var TrueOrFalse = []string{"true", "false"}

// CheckEnumAnnotations warns about annotations whose value is not among the allowed values. equal compares two values.
func CheckEnumAnnotations(annotations map[string]string, choices []EnumAnnotation, equal func(a, b string) bool) []Finding {
	var found []Finding
	for _, c := range choices {
		value, exists := annotations[c.Annotation]
		if !exists || slices.ContainsFunc(c.Values, func(v string) bool { return equal(value, v) }) {
			continue
		}
		quoted := make([]string, len(c.Values))
		for i, v := range c.Values {
			quoted[i] = words.Quote(v)
		}
		found = append(found, Finding{
			Path: AnnotationPath(c.Annotation), DedupKey: c.Annotation, Value: cmp.Or(value, `""`),
			Message: fmt.Sprintf("must be %s; with %s %s", words.OneOf(quoted), words.Quote(value), c.EffectIfInvalid),
		})
	}
	return found
}

// CheckPercentages refuses annotations that are not percentages.
func CheckPercentages(annotations map[string]string, names ...string) []Finding {
	var found []Finding
	for _, name := range names {
		value, exists := annotations[name]
		if !exists {
			continue
		}
		if _, err := placement.ParsePercent(value); err != nil {
			found = append(found, Finding{
				Severity: Refuse, Path: AnnotationPath(name), DedupKey: name, Value: cmp.Or(value, `""`), Message: err.Error(),
			})
		}
	}
	return found
}

// CheckSupported refuses a value that is not among the supported values. An empty value is not checked. path is the field, and
// element is the name of the list item that has the field, such as a listener's name (see Finding.DedupKey).
func CheckSupported(path *field.Path, element, value string, supported ...string) []Finding {
	if value == "" || slices.Contains(supported, value) {
		return nil
	}
	return []Finding{{
		Severity: Refuse, Path: path, DedupKey: element, Value: value,
		Message: "supported values: " + strings.Join(supported, ", "),
	}}
}

// AnnotationPath returns the path of an annotation.
func AnnotationPath(name string) *field.Path {
	return field.NewPath("metadata", "annotations").Key(name)
}

// CheckHelmAdoption warns if an update gives an unprotected resource to a Helm release. Helm undoes a failed release by deleting
// the resources that its previous revision lacks, even if they are older than the release. lost is what that would delete.
func CheckHelmAdoption(annotations, old map[string]string, lost string) []Finding {
	const release = "meta.helm.sh/release-name"
	if annotations[release] == "" || annotations[release] == old[release] {
		return nil
	}
	return []Finding{{Path: AnnotationPath(release), Message: "Helm adopts this unprotected resource, so undoing the release deletes " +
		lost + ": annotate the resource sluice.dev/deletion-policy: protect, also in the chart"}}
}
