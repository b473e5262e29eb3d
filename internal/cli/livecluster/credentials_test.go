package livecluster

import (
	"fmt"
	"testing"

	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/kafka/security"
	"github.com/sluice-kafka/sluice/internal/kube/reach"
)

const (
	plainListener = "{name: plain, port: 9092, type: internal}"
	scramListener = "{name: scram, port: 9093, type: internal, authentication: {type: scram-sha-512}}"
	bothListeners = "listeners: [" + scramListener + ", " + plainListener + "]"
)

func kafkaWith(t *testing.T, spec, secret string) *apiv1.Kafka {
	k := &apiv1.Kafka{}
	text := fmt.Sprintf("{metadata: {name: shop, annotations: {%s: %q}}, spec: {kafka: {%s}}, status: {clusterId: id}}", apiv1.AnnotationTopicsCredentials, secret, spec)
	if err := yaml.Unmarshal([]byte(text), k); err != nil {
		t.Fatal(err)
	}
	return k
}

func TestCredentialsAreChosenInOrder(t *testing.T) {
	const acls, refused = bothListeners + ", authorization: {type: simple}", "refused"
	for name, row := range map[string]struct {
		spec, annotated string
		given           Choice
		wantSecret      string
	}{
		"the user's Secret comes first":         {acls, "sluice", Choice{Secret: "mine"}, "mine"},
		"so does the user's file":               {acls, "sluice", Choice{File: &security.Config{}}, ""},
		"an open listener needs no Secret":      {bothListeners, "sluice", Choice{}, ""},
		"anonymous clients are super users":     {bothListeners + ", authorization: {type: simple, superUsers: [ANONYMOUS]}", "sluice", Choice{}, ""},
		"ACLs restrict anonymous clients":       {acls, "sluice", Choice{}, "sluice"},
		"ACLs may restrict them":                {acls + ", config: {allow.everyone.if.no.acl.found: true}", "sluice", Choice{}, "sluice"},
		"a custom authorizer, and no Secret":    {bothListeners + ", authorization: {type: custom}", "", Choice{}, ""},
		"the user insists on the open listener": {acls, "", Choice{Listener: "plain"}, ""},
		"the named listener needs credentials":  {bothListeners, "sluice", Choice{Listener: "scram"}, "sluice"},
		"ACLs, and no Secret":                   {acls, "", Choice{}, refused},
		"no open listener, and no Secret":       {"listeners: [" + scramListener + "]", "", Choice{}, refused},
		"the operator's certificate":            {acls, brokerpod.OperatorCertificate("shop"), Choice{}, refused},
		"only an external listener":             {"listeners: [{name: out, port: 9094, type: nodeport}]", "", Choice{}, refused},
		"the replication port":                  {"listeners: [{name: in, port: 9091, type: internal}]", "", Choice{}, refused},
		"a mistyped listener":                   {bothListeners, "sluice", Choice{Listener: "plian"}, refused},
	} {
		k := kafkaWith(t, row.spec, row.annotated)
		got, err := row.given, keepInternalListeners(k, row.given.Listener)
		if err == nil {
			got, err = got.withDefaults(k)
		}
		if err != nil {
			got.Secret = refused
		}
		if got.Secret != row.wantSecret {
			t.Errorf("%s: got %q (%v), want %q", name, got.Secret, err, row.wantSecret)
		}
	}
}

func TestOnlyTheUsersOwnFileMayUseTheIdentityOfTheComputer(t *testing.T) {
	k := kafkaWith(t, "listeners: [{name: iam, port: 9092, type: internal, authentication: {type: custom, sasl: true}}]", "")
	for _, mechanism := range []string{security.MechanismAWSMSKIAM, security.MechanismOAuthBearer} {
		credentials := &security.Config{SASL: &security.SASL{Mechanism: mechanism}}
		for _, choice := range []Choice{{Listener: "iam", File: credentials}, {Listener: "iam", Secret: "theirs"}} {
			if _, _, err := reach.NewFinder(nil, nil, false).FindWith(t.Context(), choice.settings(k), credentials); (err == nil) != (choice.File != nil) {
				t.Errorf("%s with %+v: %v", mechanism, choice, err)
			}
		}
	}
}
