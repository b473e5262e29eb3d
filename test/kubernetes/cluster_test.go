package kubernetes

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/test/suite"
)

// TestClusterSurvivesAnOperatorUpgradeEvictionsAndRollingRestarts has the last release create a cluster, upgrades Sluice, and
// then disrupts the brokers.
func TestClusterSurvivesAnOperatorUpgradeEvictionsAndRollingRestarts(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Kubernetes)
	useCluster(t)
	installPrevious(t)
	startKafka(t)
	for _, scene := range []struct {
		name string
		play func(*testing.T)
	}{
		{"upgrade", upgrade},
		{"a restarted broker is behind", evictWhileBehind},
		{"a broker is frozen", evictWhileFrozen},
		{"rolling restart", rollingRestart},
		{"the controller restarts", restartController},
		{"uninstall", uninstall},
		{"brokers stop before controllers", deleteKafka},
	} {
		if !t.Run(scene.name, scene.play) {
			return // the next would begin with a disrupted cluster
		}
	}
}

func installPrevious(t *testing.T) {
	t.Helper()
	run(t, `crane append --platform "linux/$(kubectl get nodes -o 'jsonpath={.items[0].status.nodeInfo.architecture}')" \
			--base "$IMAGE:`+chartVersion(t)+`" --new_layer "$PREVIOUS/layer.tar" --new_tag "$IMAGE:previous"
		helm install sluice "$PREVIOUS/chart" -n sluice --create-namespace --wait --set image.repository="$IMAGE" --set image.tag=previous`)
}

// pods returns the UIDs of the pods of Kafka.
func pods(t *testing.T) []string {
	t.Helper()
	return strings.Fields(run(t, `kubectl get pods -l strimzi.io/cluster=c -o 'jsonpath={.items[*].metadata.uid}'`))
}

func upgrade(t *testing.T) {
	before := pods(t)
	run(t, "helm upgrade sluice charts/sluice -n sluice --reset-then-reuse-values --wait --set image.tag="+chartVersion(t))
	during(t, 45*time.Second, func() { // in which a new leader has reconciled the cluster
		if now := pods(t); !slices.Equal(now, before) {
			t.Fatalf("pods were replaced: %v, before %v", now, before)
		}
	})
	awaitReady(t)
}

// evict asks as kubectl drain does, and reports whether the eviction is granted.
func evict(t *testing.T, pod, query string) bool {
	t.Helper()
	out, err := try(fmt.Sprintf(`echo '{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": %q}}' |
		kubectl create --raw '/api/v1/namespaces/%s/pods/%[1]s/eviction%[3]s' -f -`, pod, namespace, query))
	if err != nil && !strings.Contains(out, "TooManyRequests") {
		t.Fatalf("evicting %s: %v: %s", pod, err, out)
	}
	return err == nil
}

func mayEvict(t *testing.T, pod string) bool {
	t.Helper()
	return evict(t, pod, "?dryRun=All")
}

func refuseEvictions(t *testing.T, d time.Duration) {
	t.Helper()
	during(t, d, func() {
		if mayEvict(t, "c-brokers-101") {
			t.Fatalf("the eviction of a second broker was granted; %d partitions lack a replica", underReplicated(t))
		}
	})
	if described := run(t, "kubectl describe kafka c"); !strings.Contains(described, "c-brokers-100") {
		t.Errorf("the Kafka does not name the pod that evictions wait for:\n%s", described)
	}
}

func awaitEvictable(t *testing.T) {
	t.Helper()
	await(t, "evictions to be granted again", func() bool { return mayEvict(t, "c-brokers-101") })
	if n := underReplicated(t); n > 0 {
		t.Errorf("an eviction was granted while %d partitions lacked a replica", n)
	}
}

func evictWhileBehind(t *testing.T) {
	const configure = "kafka.admin.ConfigCommand --alter "
	tool(t, configure+"--topic orders --add-config 'follower.replication.throttled.replicas=*'")
	tool(t, configure+"--broker 100 --add-config follower.replication.throttled.rate=10000")
	whileProducing(t, func() {
		await(t, "evictions to be granted", func() bool { return mayEvict(t, "c-brokers-100") })
		produce(t, "backlog", 30, 100_000)
		await(t, "the first eviction", func() bool { return evict(t, "c-brokers-100", "") })
		refuseEvictions(t, 30*time.Second)
		run(t, "kubectl delete pod backlog")
		refuseEvictions(t, 70*time.Second) // longer than clients need to find the new pod
		run(t, "kubectl wait pod c-brokers-100 --for condition=Ready --timeout 0s")
		if underReplicated(t) == 0 {
			t.Fatal("the broker was not behind, so the scene shows nothing")
		}
		tool(t, configure+"--broker 100 --delete-config follower.replication.throttled.rate")
		awaitEvictable(t)
	})
}

