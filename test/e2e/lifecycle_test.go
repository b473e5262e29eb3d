package e2e

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestClusterIsScaledAndDeletedWithoutAffectingOtherClusters follows one cluster: the Events of a scale-down come in order, the
// clusters of others are left alone, and everything is deleted with its Kafka.
func TestClusterIsScaledAndDeletedWithoutAffectingOtherClusters(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Clusters)
	brokers := newPool("brokers", 2, apiv1.RoleBroker)
	keep := []any{map[string]any{"id": int64(0), "type": "persistent-claim", "size": "1Gi", "deleteClaim": false}}
	if err := unstructured.SetNestedSlice(brokers.Object, keep, "spec", "storage", "volumes"); err != nil {
		t.Fatal(err)
	}
	c := startCluster(t, clusterOptions{kafka: twoReplicas, pools: []client.Object{newPool("mixed", 1, apiv1.RoleController, apiv1.RoleBroker), brokers}})
	c.createTopic("orders", 6, 2)
	c.scene("a scale-down is reported in order", (*cluster).scaleDownEvents)
	c.scene("admission goes by what was observed", (*cluster).deletionIsRefused)
	c.scene("somebody else's clusters are left alone", (*cluster).othersAreLeftAlone)
	c.scene("everything goes with the Kafka", (*cluster).goesWithItsKafka)
	c.scene("everything goes with the namespace, without the operator", (*cluster).goesWithoutOperator)
}

func (c *cluster) scaleDownEvents() {
	c.t.Helper()
	before, running := c.read(), c.running()
	c.scale("brokers", 1)
	c.await(time.Minute, c.cordoned(1))
	c.await(time.Minute, c.hasEvent("ScaleDownHeld", "replica"))
	c.await(2*time.Minute, c.registered(0, 2))
	c.await(time.Minute, c.hasEvent("BrokerUnregistered", "1"))
	c.await(time.Minute, c.isReady)
	c.notRestarted(running)
	// Events are written a moment after what they report.
	c.await(time.Minute, func(ctx context.Context) error {
		story, notes, err := c.story(ctx)
		// Rebalanced comes before or during the removal. ScaleDownHeld precedes a cordon that Kafka answers slowly.
		story = slices.DeleteFunc(story, func(reason string) bool { return reason == "Rebalanced" })
		if held := slices.Index(story, "ScaleDownHeld"); held >= 0 && held < slices.Index(story, "Drained") {
			story = slices.Delete(story, held, held+1)
		}
		want := []string{"ClusterCreated", "Cordoned", "Rebalancing", "Drained", "BrokerRemoved", "BrokerUnregistered"}
		if err == nil && !slices.Equal(story, want) {
			err = fmt.Errorf("the Events are %s, want %v", strings.Join(notes, "\n"), want)
		}
		return err
	})
	did := c.read().since(before)
	if did.calls["IncrementalAlterConfigs"] != 2 || did.calls["UnregisterBroker"] != 1 || !maps.Equal(did.cordons, map[string]int{"set": 1}) {
		c.t.Errorf("want one SET, a clearing and an unregistration: %v, cordons %v", did.calls, did.cordons)
	}
}

// deletionIsRefused checks that a pool cannot be deleted while the published facts show replicas on its brokers.
func (c *cluster) deletionIsRefused() {
	c.t.Helper()
	var held int64
	c.await(time.Minute, func(ctx context.Context) error {
		cm := &corev1.ConfigMap{}
		if err := c.client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: facts.Name(name)}, cm); err != nil {
			return err
		}
		f, err := facts.Decode(cm)
		if err != nil {
			return err
		}
		partitions, err := c.admin.Partitions(ctx)
		if err != nil {
			return err
		}
		want := map[int32]int64{}
		for _, p := range partitions {
			for _, id := range p.Replicas {
				want[id]++
			}
		}
		got := map[int32]int64{}
		for _, b := range f.Brokers {
			if b.Replicas == nil || b.Cordoned == nil || len(b.Volumes) != 1 {
				return fmt.Errorf("broker %d in the facts: %+v", b.ID, b)
			}
			got[b.ID] = *b.Replicas
		}
		held = got[0]
		if !maps.Equal(got, want) {
			return fmt.Errorf("the facts have the brokers hold %v replicas, and they hold %v", got, want)
		}
		return nil
	})
	p := &apiv1.KafkaNodePool{}
	p.Namespace, p.Name = namespace, "brokers"
	// The published facts reach admission a moment later.
	c.await(30*time.Second, func(ctx context.Context) error {
		err := c.client.Delete(ctx, p, client.DryRunAll)
		if want := fmt.Sprintf("%d replicas", held); err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "broker 0") {
			return fmt.Errorf("deleting the pool should be refused and name broker 0 with %s: %w", want, err)
		}
		return nil
	})
}

