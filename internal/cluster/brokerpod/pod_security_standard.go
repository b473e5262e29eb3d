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
func checkSecurity(in Input, pod *corev1.Pod, f *faultCollector) {
	if in.AllowPrivileged {
		return
	}
	const messageFormat = "%s: pods that Sluice creates must meet the restricted Pod Security Standard. " +
		"Remove this setting, or run the operator with --allow-privileged-pods"
	_, isFromPool := templating.PodTemplate(in.Kafka.Spec.Kafka.Template, in.Pool.Spec.Template)
	podField := f.poolOrKafkaField(in, isFromPool, "template", "pod")
	for _, v := range pod.Spec.Volumes {
		if v.CSI != nil && v.CSI.Driver == hostPathDriver {
			podField.child("volumes").report(messageFormat, "volume "+v.Name+" is a directory on the node")
		}
	}
	allViolations := findViolations(pod)
	if len(allViolations) == 0 {
		return
	}
	// To blame the right field, check again with the default container security context. Violations that remain come from
	// the pod's security context.
	withDefaultContainer := pod.DeepCopy()
	withDefaultContainer.Spec.Containers[0].SecurityContext = defaultContainerSecurityContext()
	podViolations := findViolations(withDefaultContainer)
	_, isFromPool = templating.KafkaContainer(in.Kafka.Spec.Kafka.Template, in.Pool.Spec.Template)
	containerField := f.poolOrKafkaField(in, isFromPool, "template", "kafkaContainer", "securityContext")
	for _, v := range allViolations {
		path := containerField
		if slices.ContainsFunc(podViolations, func(o violation) bool { return o.checkID == v.checkID }) {
			path = podField.child("securityContext")
		}
		path.report(messageFormat, v.text)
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
	pod := renderBasePod(in, &faultCollector{})
	applySecurityDefaults(in, pod)
	f := &faultCollector{}
	checkSecurity(in, pod, f)
	return f.ofKind(kind)
}

// hostPathDriver is the CSI driver for directories of the node
// (https://github.com/kubernetes-csi/csi-driver-host-path).
const hostPathDriver = "hostpath.csi.k8s.io"

// restrictedChecks has the newest version of each check of the restricted Pod Security Standard. That standard includes the
// checks of the baseline standard, except where a restricted check replaces one of them.
var restrictedChecks = func() []policy.Check {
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

// violation is a failed check of the restricted Pod Security Standard, with the check's ID and its message.
type violation struct {
	checkID, text string
}

func findViolations(pod *corev1.Pod) []violation {
	spec := pod.Spec
	// hostUsers: false would relax the checks. Disregard it, because a machine without user namespaces may ignore the field.
	spec.HostUsers = nil
	var found []violation
	for _, c := range restrictedChecks {
		result := c.Versions[0].CheckPod(&pod.ObjectMeta, &spec)
		if result.Allowed {
			continue
		}
		aggregate := policy.AggregateCheckResults([]policy.CheckResult{result})
		found = append(found, violation{checkID: string(c.ID), text: aggregate.ForbiddenDetail()})
	}
	return found
}
