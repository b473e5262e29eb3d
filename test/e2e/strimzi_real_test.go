package e2e

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kube/podsets"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestRealStrimziClusterIsScaledAndRebalancedWithSluiceInstalledFirst installs Sluice, then Strimzi, and plays the scenes that
// also run with the simulated Strimzi.
func TestRealStrimziClusterIsScaledAndRebalancedWithSluiceInstalledFirst(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Strimzi, suite.StartsFirst)
	c, strimzi := startKubernetesForStrimzi(t)
	create(t, c.client, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}})
	c.install()
	strimzi.installAfterSluice(t)
	crds := c.strimziCRDs()
	c.restartSluice()
	if diff := cmp.Diff(crds, c.strimziCRDs()); diff != "" {
		t.Errorf("a restart of Sluice changed the CRDs of Strimzi, -before +after:\n%s", diff)
	}
	besideStrimzi(c, strimzi)
}

// TestRealStrimziKeepsItsPodsAndCRDsWhenSluiceIsInstalledBesideIt installs Sluice beside a secured cluster of Strimzi that is in use.
func TestRealStrimziKeepsItsPodsAndCRDsWhenSluiceIsInstalledBesideIt(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Strimzi)
	c, strimzi := startKubernetesForStrimzi(t)
	strimzi.install(t)
	create(t, c.client, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}})
	b := &beside{cluster: c, strimzi: strimzi}
	b.createCluster()

	crds, pods := c.strimziCRDs(), c.running()
	c.install()
	c.awaitAdmission()
	b.await(2*time.Minute, b.sluiceKnows(0, 1, 2))
	b.play("new broker", (*beside).newBroker)
	c.notRestarted(pods)
	if diff := cmp.Diff(crds, c.strimziCRDs()); diff != "" {
		t.Errorf("Sluice changed the CRDs of Strimzi, -before +after:\n%s", diff)
	}
	b.records.stopAndVerify()
}

// TestRealStrimziTutorialCommandsWorkAsWritten runs the commands of the tutorial as they are written.
func TestRealStrimziTutorialCommandsWorkAsWritten(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Strimzi)
	c, strimzi := startKubernetesForStrimzi(t)
	strimzi.install(t)
	create(t, c.client, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}})
	(&beside{cluster: c, strimzi: strimzi}).followTutorial(page{path: strimziTutorial, after: "sluice status -n kafka"})
}

// TestRealStrimziClusterIsTakenOverBySluiceWithoutLosingRecords has Sluice scale a small cluster of Strimzi and then take it over.
// Finally Strimzi watches it again by mistake.
func TestRealStrimziClusterIsTakenOverBySluiceWithoutLosingRecords(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Strimzi)
	c, strimzi := startKubernetesForStrimzi(t)
	strimzi.install(t)
	strimzi.runSmallCluster()
	records := c.startLingeringLoad(time.Second, smallClusterTopic)

	crds, pods := c.strimziCRDs(), c.running()
	c.install()
	c.awaitAdmission()
	c.annotateKafka(apiv1.AnnotationSluiceRebalance, "true")
	c.await(slow, c.knowsBrokers("0"))
	c.scale("brokers", 2)
	c.await(slow, c.knowsBrokers("0,1"))
	c.await(slow, c.isReady)
	c.holdsHalfEach()
	c.notRestarted(pods)
	if diff := cmp.Diff(crds, c.strimziCRDs()); diff != "" {
		t.Errorf("Sluice changed the CRDs of Strimzi, -before +after:\n%s", diff)
	}

	noRecordIsLost := func(c *cluster) { (&beside{cluster: c, records: records}).noRecordIsLost() }
	noRecordIsLost(c)

	c.scene("takeover", func(c *cluster) {
		strimzi.handOver(c)
		c.holdsHalfEach()
		noRecordIsLost(c)
		c.scene("Strimzi returns", func(c *cluster) {
			strimzi.returnByMistake(c)
			noRecordIsLost(c)
		})
	})
	records.stopAndVerify()
}

