package brokerpod

import (
	_ "embed"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
)

// NodeCertSecretName is the name of the Secret with the key and the certificate of a node, which
// cert-manager writes.
func NodeCertSecretName(pod string) string { return pod + "-tls" }

// ListenerCertSecretName returns the name of the Secret with the certificate that a broker presents to clients, if the user's
// own issuer signs that certificate.
func ListenerCertSecretName(pod string) string { return pod + "-listeners-tls" }

// CopiedCertSecretName is the name of the Secret into which Sluice copies a listener's brokerCertChainAndKey, with the key and
// the certificate combined in one PEM file.
func CopiedCertSecretName(cluster string, port int64) string {
	return fmt.Sprintf("%s-listener-%d-copy", cluster, port)
}

// IsCopiedCertSecretName reports whether a Secret's name has the form that CopiedCertSecretName returns.
func IsCopiedCertSecretName(cluster, name string) bool {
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

// volumeTLS is the name of the volume with a node's certificates and the CAs that it trusts.
const volumeTLS = "sluice-tls"

// keyCombinedPEM is the entry of a cert-manager Secret that has both the private key and the certificate
// (https://cert-manager.io/docs/usage/certificate/#additional-certificate-output-formats). Because they are in one file,
// Kafka can never read a certificate together with the key of another certificate.
const keyCombinedPEM = "tls-combined.pem"

// usesCertificates reports whether a node's config refers to certificates. The user's TLS listeners do not count for a
// controller-only node, which does not open them.
func usesCertificates(in Input) bool {
	return in.Encryption != brokerconfig.Plain || in.Node.Broker && brokerconfig.UsesCertificates(in.Kafka, in.Encryption)
}

// certificatesVolume returns the volume that is mounted at brokerconfig.TLSDir. Its files keep the default mode, which every
// user can read, because a pod template or the platform may change the pod's user ID. All keys of the ConfigMap are mounted,
// so that adding a key needs no restart.
func certificatesVolume(in Input) corev1.Volume {
	secret := func(name, file string) corev1.VolumeProjection {
		return corev1.VolumeProjection{Secret: &corev1.SecretProjection{
			LocalObjectReference: corev1.LocalObjectReference{Name: name}, Items: []corev1.KeyToPath{{Key: keyCombinedPEM, Path: file}},
		}}
	}
	sources := []corev1.VolumeProjection{
		secret(NodeCertSecretName(in.Node.Pod), brokerconfig.NodeCertificateFile),
		{ConfigMap: &corev1.ConfigMapProjection{LocalObjectReference: corev1.LocalObjectReference{Name: TrustConfigMapName(in.Kafka.Name)}}},
	}
	if issuer, _ := brokerconfig.IssuerOf(in.Kafka); issuer != nil && in.Node.Broker {
		sources = append(sources, secret(ListenerCertSecretName(in.Node.Pod), brokerconfig.ListenerCertificateFile))
	}
	for _, l := range brokerconfig.Listeners(in.Kafka) {
		if in.Node.Broker && brokerconfig.ConfigurationOf(l).Certificate != nil {
			sources = append(sources, secret(CopiedCertSecretName(in.Kafka.Name, l.Port), brokerconfig.ProvidedCertificateFile(l)))
		}
	}
	return corev1.Volume{Name: volumeTLS, VolumeSource: corev1.VolumeSource{Projected: &corev1.ProjectedVolumeSource{Sources: sources}}}
}

// EngineFactoryClass is the compiled form of ReloadingSslEngineFactory.java, for the class path of Kafka
// (KIP-519). `make generate-class` compiles it.
//
//go:embed ReloadingSslEngineFactory.class
var EngineFactoryClass []byte
