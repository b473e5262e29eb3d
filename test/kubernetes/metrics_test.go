//go:build kubernetes

package kubernetes

import (
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"github.com/sluice-kafka/sluice/test/harness"
)

var strimzi = flag.String("strimzi", "", "clone of Strimzi's repository, to also try its metrics rules and its dashboard")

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

// checkMetrics finds the nodes as a PodMonitor does, and gives their series the labels that Strimzi's dashboard uses.
func checkMetrics(t *testing.T) {
	t.Helper()
	const meta = "__meta_kubernetes_"
	relabel := []map[string]any{
		{"action": "keep", "source_labels": []string{meta + "pod_label_strimzi_io_kind", meta + "pod_container_port_name"}, "regex": "Kafka;tcp-prometheus"},
		{"action": "labelmap", "regex": meta + "pod_label_(.+)"},
	}
	for label, source := range map[string]string{"namespace": "namespace", "kubernetes_pod_name": "pod_name", "container": "pod_container_name"} {
		relabel = append(relabel, map[string]any{"source_labels": []string{meta + source}, "target_label": label})
	}
	hasSeries := startPrometheus(t, map[string]any{
		"job_name": "kafka", "scrape_interval": "20s", "scrape_timeout": "20s", "relabel_configs": relabel,
		"kubernetes_sd_configs": []map[string]string{{"role": "pod", "kubeconfig_file": os.Getenv("KUBECONFIG")}},
	}, nil)
	queries := []string{"sum(up) == 4", "count(kafka_server_replicamanager_leadercount) == 3"}
	awaitAll := func() {
		empty := slices.Clone(queries)
		await(t, "all queries to return data", func() bool {
			before := len(empty)
			if empty = slices.DeleteFunc(empty, hasSeries); len(empty) < before {
				t.Logf("no data yet for %q", empty)
			}
			return len(empty) == 0
		})
	}
	awaitAll()
	if *strimzi == "" {
		t.Log("Strimzi's rules and dashboard were not tried: set STRIMZI to a clone of its repository")
		return
	}
	t.Setenv("EXAMPLE", filepath.Join(*strimzi, "examples/metrics/kafka-metrics.yaml"))
	run(t, `sed -n '/^kind: ConfigMap/,$p' "$EXAMPLE" | kubectl apply -f -
		kubectl patch kafka c --type merge -p 'spec: {kafka: {metricsConfig: {valueFrom: {configMapKeyRef: {key: kafka-metrics-config.yml}}}}}'`)
	awaitReady(t)
	ofDashboard := dashboardQueries(t)
	queries = slices.Concat(ofDashboard, queries)
	awaitAll()
	t.Logf("all nodes are scraped, and all %d Kafka and JVM queries of Strimzi's dashboard return data", len(ofDashboard))
}

// dashboardQueries leaves out those for the metrics of the kubelet.
func dashboardQueries(t *testing.T) (queries []string) {
	t.Helper()
	dashboard, err := os.ReadFile(filepath.Join(*strimzi, "examples/metrics/grafana-dashboards/strimzi-kafka.json"))
	if err != nil {
		t.Fatal(err)
	}
	variables := strings.NewReplacer("$kubernetes_namespace", namespace, "$strimzi_cluster_name", "c", "$kafka_broker", ".*", "$kafka_topic", ".*", "$kafka_partition", ".*")
	for _, match := range regexp.MustCompile(`"expr": (".*")`).FindAllSubmatch(dashboard, -1) {
		var query string
		if err := json.Unmarshal(match[1], &query); err != nil {
			t.Fatal(err)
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
