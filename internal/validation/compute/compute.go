// Package compute has the rules for a container's CPU, memory and JVM heap. Every Strimzi kind that has pods, such as Kafka or
// KafkaConnect, shares these rules.
package compute

import (
	"embed"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// Container is an object in a spec, such as spec.kafka, that has the fields "resources" and "jvmOptions".
type Container struct {
	// Path is the path of the object that contains both fields.
	Path       *field.Path           `json:"-"`
	Resources  *apiextensionsv1.JSON `json:"resources"`
	JVMOptions *apiv1.JVMOptions     `json:"jvmOptions"`
	// OnlyWarnOnZeroCPUOrMemory makes a CPU or memory amount of zero a warning instead of a refusal. Current Strimzi releases
	// reject zero, but Kubernetes accepts it, so set this field if Sluice or an older Strimzi may run the container.
	OnlyWarnOnZeroCPUOrMemory bool `json:"-"`
}

// DecodeContainer decodes a Container from parent, the JSON object at path. parent may be nil.
func DecodeContainer(path *field.Path, parent *apiextensionsv1.JSON) Container {
	c := Container{Path: path}
	if parent != nil {
		_ = utiljson.Unmarshal(parent.Raw, &c) // the check against the CRD's schema reports malformed values
	}
	return c
}

var rules = []rule.Rule[Container]{resourcesAmount, jvmHeap}

// Check returns the findings for a container.
func Check(c Container) []rule.Finding { return rule.Run(rules, c) }

//go:embed examples
var examples embed.FS

// Rules describes the rules of this package.
func Rules() []rule.Description {
	return rule.Describe(rules, examples,
		apiv1.KindKafka, apiv1.KindKafkaNodePool, apiv1.KindKafkaConnect, apiv1.KindKafkaMirrorMaker2, apiv1.KindKafkaBridge)
}
