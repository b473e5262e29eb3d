package brokerpod_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/pod-security-admission/api"
	"k8s.io/pod-security-admission/policy"
	"k8s.io/utils/ptr"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

// Without any security settings from the user, the pod must start on every Kubernetes distribution.
func TestPodSecurityContextIsValidOnBothKubernetesAndOpenShift(t *testing.T) {
	t.Parallel()
	evaluator, err := policy.NewEvaluator(policy.DefaultChecks(), nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, contexts := range []string{
		`{}`,
		`{spec: {kafka: {template: {pod: {securityContext: {}}, kafkaContainer: {securityContext: {}}}}}}`,
		`{spec: {kafka: {template: {pod: {securityContext: {runAsNonRoot: true}}, kafkaContainer: {securityContext: {readOnlyRootFilesystem: true}}}}}}`,
	} {
		for platform, openShift := range map[string]bool{"Kubernetes": false, "OpenShift": true} {
			in, _ := read(t, "plain")
			in = changed(t, in, contexts, "")
			in.PlatformAssignsUIDs = openShift
			p := pod(t, in)
			restricted := api.LevelVersion{Level: api.LevelRestricted, Version: api.LatestVersion()}
			if result := policy.AggregateCheckResults(evaluator.EvaluatePod(restricted, &p.ObjectMeta, &p.Spec)); !result.Allowed {
				t.Errorf("%s, %s: the pod does not meet the restricted standard: %s", platform, contexts, result.ForbiddenDetail())
			}
			s := p.Spec.SecurityContext
			switch {
			case openShift && (s.RunAsUser != nil || s.FSGroup != nil):
				// OpenShift gives each namespace its own range of user IDs (SecurityContextConstraints restricted-v2).
				t.Errorf("%s, %s: the pod asks for user %v and group %v, which are outside of the namespace's range", platform, contexts, s.RunAsUser, s.FSGroup)
			case !openShift && (s.RunAsUser == nil || *s.RunAsUser != 1000):
				// The image's user has a name and no number (verifyRunAsNonRoot in the kubelet).
				t.Errorf("%s, %s: the kubelet could not know that appuser is not root", platform, contexts)
			}
		}
	}
}

func TestPodsThatViolateTheRestrictedPodSecurityStandardAreRejected(t *testing.T) {
	t.Parallel()
	const kafka, pool = "Kafka my-cluster: spec.kafka.template.", "KafkaNodePool dual: spec.template."
	for name, tc := range map[string]struct{ kafka, pool, want, says string }{
		"a privileged container": {
			kafka: `{kafkaContainer: {securityContext: {privileged: true}}}`, want: kafka + "kafkaContainer.securityContext: ", says: "privileged",
		},
		"one of the pool": {
			pool: `{kafkaContainer: {securityContext: {privileged: true}}}`, want: pool + "kafkaContainer.securityContext: ", says: "privileged",
		},
		"an added capability": {
			kafka: `{kafkaContainer: {securityContext: {capabilities: {add: [SYS_ADMIN]}}}}`, want: kafka + "kafkaContainer.securityContext: ", says: "SYS_ADMIN",
		},
		"escalation": {
			kafka: `{kafkaContainer: {securityContext: {allowPrivilegeEscalation: true}}}`, want: kafka + "kafkaContainer.securityContext: ", says: "allowPrivilegeEscalation",
		},
		"an unmasked /proc": {
			kafka: `{kafkaContainer: {securityContext: {procMount: Unmasked}}}`, want: kafka + "kafkaContainer.securityContext: ", says: "procMount",
		},
		"the same in a user namespace, which the node may not have": {
			kafka: `{pod: {hostUsers: false}, kafkaContainer: {securityContext: {procMount: Unmasked}}}`, want: kafka + "kafkaContainer.securityContext: ", says: "procMount",
		},
		"root": {
			kafka: `{pod: {securityContext: {runAsUser: 0}}}`, want: kafka + "pod.securityContext: ", says: "runAsUser=0",
		},
		"root in the container": {
			pool: `{kafkaContainer: {securityContext: {runAsUser: 0}}}`, want: pool + "kafkaContainer.securityContext: ", says: "runAsUser=0",
		},
		"perhaps root": {
			kafka: `{pod: {securityContext: {runAsNonRoot: false}}}`, want: kafka + "pod.securityContext: ", says: "runAsNonRoot",
		},
		"no seccomp": {
			pool: `{pod: {securityContext: {seccompProfile: {type: Unconfined}}}}`, want: pool + "pod.securityContext: ", says: "seccompProfile",
		},
		"a system-wide sysctl": {
			pool: `{pod: {securityContext: {sysctls: [{name: kernel.msgmax, value: "1"}]}}}`, want: pool + "pod.securityContext: ", says: "kernel.msgmax",
		},
		"no AppArmor, by an annotation": {
			kafka: `{pod: {metadata: {annotations: {container.apparmor.security.beta.kubernetes.io/kafka: unconfined}}}}`, want: kafka + "pod", says: "unconfined",
		},
		"a directory on the node": {
			kafka: `{pod: {volumes: [{name: a, csi: {driver: hostpath.csi.k8s.io}}]}}`, want: kafka + "pod.volumes: ", says: "directory on the node",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			in, _ := read(t, "plain")
			templates := func(path, template string) string { return strings.Replace(path, "T", template, 1) }
			if tc.kafka != "" {
				in = changed(t, in, templates(`{spec: {kafka: {template: T}}}`, tc.kafka), "")
			} else {
				in = changed(t, in, "", templates(`{spec: {template: T}}`, tc.pool))
			}
			_, err := brokerpod.Pod(in)
			if err == nil || !strings.Contains(err.Error(), tc.want) || !strings.Contains(err.Error(), tc.says) {
				t.Errorf("got %v, want %q with %q", err, tc.want, tc.says)
			}
			faults := append(brokerpod.CheckSecurityOfKafka(in.Kafka), brokerpod.CheckSecurityOfPool(in.Pool, in.Kafka)...)
			if len(faults) != 1 || !strings.HasPrefix(faults[0].String(), tc.want) {
				t.Errorf("admission reports %v, want one at %q", faults, tc.want)
			}
			in.AllowPrivileged = true
			if _, err := brokerpod.Pod(in); err != nil {
				t.Errorf("refused where it is allowed: %v", err)
			}
		})
	}
}

