package brokerconfig_test

import (
	"testing"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
)

func TestNodesAndSluiceAndTheUserOperatorAreSuperUsers(t *testing.T) {
	t.Parallel()
	const internal = "User:sluice·node;User:sluice·operator;User:sluice·user-operator"
	for name, tc := range map[string]struct {
		authorization, want string
	}{
		"none":                          {},
		"of another type":               {authorization: `{"type":"custom","superUsers":["CN=admin"]}`},
		"no object":                     {authorization: `["simple"]`},
		"simple":                        {authorization: `{"type":"simple"}`, want: internal},
		"a name, and a subject":         {authorization: `{"type":"simple","superUsers":["admin","CN=alice,O=shop"]}`, want: internal + ";User:admin;User:CN=alice,O=shop"},
		"a name that would add others":  {authorization: `{"type":"simple","superUsers":["a;User:mallory","b"]}`, want: internal + ";User:b"},
		"an empty name":                 {authorization: `{"type":"simple","superUsers":[""]}`, want: internal},
		"a name that is no string":      {authorization: `{"type":"simple","superUsers":[5,"b"]}`, want: internal + ";User:b"},
		"super users that are no array": {authorization: `{"superUsers":"b","type":"simple"}`, want: internal},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			in := input()
			if tc.authorization != "" {
				in.Kafka.Spec.Kafka.Authorization = raw(tc.authorization)
			}
			for _, role := range []string{"broker", "controller", "both"} {
				for _, in.Encryption = range stages {
					in.Node = node(3, "disks", role)
					// Before all nodes use TLS, the authorizer would deny them access.
					applies := tc.want != "" && in.Encryption >= brokerconfig.UsualPortsEncrypted
					if got := brokerconfig.Authorizes(in.Kafka, in.Encryption); got != applies {
						t.Errorf("%s: it is in effect: %v", in.Encryption, got)
					}
					options := brokerconfig.Render(in).Configs
					want := map[bool][2]string{true: {"org.apache.kafka.metadata.authorizer.StandardAuthorizer", tc.want}}[applies]
					if got := [2]string{options["authorizer.class.name"], options["super.users"]}; got != want {
						t.Errorf("%s %s: got %q, want %q", role, in.Encryption, got, want)
					}
				}
			}
		})
	}
}
