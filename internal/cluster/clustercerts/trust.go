package clustercerts

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

// clientOptions is the client config for Kafka's command-line tools inside a node's pod. The tools connect with the node's
// certificate.
const clientOptions = `security.protocol=SSL
ssl.truststore.type=PEM
ssl.truststore.location=` + brokerconfig.TLSDir + "/" + brokerconfig.FileClusterCA + `
ssl.keystore.type=PEM
ssl.keystore.location=` + brokerconfig.TLSDir + "/" + brokerconfig.FileNode + `
`

// Prefixes of the annotations that record when each phase of a CA replacement began. The CA's key in the ConfigMap, such as
// cluster-ca.crt, is appended.
const (
	annotationNewTrusted = annotationPrefix + "new-ca-trusted-since."
	annotationOldUnused  = annotationPrefix + "old-ca-unused-since."
)

// trust returns the ConfigMap with the CAs that the nodes trust. Pods do not start without this ConfigMap. While one of the
// CAs is not known, trust returns nil, which leaves an existing ConfigMap unchanged.
func (c *cluster) trust(authorities ...*authority) *corev1.ConfigMap {
	trust := &corev1.ConfigMap{
		ObjectMeta: brokerpod.ClusterObject(c.Kafka, brokerpod.TrustConfigMapName(c.Kafka.Name)),
		Data:       map[string]string{brokerconfig.FileClient: clientOptions},
		BinaryData: map[string][]byte{brokerconfig.EngineFactory + ".class": brokerpod.EngineFactoryClass},
	}
	trust.Annotations = map[string]string{}
	for _, a := range authorities {
		trusted := a.trusted
		if len(trusted) == 0 {
			trusted = a.live
		}
		if len(trusted) == 0 {
			return nil
		}
		trust.Data[a.file] = string(writeCertificates(trusted...))
		// Empty values are written too, so that they overwrite earlier times.
		trust.Annotations[annotationNewTrusted+a.file], trust.Annotations[annotationOldUnused+a.file] = a.newTrusted, a.oldUnused
	}
	return trust
}
