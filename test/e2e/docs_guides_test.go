package e2e

import (
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

// guidesOnTheTutorialCluster begin where the Strimzi tutorial ends, with the brokers 0 to 2. They work under either operator.
var guidesOnTheTutorialCluster = []page{
	{path: "docs/guides/scaling.md", from: scaleUpHeading, until: scaleDownHeading, after: awaitFourthBroker, essential: true},
	{path: readme, until: readmeInstallHeading},
	{path: "docs/guides/connect-command.md", before: writeClientProperties, after: moveAndUndoInPods},
	{path: "docs/guides/check.md", after: "sluice check my-cluster -n kafka --without-brokers 3"},
	{path: "docs/guides/traffic.md"},
	{path: "docs/guides/data-loss.md"},
	{path: "docs/guides/export.md", before: "TOPICS=orders"},
	{path: "docs/guides/rebalance-plans.md", before: `
		sluice rebalance my-cluster -n kafka --snapshot original.json --dry-run`, after: `
		sluice rebalance my-cluster -n kafka --remove-brokers 3 --yes
		sluice rebalance my-cluster -n kafka --execute restore.json --yes
		sluice rebalance my-cluster -n kafka --snapshot restored.json --dry-run
		replicas() { jq -c 'select(.topic) | [.topic, .id, .replicas]' "$1"; }
		test -n "$(replicas original.json)"
		diff <(replicas original.json) <(replicas restored.json)`},
	{path: "docs/guides/demoting.md"},
	{path: "docs/guides/rebalance-command.md", until: emptyDiskHeading},
	{path: "docs/guides/scaling.md", from: scaleDownHeading},
	{path: "docs/guides/rebalance-command.md", from: emptyDiskHeading, until: cordonHeading, prepare: addVolume},
}

// pagesWithKafkasTools follow guidesOnTheTutorialCluster, and need a listener without authentication.
var pagesWithKafkasTools = []page{
	{path: "docs/reference/rebalancing.md", dialsBrokers: true},
	// The script tries what the guide to plans says about --generate.
	{path: "docs/guides/rebalance-command.md", from: cordonHeading, dialsBrokers: true, before: `
		echo '{"version":1,"topics":[{"topic":"orders"}]}' > topics.json
		kafka-reassign-partitions.sh --bootstrap-server "$BOOTSTRAP" --generate \
			--topics-to-move-json-file topics.json --broker-list 0,1,2 > generated.txt
		sluice rebalance my-cluster -n kafka --execute generated.txt --dry-run`},
}

// awaitFourthBroker waits until the operator has finished filling broker 3.
const awaitFourthBroker = `
timeout 600 sh -c 'until sluice rebalance my-cluster -n kafka --remove-brokers 3 --dry-run -o kafka 2>&1 | grep -q "\"orders\""; do sleep 2; done'
timeout 600 sh -c 'while sluice status my-cluster -n kafka | grep -E "Moving|Waiting"; do sleep 2; done'`

// writeClientProperties follows the guide's advice for a Strimzi user, if the cluster has one.
const writeClientProperties = `
BOOTSTRAP=$(kubectl get kafka my-cluster -n kafka -o jsonpath='{.status.listeners[0].bootstrapServers}')
secret() { kubectl get secret "$1" -n kafka -o json | jq -r --arg key "$2" '.data[$key] | @base64d'; }
mkdir client
echo security.protocol=PLAINTEXT >client/client.properties
if kubectl get secret sluice -n kafka; then
	secret my-cluster-cluster-ca-cert ca.crt >client/ca.crt
	printf '%s\n' security.protocol=SASL_SSL sasl.mechanism=SCRAM-SHA-512 "sasl.jaas.config=$(secret sluice sasl.jaas.config)" \
		ssl.truststore.type=PEM ssl.truststore.location=/client/ca.crt >client/client.properties
fi`

// moveAndUndoInPods checks that one pod can execute the rollback file that another has left on the PVC.
const moveAndUndoInPods = `
finish() {
	kubectl wait pod sluice -n kafka --for=jsonpath='{.status.containerStatuses[0].state.terminated.reason}' --timeout=5m
	kubectl logs sluice -n kafka | tee log
	test "$(kubectl get pod sluice -n kafka -o jsonpath='{.status.containerStatuses[0].state.terminated.exitCode}')" = 0
	kubectl delete pod sluice -n kafka
}
rerun() { sed "s/--dry-run/$1, --yes/" sluice-pod.yaml | kubectl apply -n kafka -f -; finish; }
finish
rerun --remove-brokers=3
rerun "--execute=$(grep -om1 'sluice-rollback-[^ ]*json' log)"
sluice rebalance my-cluster -n kafka --remove-brokers 3 --dry-run -o kafka | grep -c '"orders"'`

// addVolume returns when the three brokers have restarted with a second volume.
func addVolume(term *terminal) {
	term.mustRun(readBlocks(term.t, otherDisksGuide)[blockAddVolume].script)
	term.mustRun(`
		for ID in 0 1 2; do
			timeout 900 sh -c 'until kubectl get pod "$0" -n kafka -o yaml | grep -q data-1-; do sleep 2; done' "my-cluster-brokers-$ID"
		done
		kubectl wait pod -n kafka -l strimzi.io/pool-name=brokers --for=condition=Ready --timeout=10m
		BROKERS='0 1 2'` + awaitInSync)
}

// TestGuidesWorkOnTheTutorialsClusterWhenSluiceRunsIt needs no Strimzi, so its cluster has no users.
func TestGuidesWorkOnTheTutorialsClusterWhenSluiceRunsIt(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Docs, suite.StartsFirst)
	c := startKubernetes(t, harness.ControlPlaneOptions{}, nil)
	c.mountEmptyDisk()
	c.install()
	c.awaitAdmission()
	c.createTutorialCluster(func(o *unstructured.Unstructured) {
		switch o.GetName() {
		case name:
			o.SetAnnotations(map[string]string{apiv1.AnnotationSluiceManaged: "true"})
			unstructured.RemoveNestedField(o.Object, "spec", "entityOperator")
			o.Object["spec"].(map[string]any)["kafka"].(map[string]any)["version"] = c.version
			removeAuthentication(t, o)
		case "brokers":
			o.Object["spec"].(map[string]any)["replicas"] = int64(3)
		}
	})
	c.follow(slices.Concat(guidesOnTheTutorialCluster, pagesWithKafkasTools))
}

