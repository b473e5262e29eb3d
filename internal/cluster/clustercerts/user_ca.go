package clustercerts

import (
	"crypto/x509"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/tlskeys"
)

// Users can bring their own CA in place of the CA that cert-manager would generate. Such a user-provided CA is stored in the
// two Secrets that Strimzi reads: the Secret <name> has the key, and the "published" Secret <name>-cert has the certificate
// with its chain. The user renews and replaces the CA in these Secrets, and the operator only reads them. A cert-manager
// Issuer needs the key and the certificate in a single Secret, so the operator copies both into a third Secret, the signing
// copy.

// userCACopySecretName returns the name of the Secret that holds the operator's copy of a user-provided CA.
func userCACopySecretName(ca string) string { return ca + "-signing" }

// DeclaresUserProvidedCA reports whether a Kafka declares the CA that a Secret belongs to as user-provided, by setting
// generateCertificateAuthority to false. secret is one of the names from CASecretNames.
func DeclaresUserProvidedCA(k *apiv1.Kafka, secret string) bool {
	spec := k.Spec.ClusterCA
	if name := clientsCAName(k.Name); secret == name || secret == caCertSecretName(name) {
		spec = k.Spec.ClientsCA
	}
	var ca struct{ GenerateCertificateAuthority *bool }
	return spec != nil && json.Unmarshal(spec.Raw, &ca) == nil && ca.GenerateCertificateAuthority != nil && !*ca.GenerateCertificateAuthority
}

// detectUserProvidedCA reports whether the user provides a CA, in which case the operator must not write its Secrets. name
// is the name of the CA, and trustFile is its entry in the ConfigMap of trusted CAs. A Kafka "declares" a CA as user-provided
// by setting generateCertificateAuthority to false. A CA is user-provided in any of these cases:
//
//   - Its signing copy exists. The CA thus stays user-provided while the user's Secrets are missing or being edited.
//   - The CA is declared, and somebody other than the operator wrote one of its Secrets, whatever that Secret contains.
//   - The CA is declared, and the cluster has no generated CA. The operator then waits for any missing Secrets.
//   - Its Secrets contain an intermediate certificate. cert-manager generates only root certificates for Sluice.
//   - The CA is declared, and its Secrets contain a root certificate whose subject differs from the subject that Sluice requests.
//
// The last two cases also cover Secrets that an older version of the operator has written.
func (c *cluster) detectUserProvidedCA(name, trustFile string) bool {
	declared, published := DeclaresUserProvidedCA(c.Kafka, name), caCertSecretName(name)
	if c.Secrets[userCACopySecretName(name)] != nil ||
		declared && (c.isUserWrittenSecret(name) || c.isUserWrittenSecret(published) || !c.hasGeneratedCA(name, trustFile)) {
		return true
	}
	candidates := slices.Concat(readCertificates(c.secretData(published, entryCACert)),
		readCertificates(c.secretData(name, corev1.TLSCertKey)))
	return slices.ContainsFunc(candidates, func(ca *x509.Certificate) bool {
		// Skip a root CA if the CA is not declared, or if the root has the subject of a generated CA. An intermediate CA is
		// never skipped, because cert-manager generates only roots.
		if tlskeys.IsRoot(ca) && (!declared || c.isGeneratedCA(ca, name)) {
			return false
		}
		// The certificate counts if the user wrote the published Secret, or if it matches the private key in ca.key. A
		// declared clients CA needs no matching key, because brokers need only its certificate.
		needsNoKey := declared && trustFile == brokerconfig.ClientsCAFile
		return c.isUserWrittenSecret(published) || needsNoKey || c.pairWithUserKey(ca, name) != nil
	})
}

// hasGeneratedCA reports whether the cluster publishes, or signs with, a CA that cert-manager generated for it.
func (c *cluster) hasGeneratedCA(name, trustFile string) bool {
	current := c.currentlyTrustedCAs(trustFile) // the signing CA comes first
	if len(current) == 0 {
		current = readCertificates(c.secretData(name, corev1.TLSCertKey))
	}
	candidates := slices.Concat(current[:min(len(current), 1)], readCertificates(c.secretData(caCertSecretName(name), entryCACert)))
	return slices.ContainsFunc(candidates, func(ca *x509.Certificate) bool { return c.isGeneratedCA(ca, name) })
}

