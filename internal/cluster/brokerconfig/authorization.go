package brokerconfig

import (
	"encoding/json"
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// AuthorizationSimple is the type of authorization that Sluice supports.
const AuthorizationSimple = "simple"

// Authorization is spec.kafka.authorization.
type Authorization struct {
	Type string `json:"type"`
	// SuperUsers may do everything.
	SuperUsers []string `json:"superUsers"`
}

// AuthorizationOf decodes a Kafka's spec.kafka.authorization. The CRD's schema normally rejects invalid values. If one gets
// through, only that value is skipped, so that an invalid list of super users does not turn authorization off.
func AuthorizationOf(k *apiv1.Kafka) Authorization {
	var a Authorization
	if raw := k.Spec.Kafka.Authorization; raw != nil {
		_ = json.Unmarshal(raw.Raw, &a) // the valid fields are decoded even after an error
	}
	return a
}

// Anonymous is the name in Kafka of clients that do not authenticate.
const Anonymous = "ANONYMOUS"

// AllowWithoutACL is the config that makes Kafka's authorizer allow access to resources that have no ACL.
const AllowWithoutACL = "allow.everyone.if.no.acl.found"

// DeniesAnonymous reports whether clients that do not authenticate may do only what ACLs for Anonymous allow.
func DeniesAnonymous(k *apiv1.Kafka) bool {
	a := AuthorizationOf(k)
	allowWithoutACL := strings.Trim(string(k.Spec.Kafka.Config[AllowWithoutACL].Raw), `"`)
	return a.Type == AuthorizationSimple && !slices.Contains(a.SuperUsers, Anonymous) && !strings.EqualFold(allowWithoutACL, "true")
}

// Authorizes reports whether the nodes of a Kafka enforce authorization. That requires the authorization type simple, and TLS
// on all connections between the nodes: without certificates, the nodes would be anonymous and deny each other access. stage
// says how far the nodes are in their switch from plaintext to TLS.
func Authorizes(k *apiv1.Kafka, stage EncryptionStage) bool {
	return stage >= UsualPortsEncrypted && AuthorizationOf(k).Type == AuthorizationSimple
}

// authorizerConfigs returns the configs that enable authorization. A super user whose name contains ";" is skipped, because
// Kafka uses that character as the separator.
func authorizerConfigs(in Input) map[string]string {
	if !Authorizes(in.Kafka, in.Encryption) {
		return nil
	}
	var superUsers []string
	for _, client := range internalClients {
		superUsers = append(superUsers, "User:"+internalPrincipal(client))
	}
	for _, name := range AuthorizationOf(in.Kafka).SuperUsers {
		if name != "" && !strings.Contains(name, ";") {
			superUsers = append(superUsers, "User:"+name)
		}
	}
	return map[string]string{
		"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"super.users":           strings.Join(superUsers, ";"),
	}
}
