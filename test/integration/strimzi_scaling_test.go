package integration

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/harness"
	testkafka "github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/kafka/traffic"
)

// TestStrimziScaling has Strimzi's part played by the test: it cordons the brokers that
// leave, removes them once they are empty, and starts new ones. Nobody else does anything but
// change the replicas of the pool. All brokers are on one disk.
func TestStrimziScaling(t *testing.T) {
	t.Parallel()
	const ns = "scaled"
	cluster := kafkatest.Start(t, testkafka.Options{Brokers: 5})
	cp := controlPlane(t, harness.ControlPlaneOptions{})
	installPodSets(t, cp)
	in, err := cp.InstallChart(t.Context(), os.Stderr, map[string]any{"controllers": []any{"rebalance"}})
	if err != nil {
		t.Fatal(err)
	}
	s := &strimzi{clustersEnv: &clustersEnv{topicEnv: newTopicEnv(t, in, cluster, ns, nil), servers: map[string][]string{}}}
	s.client, _ = kafkaClient(t, cluster.Bootstrap())
	s.start() // which installs the CRDs
	s.begin()
	topic := startMovedOn(t, cluster)
	var lists [][]int32
	for id := range int32(20) {
		lists = append(lists, []int32{id % 5, (id + 1) % 5, (id + 2 + id/10) % 5})
	}
	topic.topic(t, "orders", lists...)
	load, err := traffic.Start(cluster.Bootstrap(), "orders")
	if err != nil {
		t.Fatal(err)
	}
	s.scale(3)
	s.wait(func(p *apiv1.KafkaNodePool) error { return want(p, 0, 1, 2) })
	kafkatest.Eventually(t, s.atRest)

	s.scale(4)
	s.wait(func(p *apiv1.KafkaNodePool) error { return want(p, 0, 1, 2, 3) })
	kafkatest.Eventually(t, func(ctx context.Context) error { return s.hasItsShare(ctx, 3) })
	kafkatest.Eventually(t, s.atRest)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if report, err := load.Stop(ctx); err != nil || report.Lost > 0 {
		t.Errorf("%+v, %v", report, err)
	}

	// With a Cruise Control Sluice moves nothing, whether brokers are added or removed.
	before := s.lists()
	s.merge("my-cluster", map[string]any{"spec": map[string]any{"cruiseControl": map[string]any{}}})
	s.scale(3)
	s.waitEvent("my-cluster", "RebalanceIgnored")
	s.waitReconciled()
	s.scale(5)
	s.wait(func(p *apiv1.KafkaNodePool) error { return want(p, 0, 1, 2, 3, 4) })
	s.waitReconciled()
	if diff := cmp.Diff(before, s.lists()); diff != "" {
		t.Errorf("beside a Cruise Control replicas were moved (-before +after):\n%s", diff)
	}
}

// strimzi plays the part of its cluster operator.
type strimzi struct {
	*clustersEnv
	client *kafkaclient.Client
}

func (s *strimzi) pool() *apiv1.KafkaNodePool {
	s.Helper()
	p := &apiv1.KafkaNodePool{}
	if err := s.kube.Get(s.Context(), client.ObjectKey{Namespace: s.namespace, Name: "brokers"}, p); err != nil {
		s.Fatal(err)
	}
	return p
}

