package cluster

import (
	"errors"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// addDuplicateListener adds a listener at the port of another one, which is invalid.
func addDuplicateListener(k *apiv1.Kafka) {
	k.Spec.Kafka.Listeners = append(k.Spec.Kafka.Listeners, apiv1.KafkaListener{Name: "second", Port: 9092, Type: apiv1.ListenerInternal})
}

// lose deletes a pod, as a drain of its Kubernetes node does, and any other given objects.
func (e *env) lose(pod string, others ...client.Object) {
	e.t.Helper()
	e.must(e.store.Delete(e.byKubelet(), e.podOf(pod)))
	for _, o := range others {
		e.must(e.store.Delete(e.byKubelet(), o))
	}
	e.kubelet()
	if slices.Contains(e.podNames(), pod) {
		e.t.Fatalf("pod %s is still there", pod)
	}
}

func (e *env) deleteRevisions() {
	e.t.Helper()
	e.must(e.store.DeleteAllOf(e.byKubelet(), &appsv1.ControllerRevision{}, client.InNamespace(theKey.Namespace)))
}

func TestMissingPodIsRecreatedWhileTheKafkaOrANodePoolIsInvalid(t *testing.T) {
	t.Parallel()
	refuse := map[string]func(*env){
		"a port twice": func(e *env) { edit(e, "c", addDuplicateListener) },
		"a template that Kubernetes would not take": func(e *env) {
			edit(e, "c", func(k *apiv1.Kafka) {
				k.Spec.Kafka.Template = &apiv1.KafkaTemplate{Pod: &apiv1.PodTemplate{Affinity: &apiextensionsv1.JSON{Raw: []byte("3")}}}
			})
		},
		"a pool without storage": func(e *env) { edit(e, "brokers", func(p *apiv1.KafkaNodePool) { p.Spec.Storage = nil }) },
		"a volume that is mounted and not there": func(e *env) {
			edit(e, "brokers", func(p *apiv1.KafkaNodePool) {
				p.Spec.Template = &apiv1.KafkaTemplate{KafkaContainer: &apiv1.ContainerTemplate{VolumeMounts: []corev1.VolumeMount{{Name: "a", MountPath: "/mnt/a"}}}}
			})
		},
		"no pool of controllers": func(e *env) {
			edit(e, "controllers", func(p *apiv1.KafkaNodePool) { p.Labels = nil })
		},
	}
	for name, refuse := range refuse {
		t.Run(name, func(t *testing.T) {
			e := running(t, 3)
			was := e.podOf("c-brokers-1")
			refuse(e)
			e.turns(2)
			e.lose("c-brokers-1")
			e.restartOperator()
			e.turns(2)
			is := e.podOf("c-brokers-1")
			if brokerpod.Revision(is) != brokerpod.Revision(was) || !isReady(is) {
				t.Errorf("the pod is another: %+v\n%s", is, e.describe())
			}
			for _, id := range []int32{0, 2} {
				if e.kafka.Starts(id) != 1 {
					t.Errorf("broker %d was restarted", id)
				}
			}
		})
	}
}

func TestInvalidKafkaSpecIsReportedAsNotReadyWithoutRestartingBrokers(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	edit(e, "c", addDuplicateListener)
	e.turns(1)
	refused := validation.Validate(e.kafkaResource(), nil, rule.Related{}, rule.Options{}).Errors()
	if len(refused) != 1 {
		t.Fatalf("admission says %v", refused)
	}
	message, _ := e.condition(apiv1.ConditionNotReady, apiv1.ReasonInvalidResourceException)
	for _, part := range []string{refused[0].Error(), "give each listener its own", "keep the last accepted configuration"} {
		if !strings.Contains(message, part) {
			t.Errorf("%q does not say %q", message, part)
		}
	}
	edit(e, "c", func(k *apiv1.Kafka) { k.Spec.Kafka.Listeners = k.Spec.Kafka.Listeners[:1] })
	e.turns(3)
	e.settled()
	for id := range int32(3) {
		if e.kafka.Starts(id) != 1 {
			t.Errorf("broker %d was restarted", id)
		}
	}
}

func TestSluiceStoresTheSpecOfARunningPodIfNoneIsStored(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	edit(e, "c", addDuplicateListener)
	e.deleteRevisions()
	e.restartOperator()
	e.turns(1)
	e.lose("c-brokers-1")
	e.turns(2)
	if got := e.brokerPods(); !slices.Equal(got, podsOf(0, 1, 2)) {
		t.Errorf("pods %v\n%s", got, e.describe())
	}
	if node := e.podOf("c-brokers-1").Spec.NodeName; node != "node-1" {
		t.Errorf("on node %q", node)
	}
}

func TestSluiceStoresTheSpecOfATerminatingPodToRecreateIt(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	edit(e, "c", addDuplicateListener)
	e.turns(1)
	e.deleteRevisions()
	e.busy = func(pod string) bool { return pod == "c-brokers-1" }
	e.must(e.store.Delete(e.byKubelet(), e.podOf("c-brokers-1")))
	e.turns(1)
	e.busy = nil
	e.turns(3)
	if got := e.brokerPods(); !slices.Equal(got, podsOf(0, 1, 2)) {
		t.Errorf("pods %v\n%s", got, e.describe())
	}
}

func TestMissingPVCAndConfigMapAreRecreatedWhileTheKafkaSpecIsInvalid(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	edit(e, "c", addDuplicateListener)
	e.turns(1)
	e.lose("c-brokers-1", get[corev1.PersistentVolumeClaim](e, "data-c-brokers-1"), get[corev1.ConfigMap](e, "c-brokers-1"))
	e.turns(2)
	if get[corev1.PersistentVolumeClaim](e, "data-c-brokers-1") == nil || e.mustConfigMap("c-brokers-1")[brokerpod.KeyServerConfig] == "" {
		t.Error(e.describe())
	}
}

func TestPVCsAreExpandedWhileTheKafkaSpecIsInvalid(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	edit(e, "c", addDuplicateListener)
	edit(e, "brokers", func(p *apiv1.KafkaNodePool) { p.Spec.Storage.Size = "2Gi" })
	e.turns(1)
	for _, name := range []string{"data-c-brokers-0", "data-c-brokers-1", "data-c-brokers-2"} {
		if size := get[corev1.PersistentVolumeClaim](e, name).Spec.Resources.Requests.Storage().String(); size != "2Gi" {
			t.Errorf("%s has %s", name, size)
		}
	}
}

// The API server, policies and quotas can refuse a pod that passes Sluice's own rules.
func TestBrokerKeepsItsPreviousPodSpecWhenKubernetesRefusesTheNewSpec(t *testing.T) {
	t.Parallel()
	for name, refusal := range map[string]func(*corev1.Pod) error{
		"it is not valid": func(p *corev1.Pod) error { return apierrors.NewInvalid(schema.GroupKind{Kind: "Pod"}, p.Name, nil) },
		"a policy forbids it": func(p *corev1.Pod) error {
			return apierrors.NewForbidden(corev1.Resource("pods"), p.Name, errors.New("violates PodSecurity"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := running(t, 3)
			was := brokerpod.Revision(e.podOf("c-brokers-1"))
			e.refusePod = func(p *corev1.Pod) error {
				if p.Spec.PriorityClassName == "wrong" {
					return refusal(p)
				}
				return nil
			}
			e.lose("c-brokers-1")
			edit(e, "brokers", func(p *apiv1.KafkaNodePool) {
				p.Spec.Template = &apiv1.KafkaTemplate{Pod: &apiv1.PodTemplate{PriorityClassName: "wrong"}}
			})
			for range 10 {
				_ = e.turn()
			}
			if got := e.brokerPods(); !slices.Equal(got, podsOf(0, 1, 2)) || brokerpod.Revision(e.podOf("c-brokers-1")) != was {
				t.Errorf("pods %v\n%s", got, e.describe())
			}
			if n := e.kafka.Starts(1); n != 2 {
				t.Errorf("broker 1 was started %d times", n)
			}
			if message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonPodInvalid); !strings.Contains(message, "refused") {
				t.Errorf("condition %q", message)
			}
		})
	}
}

func TestOldStoredPodSpecsAreDeletedAfterARollingRestart(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	for _, class := range []string{"high", "higher"} {
		edit(e, "c", func(k *apiv1.Kafka) {
			k.Spec.Kafka.Template = &apiv1.KafkaTemplate{Pod: &apiv1.PodTemplate{PriorityClassName: class}}
		})
		e.turns(14)
	}
	e.settled()
	var want []string
	for _, name := range e.podNames() {
		want = append(want, brokerpod.ControllerRevisionName(e.podOf(name)))
	}
	slices.Sort(want)
	if got := e.objectNames()["revisions"]; !slices.Equal(got, want) {
		t.Errorf("stored %v, want %v", got, want)
	}
}

// Only some StorageClasses allow expansion, and a requested size cannot be lowered again.
func TestMissingPodIsRecreatedAlthoughItsPVCCannotGrow(t *testing.T) {
	t.Parallel()
	for name, refusal := range map[string]error{
		"it is refused": apierrors.NewForbidden(corev1.Resource("persistentvolumeclaims"), "data", errors.New("the storageclass must support resize")),
		"it fails":      apierrors.NewInternalError(errors.New("failed calling webhook")),
	} {
		t.Run(name, func(t *testing.T) {
			e := running(t, 3)
			e.beforeWrite = func(write string) error {
				if strings.HasPrefix(write, "patch PersistentVolumeClaim data-c-brokers") {
					return refusal
				}
				return nil
			}
			edit(e, "brokers", func(p *apiv1.KafkaNodePool) { p.Spec.Storage.Size = "2Gi" })
			e.lose("c-brokers-1")
			for range 2 {
				if err := e.turn(); (err != nil) == apierrors.IsForbidden(refusal) {
					t.Errorf("the reconciliation returned %v", err)
				}
			}
			if got := e.brokerPods(); !slices.Equal(got, podsOf(0, 1, 2)) {
				t.Errorf("pods %v\n%s", got, e.describe())
			}
			message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonClaimNotChanged)
			for _, part := range []string{"data-c-brokers-1", "size 2Gi", "allowVolumeExpansion"} {
				if apierrors.IsForbidden(refusal) && !strings.Contains(message, part) {
					t.Errorf("%q does not say %q", message, part)
				}
			}
		})
	}
}

