package integration

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	testkafka "github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/suite"
)

func TestFailedTunnelIsNeitherADeadNorAHealthyBroker(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Health)
	c := startForwardingCluster(t)
	c.createFakeKafka(t, "shop", 12)
	admin := c.kubeconfigFor(t, "", nil)
	const gate = "sluice check shop -n kafka --exclude-topics '.*0' -o json --without-brokers "
	c.expect(t, admin, gate+"0", 0)
	for fault, cause := range map[tunnelFault]string{
		tunnelRefused: "the port-forward to pod shop-brokers-1 failed", tunnelHangs: "the port-forward to pod shop-brokers-1 failed", portClosed: "nothing listens at port",
	} {
		t.Run(string(fault), func(t *testing.T) {
			c.faults.Store("shop-brokers-1", fault)
			c.expect(t, admin, gate+"0", 3, `"broken":[]`, "BrokersNotAnswering", cause, "!advertised address", "!HiddenTopics")
			if fault != portClosed {
				c.expect(t, admin, gate+"1", 3, cause, "!HiddenTopics")
			}
		})
	}
	t.Run("a pod is missing", func(t *testing.T) {
		succeeds(t, c.Client.Delete(t.Context(), &corev1.Pod{ObjectMeta: inKafka("shop-brokers-1")}, client.GracePeriodSeconds(0)))
		c.expect(t, admin, gate+"0", 3, `"broken":[]`, "pod shop-brokers-1 is not running")
	})
	t.Run("no tunnel works", func(t *testing.T) {
		for id := range 12 {
			c.faults.Store(fmt.Sprint("shop-brokers-", id), tunnelRefused)
		}
		c.expect(t, admin, gate+"0", 2, "says nothing about the brokers")
	})
	c.awaitNoTunnels(t)
}

func inKafka(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: "kafka", Name: name} }

func (c *forwardingCluster) awaitNoTunnels(t *testing.T) {
	if wait.PollUntilContextTimeout(t.Context(), 100*time.Millisecond, patience, true, func(context.Context) (bool, error) { return c.open.Load() == 0, nil }) != nil {
		t.Errorf("%d tunnels are still open", c.open.Load())
	}
}

// seedKafka creates the topic orders, and returns the cluster's ID.
func seedKafka(t *testing.T, kafka *testkafka.Cluster) string {
	raw, err := kgo.NewClient(kgo.SeedBrokers(kafka.Bootstrap()...))
	succeeds(t, err)
	defer raw.Close()
	_, err = kadm.NewClient(raw).CreateTopic(t.Context(), 6, 1, nil, "orders")
	succeeds(t, err)
	succeeds(t, raw.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr())
	metadata, err := kadm.NewClient(raw).BrokerMetadata(t.Context())
	succeeds(t, err)
	return metadata.Cluster
}

// startSecuredKafka creates the Kafka my-cluster with one real broker, and a Secret for each of its listeners scram and mtls.
func (c *forwardingCluster) startSecuredKafka(t *testing.T) (*apiv1.Kafka, *testkafka.Cluster) {
	authority, err := testkafka.NewAuthority("cluster-ca")
	succeeds(t, err)
	hosts := []string{"127.0.0.1", "my-cluster-kafka-bootstrap.kafka.svc"}
	kafka := kafkatest.Start(t, testkafka.Options{Authority: authority, Users: map[string]string{"sluice": "hunter2"}, Listeners: []testkafka.Listener{
		{Name: "SCRAM", TLS: true, Hosts: hosts, Mechanisms: []string{"SCRAM-SHA-512"}}, {Name: "MTLS", TLS: true, Hosts: hosts, Mutual: true}, {Name: "MISNAMED", TLS: true},
	}})
	listeners := []apiv1.KafkaListener{internalListener("plain", kafka.Bootstrap()[0])}
	for _, pair := range [][2]string{{"scram", "scram-sha-512"}, {"mtls", "tls"}, {"misnamed", ""}} {
		l := internalListener(pair[0], kafka.At(strings.ToUpper(pair[0]))[0])
		if l.TLS = true; pair[1] != "" {
			l.Authentication = &apiextensionsv1.JSON{Raw: fmt.Appendf(nil, `{"type":%q}`, pair[1])}
		}
		listeners = append(listeners, l)
	}
	certificate, key, err := authority.Issue(testkafka.Subject{Name: "admin"})
	succeeds(t, err)
	for name, data := range map[string]map[string]string{
		"sluice":                     {"sasl.mechanism": "SCRAM-SHA-512", "username": "sluice", "password": "hunter2"},
		"outdated":                   {"sasl.mechanism": "SCRAM-SHA-512", "username": "sluice", "password": "hunter1"},
		"admin":                      {"user.crt": string(certificate), "user.key": string(key)},
		"my-cluster-cluster-ca-cert": {"ca.crt": string(authority.CA())},
	} {
		succeeds(t, c.Client.Create(t.Context(), &corev1.Secret{ObjectMeta: inKafka(name), StringData: data}))
	}
	return c.createKafka(t, "my-cluster", seedKafka(t, kafka), 1, authority.CA(), listeners...), kafka
}

