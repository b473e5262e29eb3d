// Package user has the rules for KafkaUsers.
package user

import (
	"embed"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/component"
	"github.com/sluice-kafka/sluice/internal/validation/pause"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/untyped"
)

// input is what the rules read: the KafkaUser, its decoded spec, and the other resources that it is compared with.
type input struct {
	user    *untyped.Object
	spec    untyped.Value
	related rule.Related
}

var rules = []rule.Rule[input]{
	clusterLabelMissing,
	clusterLabelUnknown,
	authentication,
	aclIncomplete,
	withoutAuthorization,
	quotaOutOfRange,
}

// Validate returns the findings for a user; old is nil on creation.
func Validate(user, old *untyped.Object, related rule.Related) rule.Result {
	return rule.FindNewFaults(user, old, old != nil, func(u, _ *untyped.Object) []rule.Finding {
		in := input{user: u, spec: untyped.Spec(u.Spec.Raw), related: related}
		// Package component has the checks that all of Strimzi's kinds share. For a user, they look for reserved labels and
		// annotations in spec.template, which describes the user's Secret.
		secretTemplate := component.Spec{Path: in.spec.Path, Template: in.spec.Get("template").JSON()}
		return slices.Concat(rule.Run(rules, in), component.Check(secretTemplate), component.CheckLabels(u), pause.Check(u.Annotations))
	})
}

//go:embed examples
var examples embed.FS

// Rules describes the rules of this package.
func Rules() []rule.Description { return rule.Describe(rules, examples, apiv1.KindKafkaUser) }
