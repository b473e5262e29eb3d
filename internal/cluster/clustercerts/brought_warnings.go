package clustercerts

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/tlskeys"
	"github.com/sluice-kafka/sluice/internal/words"
)

// awaitInterval is how often the Secrets of a user-provided CA are polled while the nodes wait for them. These Secrets are
// not watched.
const awaitInterval = 15 * time.Second

// LabelCommand returns the kubectl command that labels the Secrets of a user-provided CA so that the operator finds them.
func LabelCommand(k *apiv1.Kafka, secrets []string) string {
	return words.Kubectl("label", "secret", secrets, k.Namespace, apiv1.LabelKind+"="+apiv1.KindKafka, apiv1.LabelCluster+"="+k.Name)
}

// broughtWarnings returns the warnings that ask the user to provide, repair or renew their own CA.
func (c *cluster) broughtWarnings(a *authority) []Warning {
	published := publishedCA(a.name)
	if !a.brought {
		if !DeclaresCA(c.Kafka, a.name) {
			return nil
		}
		return []Warning{{"GeneratedCAInUse", fmt.Sprintf("generateCertificateAuthority is false, but the cluster keeps the CA that Sluice generated, because clients may depend on it: "+
			"remove that field, or put your own CA into Secrets %s and %s as docs/reference/certificates.md describes", a.name, published)}}
	}
	all := []Warning{{"CertificateMissing", c.unreadable(a)}, a.ignoredWarning()}
	if len(a.forbiddenHosts) > 0 {
		all = append(all, Warning{reasonNamesForbidden, fmt.Sprintf("your own CA in Secret %s is not used, because its name constraints forbid %s: provide a CA that permits the domain %s.svc",
			published, words.List(a.forbiddenHosts, words.Few), c.Kafka.Namespace)})
	}
	if ca := firstToExpire(a.usersChain); ca != nil && c.isDue(ca) {
		all = append(all, c.expiryWarning("your own CA or its chain", ca.NotAfter, "renew it in Secret "+published))
	}
	return all
}

// unreadable returns a message that explains why a user-provided CA cannot sign, and with what consequence. The message is
// empty if the CA can sign, or if the user has left out the key on purpose.
func (c *cluster) unreadable(a *authority) string {
	onlyVerifies := len(a.usersChain) > 0 && a.next == nil
	if a.users != nil || onlyVerifies && c.isKeyOmitted(a) {
		return ""
	}
	message := "your own CA cannot be read: " + c.whyUnreadable(a)
	switch {
	case a.next != nil:
		return message + ". A copy signs until " + format(a.next.ca.NotAfter)
	case onlyVerifies:
		return message + ". Brokers trust the CA without its key, so leave " + keyCAKey + " empty if you sign users' certificates yourself"
	case len(a.live) == 0:
		c.recheckAt(c.Now.Add(awaitInterval))
		return message + ". The nodes wait for this CA"
	}
	return message
}

// hasKey reports whether the user has provided a private key. Strimzi requires the entry ca.key even from users who keep
// their key elsewhere, so the entry may hold dummy text, which does not count.
func (c *cluster) hasKey(a *authority) bool {
	return bytes.Contains(c.data(a.name, keyCAKey), []byte("PRIVATE KEY-----"))
}

func (c *cluster) whyUnreadable(a *authority) string {
	published := publishedCA(a.name)
	needed := []string{a.name, published}
	unread := slices.DeleteFunc(slices.Clone(needed), func(name string) bool { return !slices.Contains(c.UnreadSecrets, name) })
	if a.file == brokerconfig.FileClientsCA && a.next == nil {
		needed = []string{published}
	}
	absent := slices.DeleteFunc(needed, func(name string) bool { return c.Secrets[name] != nil })
	bundle := readCAs(c.data(published, keyCA))
	key := c.data(a.name, keyCAKey)
	theKey := "the key in " + keyCAKey + " of Secret " + a.name
	switch {
	case len(unread) > 0:
		return "Sluice reads only Secrets that have this cluster's labels and that no other Kafka owns: run " + LabelCommand(c.Kafka, unread)
	case len(absent) > 0:
		return "Sluice cannot find " + secretNames(absent) + ": create what is missing, and then run " + LabelCommand(c.Kafka, absent)
	case len(bundle) == 0:
		return fmt.Sprintf("Secret %s needs a CA certificate in %s, in PEM format and with the permission to sign certificates", published, keyCA)
	case !c.hasKey(a):
		return fmt.Sprintf("Secret %s needs the private key in %s, in PEM format", a.name, keyCAKey)
	case bytes.Contains(key, []byte("BEGIN ENCRYPTED")) || bytes.Contains(key, []byte("Proc-Type: 4,ENCRYPTED")):
		return theKey + " is protected by a password: decrypt it with openssl pkey"
	}
	for _, ca := range bundle {
		_, err := tlskeys.Read(writeCertificates(ca), key)
		if err == nil {
			return fmt.Sprintf("the certificate in Secret %s is not valid before %s", published, format(ca.NotBefore))
		}
		if refused, ok := errors.AsType[tlskeys.RefusedError](err); ok {
			return "in Secret " + a.name + ", " + refused.Error()
		}
	}
	return fmt.Sprintf("%s does not belong to any CA certificate in %s of Secret %s: provide the matching key", theKey, keyCA, published)
}
