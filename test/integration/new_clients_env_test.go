package integration

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/wait"
	corev1apply "k8s.io/client-go/applyconfigurations/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cli/check"
	"github.com/sluice-kafka/sluice/internal/cli/status"
	"github.com/sluice-kafka/sluice/test/harness"
	testkafka "github.com/sluice-kafka/sluice/test/kafka"
)

// clientScene plays a clientCase in a namespace of its own. The client and Sluice share the credentials in secret.
type clientScene struct {
	clientCase
	t         *testing.T
	in        *harness.Installation
	operator  *harness.Operator
	kafka     *testkafka.Cluster
	admin     *kadm.Client
	authority *testkafka.Authority
	secret    map[string][]byte
}

func startOperatorForClientScenes(t *testing.T) (*harness.Installation, *harness.Operator) {
	cp := controlPlane(t, harness.ControlPlaneOptions{})
	installPodSets(t, cp)
	in, err := cp.InstallChart(t.Context(), os.Stderr, map[string]any{"topics": map[string]any{"credentials": map[string]any{"anySecret": true}}})
	succeeds(t, err)
	operator, err := in.StartOperator(t.Context())
	succeeds(t, err)
	t.Cleanup(operator.Kill)
	return in, operator
}

func (c clientCase) listener() testkafka.Listener {
	l := testkafka.Listener{Name: strings.ToUpper(c.name), TLS: true, Mutual: c.mutual}
	if !c.mutual {
		l.Mechanisms = []string{"SCRAM-SHA-512"}
	}
	return l
}

func (s *clientScene) address() string { return s.kafka.At(s.listener().Name)[0] }

// create writes the resources, with the status that Strimzi would give them.
func (s *clientScene) create() {
	ctx := s.t.Context()
	raw, err := kgo.NewClient(kgo.SeedBrokers(s.kafka.Bootstrap()...))
	succeeds(s.t, err)
	s.t.Cleanup(raw.Close)
	s.admin = kadm.NewClient(raw)
	metadata, err := s.admin.BrokerMetadata(ctx)
	succeeds(s.t, err)
	namespace(s.t, s.in.Client, s.name, nil)
	succeeds(s.t, harness.CreateBrokerPod(ctx, s.in.Client, s.name, s.name))
	authentication := `{"type":"scram-sha-512"}`
	if s.mutual {
		authentication = `{"type":"tls"}`
		s.issueClientCertificate(time.Hour)
	} else {
		s.setPasswordInSecret("first")
	}
	k := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: s.name, Name: s.name, Annotations: map[string]string{apiv1.AnnotationSluiceTopics: "true"}}}
	if !s.onlyTopics {
		k.Annotations[apiv1.AnnotationSluiceRebalance], k.Annotations["sluice.dev/disk-limit"] = "true", "99%"
	}
	if !s.plainForSluice {
		k.Annotations[apiv1.AnnotationTopicsCredentials] = "login"
	}
	portOf := func(address string) int64 { return int64(netip.MustParseAddrPort(address).Port()) }
	k.Spec.Kafka.Listeners = []apiv1.KafkaListener{
		{Name: "plain", Port: portOf(s.kafka.Bootstrap()[0]), Type: apiv1.ListenerInternal},
		{Name: "tls", Port: portOf(s.address()), Type: apiv1.ListenerInternal, TLS: true, Authentication: &apiextensionsv1.JSON{Raw: []byte(authentication)}},
	}
	// The spec never shows a fault, so each cause has to come from Kafka.
	succeeds(s.t, json.Unmarshal([]byte(`{"offsets.topic.replication.factor": 1, "transaction.state.log.replication.factor": 1,
		"transaction.state.log.min.isr": 1}`), &k.Spec.Kafka.Config))
	s.await(patience, "the Kafka is admitted", func(ctx context.Context) error { return s.in.Client.Create(ctx, k) })
	s.createPool()
	succeeds(s.t, harness.EditStatus(ctx, s.in.Client, k, func() {
		k.Status.ClusterID, k.Status.ObservedGeneration = metadata.Cluster, k.Generation
		k.Status.Conditions = []apiv1.Condition{{Type: apiv1.ConditionReady, Status: "True"}}
		k.Status.Listeners = []apiv1.ListenerStatus{
			{Name: "plain", BootstrapServers: s.kafka.Bootstrap()[0]},
			{Name: "tls", BootstrapServers: s.address(), Certificates: []string{string(s.authority.CA())}},
		}
	}))
	topic := &apiv1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Namespace: s.name, Name: s.name, Labels: map[string]string{apiv1.LabelCluster: s.name}}}
	succeeds(s.t, s.in.Client.Create(ctx, topic))
	s.await(patience, "the topic is ready", func(ctx context.Context) error {
		if err := s.in.Client.Get(ctx, client.ObjectKeyFromObject(topic), topic); err != nil || isReady(topic) {
			return err
		}
		return fmt.Errorf("its status is %+v", topic.Status)
	})
}

