package clustercerts

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

// userOperatorCertificateName is the name of the Certificate of Strimzi's standalone user operator.
func userOperatorCertificateName(cluster string) string { return cluster + "-entity-user-operator" }

// userOperatorSecretNames returns the names of two Secrets: the Secret that cert-manager writes, and the copy that the user
// operator reads.
func userOperatorSecretNames(cluster string) []string {
	return []string{userOperatorCertificateName(cluster) + "-tls", userOperatorCertificateName(cluster) + "-certs"}
}

// userOperatorSecret returns a copy of the certificate of Strimzi's standalone user operator, under the keys that the user
// operator expects (UserOperatorConfig in Strimzi). It returns nil if no such certificate has been issued.
func (c *cluster) userOperatorSecret() *corev1.Secret {
	name := userOperatorCertificateName(c.Kafka.Name)
	for _, cert := range c.certificates {
		if cert.desired.Name == name && cert.issuedCert != nil {
			source := cert.desired.Spec.SecretName
			return &corev1.Secret{ObjectMeta: brokerpod.ObjectMetaForKafka(c.Kafka, userOperatorSecretNames(c.Kafka.Name)[1]), Data: map[string][]byte{
				"entity-operator.crt": c.secretData(source, corev1.TLSCertKey),
				"entity-operator.key": c.secretData(source, corev1.TLSPrivateKeyKey),
			}}
		}
	}
	return nil
}
