package user

import (
	"fmt"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/untyped"
	"github.com/sluice-kafka/sluice/internal/words"
)

var aclIncomplete = rule.Rule[input]{
	Name:                   "user-acl",
	Summary:                "An ACL needs the name of its topic, group or transactional ID. In `v1beta2` it needs either `operations` or `operation`.",
	ChecksPartialManifests: rule.IncludingPatches,
	Check:                  checkACLs,
}

// namedResourceTypes are the ACL resource types that need a name. Strimzi rejects a missing name (SimpleAclRuleResource), and
// Kafka rejects an empty name (AclControlManager).
var namedResourceTypes = untyped.FieldRulesByType{
	"topic":           {RequiredNonEmptyFields: []string{"name"}},
	"group":           {RequiredNonEmptyFields: []string{"name"}},
	"transactionalId": {RequiredNonEmptyFields: []string{"name"}},
}

func checkACLs(in input) []rule.Finding {
	var found []rule.Finding
	for _, acl := range in.spec.Get("authorization.acls").ItemsIdentifiedBy("resource.name") {
		found = append(found, namedResourceTypes.Check(acl.Get("resource"))...)
		switch hasOperation, hasOperations := acl.Has("operation"), acl.Has("operations"); {
		case hasOperation && hasOperations:
			found = append(found, acl.Get("operation").Refuse("Strimzi rejects it beside operations: move it to that list"))
		case !hasOperation && !hasOperations:
			found = append(found, acl.Get("operations").Refuse("Strimzi rejects an ACL without operations: list them, as in [Read, Describe]"))
		}
	}
	return found
}

var withoutAuthorization = rule.Rule[input]{
	Name:    "user-without-authorization",
	Summary: "A user with `authorization` is not created if its Kafka has no authorizer that stores ACLs.",
	Check:   checkWithoutAuthorization,
}

// aclSupportFields maps a type of spec.kafka.authorization to the boolean field that must be true for Strimzi's user operator to
// accept ACLs (supportsAdminApi of KafkaAuthorization in Strimzi's API).
var aclSupportFields = map[string]string{"custom": "supportsAdminApi", "keycloak": "delegateToKafkaAcls"}

// checkWithoutAuthorization warns if a user has ACLs that its Kafka does not support. It does not refuse, because an update
// that enables authorization in the Kafka may be applied after the user.
func checkWithoutAuthorization(in input) []rule.Finding {
	kafka, authorizationType := in.related.Kafka, in.spec.Get("authorization.type")
	if kafka == nil || !authorizationType.Exists() {
		return nil
	}
	fix := missingACLSetting(kafka)
	if fix == "" {
		return nil
	}
	f := authorizationType.Warn(fmt.Sprintf("Kafka %s does not support ACLs, so the user operator rejects the user: set its %s, or remove this",
		words.Quote(kafka.Name), fix))
	f.Path = in.spec.Get("authorization").Path
	return []rule.Finding{f}
}

// missingACLSetting returns the setting that a Kafka needs to support ACLs, or an empty string if it already supports them.
func missingACLSetting(kafka *apiv1.Kafka) string {
	const simple = "spec.kafka.authorization.type to simple"
	if kafka.Spec.Kafka.Authorization == nil {
		return simple
	}
	authorization := untyped.Spec(kafka.Spec.Kafka.Authorization.Raw)
	kind := authorization.Get("type").Text()
	// A user operator that is deployed separately from the Kafka has its own setting for ACL support, so the fields in
	// aclSupportFields do not matter for it. Sluice deploys no user operator for a Kafka that the user has handed over from
	// Strimzi to Sluice.
	standalone := !kafka.Spec.HasUserOperator() || kafka.HandedOver()
	switch field := aclSupportFields[kind]; {
	case kind == "opa":
		return simple
	case field == "" || standalone || authorization.Get(field).IsTrue():
		return ""
	default:
		return "spec.kafka.authorization." + field + " to true"
	}
}
