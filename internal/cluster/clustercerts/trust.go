package clustercerts

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

// cliClientConfig is the client config for Kafka's command-line tools inside a node's pod. The tools connect with the node's
// certificate.
const cliClientConfig = `security.protocol=SSL
ssl.truststore.type=PEM
ssl.truststore.location=` + brokerconfig.TLSDir + "/" + brokerconfig.ClusterCAFile + `
ssl.keystore.type=PEM
ssl.keystore.location=` + brokerconfig.TLSDir + "/" + brokerconfig.NodeCertificateFile + `
`

// Prefixes of two annotations that time the replacement of a CA: since when the nodes have been able to load the new CA, and
// since when no certificate of the old CA has been in use. The name of the CA's entry in the ConfigMap, such as
// cluster-ca.crt, is appended.
const (
	annotationNewCATrustedSince = annotationPrefix + "new-ca-trusted-since."
	annotationOldCAUnusedSince  = annotationPrefix + "old-ca-unused-since."
)

// trustConfigMap returns the ConfigMap with the CAs that the nodes trust. The ConfigMap also delivers two other files to the
// pods: the config for Kafka's command-line tools, and Sluice's SslEngineFactory, the Java class with which Kafka reloads
// changed certificates. Pods do not start without this ConfigMap. While the cluster CA or the clients CA is not known, the
// result is nil, which leaves an existing ConfigMap unchanged.
func (c *cluster) trustConfigMap(authorities ...*authority) *corev1.ConfigMap {
	trust := &corev1.ConfigMap{
		ObjectMeta: brokerpod.ObjectMetaForKafka(c.Kafka, brokerpod.TrustConfigMapName(c.Kafka.Name)),
		Data:       map[string]string{brokerconfig.ClientPropertiesFile: cliClientConfig},
		BinaryData: map[string][]byte{brokerconfig.SSLEngineFactoryClassName + ".class": brokerpod.EngineFactoryClass},
	}
	trust.Annotations = map[string]string{}
	for _, a := range authorities {
		// Write all CAs that the nodes should trust. If these are not known, keep the CAs that they currently trust.
		trusted := a.desiredTrust
		if len(trusted) == 0 {
			trusted = a.currentTrust
		}
		if len(trusted) == 0 {
			return nil
		}
		trust.Data[a.trustFile] = string(encodeCertificates(trusted...))
		// Empty values are written too, so that they overwrite earlier times.
		trust.Annotations[annotationNewCATrustedSince+a.trustFile], trust.Annotations[annotationOldCAUnusedSince+a.trustFile] =
			a.newCATrustedSince, a.oldCAUnusedSince
	}
	return trust
}
