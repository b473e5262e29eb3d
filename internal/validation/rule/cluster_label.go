package rule

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/words"
)

// ClusterLabelUnknown is the name of the rule whose check is CheckClusterLabel.
const ClusterLabelUnknown = "cluster-label-unknown"

// CheckClusterLabel warns if the label strimzi.io/cluster matches no cluster but resembles the name of one. If no name is
// similar, the Kafka will probably be applied later, so there is no warning.
func CheckClusterLabel(object metav1.Object, related Related) []Finding {
	name := object.GetLabels()[apiv1.LabelCluster]
	if name == "" || slices.Contains(related.Clusters, name) {
		return nil
	}
	// A name that differs only in its digits is not suggested, because kafka-2 is another cluster and not a typo for kafka-1.
	candidates := slices.DeleteFunc(slices.Clone(related.Clusters),
		func(other string) bool { return withoutDigits(other) == withoutDigits(name) })
	similar := words.QuotedWithinOneTypo(name, candidates)
	if len(similar) == 0 {
		return nil
	}
	return []Finding{{
		Path: ClusterLabelPath(), Value: name,
		Message: fmt.Sprintf("there is no Kafka %s in this namespace: did you mean %s?", words.Quote(name), similar[0]),
	}}
}

func withoutDigits(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsDigit(r) {
			return -1
		}
		return r
	}, s)
}

// ClusterLabelPath returns the path of the label strimzi.io/cluster.
func ClusterLabelPath() *field.Path {
	return field.NewPath("metadata", "labels").Key(apiv1.LabelCluster)
}
