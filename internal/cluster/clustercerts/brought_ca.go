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
)

// A "brought" CA is a CA that the user provides in place of the CA that cert-manager would generate. It is stored in the two
// Secrets that Strimzi reads: the Secret <name> has the key, and the "published" Secret <name>-cert has the certificate with
// its chain. The user renews and replaces the CA in these Secrets, and the operator only reads them. A cert-manager Issuer
// needs the key and the certificate in a single Secret, so the operator makes a copy for signing.

// signingCopy returns the name of the Secret that holds the operator's copy of a user-provided CA.
func signingCopy(ca string) string { return ca + "-signing" }

// DeclaresCA reports whether a Kafka sets generateCertificateAuthority to false for the CA that a Secret belongs to. secret
// is one of the names from NamesOfCAs.
func DeclaresCA(k *apiv1.Kafka, secret string) bool {
	spec := k.Spec.ClusterCA
	if name := clientsCAName(k.Name); secret == name || secret == publishedCA(name) {
		spec = k.Spec.ClientsCA
	}
	var ca struct{ GenerateCertificateAuthority *bool }
	return spec != nil && json.Unmarshal(spec.Raw, &ca) == nil && ca.GenerateCertificateAuthority != nil && !*ca.GenerateCertificateAuthority
}

// isBrought reports whether the user provides a CA, in which case the operator must not write its Secrets. name is the name
// of the CA, and file is its entry in the ConfigMap of trusted CAs. A Kafka "declares" a CA as the user's by setting
// generateCertificateAuthority to false. A CA is the user's in any of these cases:
//
//   - The operator has made a signing copy of it before. So it stays the user's while its Secrets are missing or being
//     edited.
//   - The Kafka declares it, and somebody other than the operator wrote one of its Secrets, whatever that contains.
//   - The Kafka declares it, and the cluster has no generated CA. The operator then waits for any missing Secrets.
//   - Its Secrets have an intermediate CA, or a declared CA that cert-manager did not generate. This case also covers Secrets
//     that an older version of the operator has written.
func (c *cluster) isBrought(name, file string) bool {
	declared, published := DeclaresCA(c.Kafka, name), publishedCA(name)
	if c.Secrets[signingCopy(name)] != nil || declared && (c.isWrittenByOthers(name) || c.isWrittenByOthers(published) || !c.hasGeneratedCA(name, file)) {
		return true
	}
	all := slices.Concat(readCertificates(c.data(published, keyCA)), readCertificates(c.data(name, corev1.TLSCertKey)))
	return slices.ContainsFunc(all, func(ca *x509.Certificate) bool {
		if isRoot(ca) && (!declared || c.isGenerated(ca, name)) {
			return false
		}
		needsNoKey := declared && file == brokerconfig.FileClientsCA
		return c.isWrittenByOthers(published) || needsNoKey || c.withKey(ca, name) != nil
	})
}

// hasGeneratedCA reports whether the cluster publishes, or signs with, a CA that cert-manager generated for it.
func (c *cluster) hasGeneratedCA(name, file string) bool {
	current := c.liveCAs(file) // the signing CA comes first
	if len(current) == 0 {
		current = readCertificates(c.data(name, corev1.TLSCertKey))
	}
	all := slices.Concat(current[:min(len(current), 1)], readCertificates(c.data(publishedCA(name), keyCA)))
	return slices.ContainsFunc(all, func(ca *x509.Certificate) bool { return c.isGenerated(ca, name) })
}

// isWrittenByOthers reports whether a Secret has the cluster's label but has never been written by the operator.
func (c *cluster) isWrittenByOthers(secret string) bool {
	s := c.Secrets[secret]
	return s != nil && s.Labels[apiv1.LabelCluster] == c.Kafka.Name && !c.isOwn(s)
}

// isGenerated reports whether a CA has the subject that the operator requests from cert-manager. The namespace in the
// subject is not compared, because the cluster may have been restored into another namespace.
func (c *cluster) isGenerated(ca *x509.Certificate, name string) bool {
	return ca.Subject.CommonName == strings.TrimPrefix(name, c.Kafka.Name+"-") && slices.Equal(ca.Subject.OrganizationalUnit, []string{c.Kafka.Name})
}

// withKey pairs a CA certificate, even an expired one, with the user's private key. It returns nil if they do not match.
func (c *cluster) withKey(ca *x509.Certificate, name string) *keyPair {
	return readCA(writeCertificates(ca), c.data(name, keyCAKey), time.Time{})
}

// broughtPair returns the user's private key with the latest matching certificate and its chain, or nil if no certificate
// matches. The bundle may also contain unrelated CAs, such as the CA that the user will switch to next.
func (c *cluster) broughtPair(name string) *keyPair {
	bundle := slices.DeleteFunc(readCertificates(c.data(publishedCA(name), keyCA)), func(ca *x509.Certificate) bool {
		c.recheckAt(ca.NotBefore)
		return c.Now.Before(ca.NotBefore)
	})
	for _, ca := range latestFirst(bundle) {
		if pair := c.withKey(ca, name); pair != nil {
			pair.above = chainAbove(ca, bundle)
			return pair
		}
	}
	return nil
}

// observeBrought reads a user-provided CA into a: the user's key pair (a.users), that same pair if it is fit to sign
// (a.issued), and the pair that currently signs (a.signing).
func (c *cluster) observeBrought(a *authority) {
	if a.users = c.broughtPair(a.name); a.users != nil {
		a.usersChain = a.users.chain()
		a.forbiddenHosts = c.forbiddenByNewCA(a)
		if a.users.ca.NotAfter.After(c.Now) && len(a.forbiddenHosts) == 0 {
			a.issued = a.users
		}
	}
	if a.signing = c.pairIn(signingCopy(a.name)); a.signing == nil && len(a.live) == 0 {
		a.signing = a.issued // the nodes trust no CA yet, so there is nothing to wait for
	}
	if a.signing == nil {
		a.signing = c.pairIn(a.name) // the key pair that signed before the user provided a CA
	}
}

// released returns the Secrets of user-provided CAs that the operator once wrote, with the owner reference to the Kafka
// removed. The Secrets keep the operator's labels, by which Argo CD could claim and prune them, so they also get annotations
// that prevent that.
func (c *cluster) released(authorities ...*authority) []*corev1.Secret {
	var released []*corev1.Secret
	for _, a := range authorities {
		for _, live := range []*corev1.Secret{c.Secrets[a.name], c.Secrets[publishedCA(a.name)]} {
			if !a.brought || live == nil || !c.isOwn(live) {
				continue
			}
			s := live.DeepCopy()
			s.OwnerReferences = slices.DeleteFunc(s.OwnerReferences, func(o metav1.OwnerReference) bool { return o.Kind == apiv1.KindKafka })
			s.Annotations = brokerpod.NotPruned(s.Annotations)
			if len(s.OwnerReferences) != len(live.OwnerReferences) || !maps.Equal(s.Annotations, live.Annotations) {
				released = append(released, s)
			}
		}
	}
	return released
}
