package clustercerts

import (
	"fmt"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	cmmeta "github.com/cert-manager/cert-manager/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/words"
)

var secretsUnreadable = Warning{"CertificatesUnknown",
	"the operator may not read Secrets, so it cannot connect to this cluster or restart its nodes: set the chart value clusters.certificates to true"}

// warnings returns the warnings about the cluster's certificates and CAs. They are derived from the contents of the Secrets,
// because the status of a Certificate is no longer updated once cert-manager has stopped.
func (c *cluster) warnings(unverified []string, nodes, clients *authority) []Warning {
	found := c.byState()
	if nodes.cannotSign() && nodes.issued == nil {
		found[missing] = &affected{} // no certificate can be issued, and the warning about the CA says why
	}
	all := []Warning{
		{"CertManagerMissing", c.certManagerMissing(found)},
		{"CertificateMissing", c.certificateMissing(found[missing])},
		{"CertificateExpired", found[expired].message("a certificate in %s expired at " + format(found[expired].first) +
			", and connections with it are refused: check that cert-manager runs")},
		{"InvalidIssuer", c.issuerProblem()},
		{"InvalidIssuer", (&affected{secrets: unverified}).message("no CA that clients get verifies the certificate of your issuer in %s, and no broker begins to show it: " +
			"put the CA into a Secret, and name that in the annotation " + apiv1.AnnotationClusterIssuerCA)},
	}
	if !c.NoCertManager {
		all = append(all, Warning{"CertificateNotRenewed", found[notRenewed].message("a certificate in %s was not renewed: check that cert-manager runs. The cluster works until " +
			format(found[notRenewed].first))})
	}
	for _, a := range []*authority{nodes, clients} {
		all = append(all, Warning{"ReplacingCA", c.replacement(a)}, Warning{"ReplacingCA", a.retirement()})
		all = append(all, c.broughtWarnings(a)...)
	}
	return append(all, c.staleChainWarning(nodes), c.ignoredAnnotation())
}

// ignoredAnnotation warns if the Secret of a CA has an annotation that only Strimzi acts on.
func (c *cluster) ignoredAnnotation() Warning {
	for _, name := range NamesOfCAs(c.Kafka.Name) {
		for _, annotation := range []string{"strimzi.io/force-renew", "strimzi.io/force-replace"} {
			if s := c.Secrets[name]; s != nil && s.Annotations[annotation] == "true" {
				return Warning{"IgnoredCAAnnotation", fmt.Sprintf("Sluice does not act on the annotation %s of Secret %s: renew the CA or rotate its key as docs/guides/tls.md describes, and run %s",
					annotation, name, words.Kubectl("annotate", "secret", []string{name}, c.Kafka.Namespace, annotation+"-"))}
			}
		}
	}
	return Warning{}
}

func (c *cluster) certManagerMissing(found map[state]*affected) string {
	if !c.NoCertManager {
		return ""
	}
	message, first := "cert-manager is not installed, so certificates are not renewed: install it", found[valid].first
	if late := found[notRenewed].first; first.IsZero() || !late.IsZero() && late.Before(first) {
		first = late
	}
	if !first.IsZero() {
		message += fmt.Sprintf(" before %s, when the first one expires", format(first))
	}
	return message
}

func (c *cluster) issuerProblem() string {
	switch {
	case c.invalidIssuer != nil:
		return words.CutEnd("the reference to your own issuer is invalid: brokers keep the certificates that they have until you correct "+
			words.Printable(c.invalidIssuer.Error()), longest)
	case c.issuer != nil && c.issuer.CASecret != "" && len(c.givenCAs()) == 0:
		return fmt.Sprintf("Secret %s has no CA certificate in %s: clients get the one in the issued certificates, if there is one", c.issuer.CASecret, c.issuer.CAKey)
	}
	return ""
}

func (c *cluster) certificateMissing(a *affected) string {
	message := "there is no valid certificate in %s: no node that needs it can start or be restarted. Check that cert-manager runs and that " +
		a.issuer + " is ready: " + words.Kubectl("describe", "certificaterequest", nil, c.Kafka.Namespace)
	if c.CanStartPlain {
		message += ". To start without encryption, annotate this Kafka with " + apiv1.AnnotationEncryption + "=false"
	}
	a.quoted = longest // cert-manager gives the cause, such as a denied request, only at the end of a long message
	return a.message(message)
}

// message fills the names of the affected Secrets into format, and appends cert-manager's error. It returns an empty string
// if no Secret is affected.
func (a *affected) message(format string) string {
	if len(a.secrets) == 0 {
		return ""
	}
	text := fmt.Sprintf(format, secretNames(a.secrets))
	return text + words.CutEnd(a.reported, max(longest-len(text), a.quoted, longest/3))
}

func secretNames(names []string) string {
	if len(names) == 1 {
		return "Secret " + names[0]
	}
	return "Secrets " + words.List(names, words.Few)
}

func format(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// longest is the length, in characters, to which a message is cut if it quotes text from elsewhere.
const longest = 300

// reportedBy returns cert-manager's error for a certificate that it failed to issue. It returns nothing while cert-manager
// is still waiting, because the conditions then say only why a new certificate is needed, and not what is wrong with the
// issuer.
func reportedBy(live *certmanagerv1.Certificate) string {
	for _, condition := range live.Status.Conditions {
		if condition.Type == certmanagerv1.CertificateConditionIssuing && condition.Status == cmmeta.ConditionFalse && condition.Message != "" {
			return ". cert-manager reports: " + words.Printable(condition.Message)
		}
	}
	return ""
}
