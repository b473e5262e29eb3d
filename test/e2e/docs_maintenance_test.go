package e2e

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestMaintenancePagesWorkAsWritten starts with a cluster that is halfway through an upgrade, for rollBack. Its brokers
// have the IDs and the volumes of the example, and each pod has a machine to itself.
func TestMaintenancePagesWorkAsWritten(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Docs)
	brokers := newPool("brokers", 3, apiv1.RoleBroker)
	brokers.SetAnnotations(map[string]string{apiv1.AnnotationNextNodeIDs: "[100-199]"})
	var volumes []any
	fromYAML("[{id: 0, type: persistent-claim, size: 1Gi}, {id: 1, type: persistent-claim, size: 1Gi}]", &volumes)
	if err := unstructured.SetNestedSlice(brokers.Object, volumes, "spec", "storage", "volumes"); err != nil {
		t.Fatal(err)
	}
	startCluster(t, clusterOptions{
		version: kafka.NextVersion, metadata: "4.3-IV0", versions: []string{kafka.DefaultVersion},
		pools: []client.Object{newPool("controllers", 1, apiv1.RoleController), brokers},
		nodes: map[string]map[string]string{"node-a": nil, "node-b": nil, "node-c": nil, "node-d": nil},
	}).follow(maintenancePages)
}

const writeRecords = `
kafka-topics.sh --bootstrap-server "$BOOTSTRAP" --create --topic orders --partitions 4
seq 100 | sed 's/.*/&\t&/' | kafka-console-producer.sh --bootstrap-server "$BOOTSTRAP" --topic orders --reader-property parse.key=true`

// rollBack performs the rollback that the guide to upgrading Kafka promises. The guide itself then pins the metadata version.
const rollBack = `
kubectl patch kafka my-cluster -n kafka --type merge -p '{"spec":{"kafka":{"version":"` + kafka.DefaultVersion + `"}}}'
kubectl wait kafka my-cluster -n kafka --for=jsonpath='{.status.kafkaVersion}'=` + kafka.DefaultVersion + ` --timeout=20m
kubectl wait kafka my-cluster -n kafka --for=condition=Ready --timeout=5m
kubectl patch kafka my-cluster -n kafka --type merge -p '{"spec":{"kafka":{"metadataVersion":null}}}'`

// awaitInSync waits until any one of the BROKERS could stop, which requires all three replicas of each partition.
const awaitInSync = `
for ID in $BROKERS; do
	timeout 300 sh -c 'until sluice check my-cluster -n kafka --without-brokers "$0" >/dev/null; do sleep 1; done' "$ID"
done`

const readRecords = `
kafka-console-consumer.sh --bootstrap-server "$BOOTSTRAP" --topic orders --from-beginning --max-messages 100 --timeout-ms 300000 >records
diff <(seq 100) <(grep -x '[0-9]*' records | sort -n)`

// loseMachine kills broker 102. Its next pods do not start either, as if their disks were on the machine.
func loseMachine(term *terminal) {
	pod := podOf("brokers", 102)
	if err := term.nodes.Hold(term.t.Context(), types.NamespacedName{Namespace: namespace, Name: pod}); err != nil {
		term.t.Fatal(err)
	}
	term.mustRun("NODE=$(kubectl get pod " + pod + " -n kafka -o jsonpath='{.spec.nodeName}')")
}
