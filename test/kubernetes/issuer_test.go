package kubernetes

import (
	"encoding/base64"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

const kafkaWithIssuer = `
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: company}
spec: {ca: {secretName: company}}
---
apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata: {name: c, annotations: {sluice.dev/managed: "true", sluice.dev/cluster-issuer: company}}
spec:
  kafka:
    version: ` + kafkaVersion + `
    listeners: [{name: tls, port: 9093, type: internal, tls: true}]
    config: {offsets.topic.replication.factor: 1, transaction.state.log.replication.factor: 1, transaction.state.log.min.isr: 1}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata: {name: both, labels: {strimzi.io/cluster: c}}
spec:
  roles: [controller, broker]
  replicas: 1
  resources: {requests: {cpu: 100m}, limits: {memory: 768Mi}}
  jvmOptions: {-XX: {UseSerialGC: "true", TieredStopAtLevel: "1"}}
  storage: {type: persistent-claim, size: 2Gi, deleteClaim: true}
`

// TestExpiringIssuerCAFiresAnAlertUntilItIsRenewed lets the intermediate CA behind a cluster's issuer expire, and then renews
// only that CA. Prometheus has the chart's rules with their real durations.
func TestExpiringIssuerCAFiresAnAlertUntilItIsRenewed(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Machines)
	const alert = `ALERTS{alertname="SluiceClusterCertificateExpiring", alertstate="firing", cluster="c"}`
	useCluster(t)
	startCertManager(t)
	run(t, `helm install sluice charts/sluice -n sluice --create-namespace --wait --set image.repository="$IMAGE" \
		--set replicas=1 --set metrics.secure=false`)
	hasSeries := watchOperatorAlerts(t)
	root := harness.NewCA(t, nil, "root", time.Now().AddDate(10, 0, 0))
	connect := startClientWithRoot(t, root)

	end := time.Now().Add(3 * time.Minute)
	setIssuerCA(t, harness.NewCA(t, root, "issuing", end))
	run(t, "kubectl apply -f - <<'END'"+kafkaWithIssuer+"END")
	await(t, "the alert", func() bool { return hasSeries(alert) })
	warning := run(t, `kubectl get kafka c -o 'jsonpath={.status.conditions[?(@.reason=="CertificateNotRenewed")].message}'`)
	if !time.Now().Before(end) || !strings.Contains(warning, end.UTC().Format(time.RFC3339)) {
		t.Fatalf("the alert fired %s before the CA expires, with the warning %q", time.Until(end), warning)
	}
	t.Logf("the alert fired %s before the CA expires: %s", time.Until(end).Round(time.Second), warning)
	if !hasSeries(fmt.Sprintf("sluice_cluster_certificate_expiration_timestamp_seconds == %d", end.Unix())) {
		t.Error("the metric does not have the CA's expiry")
	}
	awaitReady(t)
	const identities = `kubectl get pod/c-both-0 secret/c-both-0-listeners-tls -o 'jsonpath={.items[*].metadata.uid} {..restartCount}'`
	before := run(t, identities)

	hasReason := func(reason string) bool {
		return slices.Contains(strings.Fields(run(t, "kubectl get kafka c -o 'jsonpath={.status.conditions[*].reason}'")), reason)
	}
	await(t, "the warning that the CA has expired", func() bool { return hasReason("CertificateExpired") })
	if out, err := connect(); err == nil || !strings.Contains(out, "CertificateExpiredException") {
		t.Fatalf("the client did not refuse the expired CA: %v\n%s", err, out)
	}

	renewed := time.Now()
	setIssuerCA(t, harness.NewCA(t, root, "issuing", renewed.AddDate(1, 0, 0)))
	await(t, "the warnings and the alert to end", func() bool {
		return !hasReason("CertificateExpired") && !hasReason("CertificateNotRenewed") && !hasSeries(alert)
	})
	await(t, "the client to connect", func() bool {
		_, err := connect()
		return err == nil
	})
	t.Logf("the client connected %s after the renewal", time.Since(renewed).Round(time.Second))
	if now := run(t, identities); now != before {
		t.Errorf("the broker was restarted, or its Secret was deleted: %s, before %s", now, before)
	}
}

func setIssuerCA(t *testing.T, ca *harness.CA) {
	t.Helper()
	run(t, fmt.Sprintf(`kubectl apply -f - <<'END'
apiVersion: v1
kind: Secret
metadata: {name: company}
data: {tls.crt: %q, tls.key: %q}
END`, base64.StdEncoding.EncodeToString(ca.Chain), base64.StdEncoding.EncodeToString(ca.Key)))
}

// startClientWithRoot returns a function with which Kafka's Java client lists the topics. It trusts only the root.
func startClientWithRoot(t *testing.T, root *harness.CA) (connect func() (string, error)) {
	t.Helper()
	startPod(t, namespace, "tools", "", "exec sleep infinity")
	config := "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.certificates=" + strings.ReplaceAll(string(root.Chain), "\n", `\n`)
	if written := run(t, `kubectl exec tools -- sh -c 'printf %s "$0" > "$1"; cat "$1"' '`+config+"' /dev/shm/client.properties"); written != config {
		t.Fatalf("the client has the properties %q", written)
	}
	return func() (string, error) {
		return try("kubectl exec tools -- " + smallJava + "org.apache.kafka.tools.TopicCommand --list --command-config /dev/shm/client.properties " +
			"--bootstrap-server c-kafka-bootstrap." + namespace + ".svc:9093")
	}
}

// watchOperatorAlerts has a Prometheus scrape the operator's pod, and returns a function that tells whether a query has a result.
func watchOperatorAlerts(t *testing.T) (hasSeries func(query string) bool) {
	t.Helper()
	rules, err := os.ReadFile("charts/sluice/files/alerts.yaml")
	if err != nil {
		t.Fatal(err)
	}
	ip := run(t, "kubectl get pods -n sluice -l app.kubernetes.io/name=sluice --field-selector status.phase=Running -o 'jsonpath={.items[0].status.podIP}'")
	job := map[string]any{"job_name": "sluice/sluice", "static_configs": []any{map[string]any{"targets": []string{net.JoinHostPort(ip, "8443")}}}}
	hasSeries = startPrometheus(t, job, rules)
	await(t, "Prometheus to scrape the operator", func() bool { return hasSeries("up == 1") })
	return hasSeries
}