// Restrictions that the security contexts of existing clusters lack are added without a restart.
func TestPodIsNotRestartedWhenSluiceRestrictsItsSecurityContext(t *testing.T) {
	t.Parallel()
	in, _ := read(t, "plain")
	in = changed(t, in, `{spec: {kafka: {template: {pod: {securityContext: {fsGroup: 1000}}, kafkaContainer: {securityContext: {readOnlyRootFilesystem: true}}}}}}`, "")
	with := pod(t, in)
	in.AllowPrivileged = true
	without := pod(t, in)
	if c := with.Spec.Containers[0].SecurityContext; c.Capabilities == nil || *c.AllowPrivilegeEscalation {
		t.Errorf("nothing was added: %+v", c)
	}
	if without.Spec.Containers[0].SecurityContext.Capabilities != nil {
		t.Error("something was added where anything is allowed")
	}
	if brokerpod.Revision(with) != brokerpod.Revision(without) {
		t.Error("the pods have different revisions")
	}
	in.PlatformAssignsUIDs = true
	if brokerpod.Revision(pod(t, in)) != brokerpod.Revision(with) {
		t.Error("on OpenShift the revision is another one")
	}
}

// Sluice does not know which user a custom image runs as.
func TestCustomImageWithACustomSecurityContextNeedsANonRootUser(t *testing.T) {
	t.Parallel()
	in, _ := read(t, "plain")
	in = changed(t, in, `{spec: {kafka: {image: registry.example.com/kafka, template: {pod: {securityContext: {fsGroup: 1000}}}}}}`, "")
	if _, err := brokerpod.Pod(in); err == nil || !strings.Contains(err.Error(), "runAsNonRoot") {
		t.Errorf("got %v", err)
	}
	in = changed(t, in, `{spec: {kafka: {template: {pod: {securityContext: {fsGroup: 1000, runAsUser: 1001}}}}}}`, "")
	if s := pod(t, in).Spec.SecurityContext; s.RunAsNonRoot == nil || !*s.RunAsNonRoot || *s.RunAsUser != 1001 || s.SeccompProfile.Type != corev1.SeccompProfileTypeRuntimeDefault {
		t.Errorf("got %+v", s)
	}
}

func TestFSGroupIsDefaultedUnlessTheTemplateSetsFSGroupOrRunAsUser(t *testing.T) {
	for given, want := range map[string]int64{"{runAsNonRoot: true}": 1000, "{fsGroup: 7}": 7, "{runAsUser: 7}": 0} {
		in, _ := read(t, "plain")
		in = changed(t, in, `{spec: {kafka: {template: {pod: {securityContext: `+given+`}}}}}`, "")
		if got := ptr.Deref(pod(t, in).Spec.SecurityContext.FSGroup, 0); got != want {
			t.Errorf("with %s, fsGroup is %d, want %d", given, got, want)
		}
	}
}