func (s *clientScene) createPool() {
	ctx, labels := s.t.Context(), map[string]string{apiv1.LabelCluster: s.name, apiv1.LabelKind: apiv1.KindKafka, apiv1.LabelComponentType: apiv1.ComponentKafka}
	pool := &apiv1.KafkaNodePool{ObjectMeta: metav1.ObjectMeta{Namespace: s.name, Name: "brokers", Labels: map[string]string{apiv1.LabelCluster: s.name}}}
	succeeds(s.t, json.Unmarshal(fmt.Appendf(nil, `{"replicas": %d, "roles": ["broker", "controller"],
		"storage": {"type": "persistent-claim", "size": "10Gi"}}`, len(s.kafka.Brokers())), &pool.Spec))
	succeeds(s.t, s.in.Client.Create(ctx, pool))
	succeeds(s.t, harness.EditStatus(ctx, s.in.Client, pool, func() {
		pool.Status.ObservedGeneration, pool.Status.Roles, pool.Status.NodeIDs = pool.Generation, pool.Spec.Roles, nil
		for _, id := range s.kafka.Brokers() {
			pool.Status.NodeIDs = append(pool.Status.NodeIDs, int64(id))
		}
	}))
	set := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": apiv1.GroupStrimziPodSet + "/v1", "kind": "StrimziPodSet", "metadata": map[string]any{"namespace": s.name, "name": s.name + "-brokers"},
	}}
	set.SetLabels(labels)
	succeeds(s.t, s.in.Client.Create(ctx, set))
}

func (s *clientScene) writeSecret(name string, data map[string][]byte) {
	succeeds(s.t, s.in.Client.Apply(s.t.Context(), corev1apply.Secret(name, s.name).WithData(data), client.FieldOwner("test")))
}

func (s *clientScene) setPasswordInSecret(password string) {
	s.secret = map[string][]byte{"sasl.mechanism": []byte("SCRAM-SHA-512"), "username": []byte(s.name), "password": []byte(password)}
	s.writeSecret("login", s.secret)
}

func (s *clientScene) issueClientCertificate(validity time.Duration) {
	certificate, key, err := s.authority.Issue(testkafka.Subject{Name: "client", NotAfter: time.Now().Add(validity)})
	succeeds(s.t, err)
	s.secret = map[string][]byte{"user.crt": certificate, "user.key": key}
	s.writeSecret("login", s.secret)
}

func (s *clientScene) setPasswordInKafka(password string) {
	s.alterUser(nil, []kadm.UpsertSCRAM{{User: s.name, Mechanism: kadm.ScramSha512, Iterations: 4096, Password: password}})
}

func (s *clientScene) alterUser(deletions []kadm.DeleteSCRAM, changes []kadm.UpsertSCRAM) {
	results, err := s.admin.AlterUserSCRAMs(s.t.Context(), deletions, changes)
	succeeds(s.t, err)
	succeeds(s.t, results.Error())
}

// serve has the listener load a new certificate. Its open connections stay.
func (s *clientScene) serve(issuer *testkafka.Authority, validity time.Duration) {
	certificate, key, err := issuer.Issue(testkafka.Subject{Name: "broker", Hosts: []string{"127.0.0.1", "localhost"}, NotAfter: time.Now().Add(validity)})
	succeeds(s.t, err)
	// Kafka reads the file again whenever a config changes, so it must outlast this scene.
	log, err := s.kafka.Log(0)
	succeeds(s.t, err)
	path := filepath.Join(filepath.Dir(log), rand.Text()+".pem")
	succeeds(s.t, os.WriteFile(path, slices.Concat(key, certificate), 0o600))
	results, err := s.admin.AlterBrokerConfigs(s.t.Context(), []kadm.AlterConfig{{Name: "listener.name." + s.name + ".ssl.keystore.location", Value: &path}}, 0)
	succeeds(s.t, err)
	succeeds(s.t, results[0].Err)
}