// TestRealStrimziGuidesWorkAfterTheTutorial has the tutorial's TLS, SCRAM and ACLs.
func TestRealStrimziGuidesWorkAfterTheTutorial(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Strimzi)
	c, strimzi := startKubernetesForStrimzi(t)
	strimzi.install(t)
	c.createTutorialCluster(strimzi.adapt)
	tutorial := page{path: strimziTutorial, essential: true, after: `
		kubectl wait pod my-cluster-brokers-3 -n kafka --for=delete --timeout=10m`}
	c.follow(slices.Concat([]page{tutorial}, guidesOnTheTutorialCluster))
}

// createTutorialCluster returns when the cluster and its topic are ready.
func (c *cluster) createTutorialCluster(adapt func(*unstructured.Unstructured)) {
	create(c.t, c.client, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}})
	for _, o := range readTutorialCluster(c.t) {
		o.SetNamespace(namespace)
		adapt(o)
		create(c.t, c.client, o)
	}
	c.await(6*time.Minute, c.isReady)
	openTerminal(c.t, *c).mustRun("kubectl wait kafkatopic orders -n kafka --for=condition=Ready --timeout=10m")
}

func readTutorialCluster(t *testing.T) []*unstructured.Unstructured {
	t.Helper()
	objects, err := harness.DecodeYAML(strings.NewReader(readPage(t, strimziTutorialCluster)))
	if err != nil {
		t.Fatal(err)
	}
	return objects
}

func removeAuthentication(t *testing.T, k *unstructured.Unstructured) {
	t.Helper()
	unstructured.RemoveNestedField(k.Object, "spec", "kafka", "authorization")
	plain := map[string]any{"name": "clients", "port": int64(9092), "type": "internal", "tls": false}
	if err := unstructured.SetNestedSlice(k.Object, []any{plain}, "spec", "kafka", "listeners"); err != nil {
		t.Fatal(err)
	}
}
