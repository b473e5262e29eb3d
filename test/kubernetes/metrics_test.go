package kubernetes

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

// envStrimziClone names a clone of Strimzi's repository, to also try its metrics rules and its dashboard.
const envStrimziClone = "STRIMZI"

// startPrometheus returns a function that tells whether a query has a result.
func startPrometheus(t *testing.T, job map[string]any, rules []byte) (hasSeries func(query string) bool) {
	t.Helper()
	prometheus, err := (&harness.ControlPlane{Dir: t.TempDir()}).StartPrometheus(t.Context(), []map[string]any{job}, rules)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(prometheus.Stop)
	return func(query string) bool {
		result, _, err := prometheus.Query(t.Context(), query, time.Now())
		if err != nil {
			t.Fatalf("%s: %v", query, err)
		}
		return len(result.(model.Vector)) > 0
	}
}

// TestNewClusterServesMetricsAndANodePortWithoutAnOptIn needs no opt-in, either for the metrics or for its node port.
func TestNewClusterServesMetricsAndANodePortWithoutAnOptIn(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Machines)
	useCluster(t)
	startCertManager(t)
	run(t, `helm install sluice charts/sluice -n sluice --create-namespace --wait --set image.repository="$IMAGE"`)
	queries := []string{"count(jvm_threads_current) == 4"}
	if os.Getenv(envStrimziClone) == "" {
		t.Log("the rules are empty; to try Strimzi's with its dashboard, set STRIMZI to a clone of its repository")
		run(t, "kubectl create configmap kafka-metrics --from-literal kafka-metrics-config.yml=")
	} else {
		t.Setenv("EXAMPLE", filepath.Join(os.Getenv(envStrimziClone), "examples/metrics/kafka-metrics.yaml"))
		run(t, `sed -n '/^kind: ConfigMap/,$p' "$EXAMPLE" | kubectl apply -f -`)
		queries = dashboardQueries(t)
	}
	startKafka(t, `encryption: "false"`, `encryption: "true"`, "tls: false}]", `tls: false}, {name: external, port: 9094, type: nodeport, tls: true}]
    metricsConfig: {type: jmxPrometheusExporter, valueFrom: {configMapKeyRef: {name: kafka-metrics, key: kafka-metrics-config.yml}}}`)
	whileUsing(t, "external", func() { awaitMetrics(t, queries...) })
}

// awaitMetrics waits until Prometheus scrapes all nodes, and all queries return data.
func awaitMetrics(t *testing.T, queries ...string) {
	t.Helper()
	hasSeries := startPrometheus(t, map[string]any{"job_name": "kafka", "scrape_interval": "30s", "scrape_timeout": "30s", "static_configs": nodeTargets(t)}, nil)
	await(t, "all nodes to be scraped", func() bool { return hasSeries("sum(up) == 4") })
	empty := slices.Clone(queries)
	await(t, "all queries to return data", func() bool {
		before := len(empty)
		if empty = slices.DeleteFunc(empty, hasSeries); len(empty) < before {
			t.Logf("%d queries return data, and these do not yet: %q", len(queries)-len(empty), empty)
		}
		return len(empty) == 0
	})
}

// nodeTargets finds and labels the nodes as Strimzi's PodMonitor does. Debian builds Prometheus without Kubernetes discovery.
func nodeTargets(t *testing.T) (targets []map[string]any) {
	t.Helper()
	for line := range strings.Lines(run(t, `kubectl get pods -l strimzi.io/kind=Kafka -o 'jsonpath={range .items[*]}`+
		`{.status.podIP}:{.spec.containers[0].ports[?(@.name=="tcp-prometheus")].containerPort} {.metadata.name} {.spec.containers[0].name} `+
		`{.metadata.labels.strimzi\.io/cluster} {.metadata.labels.strimzi\.io/name}{"\n"}{end}'`)) {
		pod := strings.Fields(line)
		targets = append(targets, map[string]any{"targets": pod[:1], "labels": map[string]string{
			"namespace": namespace, "kubernetes_pod_name": pod[1], "container": pod[2], "strimzi_io_cluster": pod[3], "strimzi_io_name": pod[4],
		}})
	}
	return targets
}

// dashboardQueries leaves out the queries for the metrics of the kubelet.
func dashboardQueries(t *testing.T) (queries []string) {
	t.Helper()
	dashboard, err := os.ReadFile(filepath.Join(os.Getenv(envStrimziClone), "examples/metrics/grafana-dashboards/strimzi-kafka.json"))
	if err != nil {
		t.Fatal(err)
	}
	variables := strings.NewReplacer("$kubernetes_namespace", namespace, "$strimzi_cluster_name", "c", "$kafka_broker", ".*", "$kafka_topic", ".*", "$kafka_partition", ".*")
	for _, match := range regexp.MustCompile(`"expr": (".*")`).FindAllSubmatch(dashboard, -1) {
		var query string
		if err := json.Unmarshal(match[1], &query); err != nil {
			t.Fatal(err)
		}
		// Kafka creates a topic's counters of failed requests with the first failure, so these two get the broker's total.
		if strings.Contains(query, "brokertopicmetrics_failed") {
			query = strings.Replace(query, `topic!="",`, "", 1)
		}
		if !strings.Contains(query, "(container_") && !strings.Contains(query, "(kubelet_") {
			queries = append(queries, variables.Replace(query))
		}
	}
	if len(queries) == 0 {
		t.Fatal("the dashboard has no queries")
	}
	return queries
}
