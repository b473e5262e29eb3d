package brokerpod

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/pod-security-admission/policy"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/volumes/templating"
)

// checkSecurity checks a pod against the restricted Pod Security Standard. Without this check, users who may write a Kafka
// could have the operator create pods that they may not create themselves.
func checkSecurity(in Input, pod *corev1.Pod, f *faults) {
	if in.AllowPrivileged {
		return
	}
	const instead = "%s: pods that Sluice creates must meet the restricted Pod Security Standard. " +
		"Remove this setting, or run the operator with --allow-privileged-pods"
	_, ofPool := templating.PodTemplate(in.Kafka.Spec.Kafka.Template, in.Pool.Spec.Template)
	podAt := f.of(in, ofPool, "template", "pod")
	for _, v := range pod.Spec.Volumes {
		if v.CSI != nil && v.CSI.Driver == hostPathDriver {
			podAt.child("volumes").fault(instead, "volume "+v.Name+" is a directory on the node")
		}
	}
	found := violations(pod)
	if len(found) == 0 {
		return
	}
	// To blame the right field, check again with the default container security context. Violations that remain come from
	// the pod's security context.
	plain := pod.DeepCopy()
	plain.Spec.Containers[0].SecurityContext = containerSecurity()
	ofPod := violations(plain)
	_, ofPool = templating.KafkaContainer(in.Kafka.Spec.Kafka.Template, in.Pool.Spec.Template)
	containerAt := f.of(in, ofPool, "template", "kafkaContainer", "securityContext")
	for _, v := range found {
		at := containerAt
		if slices.ContainsFunc(ofPod, func(o violation) bool { return o.check == v.check }) {
			at = podAt.child("securityContext")
		}
		at.fault(instead, v.text)
	}
}

// CheckSecurityOfKafka returns the fields of a Kafka that would violate the restricted Pod Security
// Standard.
func CheckSecurityOfKafka(kafka *apiv1.Kafka) []Fault {
	return securityFaults(sampleInput(kafka, &apiv1.KafkaNodePool{}), apiv1.KindKafka)
}

// CheckSecurityOfPool is CheckSecurityOfKafka for a pool; its Kafka may be nil.
func CheckSecurityOfPool(pool *apiv1.KafkaNodePool, kafka *apiv1.Kafka) []Fault {
	if kafka == nil {
		kafka = &apiv1.Kafka{}
	}
	return securityFaults(sampleInput(kafka, pool), apiv1.KindKafkaNodePool)
}

func securityFaults(in Input, kind string) []Fault {
	pod := assemble(in, &faults{})
	applySecurityDefaults(in, pod)
	f := &faults{}
	checkSecurity(in, pod, f)
	return f.only(kind)
}

// hostPathDriver is the CSI driver for directories of the node
// (https://github.com/kubernetes-csi/csi-driver-host-path).
const hostPathDriver = "hostpath.csi.k8s.io"

// standard has the checks of the newest restricted Pod Security Standard, including the baseline checks that no stricter
// check replaces.
var standard = func() []policy.Check {
	newest := func(c policy.Check) policy.VersionedCheck { return c.Versions[len(c.Versions)-1] }
	checks := policy.DefaultChecks()
	var replaced []policy.CheckID
	for _, c := range checks {
		replaced = append(replaced, newest(c).OverrideCheckIDs...)
	}
	for i := range checks {
		checks[i].Versions = []policy.VersionedCheck{newest(checks[i])}
	}
	return slices.DeleteFunc(checks, func(c policy.Check) bool { return slices.Contains(replaced, c.ID) })
}()

// violation is a failed check of the standard, with the check's ID and its message.
type violation struct {
	check, text string
}

func violations(pod *corev1.Pod) []violation {
	spec := pod.Spec
	spec.HostUsers = nil // hostUsers: false relaxes the checks, but a machine without user namespaces may ignore it
	var found []violation
	for _, c := range standard {
		result := c.Versions[0].CheckPod(&pod.ObjectMeta, &spec)
		if result.Allowed {
			continue
		}
		all := policy.AggregateCheckResults([]policy.CheckResult{result})
		found = append(found, violation{check: string(c.ID), text: all.ForbiddenDetail()})
	}
	return found
}
