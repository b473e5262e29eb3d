package clustercerts

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/tlskeys"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file has the warnings about a CA that the user brings in place of a generated CA. The user stores the private key in
// the Secret <CA name>, and the certificate in the "published" Secret <CA name>-cert. The operator signs with its own copy
// of both, so a damaged Secret does not stop the signing at once.

// userCAPollInterval is how often the Secrets of a user-provided CA are polled while the nodes wait for them. These Secrets are
// not watched.
const userCAPollInterval = 15 * time.Second

// LabelCommand returns the kubectl command that labels the Secrets of a user-provided CA so that the operator finds them.
func LabelCommand(k *apiv1.Kafka, secrets []string) string {
	return words.Kubectl("label", "secret", secrets, k.Namespace, apiv1.LabelKind+"="+apiv1.KindKafka, apiv1.LabelCluster+"="+k.Name)
}

// userCAWarnings returns the warnings that ask the user to provide, repair or renew their own CA.
func (c *cluster) userCAWarnings(a *authority) []Warning {
	published := caCertSecretName(a.name)
	if !a.isUserProvided {
		if !DeclaresUserProvidedCA(c.Kafka, a.name) {
			return nil
		}
		return []Warning{{"GeneratedCAInUse", fmt.Sprintf("generateCertificateAuthority is false, but the cluster keeps the CA that Sluice generated, because clients may depend on it: "+
			"remove that field, or put your own CA into Secrets %s and %s as docs/reference/certificates.md describes", a.name, published)}}
	}
	warnings := []Warning{{"CertificateMissing", c.describeUnreadableCA(a)}, a.untrustedRootCAWarning()}
	if len(a.forbiddenHosts) > 0 {
		warnings = append(warnings, Warning{reasonNamesForbidden,
			fmt.Sprintf("your own CA in Secret %s is not used, because its name constraints forbid %s: provide a CA that permits the domain %s.svc",
				published, words.List(a.forbiddenHosts, words.DefaultListLimit), c.Kafka.Namespace)})
	}
	if ca := tlskeys.FirstToExpire(a.providedCAChain); ca != nil && c.isDueForRenewal(ca) {
		warnings = append(warnings, c.expiryWarning("your own CA or its chain", ca.NotAfter, "renew it in Secret "+published))
	}
	return warnings
}

// describeUnreadableCA returns a message that explains why a user-provided CA cannot be read, and with what consequence. The
// message is empty if the user's key pair is readable. It is also empty if the user has left out the key of a clients CA on
// purpose, because brokers need only the certificate to verify clients.
func (c *cluster) describeUnreadableCA(a *authority) string {
	// desiredSigner is the key pair that will sign after this reconciliation. While the user's key pair is unreadable, that is
	// the operator's last valid copy, or nil if there is no copy.
	isTrustedWithoutKey := len(a.providedCAChain) > 0 && a.desiredSigner == nil
	if a.providedKeyPair != nil || isTrustedWithoutKey && c.isKeyOmitted(a) {
		return ""
	}
	message := "your own CA cannot be read: " + c.explainWhyUnreadable(a)
	switch {
	case a.desiredSigner != nil:
		return message + ". Sluice keeps signing with its last valid copy of the CA, which expires at " + formatTime(a.desiredSigner.ca.NotAfter)
	case isTrustedWithoutKey:
		return message + ". Brokers trust the CA without its key, so leave " + entryCAKey + " empty if you sign users' certificates yourself"
	case len(a.currentTrust) == 0:
		c.recheckAt(c.Now.Add(userCAPollInterval))
		return message + ". The nodes wait for this CA"
	}
	return message
}

// hasPrivateKey reports whether the user has provided a private key. Strimzi requires the entry ca.key even from users who keep
// their key elsewhere, so the entry may hold dummy text, which does not count.
func (c *cluster) hasPrivateKey(a *authority) bool {
	return bytes.Contains(c.secretData(a.name, entryCAKey), []byte("PRIVATE KEY-----"))
}

// explainWhyUnreadable returns the first problem that it finds with the Secrets of a user-provided CA, and how to fix it.
func (c *cluster) explainWhyUnreadable(a *authority) string {
	published := caCertSecretName(a.name)
	needed := []string{a.name, published}
	unread := slices.DeleteFunc(slices.Clone(needed), func(name string) bool { return !slices.Contains(c.UnlabeledOrForeignSecrets, name) })
	if a.isClientsCA() && a.desiredSigner == nil {
		needed = []string{published} // a clients CA works without a key
	}
	absent := slices.DeleteFunc(needed, func(name string) bool { return c.Secrets[name] != nil })
	bundle := readCAs(c.secretData(published, entryCACert))
	key := c.secretData(a.name, entryCAKey)
	keyDescription := "the key in " + entryCAKey + " of Secret " + a.name
	switch {
	case len(unread) > 0:
		return "Sluice reads only Secrets that have this cluster's labels and that no other Kafka owns: run " + LabelCommand(c.Kafka, unread)
	case len(absent) > 0:
		return "Sluice cannot find " + formatSecretNames(absent) + ": create what is missing, and then run " + LabelCommand(c.Kafka, absent)
	case len(bundle) == 0:
		return fmt.Sprintf("Secret %s needs a CA certificate in %s, in PEM format and with the permission to sign certificates",
			published, entryCACert)
	case !c.hasPrivateKey(a):
		return fmt.Sprintf("Secret %s needs the private key in %s, in PEM format", a.name, entryCAKey)
	case bytes.Contains(key, []byte("BEGIN ENCRYPTED")) || bytes.Contains(key, []byte("Proc-Type: 4,ENCRYPTED")):
		return keyDescription + " is protected by a password: decrypt it with openssl pkey"
	}
	for _, ca := range bundle {
		_, err := tlskeys.Read(encodeCertificates(ca), key)
		if err == nil {
			return fmt.Sprintf("the certificate in Secret %s is not valid before %s", published, formatTime(ca.NotBefore))
		}
		if refused, ok := errors.AsType[tlskeys.RefusedError](err); ok {
			return "in Secret " + a.name + ", " + refused.Error()
		}
	}
	return fmt.Sprintf("%s does not belong to any CA certificate in %s of Secret %s: provide the matching key",
		keyDescription, entryCACert, published)
}