// isUserWrittenSecret reports whether a Secret has the cluster's label but has never been written by the operator.
func (c *cluster) isUserWrittenSecret(secret string) bool {
	s := c.Secrets[secret]
	return s != nil && s.Labels[apiv1.LabelCluster] == c.Kafka.Name && !c.hasSluiceLabels(s)
}

// isGeneratedCA reports whether a CA has the subject that the operator requests from cert-manager. The namespace in the
// subject is not compared, because the cluster may have been restored into another namespace.
func (c *cluster) isGeneratedCA(ca *x509.Certificate, name string) bool {
	return ca.Subject.CommonName == strings.TrimPrefix(name, c.Kafka.Name+"-") && slices.Equal(ca.Subject.OrganizationalUnit, []string{c.Kafka.Name})
}

// pairWithUserKey pairs a CA certificate, even an expired one, with the user's private key. It returns nil if they do not
// match.
func (c *cluster) pairWithUserKey(ca *x509.Certificate, name string) *keyPair {
	// No certificate has expired at the zero time, so passing that time turns off the expiry check.
	return parseCAKeyPair(encodeCertificates(ca), c.secretData(name, entryCAKey), time.Time{})
}

// readUserKeyPair returns the user's private key with the matching certificate and its chain, or nil if no certificate
// matches. If several certificates match, it takes the one that expires last. The published Secret may also contain
// unrelated CAs, such as the CA that the user will switch to next.
func (c *cluster) readUserKeyPair(name string) *keyPair {
	bundle := slices.DeleteFunc(readCertificates(c.secretData(caCertSecretName(name), entryCACert)), func(ca *x509.Certificate) bool {
		c.recheckAt(ca.NotBefore)
		return c.Now.Before(ca.NotBefore)
	})
	for _, ca := range tlskeys.LatestExpiryFirst(bundle) {
		if pair := c.pairWithUserKey(ca, name); pair != nil {
			pair.parents = tlskeys.ChainAbove(ca, bundle)
			return pair
		}
	}
	return nil
}

// observeUserProvidedCA fills in the state of a user-provided CA. The user's key pair becomes a.providedKeyPair. It also
// becomes a.newestKeyPair, the candidate for signing, unless it has expired or its name constraints forbid the nodes' host
// names. a.currentSigner is normally read from the signing copy.
func (c *cluster) observeUserProvidedCA(a *authority) {
	if a.providedKeyPair = c.readUserKeyPair(a.name); a.providedKeyPair != nil {
		a.providedCAChain = a.providedKeyPair.chain()
		a.forbiddenHosts = c.hostsForbiddenByNewCA(a)
		if a.providedKeyPair.ca.NotAfter.After(c.Now) && len(a.forbiddenHosts) == 0 {
			a.newestKeyPair = a.providedKeyPair
		}
	}
	if a.currentSigner = c.readKeyPair(userCACopySecretName(a.name)); a.currentSigner == nil && len(a.currentTrust) == 0 {
		a.currentSigner = a.newestKeyPair // the nodes trust no CA yet, so there is nothing to wait for
	}
	if a.currentSigner == nil {
		a.currentSigner = c.readKeyPair(a.name) // the key pair that signed before the user provided a CA
	}
}

// secretsToDisown returns the Secrets of user-provided CAs that the operator once wrote, with the owner reference to the
// Kafka removed. The Secrets keep the operator's labels. Because of these labels, Argo CD could consider the Secrets part of
// an application and prune them, so they also get annotations that prevent pruning.
func (c *cluster) secretsToDisown(authorities ...*authority) []*corev1.Secret {
	var disowned []*corev1.Secret
	for _, a := range authorities {
		for _, live := range []*corev1.Secret{c.Secrets[a.name], c.Secrets[caCertSecretName(a.name)]} {
			if !a.isUserProvided || live == nil || !c.hasSluiceLabels(live) {
				continue
			}
			s := live.DeepCopy()
			s.OwnerReferences = slices.DeleteFunc(s.OwnerReferences, func(o metav1.OwnerReference) bool { return o.Kind == apiv1.KindKafka })
			s.Annotations = brokerpod.WithArgoCDNoPrune(s.Annotations)
			if len(s.OwnerReferences) != len(live.OwnerReferences) || !maps.Equal(s.Annotations, live.Annotations) {
				disowned = append(disowned, s)
			}
		}
	}
	return disowned
}
