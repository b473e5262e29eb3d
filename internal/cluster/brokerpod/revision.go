package brokerpod

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
)

// Revision returns the revision annotation of a live or desired pod, or an empty string. A live pod needs no restart if its
// revision equals that of the desired pod. The revision is never computed from a live pod, because the API server and
// admission webhooks add fields to it.
func Revision(pod *corev1.Pod) string {
	return pod.Annotations[apiv1.AnnotationRevision]
}

// revisionOf hashes the spec, the labels and the annotations of a desired pod. The annotations include the hash of the
// configs that need a restart.
func revisionOf(pod *corev1.Pod) (string, error) {
	spec := pod.Spec.DeepCopy()
	// The start script of earlier releases had the extra line "trap - TERM". Hash the script as if it still did, so that
	// running pods are not restarted just to remove it.
	command := spec.Containers[0].Command
	command[2] = strings.Replace(command[2], "if ! mayStart;", "trap - TERM\nif ! mayStart;", 1)
	raw, err := json.Marshal(struct {
		Labels, Annotations map[string]string
		Spec                *corev1.PodSpec
	}{pod.Labels, pod.Annotations, spec})
	if err != nil {
		return "", fmt.Errorf("hashing pod %s: %w", pod.Name, err)
	}
	sum := sha256.Sum256(raw)
	return hex.EncodeToString(sum[:8]), nil
}

// Change describes the first difference between a node's old pod (was) and its new pod (is), in terms of the Kafka or
// KafkaNodePool field that causes it. option is the caller's description of the difference between the two config files, and
// is returned if that is the cause. Fields that the API server adds to a pod are ignored.
func Change(was, is *corev1.Pod, option string) string {
	if len(was.Spec.Containers) == 0 || len(is.Spec.Containers) == 0 {
		return ""
	}
	before, now := &was.Spec.Containers[0], &is.Spec.Containers[0]
	pool := " of KafkaNodePool " + is.Labels[apiv1.LabelPoolName]
	for _, field := range []struct{ name, was, is string }{
		{"spec.kafka.version", was.Annotations[apiv1.AnnotationKafkaVersion], is.Annotations[apiv1.AnnotationKafkaVersion]},
		{"spec.kafka.image", before.Image, now.Image},
		{"spec.roles" + pool, rolesOf(was), rolesOf(is)},
	} {
		if field.was != field.is && field.was != "" {
			return fmt.Sprintf("%s changed from %s to %s", field.name, field.was, field.is)
		}
	}
	step := encryptionStep(brokerconfig.EncryptionOf(was), brokerconfig.EncryptionOf(is))
	switch {
	case step != "":
		return step
	case option != "" && was.Annotations[apiv1.AnnotationConfigurationHash] != is.Annotations[apiv1.AnnotationConfigurationHash]:
		return option
	case was.Annotations[apiv1.AnnotationMetricsRulesHash] != is.Annotations[apiv1.AnnotationMetricsRulesHash]:
		return "spec.kafka.metricsConfig or its rules changed"
	case !equality.Semantic.DeepDerivative(now.Resources, before.Resources):
		return "spec.resources" + pool + " changed"
	case !slices.Equal(now.Args, before.Args):
		return "the options of the JVM changed (jvmOptions, or the memory limit that they follow from)"
	case !equality.Semantic.DeepDerivative(now.Env, before.Env):
		return "the environment of the container changed (template.kafkaContainer.env)"
	}
	return volumeChange(was.Spec.Volumes, is.Spec.Volumes)
}

// encryptionStep describes a change of the encryption between nodes; empty if there is none.
func encryptionStep(was, is brokerconfig.Encryption) string {
	switch {
	case is > was:
		return fmt.Sprintf("the connections between nodes are being encrypted (step %d of %d)", is, brokerconfig.Encrypted)
	case is < was:
		return fmt.Sprintf("the encryption of the connections between nodes is being removed (step %d of %d)",
			brokerconfig.Encrypted-is, brokerconfig.Encrypted)
	}
	return ""
}

func volumeChange(was, is []corev1.Volume) string {
	for _, v := range is {
		i := slices.IndexFunc(was, func(o corev1.Volume) bool { return o.Name == v.Name })
		if i < 0 {
			return fmt.Sprintf("volume %s was added", v.Name)
		}
		if !equality.Semantic.DeepDerivative(v, was[i]) {
			return fmt.Sprintf("volume %s changed", v.Name)
		}
	}
	return ""
}

// rolesOf returns the roles in the labels of a pod.
func rolesOf(pod *corev1.Pod) string {
	var roles []string
	for _, role := range []struct{ label, name string }{{apiv1.LabelControllerRole, apiv1.RoleController}, {apiv1.LabelBrokerRole, apiv1.RoleBroker}} {
		if pod.Labels[role.label] == "true" {
			roles = append(roles, role.name)
		}
	}
	return strings.Join(roles, ", ")
}
