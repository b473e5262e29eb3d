package brokerpod

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/sluice-kafka/sluice/internal/volumes/templating"
)

// appuser is the ID of the user in Kafka's own image (docker/jvm/Dockerfile in its sources). The image specifies this user
// by name, but the kubelet can verify only a numeric user as non-root (verifyRunAsNonRoot in pkg/kubelet/kuberuntime).
const appuser = 1000

// containerSecurity returns the default container security context. Together with podSecurity, it meets the restricted Pod
// Security Standard (https://kubernetes.io/docs/concepts/security/pod-security-standards).
func containerSecurity() *corev1.SecurityContext {
	return &corev1.SecurityContext{
		AllowPrivilegeEscalation: ptr.To(false),
		Capabilities:             &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
	}
}

// podSecurity returns the default pod security context, which runs as appuser. OnRootMismatch avoids changing the ownership
// of all files on a volume at every start.
func podSecurity() *corev1.PodSecurityContext {
	return &corev1.PodSecurityContext{
		RunAsNonRoot:        ptr.To(true),
		RunAsUser:           ptr.To[int64](appuser),
		RunAsGroup:          ptr.To[int64](appuser),
		FSGroup:             ptr.To[int64](appuser),
		FSGroupChangePolicy: ptr.To(corev1.FSGroupChangeOnRootMismatch),
		SeccompProfile:      &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
	}
}

// applySecurityDefaults removes the default user and group IDs on a platform that assigns them, such as OpenShift. Unless
// privileged pods are allowed, it also fills in the settings of the restricted Pod Security Standard that a template's
// security contexts leave unset.
func applySecurityDefaults(in Input, pod *corev1.Pod) {
	p, c := pod.Spec.SecurityContext, pod.Spec.Containers[0].SecurityContext
	if in.AssignsUsers && !choosesUser(in) {
		p.RunAsUser, p.RunAsGroup, p.FSGroup = nil, nil, nil
	}
	if in.AllowPrivileged {
		return
	}
	c.AllowPrivilegeEscalation = cmp.Or(c.AllowPrivilegeEscalation, ptr.To(false))
	c.Capabilities = cmp.Or(c.Capabilities, &corev1.Capabilities{})
	if !slices.Contains(c.Capabilities.Drop, "ALL") {
		c.Capabilities.Drop = append(c.Capabilities.Drop, "ALL")
	}
	if c.SeccompProfile == nil {
		p.SeccompProfile = cmp.Or(p.SeccompProfile, &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault})
	}
	// The user of a custom image is not known. It may be root, or have a name but no numeric ID.
	known := in.AssignsUsers || c.RunAsUser != nil || p.RunAsUser != nil
	if !known && in.Kafka.Spec.Kafka.Image == "" {
		useAppuser(p)
		known = true
	}
	if known && c.RunAsNonRoot == nil {
		p.RunAsNonRoot = cmp.Or(p.RunAsNonRoot, ptr.To(true))
	}
}

// useAppuser runs the pod as appuser. It also sets fsGroup unless the template does, because a new disk belongs to root and
// would not be writable.
func useAppuser(p *corev1.PodSecurityContext) {
	p.RunAsUser = ptr.To[int64](appuser)
	if p.FSGroup == nil {
		p.FSGroup = ptr.To[int64](appuser)
		p.FSGroupChangePolicy = cmp.Or(p.FSGroupChangePolicy, ptr.To(corev1.FSGroupChangeOnRootMismatch))
	}
}

// choosesUser reports whether a template replaces the users and groups of podSecurity.
func choosesUser(in Input) bool {
	template, _ := templating.PodTemplate(in.Kafka.Spec.Kafka.Template, in.Pool.Spec.Template)
	return template != nil && template.SecurityContext != nil
}
