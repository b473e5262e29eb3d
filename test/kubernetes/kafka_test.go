package kubernetes

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
)

const (
	kafkaVersion = "4.3.2"
	// smallJVM keeps several programs from starving each other on two cores.
	smallJVM  = "-Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dlog4j2.level=WARN "
	smallJava = "java " + smallJVM + "-cp '/opt/kafka/libs/*' "
	bootstrap = " --bootstrap-server c-kafka-bootstrap:9092"
)

// startKafka makes a cluster with the brokers c-brokers-100 to 102, and a topic that needs two of them.
// replacements are pairs of a text in the manifest and another.
func startKafka(t *testing.T, replacements ...string) {
	t.Helper()
	pool := func(role string, replicas int, ids string) string {
		return fmt.Sprintf(`---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata: {name: %ss, labels: {strimzi.io/cluster: c}, annotations: {strimzi.io/next-node-ids: "%s"}}
spec:
  roles: [%[1]s]
  replicas: %[3]d
  resources: {requests: {cpu: 100m}, limits: {memory: 768Mi}}
  jvmOptions: {-XX: {UseSerialGC: "true", TieredStopAtLevel: "1"}}
  storage: {type: persistent-claim, size: 2Gi, deleteClaim: true}
`, role, ids, replicas)
	}
	run(t, strings.NewReplacer(replacements...).Replace(`kubectl apply -f - <<'END'
apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata: {name: c, annotations: {sluice.dev/managed: "true", sluice.dev/encryption: "false"}}
spec:
  kafka:
    version: `+kafkaVersion+`
    listeners: [{name: plain, port: 9092, type: internal, tls: false}]
    # A throttled follower still fetches once in 11 seconds. With the default size it would catch up in a minute.
    config: {default.replication.factor: 3, min.insync.replicas: 2, replica.fetch.max.bytes: 65536, offsets.topic.num.partitions: 3}
`+pool("controller", 1, "[0]")+pool("broker", 3, "[100-102]")+"END"))
	awaitReady(t)
	startPod(t, namespace, "tools", "", "exec sleep infinity")
	tool(t, "org.apache.kafka.tools.TopicCommand --create --topic orders --partitions 6")
}

func awaitReady(t *testing.T) {
	t.Helper()
	run(t, "kubectl wait kafka c --for condition=Ready --timeout 10m")
}

// startPod runs a script in Kafka's image, as its user; more is added to the spec.
func startPod(t *testing.T, in, name, more, script string) {
	t.Helper()
	run(t, fmt.Sprintf(`kubectl apply -f - <<'END'
apiVersion: v1
kind: Pod
metadata: {namespace: %s, name: %s}
spec:
  restartPolicy: Never
  terminationGracePeriodSeconds: 1
  securityContext: {runAsUser: 1000, runAsGroup: 1000, runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
  containers:
    - {name: main, image: "apache/kafka:%s", command: [sh, -c, %q], securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}}
  %s
END
kubectl wait -n %[1]s pod/%[2]s --for condition=Ready --timeout 5m`, in, name, kafkaVersion, script, more))
}

// tool runs one of Kafka's tools, which is named by its class.
func tool(t *testing.T, line string) string {
	t.Helper()
	return run(t, "kubectl exec tools -- "+smallJava+line+bootstrap)
}

func underReplicated(t *testing.T) int {
	t.Helper()
	return strings.Count(tool(t, "org.apache.kafka.tools.TopicCommand --describe --under-replicated-partitions"), "Isr:")
}

// produce starts a pod in which Kafka's Java producer writes with its default settings and acks=all, and returns its log once it
// is writing. A producer that starts while a broker is stopping may wait for that broker for half a minute.
func produce(t *testing.T, name string, perSecond, bytes int) (warmUp string) {
	t.Helper()
	startPod(t, namespace, name, "", "exec "+smallJava+fmt.Sprintf("org.apache.kafka.tools.ProducerPerformance --topic orders --num-records 1000000 "+
		"--throughput %d --record-size %d --command-property acks=all", perSecond, bytes)+bootstrap)
	return afterWindows(t, name)
}

// afterWindows returns the log of a producer when it has reported twice more.
func afterWindows(t *testing.T, pod string) (log string) {
	t.Helper()
	before := len(window.FindAllString(run(t, "kubectl logs "+pod), -1))
	await(t, pod+" to write", func() bool {
		log = run(t, "kubectl logs "+pod)
		return len(window.FindAllString(log, -1)) >= before+2
	})
	return log
}

// The producer prints a line every five seconds, and a stack trace for a record that has failed.
var (
	window  = regexp.MustCompile(`(?m)^\d+ records sent,.* ([0-9.]+) ms max latency`)
	failure = regexp.MustCompile(`(?m)^[a-zA-Z.]+Exception.*|.*NOT_ENOUGH_REPLICAS.*`)
)

// tooSlow is a latency that a rolling restart must not cause.
const tooSlow = 2 * time.Second

// whileProducing fails if a write fails or meets too few replicas during a scene, and returns the worst latency.
func whileProducing(t *testing.T, scene func()) (worst time.Duration) {
	t.Helper()
	warmUp := produce(t, "producer", 10, 1000)
	defer run(t, "kubectl delete pod producer")
	scene()
	log := strings.TrimPrefix(afterWindows(t, "producer"), warmUp)
	for _, w := range window.FindAllStringSubmatch(log, -1) {
		milliseconds, _ := strconv.ParseFloat(w[1], 64) // it is a number
		worst = max(worst, time.Duration(milliseconds)*time.Millisecond)
	}
	if failures := failure.FindAllString(log, -1); len(failures) > 0 {
		t.Errorf("%d writes failed, the first with %s", len(failures), failures[0])
	}
	t.Logf("the worst latency was %s", worst)
	if worst >= tooSlow {
		t.Logf("the producer's log:\n%s", log)
	}
	return worst
}