// TestRealStrimziDeletesAProtectedTopicOnlyAfterItsDeletionPolicyIsRemoved leaves the topics to Strimzi's topic operator.
func TestRealStrimziDeletesAProtectedTopicOnlyAfterItsDeletionPolicyIsRemoved(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Strimzi)
	c, strimzi := startKubernetesForStrimzi(t)
	strimzi.install(t)
	strimzi.runSmallCluster()
	c.install()
	c.awaitAdmission()
	term := openTerminal(t, *c)
	term.mustRun(`
		topic() {
			printf '%s\n' --- 'apiVersion: kafka.strimzi.io/v1' 'kind: KafkaTopic' 'spec: {partitions: 1}' \
				"metadata: {name: $1, labels: {strimzi.io/cluster: my-cluster, app: shop}, annotations: {$2}}"
		}
		refused() { if "$@" 2>refusal; then return 1; fi; grep topic-protected refusal; }
		{ topic ledger 'sluice.dev/deletion-policy: protect'; topic clicks ''; topic stays ''; } | kubectl apply -n kafka -f -
		kubectl wait kafkatopic -l app=shop -n kafka --for=condition=Ready --timeout=5m
		refused kubectl delete kafkatopic ledger -n kafka
		refused kubectl patch kafkatopic ledger -n kafka --type=merge -p '{"spec":{"config":{"retention.ms":7000}}}'
		topic stays '' | refused kubectl apply -n kafka -f - --prune -l app=shop --prune-allowlist kafka.strimzi.io/v1/KafkaTopic`)
	inKafka := func(want ...string) func(context.Context) error {
		return func(ctx context.Context) error {
			topics, err := c.admin.TopicPartitions(ctx, []string{"clicks", "ledger", "stays"})
			if got := slices.Sorted(maps.Keys(topics)); err == nil && !slices.Equal(got, want) {
				return fmt.Errorf("the topics in Kafka are %v, want %v", got, want)
			}
			return err
		}
	}
	c.await(slow, inKafka("ledger", "stays"))
	term.mustRun(`
		kubectl annotate kafkatopic ledger -n kafka sluice.dev/deletion-policy-
		kubectl delete kafkatopic ledger -n kafka`)
	c.await(slow, inKafka("stays"))
}

const smallClusterTopic = "orders"

// runSmallCluster has Strimzi run the controller 100 and the broker 0, with a topic of six partitions.
func (s realStrimzi) runSmallCluster() {
	c := s.c
	c.t.Helper()
	k := &unstructured.Unstructured{}
	fromYAML(`
apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata: {name: `+name+`, namespace: `+namespace+`}
spec:
  kafka:
    listeners: [{name: plain, port: 9092, type: internal, tls: false}]
  entityOperator: {topicOperator: {}}
`, k)
	s.adapt(k)
	controllers := newPool("controllers", 1, apiv1.RoleController)
	controllers.SetAnnotations(map[string]string{apiv1.AnnotationNextNodeIDs: "[100]"})
	topic := smallTopic(smallClusterTopic)
	topic.Spec.Partitions = ptr.To[int64](6)
	create(c.t, c.client, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}},
		controllers, newPool("brokers", 1, apiv1.RoleBroker), k, topic)
	c.await(slow, c.isReady)
	c.await(slow, c.topicsAreManaged)

	c.access = access{Reader: c.client, port: 9092}
	var err error
	if c.admin, err = kafkaclient.New(kafkaclient.Config{BootstrapServers: []string{bootstrap(9092)}}); err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(c.admin.Close)
}

func (c *cluster) holdsHalfEach() {
	c.t.Helper()
	held := c.mustHold(smallClusterTopic)
	c.t.Logf("replicas by broker: %v", held)
	if want := map[int32]int{0: 3, 1: 3}; !maps.Equal(held, want) {
		c.t.Errorf("replicas by broker are %v, want %v", held, want)
	}
}

// knowsBrokers waits until Sluice has recorded these brokers as filled.
func (c *cluster) knowsBrokers(want string) func(context.Context) error {
	return func(ctx context.Context) error {
		record := &corev1.ConfigMap{}
		err := c.client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name + "-sluice-rebalance"}, record)
		if err == nil && record.Data["knownBrokers"] != want {
			return fmt.Errorf("the known brokers are not %s: %v", want, record.Data)
		}
		return err
	}
}

// strimziCRDs returns the generation and the annotations of each CRD, and fails if a CRD is not from Strimzi.
func (c *cluster) strimziCRDs() map[string]string {
	c.t.Helper()
	list := &apiextensionsv1.CustomResourceDefinitionList{}
	if err := c.client.List(c.t.Context(), list); err != nil {
		c.t.Fatal(err)
	}
	crds := map[string]string{}
	for _, crd := range list.Items {
		if !strings.HasSuffix(crd.Spec.Group, ".strimzi.io") {
			continue
		}
		if crd.Labels["strimzi.io/crd-install"] != "true" {
			c.t.Errorf("the CRD %s is not that of Strimzi: it has the labels %v", crd.Name, crd.Labels)
		}
		crds[crd.Name] = fmt.Sprint(crd.Generation, crd.Annotations)
	}
	c.t.Logf("Strimzi has %d CRDs", len(crds))
	return crds
}

