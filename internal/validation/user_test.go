package validation_test

import (
	"strings"
	"testing"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

func TestInvalidKafkaUsersAreReported(t *testing.T) {
	t.Parallel()
	tryManifests(t, apiv1.KindKafkaUser, map[string]manifestCase{
		"a name of 65 characters in a certificate": {
			metadata: `{name: ` + strings.Repeat("a", 65) + `}`, spec: `{authentication: {type: tls}}`,
			want: "refuse user-authentication metadata.name",
		},
		"a name of 64 characters in a certificate": {metadata: `{name: ` + strings.Repeat("a", 64) + `}`, spec: `{authentication: {type: tls}}`},
		"a long name without a certificate":        {metadata: `{name: ` + strings.Repeat("a", 65) + `}`, spec: `{authentication: {type: tls-external}}`},
		"a password without a key": {
			spec: `{authentication: {type: scram-sha-512, password: {valueFrom: {secretKeyRef: {name: s}}}}}`,
			want: "refuse user-authentication spec.authentication.password.valueFrom.secretKeyRef.key",
		},
		"a password without a Secret": {
			spec: `{authentication: {type: scram-sha-512, password: {valueFrom: {secretKeyRef: {key: k}}}}}`,
			want: "refuse user-authentication spec.authentication.password.valueFrom.secretKeyRef.name",
		},
		"a generated password": {spec: `{authentication: {type: scram-sha-512}}`},
		"a password with a certificate": {
			spec: `{authentication: {type: tls, password: {valueFrom: {}}}}`,
			want: "warn user-authentication spec.authentication.password",
		},
		"an ACL of a topic without a name": {
			spec: `{authorization: {type: simple, acls: [{resource: {type: topic}, operations: [Read]}]}}`,
			want: "refuse user-acl spec.authorization.acls[0].resource.name",
		},
		"an ACL of a group with an empty name": {
			spec: `{authorization: {type: simple, acls: [{resource: {type: group, name: ""}, operations: [Read]}]}}`,
			want: "refuse user-acl spec.authorization.acls[0].resource.name",
		},
		"an ACL of the cluster": {spec: `{authorization: {type: simple, acls: [{resource: {type: cluster}, operations: [Alter]}]}}`},
		"one operation":         {old: true, spec: `{authorization: {type: simple, acls: [{resource: {type: cluster}, operation: Alter}]}}`},
		"operation and operations": {
			old: true, spec: `{authorization: {type: simple, acls: [{resource: {type: cluster}, operation: Alter, operations: [Read]}]}}`,
			want: "refuse user-acl spec.authorization.acls[0].operation",
		},
		"no operation": {
			spec: `{authorization: {type: simple, acls: [{resource: {type: cluster}}]}}`,
			want: "refuse user-acl spec.authorization.acls[0].operations",
		},
		"a quota of zero": {spec: `{quotas: {consumerByteRate: 0}}`, want: "refuse user-quota spec.quotas.consumerByteRate"},
		"a quota of zero, perhaps with ZooKeeper": {
			old: true, spec: `{quotas: {consumerByteRate: 0}}`,
			want: "warn user-quota spec.quotas.consumerByteRate",
		},
		"a rate of 2 GiB":                     {spec: `{quotas: {producerByteRate: 2147483648}}`, want: "refuse user-quota spec.quotas.producerByteRate"},
		"the largest and the smallest quotas": {spec: `{quotas: {producerByteRate: 2147483647, controllerMutationRate: 0.1}}`},
		"a reserved label of a user": {
			metadata: `{labels: {strimzi.io/cluster: c, strimzi.io/team: a}}`, spec: `{}`,
			want: "refuse label-reserved metadata.labels[strimzi.io/team]",
		},
		"a reserved annotation of its Secret": {
			spec: `{authentication: {type: scram-sha-512}, template: {secret: {metadata: {annotations: {strimzi.io/a: b}}}}}`,
			want: "warn label-reserved spec.template.secret.metadata.annotations[strimzi.io/a]",
		},
		"a user without a cluster": {metadata: `{labels: {}}`, spec: `{}`, want: "warn user-cluster-label-missing metadata.labels[strimzi.io/cluster]"},
	})
}

func TestUserWithACLsGetsAWarningIfItsKafkaDoesNotSupportACLs(t *testing.T) {
	t.Parallel()
	user := manifestCase{spec: `{authorization: {type: simple, acls: []}}`}.object(t, apiv1.KindKafkaUser)
	const operator = `entityOperator: {userOperator: {}}`
	for spec, want := range map[string]string{
		`{kafka: {}}`:                           "authorization.type to simple",
		`{kafka: {authorization: {type: opa}}}`: "authorization.type to simple",
		`{kafka: {authorization: {type: simple}}, ` + operator + `}`:                         "",
		`{kafka: {authorization: {type: custom}}}`:                                           "", // a standalone user operator
		`{kafka: {authorization: {type: custom}}, ` + operator + `}`:                         "supportsAdminApi to true",
		`{kafka: {authorization: {type: custom, supportsAdminApi: true}}, ` + operator + `}`: "",
		`{kafka: {authorization: {type: keycloak}}, ` + operator + `}`:                       "delegateToKafkaAcls to true",
	} {
		kafka := manifestCase{spec: spec}.object(t, apiv1.KindKafka).(*apiv1.Kafka)
		wantWarningWith(t, spec, validation.Validate(user, nil, rule.Related{Kafka: kafka}, rule.Options{}), want)
	}
	wantWarningWith(t, "no Kafka", validation.Validate(user, nil, rule.Related{}, rule.Options{}), "")
}