// A running pool may be older than a rule that refuses it.
func TestRunningClusterStaysReadyIfItsPoolSetsKRaftMetadataOnTwoVolumes(t *testing.T) {
	t.Parallel()
	e := withVolumes(t, 0, 1)
	edit(e, "brokers", func(p *apiv1.KafkaNodePool) {
		for i := range p.Spec.Storage.Volumes {
			p.Spec.Storage.Volumes[i].KraftMetadata = "shared"
		}
	})
	e.turns(3)
	if !e.isReady() {
		t.Error(e.describe())
	}
}

func TestKafkaWarnsUntilItsPoolsHaveEnoughBrokersForTheOffsetsTopic(t *testing.T) {
	t.Parallel()
	const factor = "offsets.topic.replication.factor"
	kafka := newKafka()
	kafka.Spec.Kafka.Config = map[string]apiextensionsv1.JSON{factor: {Raw: []byte("3")}}
	e := startedCluster(t, kafka, 1, 1)
	e.settled()
	if message, _ := e.condition(apiv1.ConditionWarning, "ResourceMismatch"); strings.Count(message, factor) != 1 {
		t.Errorf("want one warning about %s:\n%s", factor, e.describe())
	}
	e.addPool(newPool("more", 2, apiv1.RoleBroker))
	e.turns(1)
	if message, found := e.condition(apiv1.ConditionWarning, "ResourceMismatch"); found {
		t.Errorf("the warning stays: %s", message)
	}
}
