package e2e

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cli/status"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestStatusCommandExplainsWhyANewClusterDoesNotStart keeps a new cluster from starting in several ways, and runs what `sluice
// status` suggests. It has the real operator and controller manager, but no scheduler, kubelet or Kafka. Each step continues
// where the last one ended.
func TestStatusCommandExplainsWhyANewClusterDoesNotStart(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Health)
	plane := startPlane(t, harness.ControlPlaneOptions{})
	c := &cluster{t: t, plane: plane, client: plane.Client}
	var err error
	if c.chart, err = plane.InstallChart(t.Context(), os.Stderr, nil); err != nil {
		t.Fatal(err)
	}
	create(t, c.client, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}})
	c.startOperator()
	t.Cleanup(func() { _ = c.operator.Stop() })
	broker := podOf("nodes", 0)

	t.Log("a mislabeled pool and a mislabeled topic")
	c.shell(`kubectl create quota team -n kafka --hard=pods=0
		echo '{"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "fast"}, "provisioner": "disks.example.com"}' | kubectl create -f -`)
	kafka, pool, topic := newKafka(clusterOptions{}), newPool("nodes", 1, apiv1.RoleBroker, apiv1.RoleController), kafkaTopicOf("orders", 1)
	oneReplica(kafka)
	pool.SetLabels(map[string]string{apiv1.LabelCluster: name + "r"})
	topic.SetLabels(pool.GetLabels())
	create(t, c.client, kafka, pool, topic)
	setClass := func(class string) {
		c.shell(`kubectl patch kafkanodepool nodes -n kafka --type=json -p '[{"op": "add", "path": "/spec/storage/volumes/0/class", "value": "` + class + `"}]'`)
	}
	setClass("fsat")
	c.awaitReport(func(r status.Report) bool { return len(r.Clusters) == 2 }).
		says("KafkaNodePool/nodes", "KafkaTopic/orders", `did you mean "my-cluster"?`).paste("label kafkanodepool").paste("label kafkatopic")

	t.Log("a quota")
	c.awaitStatus("ReconciliationFailed").says("exceeded quota").paste("describe resourcequota")
	c.shell("kubectl delete quota team -n kafka")

	t.Log("a mistyped class, and then one without a running driver")
	pvc := "data-0-" + broker
	c.awaitCause("StorageClass fsat does not exist").says(pvc, `did you mean "fast"?`).paste("get storageclasses")
	setClass("fast")
	c.shell("kubectl delete pvc " + pvc + " -n kafka --wait=false; kubectl delete pod " + broker + " -n kafka")
	c.awaitCause("driver disks.example.com of StorageClass fast").paste("describe pvc")

	t.Log("a drained machine")
	c.shell(`kubectl create -f - <<END
{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "worker-1", "labels": {"kubernetes.io/hostname": "worker-1"}}, "spec": {"unschedulable": true},
 "status": {"conditions": [{"type": "Ready", "status": "True"}]}}
{"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "disk-1"}, "spec": {"storageClassName": "fast", "capacity": {"storage": "1Gi"},
 "accessModes": ["ReadWriteOnce"], "local": {"path": "/disk"},
 "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["worker-1"]}]}]}}}}
END`)
	c.awaitStatus("MachineCordoned").says("Node/worker-1", broker).paste("uncordon")

	t.Log("a pod that the scheduler refuses, for a user who may read only the namespace")
	c.shell(`kubectl patch pod ` + broker + ` -n kafka --subresource=status -p '{"status": {"conditions": [{"type": "PodScheduled", "status": "False",
			"reason": "Unschedulable", "message": "0/2 nodes are available: 1 Insufficient cpu, 1 node(s) had volume node affinity conflict."}]}}'
		kubectl create role reader -n kafka --verb=list --resource=kafkas,kafkanodepools,pods,persistentvolumeclaims
		kubectl create rolebinding reader -n kafka --role=reader --user=reader`)
	asReader := screen{c, c.shell(statusCommandAsReader)}
	asReader.says("PersistentVolumeClaim/"+pvc, "Role sluice-status").paste("describe pv ").paste("get nodes")

	t.Log("a deleted Node")
	c.shell("kubectl delete node worker-1")
	c.awaitStatus("MachineGone").says("Node/worker-1", "lost-machine.md")

	t.Log("a machine that is not ready, whose pod the node controller marks")
	// The node controller does nothing without a Node that is ready, and notices a new status only by its heartbeat.
	c.shell(`echo '{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "worker-2"}, "status": {"conditions": [{"type": "Ready", "status": "True"}]}}
			{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "worker-1"},
			"status": {"conditions": [{"type": "Ready", "status": "False", "lastHeartbeatTime": "2026-01-01T00:00:00Z", "message": "container runtime is down"}]}}' | kubectl create -f -
		kubectl patch pod ` + broker + ` -n kafka --subresource=status \
			-p '{"status": {"conditions": [{"type": "Ready", "status": "True"}, {"type": "ContainersReady", "status": "True"}]}}'`)
	c.await(time.Minute, func(context.Context) error { return c.isKnownToNodeController("worker-1") })
	c.shell(`echo '{"apiVersion": "v1", "kind": "Binding", "metadata": {"name": "` + broker + `"}, "target": {"name": "worker-1"}}' | kubectl create -n kafka -f -`)
	c.awaitStatus("MachineDown").says("Node/worker-1", "container runtime is down").paste("describe node")
	c.awaitReport(func(r status.Report) bool {
		return slices.ContainsFunc(r.Clusters[0].Waiting, func(item status.Item) bool { return strings.Contains(item.Message, "Node worker-1") })
	})

	t.Log("a load balancer that nothing provides")
	c.shell(`kubectl patch kafka my-cluster -n kafka --type=json \
		-p '[{"op": "add", "path": "/spec/kafka/listeners/-", "value": {"name": "out", "port": 9094, "type": "loadbalancer", "tls": false}}]'`)
	c.awaitStatus("AddressPending").paste("describe service")

	t.Log("a finalizer of another controller")
	c.shell(`kubectl patch kafkatopic orders -n kafka --type=merge -p '{"metadata": {"finalizers": ["example.com/audit"]}}'
		kubectl delete kafkatopic orders -n kafka --wait=false`)
	c.awaitReport(func(status.Report) bool { return true }).says("KafkaTopic/orders", "example.com/audit").paste("get kafkatopic")

	t.Log("the test of the webhooks passes only while they answer")
	test := c.statusReport(statusCommand).Operators[0].Webhooks.Test.Command
	c.shell(test)
	c.operator.Kill()
	if out := c.shell("! " + test); !strings.Contains(out, "failed calling webhook") {
		t.Errorf("%s has printed %s", test, out)
	}
}

