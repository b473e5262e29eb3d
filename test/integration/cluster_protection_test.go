package integration

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/cases"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

const (
	protect        = `{"metadata":{"annotations":{"sluice.dev/deletion-policy":"protect"}}}`
	liftProtection = `{"metadata":{"annotations":{"sluice.dev/deletion-policy":null}}}`
)

// TestProtectedClusterRejectsDestructiveChangesEvenInWarnOnlyMode runs in warn-only mode with the fewest permissions, because the
// protection must hold there too.
func TestProtectedClusterRejectsDestructiveChangesEvenInWarnOnlyMode(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Protection)
	t.Parallel()
	in, op := install(t, harness.ControlPlaneOptions{}, map[string]any{
		"controllers": []any{}, "webhook": map[string]any{"warnOnly": true, "failurePolicy": "Ignore"},
	})
	protected, other := newClusterWithDisks(t, in, "protected"), newClusterWithDisks(t, in, "other")
	protected.must(t, protected.patch(t, protected.kafka, protect))
	disk, kafkasCRD := protected.pvc(t, "data-my-cluster-brokers-0"), crdNamed("kafkas.kafka.strimzi.io")

	t.Run("what the cluster needs is not deleted", func(t *testing.T) {
		protected.deletionGets(t, protected.kafka, "kafka-protected-deletion")
		protected.deletionGets(t, protected.brokers, "pool-protected-deletion")
		protected.deletionGets(t, protected.controllers, "pool-deletion-controllers")
		protected.deletionGets(t, disk, "pvc-protected-deletion")
		protected.deletionGets(t, protected.itsNamespace(), "namespace-protected-deletion")
		protected.deletionGets(t, kafkasCRD, "crd-protected-deletion")
	})
	t.Run("everything else can be deleted", func(t *testing.T) {
		for _, o := range []client.Object{other.kafka, other.pvc(t, "data-my-cluster-brokers-0"), other.itsNamespace(), crdNamed("kafkaconnects.kafka.strimzi.io")} {
			other.deletionGets(t, o)
		}
	})
	t.Run("a PVC is free as soon as its node has left the pool", func(t *testing.T) {
		last := protected.pvc(t, "data-my-cluster-brokers-3")
		protected.deletionGets(t, last, "pvc-protected-deletion")
		protected.setNodeIDs(t, protected.brokers, 0, 1, 2)
		protected.deletionGets(t, last)
	})
	t.Run("without the permission to read PVCs, asking Strimzi to delete them gets a warning", func(t *testing.T) {
		namespace(t, in.Client, "of-strimzi", nil)
		c := cluster{asker: protected.asker, namespace: "of-strimzi"}
		kafka := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: c.namespace, Name: "my-cluster"}}
		c.must(t, func() error { return c.Create(t.Context(), kafka) })
		c.must(t, c.patch(t, kafka, protect))
		pod := &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Namespace: c.namespace, Name: "my-cluster-brokers-0", Labels: map[string]string{
				apiv1.LabelCluster: "my-cluster", apiv1.LabelComponentType: "kafka",
			}},
			Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "kafka", Image: "kafka"}}},
		}
		c.must(t, func() error { return c.Create(t.Context(), pod) })
		annotate := func(key string, rules ...string) {
			refusals, warnings, err := c.ask(c.patch(t, pod, `{"metadata":{"annotations":{"`+key+`":"true"}}}`))
			if err != nil || len(refusals) > 0 || !slices.Equal(rulesOf(warnings), rules) {
				t.Errorf("%s: refused with %q, warned of %q: %v", key, refusals, warnings, err)
			}
		}
		annotate(apiv1.AnnotationDeletePodAndPVC, "pod-protected-disks")
		annotate(apiv1.AnnotationManualRollingUpdate) // a later update is not checked again
		c.must(t, c.patch(t, kafka, liftProtection))  // it would keep the CRDs
	})
	t.Run("the protection is lifted in a change of its own", func(t *testing.T) {
		both := `{"metadata":{"annotations":{"sluice.dev/deletion-policy":null}},"spec":{"kafka":{"config":{"num.partitions":3}}}}`
		protected.refuses(t, protected.patch(t, protected.kafka, both), "metadata.annotations[sluice.dev/deletion-policy]", "[kafka-protection-lifted]")
		protected.must(t, protected.patch(t, protected.kafka, liftProtection))
		for _, o := range []client.Object{protected.kafka, disk, protected.itsNamespace(), kafkasCRD} {
			protected.deletionGets(t, o)
		}
		protected.must(t, protected.patch(t, protected.kafka, protect))
	})
	t.Run("a protected topic protects its disks, and causes a warning for its namespace", func(t *testing.T) {
		other.must(t, func() error {
			return other.Create(t.Context(), object(t, []byte(cases.Short("sluice.dev/deletion-policy: protect").Topic("orders")), other.namespace))
		})
		other.awaitAnswer(t, func() error { return other.Delete(t.Context(), other.kafka, client.DryRunAll) }, func(refusals, _ []cases.Said) bool {
			return slices.Equal(rulesOf(refusals), []string{"kafka-deletion-protected-topics"})
		})
		refusals, warnings, err := other.ask(func() error { return other.Delete(t.Context(), other.itsNamespace(), client.DryRunAll) })
		if err != nil || len(refusals) > 0 || !slices.Equal(rulesOf(warnings), []string{"namespace-protected-deletion"}) {
			t.Errorf("deleting the namespace: refused with %q, warned of %q: %v", refusals, warnings, err)
		}
	})
	t.Run("a protected topic protects the disks of a pool until its brokers are gone", func(t *testing.T) {
		other.must(t, other.patch(t, other.kafka, `{"metadata":{"annotations":{"`+apiv1.AnnotationSkipScaleDownCheck+`":"true"}}}`))
		other.deletionGets(t, other.brokers, "pool-deletion-protected-topics")
		other.setNodeIDs(t, other.brokers)
		other.deletionGets(t, other.brokers)
	})
	t.Run("Kubernetes' own controllers are not refused", func(t *testing.T) {
		for _, account := range []string{"namespace-controller", "generic-garbage-collector"} {
			config := rest.CopyConfig(in.Config)
			config.Impersonate = rest.ImpersonationConfig{UserName: "system:serviceaccount:kube-system:" + account, Groups: []string{"system:masters"}}
			for _, o := range []client.Object{protected.kafka, disk, other.kafka} {
				cluster{asker: newAsker(t, config)}.deletionGets(t, o)
			}
		}
	})
	noPanic(t, op)
	op.Kill()
	t.Run("only the protected Kafka and the pools wait for Sluice", func(t *testing.T) {
		for _, o := range []client.Object{protected.kafka, protected.brokers} {
			if err := protected.Delete(t.Context(), o); err == nil {
				t.Errorf("%s was deleted", o.GetName())
			}
		}
		namespace(t, in.Client, "unrelated", nil)
		unrelated := cluster{asker: other.asker, namespace: "unrelated"}
		for _, o := range []client.Object{other.kafka, unrelated.pvc(t, "data"), unrelated.itsNamespace(), crdNamed("kafkaconnects.kafka.strimzi.io")} {
			other.must(t, func() error { return other.Delete(t.Context(), o) })
		}
	})
}

