// Package component has the rules for the logging, the metrics and the labels of every component that Strimzi runs in pods.
package component

import (
	"embed"
	"encoding/json"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// Spec is the part of a resource that configures one component, such as the Kafka nodes, Cruise Control or the Connect workers.
type Spec struct {
	// Path is the path of the object that contains the other fields.
	Path          *field.Path           `json:"-"`
	Logging       *apiextensionsv1.JSON `json:"logging"`
	MetricsConfig *apiextensionsv1.JSON `json:"metricsConfig"`
	Template      *apiextensionsv1.JSON `json:"template"`
}

// DecodeSpec decodes a Spec from parent, the JSON object at path. parent may be nil.
func DecodeSpec(path *field.Path, parent *apiextensionsv1.JSON) Spec {
	s := Decode[Spec](parent)
	s.Path = path
	return s
}

// Decode decodes as much of a JSON field as fits into T. It ignores errors, because the check against the CRD's schema reports
// malformed values. Field names are case-sensitive, as they are for the API server.
func Decode[T any](j *apiextensionsv1.JSON) T {
	var v T
	if j != nil {
		_ = utiljson.Unmarshal(j.Raw, &v)
	}
	return v
}

// JSON encodes a typed field as JSON. It returns nil if the field is not set.
func JSON[T any](typed *T) *apiextensionsv1.JSON {
	if typed == nil {
		return nil
	}
	raw, err := json.Marshal(typed)
	if err != nil {
		return nil
	}
	return &apiextensionsv1.JSON{Raw: raw}
}

var rules = []rule.Rule[Spec]{loggingMetricsIncomplete, labelReserved}

// Check returns the findings for a component.
func Check(s Spec) []rule.Finding { return rule.Run(rules, s) }

//go:embed examples
var examples embed.FS

// Rules describes the rules of this package.
func Rules() []rule.Description {
	return rule.Describe(rules, examples, apiv1.KindKafka, apiv1.KindKafkaConnect, apiv1.KindKafkaMirrorMaker2, apiv1.KindKafkaBridge)
}