func (c *cluster) othersAreLeftAlone() {
	c.t.Helper()
	other := newKafka(clusterOptions{version: kafka.DefaultVersion})
	other.Name, other.Annotations = "not-ours", nil
	pool := newPool("not-ours", 1, apiv1.RoleController, apiv1.RoleBroker)
	pool.SetLabels(map[string]string{apiv1.LabelCluster: "not-ours"})
	create(c.t, c.client, other, pool)
	// Its own operator writes a status. Without one, it is nobody's cluster, which gets a NoOperator Event after two minutes.
	other.Status.ObservedGeneration = other.Generation
	if err := c.client.Status().Update(c.t.Context(), other); err != nil {
		c.t.Fatal(err)
	}

	c.annotate(map[string]any{apiv1.AnnotationPauseReconciliation: "true"})
	c.await(time.Minute, c.hasCondition(apiv1.ConditionReconciliationPaused, ""))
	c.await(slow, c.healthIsPublished)
	c.isUntouched()
	c.annotate(map[string]any{apiv1.AnnotationPauseReconciliation: nil})
	c.await(time.Minute, c.isReady)

	set := c.podSet()
	c.reconcile(1)
	c.await(time.Minute, c.hasCondition("Warning", "StrimziPodSetExists"))
	c.await(time.Minute, c.hasEvent("StrimziPodSetExists", set.GetName()))
	// This takes most of patience times slow, because the health monitor lists StrimziPodSets only every five minutes.
	c.await(slow, c.isGone(&corev1.ConfigMap{}, health.ConfigMapName(name)))
	c.isUntouched()
	if err := c.client.Delete(c.t.Context(), set); err != nil {
		c.t.Fatal(err)
	}
	c.reconcile(1)
	c.await(time.Minute, c.isReady)
	c.await(time.Minute, c.doesNotWarn("StrimziPodSetExists"))
	if err := c.client.Get(c.t.Context(), client.ObjectKeyFromObject(other), other); err != nil || len(other.Status.Conditions) > 0 || other.Status.ClusterID != "" {
		c.t.Errorf("a Kafka that was not handed to the operator: %v, %+v", err, other.Status)
	}
	if err := c.client.Get(c.t.Context(), client.ObjectKeyFromObject(pool), pool); err != nil || len(pool.GetFinalizers()) > 0 {
		c.t.Errorf("its pool: %v, finalizers %v", err, pool.GetFinalizers())
	}
	for what := range c.versions() {
		if strings.Contains(what, "not-ours") && what != "Kafka not-ours" && what != "KafkaNodePool not-ours" {
			c.t.Errorf("it has a %s", what)
		}
	}
	for _, o := range []client.Object{other, pool} {
		if err := c.client.Delete(c.t.Context(), o); err != nil {
			c.t.Fatal(err)
		}
	}
}

// isUntouched changes a config and a pool, which would normally take effect at once, and reconciles the cluster: nothing changes.
// Kafka is still read, for the PodDisruptionBudget and the health report.
func (c *cluster) isUntouched() {
	c.t.Helper()
	before, versions := c.read(), c.versions()
	c.configure(map[string]any{"log.retention.ms": 7200000})
	c.patchPool("brokers", map[string]any{"spec": map[string]any{"jvmOptions": map[string]any{"-Xmx": "300m"}}})
	c.reconcile(3)
	did := c.read().since(before)
	if did.writes > 0 || did.changedKafka() {
		c.t.Errorf("the operator wrote %d times and called Kafka: %v", did.writes, did.calls)
	}
	for what, version := range c.versions() {
		if version != versions[what] && what != "Kafka "+name && what != "KafkaNodePool brokers" {
			c.t.Errorf("%s was written", what)
		}
	}
	c.patchPool("brokers", map[string]any{"spec": map[string]any{"jvmOptions": map[string]any{"-Xmx": "256m"}}})
	c.configure(map[string]any{"log.retention.ms": nil})
}

// hasCondition waits until the Kafka has the condition.
func (c *cluster) hasCondition(kind, reason string) func(context.Context) error {
	return func(ctx context.Context) error {
		k, err := c.get(ctx)
		if err != nil {
			return err
		}
		for _, cond := range k.Status.Conditions {
			if cond.Type == kind && cond.Reason == reason && cond.Status == "True" {
				return nil
			}
		}
		return fmt.Errorf("no condition %s %s in %+v", kind, reason, k.Status.Conditions)
	}
}

// podSet has the API server serve StrimziPodSets, and creates one of the cluster.
func (c *cluster) podSet() *unstructured.Unstructured {
	c.t.Helper()
	crd := map[string]any{
		"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
		"metadata": map[string]any{"name": "strimzipodsets." + apiv1.GroupStrimziPodSet},
		"spec": map[string]any{
			"group": apiv1.GroupStrimziPodSet, "scope": "Namespaced",
			"names": map[string]any{"kind": apiv1.KindStrimziPodSet, "listKind": "StrimziPodSetList", "plural": "strimzipodsets", "singular": "strimzipodset"},
			"versions": []any{map[string]any{
				"name": "v1", "served": true, "storage": true,
				"schema": map[string]any{"openAPIV3Schema": map[string]any{"type": "object", "x-kubernetes-preserve-unknown-fields": true}},
			}},
		},
	}
	if err := c.plane.Install(c.t.Context(), []*unstructured.Unstructured{{Object: crd}}); err != nil {
		c.t.Fatal(err)
	}
	set := &unstructured.Unstructured{}
	set.SetAPIVersion(apiv1.GroupStrimziPodSet + "/v1")
	set.SetKind(apiv1.KindStrimziPodSet)
	set.SetNamespace(namespace)
	set.SetName(name + "-brokers")
	set.SetLabels(map[string]string{apiv1.LabelCluster: name, apiv1.LabelKind: apiv1.KindKafka})
	create(c.t, c.client, set)
	return set
}

