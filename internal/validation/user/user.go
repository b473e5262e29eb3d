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
	quota,
}

// Validate returns the findings for a user; old is nil on creation.
func Validate(user, old *untyped.Object, related rule.Related) rule.Result {
	return rule.Changes(user, old, old != nil, func(u, _ *untyped.Object) []rule.Finding {
		in := input{user: u, spec: untyped.Spec(u.Spec.Raw), related: related}
		secret := component.Spec{Path: in.spec.Path, Template: in.spec.Get("template").JSON()}
		return slices.Concat(rule.Run(rules, in), component.Check(secret), component.CheckLabels(u), pause.Check(u.Annotations))
	})
}

//go:embed examples
var examples embed.FS

// Rules describes the rules of this package.
func Rules() []rule.Description { return rule.Describe(rules, examples, apiv1.KindKafkaUser) }
