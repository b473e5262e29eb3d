package clustercerts

import (
	"crypto/x509"
	"slices"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
)

// clusterCA is the CA of the nodes. An old one stays trusted until no certificate of it is left. More people can
// write ConfigMaps than Secrets, so the ConfigMap says which ones are known only if the Secret is lost.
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
		return !c.lasts(&a.oldUnused, c.nodesUpdate() && a.signs() && !slices.ContainsFunc(c.certificates, a.isOutdated))
	}
	return a
}

// issuingCAs are the CAs beside the certificates that they issued. The root above such a CA is not one of them: it
// has signed for others, too.
func (c *cluster) issuingCAs() []*x509.Certificate {
	var found []*x509.Certificate
	for _, one := range c.certificates {
		if !one.ofClusterCA || one.found == nil || slices.ContainsFunc(found, func(ca *x509.Certificate) bool { return identityOf(ca) == one.found.signer }) {
			continue
		}
		secret := one.desired.Spec.SecretName
		beside := slices.Concat(cas(c.data(secret, keyCA)), cas(c.data(secret, corev1.TLSCertKey)))
		if i := slices.IndexFunc(beside, func(ca *x509.Certificate) bool { return identityOf(ca) == one.found.signer }); i >= 0 {
			found = append(found, beside[i])
		}
	}
	return found
}

// clientsCA is the CA of the users. An old one stays trusted until it expires, because users have
// certificates of it. An administrator who wants the brokers to refuse these at once deletes the Secret
// CLUSTER-clients-ca-cert, in which the old CAs are kept: it is created again without them.
func (c *cluster) clientsCA() *authority {
	a := c.observedAuthority(clientsCAName(c.Kafka.Name), brokerconfig.FileClientsCA)
	c.readClientsBundle(a)
	if a.brought && a.users == nil {
		c.observeWithoutKey(a)
	}
	for _, pair := range []*keyPair{a.users, a.signing} {
		// The CAs above have signed for others than the users of this cluster.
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
		// Strimzi has the key in the same Secret, and the certificate in the published one.
		a.signing = readCA(c.data(publishedCA(name), keyCA), c.data(name, keyCAKey), c.Now)
	}
	// Nobody but the operator writes this Secret: a CA that the nodes do not trust must not sign.
	if a.signing != nil && len(a.live) > 0 && !contains(a.live, a.signing.ca) {
		a.signing = nil
	}
	return a
}

// liveCAs are the CAs that the nodes trust.
func (c *cluster) liveCAs(file string) []*x509.Certificate {
	if c.Trust == nil {
		return nil
	}
	return readCertificates([]byte(c.Trust.Data[file]))
}

// pairIn is the CA in a Secret of the form that cert-manager has; nil if it cannot sign.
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

// data is an entry of a Secret of the cluster. A user's Secret that only has such a name is left alone.
func (c *cluster) data(secret, key string) []byte {
	if s := c.Secrets[secret]; s != nil && s.Labels[apiv1.LabelCluster] == c.Kafka.Name {
		return s.Data[key]
	}
	return nil
}