func (c *cluster) restartSluice() {
	c.t.Helper()
	openTerminal(c.t, *c).mustRun(`
		kubectl rollout restart deployment sluice -n sluice
		kubectl rollout status deployment sluice -n sluice --timeout=10m`)
	c.awaitAdmission()
}

// keepStrimziAway makes Strimzi run only clusters with a label that the tests' Kafka lacks.
const keepStrimziAway = `
	helm upgrade strimzi "$STRIMZI_CHART" -n strimzi --reuse-values --wait --timeout 15m \
		-f - <<<'extraEnvs: [{name: STRIMZI_CUSTOM_RESOURCE_SELECTOR, value: operator=strimzi}]'`

// handOver follows docs/guides/takeover.md.
func (s realStrimzi) handOver(c *cluster) {
	c.t.Helper()
	if err := c.plane.StartCertManager(c.t.Context(), os.Stderr); err != nil {
		c.t.Fatal(err)
	}
	s.run(c.t, keepStrimziAway)
	s.run(c.t, `
		kubectl annotate kafka my-cluster -n kafka sluice.dev/managed=true
		kubectl delete strimzipodsets -n kafka -l strimzi.io/cluster=my-cluster,strimzi.io/kind=Kafka --cascade=orphan
		kubectl delete deployment my-cluster-entity-operator -n kafka --ignore-not-found
		PODS=strimzi.io/name=my-cluster-kafka,app.kubernetes.io/managed-by=strimzi-cluster-operator
		kubectl delete pods -n kafka -l "$PODS,strimzi.io/controller-role=false"
		kubectl delete pods -n kafka -l "$PODS"`)
	c.await(slow, c.sluiceRunsSmallCluster)
	c.await(slow, c.isReady)
}

func (c *cluster) sluiceRunsSmallCluster(ctx context.Context) error {
	if err := c.podsAre(podOf("brokers", 0), podOf("brokers", 1), podOf("controllers", 100))(ctx); err != nil {
		return err
	}
	pods, err := c.pods(ctx)
	for _, pod := range pods {
		if owner := metav1.GetControllerOf(pod); owner == nil || owner.Kind == "StrimziPodSet" {
			return fmt.Errorf("pod %s belongs to %v", pod.Name, owner)
		}
	}
	return err
}

// returnByMistake starts Strimzi without its selector. A pod that is deleted then has to come back, and
// the cluster has to recover once Strimzi is kept away again.
func (s realStrimzi) returnByMistake(c *cluster) {
	c.t.Helper()
	s.run(c.t, `helm upgrade strimzi "$STRIMZI_CHART" -n strimzi --wait --timeout 15m --values - <<<"$STRIMZI_VALUES"`)
	c.await(slow, func(ctx context.Context) error {
		sets, err := podsets.Of(ctx, c.client.RESTMapper(), c.client, client.ObjectKey{Namespace: namespace, Name: name})
		if err == nil && len(sets) < 2 {
			return fmt.Errorf("the pod sets are only %v", sets)
		}
		return err
	})
	deleted := c.mustPods()[podOf("brokers", 1)]
	if err := c.client.Delete(c.t.Context(), deleted); err != nil {
		c.t.Fatal(err)
	}
	c.await(slow, func(ctx context.Context) error {
		pod := &corev1.Pod{}
		if err := c.client.Get(ctx, client.ObjectKeyFromObject(deleted), pod); err != nil {
			return err
		}
		if pod.UID == deleted.UID || !isReady(pod) {
			return fmt.Errorf("pod %s of %+v is not back: %+v", pod.Name, pod.OwnerReferences, pod.Status)
		}
		return nil
	})

	s.run(c.t, keepStrimziAway+`
		kubectl delete strimzipodsets -n kafka -l strimzi.io/cluster=my-cluster,strimzi.io/kind=Kafka`)
	c.await(slow, c.sluiceRunsSmallCluster)
	c.await(slow, c.isReady)
	c.holdsHalfEach()
}
