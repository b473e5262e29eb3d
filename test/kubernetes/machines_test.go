package kubernetes

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/test/suite"
)

// TestMachinesThatAreKubernetesNodesCanFailWithoutLosingAcknowledgedRecords takes machines away from three brokers and three
// controllers, while a Java producer writes from outside. Each scene begins and ends with a healthy cluster, and is followed by
// reading back all that was acknowledged.
func TestMachinesThatAreKubernetesNodesCanFailWithoutLosingAcknowledgedRecords(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Machines, suite.Alone) // it measures pauses in writes, on three Kubernetes nodes
	addMachines(t)
	useCluster(t)
	startCertManager(t)
	c := startSpreadKafka(t)
	for _, scene := range []struct {
		name string
		play func(*testing.T)
	}{
		{"spread", wantSpread},
		{"drained", c.drain},
		{"killed", c.killAndRestart},
		{"cut off", c.cutOff},
		{"the leader is killed during a rebalance", c.killLeaderDuringRebalance},
		{"cut off during a scale-down", c.cutOffDuringScaleDown},
		{"lost and replaced", c.loseAndReplace},
	} {
		if !t.Run(scene.name, func(t *testing.T) {
			began := time.Now()
			scene.play(t)
			c.awaitHealthy(t)
			if scene.name != "lost and replaced" {
				wantNoDiskReportedEmpty(t)
			}
			c.readBack(t, began)
		}) {
			return // the next would begin with a disrupted cluster
		}
	}
}

// addMachines starts two machines beside the first, and leaves only the first to the next test.
func addMachines(t *testing.T) {
	t.Helper()
	if _, err := exec.LookPath("machine"); err != nil {
		t.Fatal("this test starts and kills machines, which it cannot do with CONTEXT: select only SUBJECT=kubernetes")
	}
	t.Cleanup(func() {
		run(t, `for name in node-2 node-3 node-4; do
			if [ -e /run/netns/$name ]; then machine kill $name; fi
			kubectl delete node $name --ignore-not-found
			kubectl get pv -o name | sed -n "/$name-/p" | xargs -r kubectl delete --wait=false
		done`)
	})
	run(t, "machine start node-2; machine start node-3")
}

// machineOf returns the machine on which a pod of Kafka runs.
func machineOf(t *testing.T, pod string) string {
	t.Helper()
	return run(t, "kubectl get pod "+pod+" -o 'jsonpath={.spec.nodeName}'")
}

func kafkaPodsOn(t *testing.T, machine string) []string {
	t.Helper()
	return strings.Fields(run(t, "kubectl get pods -l strimzi.io/cluster=c --field-selector spec.nodeName="+machine+" -o 'jsonpath={.items[*].metadata.name}'"))
}

func wantSpread(t *testing.T) {
	for _, pool := range []string{"brokers", "controllers"} {
		machines := strings.Fields(run(t, "kubectl get pods -l strimzi.io/pool-name="+pool+" -o 'jsonpath={.items[*].spec.nodeName}'"))
		if slices.Sort(machines); len(slices.Compact(slices.Clone(machines))) != 3 {
			t.Errorf("the %s run on %v, want three machines", pool, machines)
		}
	}
}

func wantNoDiskReportedEmpty(t *testing.T) {
	t.Helper()
	if events := run(t, "kubectl get events --field-selector reason=EmptyDiskFormatted -o 'jsonpath={.items[*].message}'"); events != "" {
		t.Errorf("no disk was lost, but Events say: %s", events)
	}
}

// awaitCause waits until sluice status names a machine as a cause. The command exits with 1 then.
func awaitCause(t *testing.T, reason, machine string) {
	t.Helper()
	type cause struct{ Reason, Object string }
	began := time.Now()
	await(t, "sluice status to name "+machine, func() bool {
		out, _ := try("sluice status -o json 2>/dev/null")
		var status struct{ Clusters []struct{ Causes []cause } }
		if err := json.Unmarshal([]byte(out), &status); err != nil {
			t.Fatalf("sluice status: %v: %s", err, out)
		}
		return len(status.Clusters) == 1 && slices.Contains(status.Clusters[0].Causes, cause{reason, "Node/" + machine})
	})
	text, _ := try("sluice status")
	t.Logf("after %s, the status says:\n%s", time.Since(began).Round(time.Second), text)
}

// drain empties a machine whose pods cannot start elsewhere, because their volumes are bound to it.
func (c *spreadKafka) drain(t *testing.T) {
	const drain = "kubectl drain --ignore-daemonsets --delete-emptydir-data "
	defer run(t, "kubectl uncordon node-2 node-3")
	run(t, drain+"node-2 --timeout 5m")
	awaitCause(t, "MachineCordoned", "node-2")
	c.awaitWrites(t)

	before := kafkaPodsOn(t, "node-3")
	if out, err := try(drain + "node-3 --timeout 30s --pod-selector strimzi.io/cluster=c"); err == nil || !slices.Equal(kafkaPodsOn(t, "node-3"), before) {
		t.Errorf("the drain of a second machine has evicted a pod:\n%s", out)
	}
}