func TestCommandsFindTheListenerAndTheCredentialsOfAKafka(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Health)
	c := startForwardingCluster(t)
	k, kafka := c.startSecuredKafka(t)
	admin := c.kubeconfigFor(t, "", nil)
	const export = "sluice export my-cluster -n kafka "
	const shrunk = `echo '{"apiVersion": "kafka.strimzi.io/v1", "kind": "KafkaTopic", "spec": {"config": {"retention.ms": 1}},
		"metadata": {"name": "orders", "namespace": "shop", "labels": {"strimzi.io/cluster": "my-cluster"}}}' | sluice validate - --kube-context prod `
	for _, row := range []struct {
		line  string
		code  int
		texts []string
	}{
		{export, 0, []string{"context prod, listener plain, as the anonymous user", "name: orders", "strimzi.io/cluster: my-cluster"}},
		{"sluice export my-cluster -n shop --kafka-namespace kafka", 0, []string{"namespace: shop"}},
		{export + "--secret sluice", 0, []string{"listener scram", `"sluice"`, "!hunter2"}},
		{export + "--secret admin", 0, []string{"listener mtls", "CN=admin"}},
		{"sluice client-properties my-cluster -n kafka --secret sluice >file && " + export + "--command-config file", 0, []string{"from --command-config"}},
		{export + "--secret outdated", 2, []string{"not authenticated", "!hunter1"}},
		{export + "--secret missing", 2, []string{"has no Secret missing"}},
		{export + "--secret admin --listener scram", 2, []string{"scram needs credentials for SCRAM-SHA-512", "!annotation"}},
		{export + "--listener mtls", 2, []string{"--secret", "!annotation"}},
		{export + "--listener misnamed", 2, []string{"is not accepted"}},
		{"sluice check my-cluster", 2, []string{"my-cluster in kafka"}},
		{"sluice export my-cluster -n shop", 2, []string{"--kafka-namespace"}},
		{"sluice __complete top -n kafka ''", 0, []string{"my-cluster"}},
		{"sluice __complete validate --context prod -n kafka --cluster ''", 0, []string{"my-cluster"}},
		{shrunk, 0, []string{"!Using Kafka"}},
		{shrunk + "-n kafka --cluster my-cluster", 2, []string{"--kafka-namespace"}},
		{shrunk + "--kafka-namespace kafka --cluster my-cluster", 0, []string{"1 record"}},
	} {
		c.expect(t, admin, row.line, row.code, row.texts...)
	}
	t.Run("Kafka's tools accept the printed properties", func(t *testing.T) {
		libs, err := testkafka.Fetch(t.Context(), testkafka.DefaultVersion, os.Stderr)
		succeeds(t, err)
		tools := t.TempDir()
		succeeds(t, testkafka.WriteTools(tools, libs))
		for _, row := range []struct{ secret, listener, tool, args, want string }{
			{"sluice", "SCRAM", "kafka-configs.sh", "--command-config /dev/stdin --describe --topic=orders", "orders"},
			{"admin", "MTLS", "kafka-transactions.sh", "--command-config /dev/stdin describe-producers --topic=orders --partition=0", "ProducerId"},
			{"sluice", "SCRAM", "kafka-leader-election.sh", "--admin.config /dev/stdin --election-type unclean --topic=orders --partition=0", "orders-0"},
			{"admin", "MTLS", "kafka-consumer-groups.sh", "--command-config /dev/stdin --list --state", "STATE"},
		} {
			c.expect(t, admin, fmt.Sprintf("sluice client-properties my-cluster -n kafka --secret %s | %q --bootstrap-server %s %s",
				row.secret, filepath.Join(tools, row.tool), kafka.At(row.listener)[0], row.args), 0, row.want)
		}
	})
	t.Run("a closed port is no fault of TLS", func(t *testing.T) {
		c.faults.Store("my-cluster-brokers-0", portClosed)
		defer c.faults.Clear()
		c.expect(t, admin, export+"--secret admin", 2, "nothing listens", "!encrypted", "!trusted")
	})
	t.Run("the status has an outdated CA", func(t *testing.T) {
		old, err := testkafka.NewAuthority("old-ca")
		succeeds(t, err)
		succeeds(t, harness.EditStatus(t.Context(), c.Client, k, func() { k.Status.Listeners[1].Certificates = []string{string(old.CA())} }))
		c.expect(t, admin, export+"--secret sluice", 0)
	})
	t.Run("the printed rules grant what is missing", func(t *testing.T) {
		succeeds(t, harness.Edit(t.Context(), c.Client, k, func() { k.Annotations = map[string]string{apiv1.AnnotationSluiceRebalance: "true"} }))
		succeeds(t, harness.EditStatus(t.Context(), c.Client, k, func() { k.Status.Listeners = nil }))
		c.grantWhatIsAskedFor(t, "sluice rebalance my-cluster -n kafka --secret sluice --leaders-only --dry-run",
			"kafkas", "secrets", "pods", "secrets", "pods/portforward", "kafkanodepools", "kafkarebalances", "configmaps")
	})
	t.Run("the brokers belong to another cluster", func(t *testing.T) {
		succeeds(t, harness.EditStatus(t.Context(), c.Client, k, func() { k.Status.ClusterID = "another" }))
		c.expect(t, admin, export, 2, "status.clusterId", "!orders")
	})
}

