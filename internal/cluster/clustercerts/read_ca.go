package clustercerts

import (
	"crypto/x509"
	"slices"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
)

// This file reads the state of the cluster CA and of the clients CA. The sources are each CA's Secrets, and the trust ConfigMap,
// from which the nodes load the CAs that they trust. A generated CA has three Secrets: cert-manager writes the newest key pair to
// <name>-issued, <name> has the key pair that currently signs, and <name>-cert has only certificates. The two key pairs differ
// while the CA is being replaced.

// observeClusterCA returns the observed state of the CA that signs the nodes' certificates. An old CA stays trusted until
// all certificates that it signed have been replaced.
//
// The CAs that may have to stay trusted (trustCandidates) are read from the Secret with the CA's signing key. The list in the
// trust ConfigMap (currentTrust) is used only if that Secret is lost, because more people can write ConfigMaps than Secrets.
func (c *cluster) observeClusterCA() *authority {
	a := c.observeAuthority(clusterCAName(c.Kafka.Name), brokerconfig.ClusterCAFile)
	a.trustCandidates = readCertificates(c.secretData(c.signingSecretName(a.name), entryTrustedCAs))
	if len(a.trustCandidates) == 0 {
		a.trustCandidates = a.currentTrust
	}
	if len(a.trustCandidates) == 0 {
		a.trustCandidates = c.recoverIssuingCAs()
	}
	a.isStillNeeded = func(*x509.Certificate) bool {
		// Old CAs are needed until every certificate is from the current CA and has had time to reach its node. The second
		// argument of trackPropagation says whether the old CAs are unused. The call returns true once they have been unused for
		// propagationDelay, and keeps the start of that period in oldCAUnusedSince.
		return !c.trackPropagation(&a.oldCAUnusedSince,
			c.nodesReceiveUpdates() && a.keepsCurrentSigner() && !slices.ContainsFunc(c.certificates, a.needsReissue))
	}
	return a
}

// recoverIssuingCAs searches the Secrets of the cluster's certificates for the CAs that signed them. It is the last resort
// if both lists of trusted CAs are lost. The root above such a CA is left out, because it also signs for other parties.
func (c *cluster) recoverIssuingCAs() []*x509.Certificate {
	var found []*x509.Certificate
	for _, cert := range c.certificates {
		if !cert.isFromClusterCA || cert.issuedCert == nil ||
			slices.ContainsFunc(found, func(ca *x509.Certificate) bool { return identityOf(ca) == cert.issuedCert.signerID }) {
			continue
		}
		secret := cert.desired.Spec.SecretName
		candidates := slices.Concat(readCAs(c.secretData(secret, entryCACert)), readCAs(c.secretData(secret, corev1.TLSCertKey)))
		if i := slices.IndexFunc(candidates, func(ca *x509.Certificate) bool { return identityOf(ca) == cert.issuedCert.signerID }); i >= 0 {
			found = append(found, candidates[i])
		}
	}
	return found
}

// observeClientsCA returns the observed state of the CA that signs users' certificates. An old CA stays trusted until it
// expires, because users still hold certificates from it. To make the brokers reject those certificates at once, an
// administrator deletes the Secret <cluster>-clients-ca-cert, which stores the old CAs. The Secret is then recreated without
// them.
func (c *cluster) observeClientsCA() *authority {
	a := c.observeAuthority(clientsCAName(c.Kafka.Name), brokerconfig.ClientsCAFile)
	c.readClientsBundle(a)
	if a.isUserProvided && a.providedKeyPair == nil {
		c.observeCAWithoutPrivateKey(a)
	}
	for _, pair := range []*keyPair{a.providedKeyPair, a.currentSigner} {
		// Do not trust the parent CAs, which also sign for parties other than this cluster's users.
		a.trustCandidates = slices.DeleteFunc(a.trustCandidates, func(ca *x509.Certificate) bool { return pair != nil && containsCA(pair.parents, ca) })
	}
	a.isStillNeeded = func(ca *x509.Certificate) bool {
		c.recheckAt(ca.NotAfter)
		if !ca.NotAfter.After(c.Now) {
			return false
		}
		// Clients must switch to certificates from the new CA before this old CA expires. The current user-provided CA and its
		// parents (providedCAChain) are not being replaced, so they set no deadline.
		if !containsCA(a.providedCAChain, ca) {
			a.clientSwitchDeadline = earlier(a.clientSwitchDeadline, ca.NotAfter)
		}
		return true
	}
	return a
}

// observeAuthority reads the state that both CAs have in common. trustFile is the CA's entry in the trust ConfigMap.
func (c *cluster) observeAuthority(name, trustFile string) *authority {
	a := &authority{name: name, trustFile: trustFile, isUserProvided: c.isUserProvided[name], currentTrust: c.currentlyTrustedCAs(trustFile)}
	if c.TrustedCAsConfigMap != nil {
		a.newCATrustedSince, a.oldCAUnusedSince = c.TrustedCAsConfigMap.Annotations[annotationNewCATrustedSince+trustFile],
			c.TrustedCAsConfigMap.Annotations[annotationOldCAUnusedSince+trustFile]
	}
	if a.isUserProvided {
		c.observeUserProvidedCA(a)
	} else if a.newestKeyPair, a.currentSigner = c.readKeyPair(issuedSecretName(name)), c.readKeyPair(name); a.currentSigner == nil {
		// Strimzi may have created the CA. It stores the key in ca.key of the Secret <name>, and the certificate in the
		// Secret <name>-cert.
		a.currentSigner = parseCAKeyPair(c.secretData(caCertSecretName(name), entryCACert), c.secretData(name, entryCAKey), c.Now)
	}
	// The operator lets a CA sign only after the nodes trust it. So if the signing Secret has a CA that the nodes do not
	// trust, someone else must have written it there, and it is ignored.
	if a.currentSigner != nil && len(a.currentTrust) > 0 && !containsCA(a.currentTrust, a.currentSigner.ca) {
		a.currentSigner = nil
	}
	return a
}

// currentlyTrustedCAs returns the CAs that the nodes currently trust, from the given entry of the trust ConfigMap.
func (c *cluster) currentlyTrustedCAs(trustFile string) []*x509.Certificate {
	if c.TrustedCAsConfigMap == nil {
		return nil
	}
	return readCertificates([]byte(c.TrustedCAsConfigMap.Data[trustFile]))
}

// readKeyPair returns the CA in the tls.crt and tls.key entries of a Secret, or nil if that CA cannot sign.
func (c *cluster) readKeyPair(secret string) *keyPair {
	return parseCAKeyPair(c.secretData(secret, corev1.TLSCertKey), c.secretData(secret, corev1.TLSPrivateKeyKey), c.Now)
}

// signingSecretName is the name of the Secret from which the Issuer of a CA takes its key pair.
func (c *cluster) signingSecretName(ca string) string {
	if c.isUserProvided[ca] {
		// Sluice copies the user's key and certificate into one Secret, because an Issuer cannot read them from two.
		return userCACopySecretName(ca)
	}
	return ca
}

// secretData returns an entry of one of the cluster's Secrets. It returns nil if the Secret is missing or lacks the
// cluster's label.
func (c *cluster) secretData(secret, key string) []byte {
	if s := c.Secrets[secret]; s != nil && s.Labels[apiv1.LabelCluster] == c.Kafka.Name {
		return s.Data[key]
	}
	return nil
}
