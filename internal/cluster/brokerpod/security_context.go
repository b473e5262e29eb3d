package brokerpod

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/sluice-kafka/sluice/internal/volumes/templating"
)

// kafkaImageUID is the ID of the user appuser in Kafka's own image (docker/jvm/Dockerfile in its sources). The image
// specifies this user by name, but the kubelet can verify only a numeric user as non-root (verifyRunAsNonRoot in
// pkg/kubelet/kuberuntime).
const kafkaImageUID = 1000

// defaultContainerSecurityContext returns the default container security context. Together with defaultPodSecurityContext, it
// meets the restricted Pod Security Standard (https://kubernetes.io/docs/concepts/security/pod-security-standards).
func defaultContainerSecurityContext() *corev1.SecurityContext {
	return &corev1.SecurityContext{
		AllowPrivilegeEscalation: ptr.To(false),
		Capabilities:             &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
	}
}

// defaultPodSecurityContext returns the default pod security context, which runs the pod as kafkaImageUID. OnRootMismatch
// avoids changing the ownership of all files on a volume at every start.
func defaultPodSecurityContext() *corev1.PodSecurityContext {
	return &corev1.PodSecurityContext{
		RunAsNonRoot:        ptr.To(true),
		RunAsUser:           ptr.To[int64](kafkaImageUID),
		RunAsGroup:          ptr.To[int64](kafkaImageUID),
		FSGroup:             ptr.To[int64](kafkaImageUID),
		FSGroupChangePolicy: ptr.To(corev1.FSGroupChangeOnRootMismatch),
		SeccompProfile:      &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
	}
}

// applySecurityDefaults removes the default user and group IDs on a platform that assigns them, such as OpenShift. Unless
// privileged pods are allowed, it also fills in the settings of the restricted Pod Security Standard that a template's
// security contexts leave unset.
func applySecurityDefaults(in Input, pod *corev1.Pod) {
	podContext, containerContext := pod.Spec.SecurityContext, pod.Spec.Containers[0].SecurityContext
	if in.PlatformAssignsUIDs && !hasTemplateSecurityContext(in) {
		podContext.RunAsUser, podContext.RunAsGroup, podContext.FSGroup = nil, nil, nil
	}
	if in.AllowPrivileged {
		return
	}
	containerContext.AllowPrivilegeEscalation = cmp.Or(containerContext.AllowPrivilegeEscalation, ptr.To(false))
	containerContext.Capabilities = cmp.Or(containerContext.Capabilities, &corev1.Capabilities{})
	if !slices.Contains(containerContext.Capabilities.Drop, "ALL") {
		containerContext.Capabilities.Drop = append(containerContext.Capabilities.Drop, "ALL")
	}
	if containerContext.SeccompProfile == nil {
		podContext.SeccompProfile = cmp.Or(podContext.SeccompProfile,
			&corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault})
	}
	// runAsNonRoot is set only if the pod's user ID is known. The user of a custom image is not known: it may be root, or
	// have a name but no numeric ID, and the kubelet would then refuse to start the container.
	isUserKnown := in.PlatformAssignsUIDs || containerContext.RunAsUser != nil || podContext.RunAsUser != nil
	if !isUserKnown && in.Kafka.Spec.Kafka.Image == "" {
		runAsKafkaImageUser(podContext)
		isUserKnown = true
	}
	if isUserKnown && containerContext.RunAsNonRoot == nil {
		podContext.RunAsNonRoot = cmp.Or(podContext.RunAsNonRoot, ptr.To(true))
	}
}

// runAsKafkaImageUser runs the pod as kafkaImageUID. It also sets fsGroup unless the template does, because a new disk
// belongs to root and would not be writable.
func runAsKafkaImageUser(podContext *corev1.PodSecurityContext) {
	podContext.RunAsUser = ptr.To[int64](kafkaImageUID)
	if podContext.FSGroup == nil {
		podContext.FSGroup = ptr.To[int64](kafkaImageUID)
		podContext.FSGroupChangePolicy = cmp.Or(podContext.FSGroupChangePolicy, ptr.To(corev1.FSGroupChangeOnRootMismatch))
	}
}

// hasTemplateSecurityContext reports whether the user's pod template has a security context. That context replaces
// defaultPodSecurityContext, including its user and group IDs.
func hasTemplateSecurityContext(in Input) bool {
	template, _ := templating.PodTemplate(in.Kafka.Spec.Kafka.Template, in.Pool.Spec.Template)
	return template != nil && template.SecurityContext != nil
}
