package brokerpod

import (
	_ "embed"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
)

// NodeCertificate is the name of the Secret with the key and the certificate of a node, which
// cert-manager writes.
func NodeCertificate(pod string) string { return pod + "-tls" }

// ListenerCertificate is the name of the Secret with the certificate that a broker shows to clients, if
// the user's own issuer signs it.
func ListenerCertificate(pod string) string { return pod + "-listeners-tls" }

// CopiedCertificate is the name of the Secret with a listener's brokerCertChainAndKey, in the form that Kafka reads.
func CopiedCertificate(cluster string, port int64) string {
	return fmt.Sprintf("%s-listener-%d-copy", cluster, port)
}

// IsCopiedCertificate reports whether a Secret has such a name.
func IsCopiedCertificate(cluster, name string) bool {
	return strings.HasPrefix(name, cluster+"-listener-") && strings.HasSuffix(name, "-copy")
}

// OperatorCertificate is the name of the Secret with the certificate with which the operator connects to
// the nodes of a cluster.
func OperatorCertificate(cluster string) string { return cluster + "-cluster-operator-tls" }

// TrustConfigMapName is the name of the ConfigMap with the CAs that the nodes of a cluster trust.
func TrustConfigMapName(cluster string) string { return cluster + "-kafka-tls" }

// CertificateSecrets are the names of the Secrets with certificates that a node's pod mounts.
func CertificateSecrets(pod *corev1.Pod) []string {
	var names []string
	for _, v := range pod.Spec.Volumes {
		if v.Name != volumeTLS || v.Projected == nil {
			continue
		}
		for _, source := range v.Projected.Sources {
			if source.Secret != nil {
				names = append(names, source.Secret.Name)
			}
		}
	}
	return names
}

// volumeTLS has the certificates of a node, and what all nodes of its cluster share.
const volumeTLS = "sluice-tls"

// keyCombined is the key of a cert-manager Secret with both the key and the certificate
// (https://cert-manager.io/docs/usage/certificate/#additional-certificate-output-formats). As they are one
// file, Kafka never reads a certificate with the key of another one.
const keyCombined = "tls-combined.pem"

// usesCertificates reports whether a node has options with certificates. A controller does not have the
// user's listeners.
func usesCertificates(in Input) bool {
	return in.Encryption != brokerconfig.Plain || in.Node.Broker && brokerconfig.UsesCertificates(in.Kafka, in.Encryption)
}

// certificates returns the volume at brokerconfig.TLSDir. Its files have the default mode, with which every user
// can read them: templates and some platforms choose other users. All keys of the ConfigMap are mounted, so
// that a new one needs no restart.
func certificates(in Input) corev1.Volume {
	secret := func(name, file string) corev1.VolumeProjection {
		return corev1.VolumeProjection{Secret: &corev1.SecretProjection{
			LocalObjectReference: corev1.LocalObjectReference{Name: name}, Items: []corev1.KeyToPath{{Key: keyCombined, Path: file}},
		}}
	}
	sources := []corev1.VolumeProjection{
		secret(NodeCertificate(in.Node.Pod), brokerconfig.FileNode),
		{ConfigMap: &corev1.ConfigMapProjection{LocalObjectReference: corev1.LocalObjectReference{Name: TrustConfigMapName(in.Kafka.Name)}}},
	}
	if issuer, _ := brokerconfig.IssuerOf(in.Kafka); issuer != nil && in.Node.Broker {
		sources = append(sources, secret(ListenerCertificate(in.Node.Pod), brokerconfig.FileListeners))
	}
	for _, l := range brokerconfig.Listeners(in.Kafka) {
		if in.Node.Broker && brokerconfig.ConfigurationOf(l).Certificate != nil {
			sources = append(sources, secret(CopiedCertificate(in.Kafka.Name, l.Port), brokerconfig.FileOfListener(l)))
		}
	}
	return corev1.Volume{Name: volumeTLS, VolumeSource: corev1.VolumeSource{Projected: &corev1.ProjectedVolumeSource{Sources: sources}}}
}

// EngineFactoryClass is the compiled form of ReloadingSslEngineFactory.java, for the class path of Kafka
// (KIP-519). `make generate-class` compiles it.
//
//go:embed ReloadingSslEngineFactory.class
var EngineFactoryClass []byte
