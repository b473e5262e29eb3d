package kafka

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

func authorizationPath() *field.Path { return field.NewPath("spec", "kafka", "authorization") }

var authorizationCertificatesRule = rule.Rule[input]{
	Name:                  "kafka-authorization",
	Summary:               "Authorization in clusters that Sluice runs needs cert-manager, because nodes identify each other by certificates.",
	Clusters:              rule.RunBySluice,
	Needs:                 rule.NeedsLiveClusterState,
	BlocksPodUpdates:      true,
	AlwaysEnforcedBecause: "clients would not be restricted",
	Check:                 checkAuthorization,
}

// checkAuthorization refuses simple authorization in a cluster that Sluice runs (HandedOver) if the nodes would have no
// certificates.
func checkAuthorization(in input) []rule.Finding {
	if !in.kafka.HandedOver() || brokerconfig.AuthorizationOf(in.kafka).Type != brokerconfig.AuthorizationSimple {
		return nil
	}
	f := rule.Finding{Path: authorizationPath().Child("type"), Value: brokerconfig.AuthorizationSimple}
	switch {
	case in.cannotGetCertificates():
		f.Severity = rule.Refuse
		// For example: "needs certificates, but cert-manager is not installed: install it, or remove
		// spec.kafka.authorization".
		f.Message = fmt.Sprintf("needs certificates, but %s, or remove spec.kafka.authorization", in.opts.NoCertificatesReasonAndFix)
	case in.kafka.Annotations[apiv1.AnnotationEncryption] == "false":
		// Without encryption the nodes have no certificates, which authorization needs. Setting this annotation would therefore
		// open a running cluster to all clients.
		f.Severity = rule.Refuse
		f.Message = fmt.Sprintf("clients would not be restricted, because the connections between nodes would not be encrypted: remove the annotation %s, "+
			"or first remove spec.kafka.authorization", apiv1.AnnotationEncryption)
	default:
		return nil
	}
	return []rule.Finding{f}
}

var superUserRule = rule.Rule[input]{
	Name: "kafka-super-user",
	Summary: "`superUsers` contains a name that would never match a user. A user with a certificate is identified by the full subject, such as `CN=my-user`, and a " +
		"user with a password by the plain username. Names that contain `;` are refused.",
	BlocksPodUpdates:      false, // the nodes still run, because Sluice leaves an invalid name out of super.users
	AlwaysEnforcedBecause: "one name with a `;` can stand for several super users",
	Check:                 checkSuperUser,
}

func checkSuperUser(in input) []rule.Finding {
	var found []rule.Finding
	for i, name := range brokerconfig.AuthorizationOf(in.kafka).SuperUsers {
		f := rule.Finding{Path: authorizationPath().Child("superUsers").Index(i), DedupKey: name, Value: name}
		rest, prefixed := strings.CutPrefix(name, "User:")
		switch {
		case strings.ContainsFunc(name, func(r rune) bool { return r == ';' || unicode.IsControl(r) }):
			f.Severity, f.Message = rule.Refuse, "must be one user, without ';': add an item to the list for each user"
		case prefixed:
			f.Message = fmt.Sprintf(`the operator adds the prefix "User:" itself: write %s`, rest)
		default:
			f.Message = in.explainSuperUserMismatch(name)
		}
		if f.Message != "" {
			found = append(found, f)
		}
	}
	return found
}

// explainSuperUserMismatch returns a warning if a super user's name can match no client, such as CN=admin in a cluster where
// all users have passwords. It returns an empty string if the name fits the listeners' authentication type, or if the listeners
// use several types or none.
func (in input) explainSuperUserMismatch(name string) string {
	var types []string
	for _, l := range in.kafka.Spec.Kafka.Listeners {
		if t := brokerconfig.AuthenticationType(l); t != "" && !slices.Contains(types, t) {
			types = append(types, t)
		}
	}
	isCertificateSubject := strings.Contains(name, "=")
	switch {
	case len(types) != 1 || name == brokerconfig.Anonymous:
	case types[0] == brokerconfig.AuthenticationScram && isCertificateSubject:
		return fmt.Sprintf("all listeners authenticate users by a password, and such names have no %q: write only the user name", "CN=")
	case types[0] == brokerconfig.AuthenticationTLS && !isCertificateSubject:
		return fmt.Sprintf("all listeners authenticate users by a certificate, whose subject is their name: write CN=%s", name)
	}
	return ""
}

var listenerAnonymousRule = rule.Rule[input]{
	Name:    "kafka-listener-anonymous",
	Summary: "The cluster uses authorization, but a listener has no authentication, so its clients are denied all access.",
	Check:   checkListenerAnonymous,
}

func checkListenerAnonymous(in input) []rule.Finding {
	if !brokerconfig.DeniesAnonymous(in.kafka) {
		return nil
	}
	var found []rule.Finding
	for i, l := range in.kafka.Spec.Kafka.Listeners {
		if !isSet(l.Authentication) {
			found = append(found, rule.Finding{
				Path: listenersPath().Index(i), DedupKey: l.Name, Value: fieldIsSet,
				Message: "clients without authentication are denied everything by spec.kafka.authorization: set authentication, or add ACLs for User:" + brokerconfig.Anonymous,
			})
		}
	}
	return found
}
