package clustercerts

import (
	"crypto/x509"
	"slices"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
)

// clusterCA returns the observed state of the CA that signs the nodes' certificates. An old CA stays trusted until none of
// its certificates is left. The list of trusted CAs is read from the Secret with the CA's signing key. The copy in the
// ConfigMap that the nodes mount is used only if that Secret is lost, because more people can write ConfigMaps than Secrets.
func (c *cluster) clusterCA() *authority {
	a := c.observedAuthority(clusterCAName(c.Kafka.Name), brokerconfig.FileClusterCA)
	a.known = readCertificates(c.data(c.signingName(a.name), keyTrusted))
	if len(a.known) == 0 {
		a.known = a.live
	}
	if len(a.known) == 0 {
		a.known = c.issuingCAs()
	}
	a.needed = func(*x509.Certificate) bool {
		return !c.hasHeldLongEnough(&a.oldUnused, c.nodesReceiveUpdates() && a.signs() && !slices.ContainsFunc(c.certificates, a.isOutdated))
	}
	return a
}

// issuingCAs recovers the CAs that signed the cluster's certificates from the Secrets of those certificates. The root above
// such a CA is left out, because it also signs for other parties.
func (c *cluster) issuingCAs() []*x509.Certificate {
	var found []*x509.Certificate
	for _, cert := range c.certificates {
		if !cert.ofClusterCA || cert.found == nil || slices.ContainsFunc(found, func(ca *x509.Certificate) bool { return identityOf(ca) == cert.found.signer }) {
			continue
		}
		secret := cert.desired.Spec.SecretName
		beside := slices.Concat(readCAs(c.data(secret, keyCA)), readCAs(c.data(secret, corev1.TLSCertKey)))
		if i := slices.IndexFunc(beside, func(ca *x509.Certificate) bool { return identityOf(ca) == cert.found.signer }); i >= 0 {
			found = append(found, beside[i])
		}
	}
	return found
}

// clientsCA returns the observed state of the CA that signs users' certificates. An old CA stays trusted until it expires,
// because users still hold certificates from it. To make the brokers reject those certificates at once, an administrator
// deletes the Secret CLUSTER-clients-ca-cert, which stores the old CAs. The Secret is then recreated without them.
func (c *cluster) clientsCA() *authority {
	a := c.observedAuthority(clientsCAName(c.Kafka.Name), brokerconfig.FileClientsCA)
	c.readClientsBundle(a)
	if a.brought && a.users == nil {
		c.observeWithoutKey(a)
	}
	for _, pair := range []*keyPair{a.users, a.signing} {
		// Do not trust the parent CAs, which also sign for parties other than this cluster's users.
		a.known = slices.DeleteFunc(a.known, func(ca *x509.Certificate) bool { return pair != nil && contains(pair.above, ca) })
	}
	a.needed = func(ca *x509.Certificate) bool {
		c.recheckAt(ca.NotAfter)
		if !ca.NotAfter.After(c.Now) {
			return false
		}
		if !contains(a.usersChain, ca) {
			a.clientsUntil = earlier(a.clientsUntil, ca.NotAfter)
		}
		return true
	}
	return a
}

func (c *cluster) observedAuthority(name, file string) *authority {
	a := &authority{name: name, file: file, brought: c.brought[name], live: c.liveCAs(file)}
	if c.Trust != nil {
		a.newTrusted, a.oldUnused = c.Trust.Annotations[annotationNewTrusted+file], c.Trust.Annotations[annotationOldUnused+file]
	}
	if a.brought {
		c.observeBrought(a)
	} else if a.issued, a.signing = c.pairIn(issuedCA(name)), c.pairIn(name); a.signing == nil {
		// A CA that Strimzi created has its key in the entry ca.key of this Secret, and its certificate in the Secret
		// <name>-cert.
		a.signing = readCA(c.data(publishedCA(name), keyCA), c.data(name, keyCAKey), c.Now)
	}
	// The operator lets a CA sign only after the nodes trust it. Someone else must have written an untrusted CA into the
	// Secret, so that CA is ignored.
	if a.signing != nil && len(a.live) > 0 && !contains(a.live, a.signing.ca) {
		a.signing = nil
	}
	return a
}

// liveCAs returns the CAs that the nodes currently trust, from the given entry of the ConfigMap that they mount.
func (c *cluster) liveCAs(file string) []*x509.Certificate {
	if c.Trust == nil {
		return nil
	}
	return readCertificates([]byte(c.Trust.Data[file]))
}

// pairIn returns the CA in the tls.crt and tls.key entries of a Secret, or nil if that CA cannot sign.
func (c *cluster) pairIn(secret string) *keyPair {
	return readCA(c.data(secret, corev1.TLSCertKey), c.data(secret, corev1.TLSPrivateKeyKey), c.Now)
}

// signingName is the name of the Secret from which the Issuer of a CA takes its key pair.
func (c *cluster) signingName(ca string) string {
	if c.brought[ca] {
		return signingCopy(ca)
	}
	return ca
}

// data returns an entry of one of the cluster's Secrets. A Secret that has the name but lacks the cluster's label is
// ignored.
func (c *cluster) data(secret, key string) []byte {
	if s := c.Secrets[secret]; s != nil && s.Labels[apiv1.LabelCluster] == c.Kafka.Name {
		return s.Data[key]
	}
	return nil
}