// grantWhatIsAskedFor runs a command as a user without permissions, and grants the first rule that it prints, until it succeeds.
func (c *forwardingCluster) grantWhatIsAskedFor(t *testing.T, line string, resources ...string) {
	user, role := c.kubeconfigFor(t, "newcomer", nil), &rbacv1.Role{ObjectMeta: inKafka("newcomer")}
	succeeds(t, c.Client.Create(t.Context(), role))
	succeeds(t, c.Client.Create(t.Context(), &rbacv1.RoleBinding{
		ObjectMeta: inKafka("newcomer"), RoleRef: rbacv1.RoleRef{Kind: "Role", Name: role.Name}, Subjects: []rbacv1.Subject{{Kind: "User", Name: "newcomer"}},
	}))
	for _, resource := range resources {
		var rule rbacv1.PolicyRule
		out := c.expect(t, user, line, 2, "resources: ["+resource+"]", "!chart")
		succeeds(t, yaml.UnmarshalStrict([]byte(regexp.MustCompile(`\{apiGroups.*?\}`).FindString(out)), &rule))
		role.Rules = append(role.Rules, rule)
		succeeds(t, c.Client.Update(t.Context(), role))
		succeeds(t, wait.PollUntilContextTimeout(t.Context(), 50*time.Millisecond, patience, true, func(ctx context.Context) (bool, error) {
			review := &authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{User: "newcomer", ResourceAttributes: &authorizationv1.ResourceAttributes{
				Namespace: "kafka", Verb: rule.Verbs[0], Group: rule.APIGroups[0], Resource: rule.Resources[0], Name: strings.Join(rule.ResourceNames, ""),
			}}}
			err := c.Client.Create(ctx, review)
			return review.Status.Allowed, err
		}))
	}
	c.expect(t, user, line, 0)
}

func TestLiveTopByNameLeaksNoTunnelInTenMinutes(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Health)
	c := startForwardingCluster(t)
	c.startSecuredKafka(t)
	path := newSlowPath(t, c.apiServerPort(), 80*time.Millisecond)
	cmd := c.shell(t, c.kubeconfigFor(t, "", path), `exec script -qefc 'stty rows 40 cols 120; exec sluice top my-cluster -n kafka --secret sluice' /dev/null`)
	var screen strings.Builder
	cmd.Stdout = &screen
	keys, err := cmd.StdinPipe()
	succeeds(t, err)
	succeeds(t, cmd.Start())
	// The client has up to two connections each to the bootstrap address and to the broker, and one to the API server.
	const maxTunnels = 4
	for minute := 1; minute <= 10; minute++ {
		<-time.After(time.Minute)
		t.Logf("minute %d: %d tunnels and %d sockets are open, after %d requests", minute, c.open.Load(), path.open.Load(), c.requests.Load())
		if c.open.Load() > maxTunnels || (minute == 10 && (c.open.Load() == 0 || path.open.Load() > c.open.Load()+1)) {
			t.Error("the tunnels leak, or have not recovered")
		}
		c.faults.Clear()
		if fault, isDue := map[int]tunnelFault{1: "", 3: portClosed, 5: tunnelRefused}[minute]; isDue {
			c.faults.Store("my-cluster-brokers-0", fault)
			path.epoch.Add(1)
		}
	}
	_, _ = io.WriteString(keys, "q")
	succeeds(t, cmd.Wait())
	if t.Log(screen.String()[max(0, screen.Len()-1500):]); !strings.Contains(screen.String(), "little traffic") {
		t.Error("the view has shown no verdict")
	}
	c.awaitNoTunnels(t)
}
