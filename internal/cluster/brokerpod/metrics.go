package brokerpod

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	utiljson "k8s.io/apimachinery/pkg/util/json"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// JMXExporter is the type of metricsConfig that Sluice supports.
const JMXExporter = "jmxPrometheusExporter"

// Prometheus's JMX exporter runs as an agent in Kafka's JVM. An init container copies it from Sluice's image.
const (
	// ExporterJar is the path of the agent in Sluice's image. CopyExporter is the subcommand of Sluice that copies the agent.
	ExporterJar    = "/jmx_prometheus_javaagent.jar"
	CopyExporter   = "copy-exporter"
	exporterDir    = "/opt/kafka/exporter"
	volumeExporter = "sluice-exporter"
	// The port has the same number and name as in Strimzi.
	metricsPort = 9404
	portMetrics = "tcp-prometheus"
)

var exporterMount = corev1.VolumeMount{Name: volumeExporter, MountPath: exporterDir}

// MetricsConfig is spec.kafka.metricsConfig.
type MetricsConfig struct {
	Type      string `json:"type"`
	ValueFrom struct {
		Rules corev1.ConfigMapKeySelector `json:"configMapKeyRef"`
	} `json:"valueFrom"`
}

// MetricsOf decodes a Kafka's metricsConfig. A value of the wrong type counts as missing.
func MetricsOf(k *apiv1.Kafka) (m MetricsConfig) {
	if raw := k.Spec.Kafka.MetricsConfig; raw != nil {
		_ = utiljson.Unmarshal(raw.Raw, &m)
	}
	return m
}

// addExporter adds the JMX exporter agent to a pod, and puts a hash of its rules into an annotation, so that changing the
// rules restarts the pod. The agent could reload its rules without a restart, but invalid rules keep the JVM from starting
// the next time. A rolling restart reveals such rules while only one node is affected.
func addExporter(pod *corev1.Pod, rules string) {
	sum := sha256.Sum256([]byte(rules))
	pod.Annotations[apiv1.AnnotationMetricsRulesHash] = hex.EncodeToString(sum[:8])
	pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{Name: volumeExporter, VolumeSource: corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}})
	kafka := &pod.Spec.Containers[0]
	kafka.VolumeMounts = append(kafka.VolumeMounts, exporterMount)
	kafka.Ports = append(kafka.Ports, corev1.ContainerPort{Name: portMetrics, ContainerPort: metricsPort, Protocol: corev1.ProtocolTCP})
	kafka.Args = append(kafka.Args, fmt.Sprintf("-javaagent:%s=%d:%s/%s", exporterDir+ExporterJar, metricsPort, configDir, KeyMetricsRules))
}

// copyExporterContainer returns the init container that copies the agent. It has the resources of the Kafka container,
// because a ResourceQuota may require limits.
func copyExporterContainer(kafka corev1.Container, image string) corev1.Container {
	return corev1.Container{
		Name:                     CopyExporter,
		Image:                    image,
		Args:                     []string{CopyExporter, ExporterJar, exporterDir + ExporterJar},
		Resources:                kafka.Resources,
		VolumeMounts:             []corev1.VolumeMount{exporterMount},
		SecurityContext:          kafka.SecurityContext,
		TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
	}
}