// evictWhileFrozen stops a broker's process, whose pod stays ready: the kernel accepts the probes.
func evictWhileFrozen(t *testing.T) {
	// Only a process outside of a container can stop its process 1.
	run(t, "kubectl create namespace "+privileged+"; kubectl label namespace "+privileged+" pod-security.kubernetes.io/enforce=privileged")
	startPod(t, privileged, "signals", "hostPID: true\n  nodeName: "+machineOf(t, "c-brokers-100"), "exec sleep infinity")
	signal := func(name string) {
		run(t, "kubectl exec -n "+privileged+" signals -- sh -c 'kill -"+name+" $(grep -ls HOSTNAME=c-brokers-100 /proc/[0-9]*/environ | cut -d/ -f3)'")
	}
	whileProducing(t, func() {
		signal("STOP")
		defer awaitEvictable(t)
		defer signal("CONT")
		// Kafka fences the broker 9 s after its last heartbeat, which is at most 2 s old.
		during(t, (7+15)*time.Second-askEvery, func() {})
		refuseEvictions(t, 30*time.Second)
		if !mayEvict(t, "c-brokers-100") {
			t.Error("the frozen broker cannot be evicted")
		}
	})
}

func rollingRestart(t *testing.T) {
	worst := whileProducing(t, func() {
		before := pods(t)
		run(t, "kubectl annotate pods -l strimzi.io/pool-name=brokers strimzi.io/manual-rolling-update=true")
		await(t, "all brokers to be restarted", func() bool {
			now := pods(t)
			return len(now) == len(before) && len(slices.DeleteFunc(now, func(uid string) bool { return slices.Contains(before, uid) })) == 3
		})
		awaitEvictable(t)
	})
	// A client that has the old address of a leader waits for half a minute.
	if worst >= tooSlow {
		t.Errorf("a write took %s, want less than %s", worst, tooSlow)
	}
}

// restartController replaces the pod that the last release has created.
func restartController(t *testing.T) {
	const uid = "kubectl get pod c-controllers-0 --ignore-not-found -o 'jsonpath={.metadata.uid}'"
	before := run(t, uid)
	run(t, "kubectl annotate pod c-controllers-0 strimzi.io/manual-rolling-update=true")
	await(t, "the controller to be restarted", func() bool { return !slices.Contains([]string{"", before}, run(t, uid)) })
	run(t, "kubectl wait pod c-controllers-0 --for condition=Ready --timeout 5m")
	awaitReady(t)
	awaitEvictable(t)
}

func uninstall(t *testing.T) {
	whileProducing(t, func() {
		before := pods(t)
		run(t, "helm uninstall sluice -n sluice --wait")
		if left := run(t, `kubectl get kafkas,kafkanodepools -o 'jsonpath={.items[*].metadata.finalizers}'`); left != "" {
			t.Errorf("finalizers are left: %s", left)
		}
		if now := pods(t); !slices.Equal(now, before) {
			t.Errorf("the pods are %v, before %v", now, before)
		}
	})
}

// deleteKafka keeps the pods with a finalizer, to read how they have ended.
func deleteKafka(t *testing.T) {
	const setFinalizers = `for pod in $(kubectl get pods -l strimzi.io/cluster=c -o name); do kubectl patch "$pod" --type merge -p '{"metadata": {"finalizers": %s}}'; done`
	run(t, fmt.Sprintf(setFinalizers, `["sluice.dev/test"]`))
	defer run(t, fmt.Sprintf(setFinalizers, "null"))
	run(t, "kubectl delete kafka c")
	var codes []string
	await(t, "all nodes to stop", func() bool {
		codes = strings.Fields(run(t, "kubectl get pods -l strimzi.io/cluster=c -o 'jsonpath={.items[*].status.containerStatuses[0].state.terminated.exitCode}'"))
		return len(codes) == 4
	})
	// Java exits with 143 after SIGTERM, and with 137 if it is killed.
	if want := []string{"143", "143", "143", "143"}; !slices.Equal(codes, want) {
		t.Errorf("the nodes have ended with %v, want %v", codes, want)
	}
}