func (c *cluster) goesWithItsKafka() {
	c.t.Helper()
	k := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}}
	if err := c.client.Delete(c.t.Context(), k); err != nil {
		c.t.Fatal(err)
	}
	// The controller manager's garbage collector deletes these objects.
	c.await(3*time.Minute, func(ctx context.Context) error {
		for _, list := range []client.ObjectList{
			&corev1.PodList{}, &corev1.ServiceList{}, &policyv1.PodDisruptionBudgetList{}, &networkingv1.NetworkPolicyList{}, &corev1.ConfigMapList{},
		} {
			if err := c.client.List(ctx, list, client.InNamespace(namespace), client.HasLabels{apiv1.LabelCluster}); err != nil {
				return err
			}
			if left := names(list); len(left) > 0 {
				return fmt.Errorf("still there: %T %v", list, left)
			}
		}
		claims := &corev1.PersistentVolumeClaimList{}
		if err := c.client.List(ctx, claims, client.InNamespace(namespace)); err != nil {
			return err
		}
		want := []string{"data-0-" + podOf("brokers", 0), "data-0-" + podOf("brokers", 1)}
		if got := names(claims); !slices.Equal(got, want) {
			return fmt.Errorf("claims are %v, want those without deleteClaim, %v", got, want)
		}
		return nil
	})
	// The pools belong to the user, so they stay, but without finalizers.
	for _, pool := range []string{"brokers", "mixed"} {
		p := &apiv1.KafkaNodePool{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: pool}}
		if err := c.client.Get(c.t.Context(), client.ObjectKeyFromObject(p), p); err != nil || len(p.Finalizers) > 0 {
			c.t.Errorf("pool %s: %v, finalizers %v", pool, err, p.Finalizers)
		}
		if err := c.client.Delete(c.t.Context(), p); err != nil {
			c.t.Errorf("deleting pool %s: %v", pool, err)
		}
	}
	c.namespaceGoes()
}

func names(list client.ObjectList) []string {
	var names []string
	_ = meta.EachListItem(list, func(o runtime.Object) error { // which fails never
		names = append(names, o.(client.Object).GetName())
		return nil
	})
	slices.Sort(names)
	return names
}

func (c *cluster) namespaceGoes() {
	c.t.Helper()
	ns := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}}
	if err := c.client.Delete(c.t.Context(), ns); err != nil {
		c.t.Fatal(err)
	}
	c.namespaceIsGone()
}

func (c *cluster) namespaceIsGone() {
	c.t.Helper()
	c.await(3*time.Minute, func(ctx context.Context) error {
		ns := &corev1.Namespace{}
		err := c.client.Get(ctx, client.ObjectKey{Name: namespace}, ns)
		if apierrors.IsNotFound(err) {
			return nil
		}
		return fmt.Errorf("the namespace is there (%w): %+v", err, ns.Status)
	})
}

// goesWithoutOperator creates a cluster again and deletes its namespace while no operator runs: the cluster's finalizers block
// the deletion until somebody removes them.
func (c *cluster) goesWithoutOperator() {
	c.t.Helper()
	create(c.t, c.client, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}},
		newKafka(clusterOptions{version: kafka.DefaultVersion}), newPool("mixed", 1, apiv1.RoleController, apiv1.RoleBroker))
	c.await(2*time.Minute, c.podsAre(podOf("mixed", 0)))
	if err := c.operator.Stop(); err != nil {
		c.t.Error(err)
	}
	c.operator = nil
	if err := c.client.Delete(c.t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}}); err != nil {
		c.t.Fatal(err)
	}
	c.await(2*time.Minute, func(ctx context.Context) error {
		pods, err := c.pods(ctx)
		if err == nil && len(pods) > 0 {
			err = fmt.Errorf("%d pods are there", len(pods))
		}
		return err
	})
	p := &apiv1.KafkaNodePool{}
	if err := c.client.Get(c.t.Context(), client.ObjectKey{Namespace: namespace, Name: "mixed"}, p); err != nil || !slices.Contains(p.Finalizers, apiv1.FinalizerNodePool) {
		c.t.Fatalf("the pool: %v, finalizers %v", err, p.Finalizers)
	}
	c.patchPool("mixed", map[string]any{"metadata": map[string]any{"finalizers": nil}})
	c.namespaceIsGone()
}