// awaitCause waits for a cause with a phrase in its message.
func (c *cluster) awaitCause(phrase string) screen {
	c.t.Helper()
	return c.awaitReport(func(r status.Report) bool {
		return slices.ContainsFunc(r.Clusters[0].PodDownCauses, func(item status.Item) bool { return strings.Contains(item.Message, phrase) })
	})
}

// isKnownToNodeController reports whether the controller manager has tainted a Node that is not ready.
func (c *cluster) isKnownToNodeController(node string) error {
	if taints := c.shell("kubectl get node " + node + " -o 'jsonpath={.spec.taints}'"); !strings.Contains(taints, "NoExecute") {
		return fmt.Errorf("the taints of Node %s are %s", node, taints)
	}
	return nil
}

// TestStatusCommandExplainsWhyAStrimziPodIsMissing runs what `sluice status` suggests for a new broker without a pod. No operator
// runs, so the test writes the statuses.
func TestStatusCommandExplainsWhyAStrimziPodIsMissing(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Health)
	c := startPlaneForImitation(t)
	var err error
	if c.chart, err = c.plane.InstallChart(t.Context(), os.Stderr, nil); err != nil {
		t.Fatal(err)
	}
	c.shell(`kubectl create namespace kafka --dry-run=client -o yaml | kubectl apply -f -
		kubectl delete validatingwebhookconfigurations --all`)
	kafka := newKafka(clusterOptions{})
	kafka.Annotations = map[string]string{apiv1.AnnotationSluiceRebalance: "true"}
	create(t, c.client, kafka, newPool("nodes", 1, apiv1.RoleBroker, apiv1.RoleController))
	c.shell(`echo '{"apiVersion": "core.strimzi.io/v1", "kind": "StrimziPodSet", "spec": {"selector": {}, "pods": []}, "metadata":
			{"name": "my-cluster-nodes", "labels": {"strimzi.io/cluster": "my-cluster", "strimzi.io/kind": "Kafka"}}}' | kubectl create -n kafka -f -
		report() { kubectl patch "$1" -n kafka --subresource=status --type=merge -p "status: {observedGeneration: 1, $2}"; }
		report kafka/my-cluster 'clusterId: id, conditions: [{type: Ready, status: "True"}]'
		report kafkanodepool/nodes 'nodeIds: [0], roles: [broker, controller]'
		kubectl patch strimzipodset my-cluster-nodes -n kafka --type=merge -p 'status: {conditions: [{type: Error, status: "true", message: "exceeded quota: team"}]}'
		kubectl create configmap my-cluster-sluice-rebalance -n kafka --from-literal=state=Waiting --from-literal=since=2026-01-01T00:00:00Z`)
	c.awaitStatus("PodNotCreated").says(podOf("nodes", 0), "exceeded quota: team").paste("get strimzipodset").paste("describe kafka")
	c.awaitStatus("ResourceMismatch").says("offsets.topic.replication.factor")
}