// replaceCA stops in the middle of Strimzi's key replacement: the Secret and the broker have the new CA, but not the status.
func (s *clientScene) replaceCA() {
	var err error
	s.authority, err = testkafka.NewAuthority("next-ca")
	succeeds(s.t, err)
	s.writeSecret(s.name+"-cluster-ca-cert", map[string][]byte{"ca.crt": s.authority.CA()})
	s.serve(s.authority, 24*time.Hour)
}

// produceAndConsume starts a client, writes a record, and reads the topic in a new group.
func (s *clientScene) produceAndConsume(ctx context.Context) error {
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(s.authority.CA())
	options := []kgo.Opt{kgo.SeedBrokers(s.address()), kgo.DialTLSConfig(config), kgo.ConsumerGroup(rand.Text()), kgo.ConsumeTopics(s.name)}
	if s.mutual {
		pair, err := tls.X509KeyPair(s.secret["user.crt"], s.secret["user.key"])
		succeeds(s.t, err)
		config.Certificates = []tls.Certificate{pair}
	} else {
		options = append(options, kgo.SASL(scram.Auth{User: s.name, Pass: string(s.secret["password"])}.AsSha512Mechanism()))
	}
	application, err := kgo.NewClient(options...)
	succeeds(s.t, err)
	defer application.Close()
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if err := application.Ping(ctx); err != nil {
		return fmt.Errorf("connecting: %w", err)
	}
	if err := application.ProduceSync(ctx, &kgo.Record{Topic: s.name}).FirstErr(); err != nil {
		return fmt.Errorf("producing: %w", err)
	}
	if fetched := application.PollFetches(ctx); fetched.Empty() {
		return fmt.Errorf("consuming: %w", fetched.Err())
	}
	return nil
}

// sluice returns the output of the command, whose exit code only repeats it.
func (s *clientScene) sluice(args ...string) []byte {
	binary, err := harness.Binary(s.t.Context())
	succeeds(s.t, err)
	cmd := exec.CommandContext(s.t.Context(), binary, args...)
	cmd.Stderr = s.t.Output()
	out, _ := cmd.Output()
	return out
}

func (s *clientScene) status() status.ClusterReport {
	var report status.Report
	succeeds(s.t, json.Unmarshal(s.sluice("status", s.name, "-n", s.name, "-o", "json", "--kubeconfig", s.in.Kubeconfig), &report))
	return report.Clusters[0]
}

func (s *clientScene) check() (result check.Result) {
	ca, properties := filepath.Join(s.t.TempDir(), "ca.crt"), filepath.Join(s.t.TempDir(), "client.properties")
	succeeds(s.t, os.WriteFile(ca, s.authority.CA(), 0o600))
	succeeds(s.t, os.WriteFile(properties, fmt.Appendf(nil, `security.protocol=SASL_SSL
sasl.mechanism=SCRAM-SHA-512
sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=%q password=%q;
ssl.truststore.type=PEM
ssl.truststore.location=%s
`, s.name, s.secret["password"], ca), 0o600))
	succeeds(s.t, json.Unmarshal(s.sluice("check", "-o", "json", "--bootstrap-server", s.address(), "--command-config", properties), &result))
	return result
}

const clientScenePause = 10 * time.Second

func (s *clientScene) await(timeout time.Duration, what string, isReached func(context.Context) error) {
	s.t.Helper()
	start := time.Now()
	var last error
	if wait.PollUntilContextTimeout(s.t.Context(), clientScenePause, timeout, true, func(context.Context) (bool, error) {
		last = isReached(s.t.Context())
		return last == nil, nil
	}) != nil {
		s.t.Fatalf("waiting %s until %s: %v", timeout, what, last)
	}
	s.t.Logf("after %s, %s", time.Since(start).Round(time.Second), what)
}

func (s *clientScene) holds(period time.Duration, isKept func(context.Context) error) {
	s.t.Helper()
	if err := wait.PollUntilContextTimeout(s.t.Context(), clientScenePause, period, true, func(context.Context) (bool, error) {
		return false, isKept(s.t.Context())
	}); !wait.Interrupted(err) {
		s.t.Fatal(err)
	}
}