// The cluster controller gives Sluice the permission to list PVCs.
func TestKafkaCannotBeDeletedWhileItOwnsPVCsWithProtectedTopics(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Protection)
	t.Parallel()
	in, op := install(t, harness.ControlPlaneOptions{}, map[string]any{"controllers": []any{"cluster"}})
	withProtectedTopic := func(ns string) cluster {
		namespace(t, in.Client, ns, nil)
		c := cluster{asker: newAsker(t, in.Config), namespace: ns, brokers: nodePool(ns, "brokers", 1, apiv1.RoleBroker)}
		c.brokers.Spec.Storage.SingleVolume = apiv1.SingleVolume{Type: apiv1.StoragePersistentClaim, Size: "1Gi", DeleteClaim: true}
		c.must(t, func() error { return c.Create(t.Context(), c.brokers) })
		c.must(t, func() error {
			return c.Create(t.Context(), object(t, []byte(cases.Short("sluice.dev/deletion-policy: protect").Topic("orders")), ns))
		})
		c.kafka = &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: ns, Name: "my-cluster"}}
		return c
	}
	deletion := func(t *testing.T, c cluster, o client.Object, text string) {
		t.Helper()
		c.awaitAnswer(t, func() error { return c.Delete(t.Context(), o, client.DryRunAll) }, func(refusals, _ []cases.Said) bool {
			return text == "" && len(refusals) == 0 || text != "" && len(refusals) == 1 && strings.Contains(refusals[0].Text, text)
		})
	}
	const keepDisks = `{"spec":{"storage":{"deleteClaim":false}}}`

	for ns, stop := range map[string]func(*testing.T, cluster) func() error{
		"paused": func(t *testing.T, c cluster) func() error {
			return c.patch(t, c.kafka, `{"metadata":{"annotations":{"strimzi.io/pause-reconciliation":"true"}}}`)
		},
		"invalid": func(t *testing.T, c cluster) func() error {
			return c.patch(t, c.brokers, `{"spec":{"storage":{"size":"2gi"}}}`)
		},
	} {
		t.Run("a Kafka that is "+ns+" stays while it owns the PVCs", func(t *testing.T) {
			c := withProtectedTopic(ns)
			for _, o := range []client.Object{
				nodePool(ns, "controllers", 1, apiv1.RoleController), object(t, []byte(cases.Short(`sluice.dev/managed: "true"`).Kafka()), ns),
			} {
				c.must(t, func() error { return c.Create(t.Context(), o) })
			}
			var pvcs corev1.PersistentVolumeClaimList
			eventually(t, func() error {
				if err := c.List(t.Context(), &pvcs, client.InNamespace(ns)); err != nil || len(pvcs.Items) != 1 {
					return errors.Join(err, errors.New("the broker has no PVC"))
				}
				return nil
			})
			switchAdmission(t, c.asker, ns, false)
			c.must(t, stop(t, c))
			switchAdmission(t, c.asker, ns, true)
			eventually(t, func() error {
				err := c.Get(t.Context(), client.ObjectKeyFromObject(c.kafka), c.kafka)
				if !slices.ContainsFunc(c.kafka.Status.Conditions, func(is apiv1.Condition) bool {
					return is.Type == apiv1.ConditionReconciliationPaused || strings.Contains(is.Message, "2gi")
				}) {
					return errors.Join(err, fmt.Errorf("the operator has not stopped: %+v", c.kafka.Status.Conditions))
				}
				return err
			})
			c.must(t, c.patch(t, c.brokers, keepDisks))
			deletion(t, c, crdNamed("kafkas.kafka.strimzi.io"), ns+"/orders")
			deletion(t, c, c.kafka, "still owns the PVC "+pvcs.Items[0].Name)
			c.must(t, c.patch(t, &pvcs.Items[0], `{"metadata":{"ownerReferences":null}}`))
			deletion(t, c, c.kafka, "")
			deletion(t, c, crdNamed("kafkas.kafka.strimzi.io"), "")
		})
	}
	noPanic(t, op)
}