func (s *strimzi) begin() {
	s.Helper()
	s.createKafka("my-cluster", s.kafka.Bootstrap(), map[string]string{
		apiv1.AnnotationSluiceRebalance: "true",
		apiv1.AnnotationDiskLimit:       "99%", // the brokers are on the disk of this machine
	})
	set := &unstructured.Unstructured{}
	set.SetAPIVersion(apiv1.GroupStrimziPodSet + "/v1")
	set.SetKind(apiv1.KindStrimziPodSet)
	set.SetNamespace(s.namespace)
	set.SetName("my-cluster-brokers")
	set.SetLabels(map[string]string{apiv1.LabelCluster: "my-cluster", apiv1.LabelKind: apiv1.KindKafka})
	pool := &apiv1.KafkaNodePool{
		ObjectMeta: metav1.ObjectMeta{Namespace: s.namespace, Name: "brokers", Labels: map[string]string{apiv1.LabelCluster: "my-cluster"}},
		Spec: apiv1.KafkaNodePoolSpec{
			Replicas: ptr.To[int64](5), Roles: []string{apiv1.RoleBroker},
			Storage: &apiv1.Storage{SingleVolume: apiv1.SingleVolume{Type: apiv1.StorageEphemeral}},
		},
	}
	for _, o := range []client.Object{set, pool} {
		if err := s.kube.Create(s.Context(), o); err != nil {
			s.Fatal(err)
		}
	}
	s.setNodes(0, 1, 2, 3, 4)
	registration, err := s.client.DescribeCluster(s.Context())
	if err != nil {
		s.Fatal(err)
	}
	k := &apiv1.Kafka{}
	if err := s.kube.Get(s.Context(), client.ObjectKey{Namespace: s.namespace, Name: "my-cluster"}, k); err != nil {
		s.Fatal(err)
	}
	if err := harness.EditStatus(s.Context(), s.kube, k, func() { k.Status.ClusterID = registration.ClusterID }); err != nil {
		s.Fatal(err)
	}
}

func (s *strimzi) setNodes(ids ...int64) {
	s.Helper()
	p := s.pool()
	if err := harness.EditStatus(s.Context(), s.kube, p, func() { p.Status.NodeIDs, p.Status.Roles = ids, p.Spec.Roles }); err != nil {
		s.Fatal(err)
	}
}

// scale is all that the user does.
func (s *strimzi) scale(replicas int64) {
	s.Helper()
	p := s.pool()
	if err := harness.Edit(s.Context(), s.kube, p, func() { p.Spec.Replicas = &replicas }); err != nil {
		s.Fatal(err)
	}
}

// wait reconciles as Strimzi does until the pool is as it should be.
func (s *strimzi) wait(done func(*apiv1.KafkaNodePool) error) {
	s.Helper()
	defer func() {
		if s.Failed() {
			s.Log(s.progress())
		}
	}()
	kafkatest.Eventually(s.T, func(ctx context.Context) error {
		if err := s.reconcile(ctx); err != nil {
			return err
		}
		return done(s.pool())
	})
}

func (s *strimzi) reconcile(ctx context.Context) error {
	p := s.pool()
	ids := p.Status.NodeIDs
	switch n := int(*p.Spec.Replicas); {
	case n < len(ids):
		if err := s.remove(ctx, ids[n:]); err != nil {
			return err
		}
		s.setNodes(ids[:n]...)
	case n > len(ids):
		// The next ID that is free is that of a broker which was removed.
		next := int64(len(ids))
		// Strimzi writes the ID before it starts the broker, and lifts the old cordon last.
		s.setNodes(append(ids, next)...)
		s.waitReconciled()
		if err := s.kafka.StartNode(ctx, int32(next)); err != nil {
			return err
		}
		s.waitReconciled()
		kafkatest.Eventually(s.T, func(ctx context.Context) error { return s.cordon(ctx, int32(next), false) })
	}
	return nil
}

func (s *strimzi) remove(ctx context.Context, ids []int64) error {
	for _, id := range ids {
		if err := s.cordon(ctx, int32(id), true); err != nil {
			return err
		}
	}
	for _, id := range ids {
		if held := s.held(int32(id)); held > 0 {
			return fmt.Errorf("broker %d holds %d replicas; %s", id, held, s.progress())
		}
	}
	for _, id := range ids {
		if err := s.kafka.StopNode(ctx, int32(id)); err != nil {
			return err
		}
		if err := s.client.UnregisterBroker(ctx, int32(id)); err != nil {
			return err
		}
	}
	return nil
}

func (s *strimzi) cordon(ctx context.Context, id int32, on bool) error {
	return s.client.AlterBrokerConfig(ctx, id, []kafkaclient.ConfigOp{{Name: brokerconfig.CordonedLogDirs, Value: "*", Delete: !on}})
}

// progress is what Sluice reports of the scaling.
func (s *strimzi) progress() string {
	s.Helper()
	cm := &corev1.ConfigMap{}
	if err := s.kube.Get(s.Context(), client.ObjectKey{Namespace: s.namespace, Name: "my-cluster-sluice-rebalance"}, cm); err != nil {
		return err.Error()
	}
	return fmt.Sprint(cm.Data)
}

