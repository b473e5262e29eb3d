package clustercerts

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

// clientOptions are those of Kafka's tools within the pod of a node, which connect with its certificate.
const clientOptions = `security.protocol=SSL
ssl.truststore.type=PEM
ssl.truststore.location=` + brokerconfig.TLSDir + "/" + brokerconfig.FileClusterCA + `
ssl.keystore.type=PEM
ssl.keystore.location=` + brokerconfig.TLSDir + "/" + brokerconfig.FileNode + `
`

// Beginnings of the annotations with the times that the phases of a new CA are counted from. They end in the
// name of the file.
const (
	annotationNewTrusted = annotationPrefix + "new-ca-trusted-since."
	annotationOldUnused  = annotationPrefix + "old-ca-unused-since."
)

// trust is the ConfigMap with the CAs that the nodes trust. Pods do not start without it. It is nil, and an
// existing one stays as it is, while a CA is not known.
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
		// Empty ones replace the old values.
		trust.Annotations[annotationNewTrusted+a.file], trust.Annotations[annotationOldUnused+a.file] = a.newTrusted, a.oldUnused
	}
	return trust
}