// newClusterWithDisks has brokers whose PVCs are deleted with the cluster.
func newClusterWithDisks(t *testing.T, in *harness.Installation, ns string) cluster {
	t.Helper()
	c := newCluster(t, in, ns)
	// Admission lets no pool change the type of its storage.
	label := func(value string) {
		c.must(t, c.patch(t, c.itsNamespace(), `{"metadata":{"labels":{"sluice.dev/admission":`+value+`}}}`))
	}
	label(`"disabled"`)
	eventually(t, c.patch(t, c.brokers, `{"spec":{"storage":{"type":"persistent-claim","size":"1Gi","deleteClaim":true}}}`))
	label("null")
	c.awaitAnswer(t, c.patch(t, c.brokers, `{"spec":{"replicas":-1}}`, client.DryRunAll), func(refusals, _ []cases.Said) bool { return len(refusals) > 0 })
	return c
}

func (c cluster) must(t *testing.T, request func() error) {
	t.Helper()
	if err := request(); err != nil {
		t.Fatal(err)
	}
}

// pvc creates a PVC with the label of the cluster.
func (c cluster) pvc(t *testing.T, name string) client.Object {
	t.Helper()
	pvc := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: c.namespace, Name: name, Labels: map[string]string{apiv1.LabelCluster: "my-cluster"}}}
	pvc.Spec.AccessModes = []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce}
	pvc.Spec.Resources.Requests = corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}
	c.must(t, func() error { return c.Create(t.Context(), pvc) })
	return pvc
}

func (c cluster) itsNamespace() client.Object {
	return &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: c.namespace}}
}

func crdNamed(name string) client.Object {
	return &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": map[string]any{"name": name},
	}}
}

// deletionGets fails the test unless exactly these rules refuse a dry run of the deletion.
func (c cluster) deletionGets(t *testing.T, o client.Object, rules ...string) {
	t.Helper()
	refusals, warnings, err := c.ask(func() error { return c.Delete(t.Context(), o, client.DryRunAll) })
	if err != nil || len(warnings) > 0 || !slices.Equal(rulesOf(refusals), rules) {
		t.Errorf("deleting %T %s: got %q, %q, %v, want the refusals %v", o, o.GetName(), refusals, warnings, err, rules)
	}
}
