package user

import (
	"fmt"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/untyped"
)

var authentication = rule.Rule[input]{
	Name: "user-authentication",
	Summary: "The name of a user with `tls` authentication is limited to 64 characters. A `password` requires `scram-sha-512` authentication and the " +
		"name and key of a Secret.",
	ChecksPartialManifests: rule.IncludingPatches,
	Check:                  checkAuthentication,
}

// maxCommonNameLength is the maximum length of the common name in an X.509 certificate (ub-common-name in RFC 5280). A TLS user's
// name becomes the common name of its certificate.
const maxCommonNameLength = 64

var typesWithoutPassword = untyped.FieldRulesByType{
	"tls":          {FieldsWithoutEffect: []string{"password"}},
	"tls-external": {FieldsWithoutEffect: []string{"password"}},
}

var typesWithPassword = untyped.FieldRulesByType{
	"scram-sha-512": {RequiredNonEmptyFields: []string{"password.valueFrom.secretKeyRef.name", "password.valueFrom.secretKeyRef.key"}},
}

// checkAuthentication checks that a password fits the authentication type and has a complete Secret reference, and that a TLS
// user's name fits into a certificate. It follows KafkaUserModel in Strimzi's user operator.
func checkAuthentication(in input) []rule.Finding {
	auth := in.spec.Get("authentication")
	found := typesWithoutPassword.Check(auth)
	if auth.Has("password") {
		found = append(found, typesWithPassword.Check(auth)...)
	}
	if name := in.user.Name; auth.Get("type").Text() == "tls" && len(name) > maxCommonNameLength {
		found = append(found, rule.Finding{
			Severity: rule.Refuse, Path: field.NewPath("metadata", "name"), Value: name,
			Message: fmt.Sprintf("it has %d characters, and the name in a certificate can have %d: use a shorter one",
				len(name), maxCommonNameLength),
		})
	}
	return found
}
