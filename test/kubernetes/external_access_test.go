package kubernetes

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/test/suite"
)

// TestExternalAccessKeepsWorkingThroughUpgradesAndListenerChanges has the last release open external listeners, which an upgrade
// must keep. It then adds a listener and metrics, and changes the cluster while clients outside the pods' network use it.
func TestExternalAccessKeepsWorkingThroughUpgradesAndListenerChanges(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Machines)
	useCluster(t)
	startCertManager(t)
	installPrevious(t)
	startKafka(t)
	run(t, "kubectl annotate kafka c sluice.dev/disk-limit=100%") // the volumes are on the disk of the machine, however full that is
	renewOwnCertificate(t)
	run(t, `kubectl patch kafka c --type json -p '
- {op: add, path: /spec/kafka/listeners/-, value: {name: balanced, port: 9095, type: loadbalancer, tls: true,
    configuration: {bootstrap: {annotations: {example.com/scheme: listener}}, perBrokerAnnotationsTemplate: {example.com/scheme: listener}}}}
- {op: add, path: /spec/kafka/template, value: {externalBootstrapService: {metadata: {annotations: {example.com/scheme: template}}},
    perPodService: {metadata: {annotations: {example.com/scheme: template}}}}}
- {op: add, path: /spec/kafka/listeners/-, value: {name: own, port: 9097, type: nodeport, tls: true,
    configuration: {advertisedHostTemplate: node-1, brokerCertChainAndKey: {secretName: own, certificate: crt, key: key}}}}'`)
	assignAddresses(t, map[string]int{"c-kafka-balanced-bootstrap": 1, "c-brokers-balanced-100": 100, "c-brokers-balanced-101": 101, "c-brokers-balanced-102": 102})
	awaitReady(t)
	opened := externalSettings(t)
	if !strings.Contains(opened, `"example.com/scheme":"template"`) {
		t.Fatalf("the last release has not applied the template's annotation:\n%s", opened)
	}
	upgrade(t)
	if now := externalSettings(t); now != opened {
		t.Fatalf("the external Services are\n%s\nand before the upgrade they were\n%s", now, opened)
	}

	followGuide(t, "docs/guides/external-access.md")
	readThroughOwnCertificate(t)
	renewOwnCertificate(t)

	whileUsing(t, "outside", func() {
		whileUsing(t, "balanced", func() {
			scaleUpAndDown(t)
			readThroughOwnCertificate(t)
			before := pods(t)
			// The first block needs the Prometheus Operator's CRDs, so test/e2e runs it.
			for _, script := range scriptsOf(t, "docs/guides/prometheus.md")[1:] {
				t.Log(run(t, script))
			}
			if slices.ContainsFunc(pods(t), func(uid string) bool { return slices.Contains(before, uid) }) {
				t.Error("not all nodes were restarted")
			}
			awaitMetrics(t, "count(kafka_server_replicamanager_leadercount) == 3")
		})
	})
}

func followGuide(t *testing.T, path string) {
	t.Helper()
	for _, script := range scriptsOf(t, path) {
		t.Log(run(t, "cd "+t.TempDir()+"\n"+script))
	}
}

func awaitReason(t *testing.T, reason string) {
	t.Helper()
	message := `kubectl get kafka c -o 'jsonpath={.status.conditions[?(@.reason=="` + reason + `")].message}'`
	await(t, "the reason "+reason, func() bool { return run(t, message) != "" })
	t.Log(run(t, message))
}

func externalServices(t *testing.T) []string {
	t.Helper()
	return strings.Fields(run(t, `kubectl get services -o 'jsonpath={.items[?(@.spec.type!="ClusterIP")].metadata.name}'`))
}

// externalSettings returns everything that a cloud provider reads from the external Services.
func externalSettings(t *testing.T) string {
	t.Helper()
	return run(t, `kubectl get services -o 'jsonpath={range .items[?(@.spec.type!="ClusterIP")]}{.metadata.uid} {.metadata.annotations} {.spec}{"\n"}{end}'`)
}

// assignAddresses assigns load balancer addresses as a cloud provider would, once the Kafka reports that it is waiting for them.
func assignAddresses(t *testing.T, hosts map[string]int) {
	t.Helper()
	awaitReason(t, "AddressPending")
	for service, host := range hosts {
		run(t, fmt.Sprintf("kubectl patch service %s --subresource status --type merge -p 'status: {loadBalancer: {ingress: [{ip: 198.51.100.%d}]}}'", service, host))
	}
}

func scaleUpAndDown(t *testing.T) {
	t.Helper()
	before := externalServices(t)
	run(t, "kubectl annotate kafkanodepool brokers --overwrite 'strimzi.io/next-node-ids=[103]'; kubectl scale kafkanodepool brokers --replicas 4")
	assignAddresses(t, map[string]int{"c-brokers-balanced-103": 103})
	if scheme := run(t, `kubectl get service c-brokers-balanced-103 -o 'jsonpath={.metadata.annotations.example\.com/scheme}'`); scheme != "template" {
		t.Errorf("the new broker's load balancer has the scheme %q, unlike those of the other brokers", scheme)
	}
	for _, listener := range []string{"outside", "balanced"} {
		await(t, "the new broker to lead", func() bool {
			return strings.Contains(tool(t, "org.apache.kafka.tools.TopicCommand --describe --topic "+listener), "Leader: 103")
		})
		askAllBrokers(t, listener, 4)
	}
	run(t, "kubectl scale kafkanodepool brokers --replicas 3; kubectl wait pod c-brokers-103 --for delete --timeout 10m")
	await(t, "the Services of the removed broker to go", func() bool { return slices.Equal(externalServices(t), before) })
	awaitReady(t)
}

func askAllBrokers(t *testing.T, listener string, want int) {
	t.Helper()
	out := run(t, "outside-java "+smallJVM+"org.apache.kafka.tools.LogDirsCommand --describe --topic-list orders"+outsideFlags(t, listener))
	if got := strings.Count(out, `"broker":`); got != want {
		t.Errorf("%d brokers have answered on listener %s, want %d:\n%s", got, listener, want, out)
	}
}

// renewOwnCertificate uses a key in PKCS #1, which Kafka cannot read itself.
func renewOwnCertificate(t *testing.T) {
	t.Helper()
	run(t, "cd "+t.TempDir()+`; openssl genrsa -traditional -out key
		openssl req -x509 -key key -subj /CN=own -addext subjectAltName=DNS:node-1 -days 90 -out crt
		kubectl create secret generic own --from-file . --dry-run=client -o yaml | kubectl apply -f -`)
}

// readThroughOwnCertificate waits until the brokers have the user's current certificate, which is all that the client trusts.
func readThroughOwnCertificate(t *testing.T) {
	t.Helper()
	current := run(t, "kubectl get secret own -o 'jsonpath={.data.crt}' | base64 -d")
	for _, pod := range []string{"c-brokers-100", "c-brokers-101", "c-brokers-102"} {
		await(t, "the certificate to reach "+pod, func() bool {
			return strings.Contains(run(t, "kubectl exec -c kafka "+pod+" -- cat /opt/kafka/tls/listener-9097.pem"), current)
		})
	}
	askAllBrokers(t, "own", 3)
}