func (s *strimzi) held(id int32) int {
	s.Helper()
	partitions, err := s.client.Partitions(s.Context())
	if err != nil {
		s.Fatal(err)
	}
	n := 0
	for _, p := range partitions {
		if slices.Contains(p.Replicas, id) {
			n++
		}
	}
	return n
}

// lists are the replicas of all partitions.
func (s *strimzi) lists() map[string][]int32 {
	s.Helper()
	partitions, err := s.client.Partitions(s.Context())
	if err != nil {
		s.Fatal(err)
	}
	out := map[string][]int32{}
	for _, p := range partitions {
		out[fmt.Sprintf("%s-%d", p.Topic, p.ID)] = p.Replicas
	}
	return out
}

// waitReconciled has Sluice look at the cluster, and waits until it has done so from beginning to
// end: the first counted reconciliation may have begun earlier.
func (s *strimzi) waitReconciled() {
	s.Helper()
	count := func() float64 {
		return s.metrics().Sum("controller_runtime_reconcile_total", "controller=strimzi-scaling")
	}
	for range 2 {
		before := count()
		s.annotate("my-cluster", map[string]any{"reconcile": fmt.Sprint(before)})
		kafkatest.Eventually(s.T, func(context.Context) error {
			if count() == before {
				return errors.New("Sluice has not reconciled the cluster")
			}
			return nil
		})
	}
}

// hasItsShare fails unless a broker holds about as many replicas and bytes as the mean
// of all.
func (s *strimzi) hasItsShare(ctx context.Context, id int32) error {
	registration, err := s.client.DescribeCluster(ctx)
	if err != nil {
		return err
	}
	var replicas, bytes, allReplicas, allBytes float64
	for _, b := range registration.Brokers {
		dirs, err := s.client.Replicas(ctx, b.ID)
		if err != nil {
			return err
		}
		for _, replica := range dirs[0].Held {
			if replica.Topic != "orders" {
				continue
			}
			allReplicas, allBytes = allReplicas+1, allBytes+float64(replica.Bytes)
			if b.ID == id {
				replicas, bytes = replicas+1, bytes+float64(replica.Bytes)
			}
		}
	}
	n := float64(len(registration.Brokers))
	if byReplicas, byBytes := replicas*n/allReplicas, bytes*n/allBytes; min(byReplicas, byBytes) < 0.8 || max(byReplicas, byBytes) > 1.2 {
		return fmt.Errorf("broker %d has %.2f times the mean of the replicas, %.2f times that of the bytes; %s", id, byReplicas, byBytes, s.progress())
	}
	return nil
}

// atRest fails unless nothing is in flight, each partition has three replicas and
// nothing is throttled.
func (s *strimzi) atRest(ctx context.Context) error {
	partitions, err := s.client.Partitions(ctx)
	if err != nil {
		return err
	}
	for _, p := range partitions {
		if len(p.Adding)+len(p.Removing) > 0 || p.Topic == "orders" && len(p.Replicas) != 3 {
			return fmt.Errorf("%s-%d is %+v", p.Topic, p.ID, p)
		}
	}
	lists, err := s.client.ThrottledReplicas(ctx, []string{"orders"})
	if err != nil {
		return err
	}
	if list, seen := lists["orders"].Get(); !seen || len(list.Leaders)+len(list.Followers) > 0 {
		return fmt.Errorf("throttled replicas: %+v", lists)
	}
	for _, id := range s.pool().Status.NodeIDs {
		if rates, err := s.client.ThrottleRates(ctx, int32(id)); err != nil {
			return err
		} else if diff := cmp.Diff(observed.ThrottleRates{}, rates); diff != "" {
			return fmt.Errorf("broker %d has a throttle: %s; %s", id, diff, s.progress())
		}
	}
	return nil
}

func want(p *apiv1.KafkaNodePool, ids ...int64) error {
	if !slices.Equal(p.Status.NodeIDs, ids) {
		return fmt.Errorf("nodes are %v", p.Status.NodeIDs)
	}
	return nil
}
