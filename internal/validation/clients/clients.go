// Package clients has the rules for the clients of Kafka that Strimzi runs: KafkaConnects, KafkaMirrorMaker2s,
// KafkaConnectors and KafkaBridges. Names of classes in comments are those of Strimzi's cluster operator.
//
// Where possible, the rules infer a manifest's API version from the fields that it has. The apiVersion is not reliable, because
// the API server converts a v1beta2 object to v1 before it calls the webhook.
package clients

import (
	"embed"
	"slices"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/component"
	"github.com/sluice-kafka/sluice/internal/validation/compute"
	"github.com/sluice-kafka/sluice/internal/validation/pause"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/untyped"
	"github.com/sluice-kafka/sluice/internal/validation/volumes"
)

// input is what the rules read: the validated resource, and the other resources that it is compared with.
type input struct {
	kind string
	meta *metav1.ObjectMeta
	spec untyped.Value
	// isOldAPI reports that the manifest has an API version before v1, and so may be meant for a Strimzi release before 0.49.
	isOldAPI bool
	related  rule.Related
}

// The kinds that rules apply to.
var (
	connectKind     = []string{apiv1.KindKafkaConnect}
	mirrorMakerKind = []string{apiv1.KindKafkaMirrorMaker2}
	connectorKind   = []string{apiv1.KindKafkaConnector}
	bridgeKind      = []string{apiv1.KindKafkaBridge}
	kindsWithPods   = slices.Concat(connectKind, mirrorMakerKind, bridgeKind)
	allKinds        = slices.Concat(kindsWithPods, connectorKind)
)

var rules = []rule.Rule[input]{
	nameIllegal,
	versionUnsupported,
	authentication,
	optionValue,
	optionIgnored,
	variableIgnored,
	volumeRejected,
	connectBuild,
	connectPlugin,
	mirrorAlias,
	mirrorPattern,
	connectorClass,
	connectorLabelMissing,
	connectorNotRun,
	connectorAnnotation,
	bridgeHTTP,
}

var rulesByKind = func() map[string][]rule.Rule[input] {
	byKind := map[string][]rule.Rule[input]{}
	for _, r := range rules {
		for _, kind := range r.Kinds {
			byKind[kind] = append(byKind[kind], r)
		}
	}
	return byKind
}()

// ValidateConnect returns the findings for a Connect cluster; old is nil on creation.
func ValidateConnect(object, old *apiv1.KafkaConnect) rule.Result {
	return rule.FindNewFaults(object, old, old != nil, func(c, _ *apiv1.KafkaConnect) []rule.Finding {
		return append(check(apiv1.KindKafkaConnect, c.TypeMeta, &c.ObjectMeta, []byte(c.Spec.Written), rule.Related{}), volumes.CheckConnect(c)...)
	})
}

// ValidateMirrorMaker2 returns the findings for a MirrorMaker 2 cluster; old is nil on creation.
func ValidateMirrorMaker2(object, old *apiv1.KafkaMirrorMaker2) rule.Result {
	return rule.FindNewFaults(object, old, old != nil, func(m, _ *apiv1.KafkaMirrorMaker2) []rule.Finding {
		return append(check(apiv1.KindKafkaMirrorMaker2, m.TypeMeta, &m.ObjectMeta, []byte(m.Spec.Written), rule.Related{}), volumes.CheckMirrorMaker2(m)...)
	})
}

// Validate returns the findings for a connector or a bridge; old is nil on creation.
func Validate(object, old *untyped.Object, related rule.Related) rule.Result {
	return rule.FindNewFaults(object, old, old != nil, func(o, _ *untyped.Object) []rule.Finding {
		return check(object.Kind, o.TypeMeta, &o.ObjectMeta, o.Spec.Raw, related)
	})
}

// check applies this package's rules to a resource. For the kinds that have pods, it also applies the shared rules for CPU and
// memory, logging, metrics and labels.
// spec is the raw JSON of the resource's spec, which the Go types keep in Spec.Written.
func check(kind string, t metav1.TypeMeta, meta *metav1.ObjectMeta, spec []byte, related rule.Related) []rule.Finding {
	in := input{kind: kind, meta: meta, spec: untyped.Spec(spec), isOldAPI: untyped.HasAPIVersionBeforeV1(t), related: related}
	found := append(rule.Run(rulesByKind[kind], in), pause.Check(meta.Annotations)...)
	if kind == apiv1.KindKafkaConnector {
		return found
	}
	raw, buildSpec := &apiextensionsv1.JSON{Raw: spec}, in.spec.Get("build")
	for _, c := range []compute.Container{compute.DecodeContainer(in.spec.Path, raw), compute.DecodeContainer(buildSpec.Path, buildSpec.JSON())} {
		c.OnlyWarnOnZeroCPUOrMemory = in.isOldAPI
		found = append(found, compute.Check(c)...)
	}
	componentFindings := append(component.Check(component.DecodeSpec(in.spec.Path, raw)), component.CheckLabels(meta)...)
	if in.isOldAPI { // older versions of Strimzi had fewer of these checks
		rule.OnlyWarn(componentFindings)
	}
	return append(found, componentFindings...)
}

//go:embed examples
var examples embed.FS

// Rules describes the rules of this package.
func Rules() []rule.Description { return rule.Describe(rules, examples) }