// killAndRestart leaves a machine off until Kubernetes has given up on its pods.
func (c *spreadKafka) killAndRestart(t *testing.T) {
	machine := c.machineOfActiveController(t)
	broker := kafkaPodsOn(t, machine)[0]
	run(t, "machine kill "+machine)
	defer run(t, "machine start "+machine)
	awaitCause(t, "MachineDown", machine)
	c.awaitWrites(t)
	run(t, "kubectl wait pod "+broker+" --for 'jsonpath={.metadata.deletionTimestamp}' --timeout 5m")
	awaitCause(t, "MachineDown", machine)
}

// cutOff isolates the active controller, and a broker that the producer still reaches.
func (c *spreadKafka) cutOff(t *testing.T) { c.cutOffForTwoMinutes(t, c.machineOfActiveController(t)) }

func (c *spreadKafka) cutOffForTwoMinutes(t *testing.T, machine string) {
	t.Helper()
	end := time.Now().Add(2 * time.Minute)
	run(t, "machine cut "+machine)
	defer run(t, "machine reconnect "+machine)
	awaitCause(t, "MachineDown", machine)
	during(t, time.Until(end), func() {})
}

// killLeaderDuringRebalance adds broker 103, and kills the machine of the operator that is filling it.
func (c *spreadKafka) killLeaderDuringRebalance(t *testing.T) {
	leader, _, _ := strings.Cut(run(t, "kubectl get lease -n sluice sluice-leader -o 'jsonpath={.spec.holderIdentity}'"), "_")
	machine := machineOf(t, "-n sluice "+leader)
	// The API server keeps its connection to a webhook. In the worst case, that connection is to the machine that dies.
	run(t, "kubectl delete pods -n sluice -l app.kubernetes.io/name=sluice --field-selector metadata.name!="+leader)
	c.addBroker(t)
	run(t, "kubectl rollout status -n sluice deployment/sluice --timeout 5m")
	c.awaitMoves(t)
	func() {
		if len(c.throttles(t)) == 0 {
			t.Fatal("the rebalance has set no throttle, so the scene shows nothing")
		}
		run(t, "machine kill "+machine)
		defer run(t, "machine start "+machine)
		measureApplies(t)
		awaitCause(t, "MachineDown", machine)
	}()
	c.awaitEndOfRebalance(t)
	if n := c.replicasOn(t, 103); n == 0 {
		t.Error("the rebalance has left the new broker empty")
	}
}

// measureApplies applies a topic for 90 seconds, which is longer than Kubernetes needs to notice a dead machine.
func measureApplies(t *testing.T) {
	t.Helper()
	began := time.Now()
	var tries, failures int
	var last error
	var failedUntil time.Duration
	during(t, 90*time.Second, func() {
		tries++
		_, last = try(fmt.Sprintf(`echo '{"apiVersion": "kafka.strimzi.io/v1", "kind": "KafkaTopic", "spec": {"partitions": 1, "replicas": 3},
			"metadata": {"name": "try-%d", "labels": {"strimzi.io/cluster": "c"}}}' | kubectl apply --dry-run=server -f -`, tries))
		if last != nil {
			failures, failedUntil = failures+1, time.Since(began)
		}
	})
	if last != nil {
		t.Errorf("kubectl apply still fails: %v", last)
	}
	t.Logf("%d of %d calls of kubectl apply failed, the last one %s after the kill", failures, tries, failedUntil.Round(time.Second))
}

// cutOffDuringScaleDown isolates the broker that is being emptied. That it cannot be seen must not make it count as empty.
func (c *spreadKafka) cutOffDuringScaleDown(t *testing.T) {
	c.addBroker(t)
	c.awaitEndOfRebalance(t)
	run(t, "kubectl scale kafkanodepool brokers --replicas 3")
	c.awaitMoves(t)
	c.cutOffForTwoMinutes(t, machineOf(t, "c-brokers-103"))
	run(t, "kubectl wait pod c-brokers-103 --for delete --timeout 10m")
	if n := c.replicasOn(t, 103); n > 0 {
		t.Errorf("the broker was removed with %d replicas", n)
	}
	c.awaitEndOfRebalance(t)
}

// loseAndReplace runs the commands of the guide.
func (c *spreadKafka) loseAndReplace(t *testing.T) {
	const lost = "node-3"
	pods := kafkaPodsOn(t, lost)
	run(t, "machine kill "+lost)
	awaitCause(t, "MachineDown", lost)
	c.awaitWrites(t)
	run(t, "machine start node-4")

	guide := scriptsOf(t, "docs/guides/lost-machine.md")
	t.Log(run(t, "NODE="+lost+"\n"+scriptWith(t, guide, "kubectl delete node")))
	awaitCause(t, "MachineGone", lost)
	for _, pod := range pods {
		names := strings.NewReplacer("data-0-", "data-", "c-brokers-100", pod)
		t.Log(run(t, names.Replace(scriptWith(t, guide, "kubectl delete pvc"))))
	}
	run(t, scriptWith(t, guide, "kubectl wait kafka"))
	wantSpread(t)
}

func scriptWith(t *testing.T, scripts []string, command string) string {
	t.Helper()
	i := slices.IndexFunc(scripts, func(script string) bool { return strings.HasPrefix(script, command) })
	if i < 0 {
		t.Fatalf("no block of the guide begins with %s", command)
	}
	return scripts[i]
}
