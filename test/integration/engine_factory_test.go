package integration

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/kafka/policy"
	"github.com/sluice-kafka/sluice/test/suite"
)

// mutualNodes are two brokers and a controller that connect to each other, and accept clients, only with mutual TLS.
type mutualNodes struct {
	*kafka.Cluster
	// files is the folder with the certificates of all nodes, as the kubelet mounts a volume.
	files string
	// client is how the test itself connects.
	client atomic.Pointer[tls.Config]
}

const mutualListener = "INTERNAL"

func startMutualNodes(t *testing.T, version string, signer *kafka.Authority, config map[string]string) *mutualNodes {
	t.Helper()
	n := &mutualNodes{files: t.TempDir()}
	n.replace(t, signer, signer)
	options := map[string]string{
		"listener.security.protocol.map": "CONTROLLER:SSL,PLAINTEXT:PLAINTEXT," + mutualListener + ":SSL",
		"inter.broker.listener.name":     mutualListener,
		"ssl.client.auth":                "required",
		"ssl.keystore.type":              "PEM",
		"ssl.keystore.location":          filepath.Join(n.files, brokerconfig.NodeCertificateFile),
		"ssl.truststore.type":            "PEM",
		"ssl.truststore.location":        filepath.Join(n.files, brokerconfig.ClusterCAFile),
		// With one network thread, a listener sets up its connections in the order of their arrival.
		"num.network.threads": "1",
	}
	maps.Copy(options, config)
	n.Cluster = kafkatest.Start(t, kafka.Options{
		Version: version, Brokers: 2, ClassPath: []string{engineFactoryFolder(t)}, Config: options, Listeners: []kafka.Listener{{Name: mutualListener}},
		Debug: []string{"org.apache.kafka.common.network.SslTransportLayer"},
	})
	return n
}

// engineFactoryFolder returns a folder for Java's class path, with the class that Sluice gives to Kafka's nodes.
func engineFactoryFolder(t *testing.T) string {
	t.Helper()
	folder := t.TempDir()
	if err := os.WriteFile(filepath.Join(folder, brokerconfig.SSLEngineFactoryClassName+".class"), brokerpod.EngineFactoryClass, 0o644); err != nil {
		t.Fatal(err)
	}
	return folder
}

// replace replaces the certificates of the nodes and the client, and the CAs that they trust.
func (n *mutualNodes) replace(t *testing.T, signer *kafka.Authority, trusted ...*kafka.Authority) {
	t.Helper()
	certificate, key, err := signer.Issue(kafka.Subject{Name: "node", Hosts: []string{"127.0.0.1"}})
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		t.Fatal(err)
	}
	var cas []byte
	pool := x509.NewCertPool()
	for _, a := range trusted {
		cas = append(cas, a.CA()...)
		pool.AppendCertsFromPEM(a.CA())
	}
	n.write(t, map[string][]byte{brokerconfig.NodeCertificateFile: slices.Concat(key, certificate), brokerconfig.ClusterCAFile: cas})
	n.client.Store(&tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: pool, ServerName: "127.0.0.1"})
}

// rotate is one step of replacing a CA. Each step is compatible only with the previous step, so it returns when no connection
// that was opened earlier still waits for the server's certificates. Sluice leaves minutes between these steps.
func (n *mutualNodes) rotate(t *testing.T, signer *kafka.Authority, trusted ...*kafka.Authority) {
	t.Helper()
	n.replace(t, signer, trusted...)
	for _, address := range slices.Concat(n.At(mutualListener), n.Controllers()) {
		conn, err := n.dial(t.Context(), "tcp", address)
		if err != nil {
			t.Fatalf("connecting to %s with the new certificates: %v", address, err)
		}
		t.Cleanup(func() { _ = conn.Close() })
	}
}

// dial takes the certificates when it is connected, as Kafka's nodes do.
func (n *mutualNodes) dial(ctx context.Context, network, address string) (net.Conn, error) {
	plain, err := (&net.Dialer{}).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	conn := tls.Client(plain, n.client.Load())
	if err := conn.HandshakeContext(ctx); err != nil {
		return nil, errors.Join(err, plain.Close())
	}
	return conn, nil
}

// write replaces all files at once, as the kubelet does (AtomicWriter in its pkg/volume/util).
func (n *mutualNodes) write(t *testing.T, files map[string][]byte) {
	t.Helper()
	data := filepath.Join(n.files, "..data")
	before, _ := os.Readlink(data)
	next, err := os.MkdirTemp(n.files, "..")
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range files {
		err = errors.Join(err, os.WriteFile(filepath.Join(next, name), content, 0o644))
		if before == "" {
			err = errors.Join(err, os.Symlink(filepath.Join("..data", name), filepath.Join(n.files, name)))
		}
	}
	err = errors.Join(err, os.Symlink(filepath.Base(next), data+"_tmp"), os.Rename(data+"_tmp", data))
	if before != "" {
		err = errors.Join(err, os.RemoveAll(filepath.Join(n.files, before)))
	}
	if err != nil {
		t.Fatal(err)
	}
}

// connect returns a client that uses the current certificates for each connection.
func (n *mutualNodes) connect(t *testing.T) *kgo.Client {
	t.Helper()
	c, err := kgo.NewClient(kgo.SeedBrokers(n.At(mutualListener)...), kgo.RequiredAcks(kgo.AllISRAcks()),
		// An idempotent producer would go on after the timeout.
		kgo.DisableIdempotentWrite(), kgo.RecordDeliveryTimeout(patience), kgo.Dialer(n.dial))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// createTopic creates a topic with one partition, whose first replica leads it.
func createTopic(t *testing.T, c *kgo.Client, name string, minInSync string, replicas ...int32) {
	t.Helper()
	request := kmsg.NewPtrCreateTopicsRequest()
	request.TimeoutMillis = 10_000
	request.Topics = []kmsg.CreateTopicsRequestTopic{{
		Topic: name, NumPartitions: -1, ReplicationFactor: -1,
		ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: replicas}},
		Configs:           []kmsg.CreateTopicsRequestTopicConfig{{Name: "min.insync.replicas", Value: &minInSync}},
	}}
	kafkatest.Eventually(t, func(ctx context.Context) error {
		response, err := request.RequestWith(ctx, c)
		if err != nil {
			return err
		}
		if err := kerr.ErrorForCode(response.Topics[0].ErrorCode); !errors.Is(err, kerr.TopicAlreadyExists) {
			return err
		}
		return nil // an answer was lost
	})
}

func (n *mutualNodes) restart(t *testing.T, id int32) {
	t.Helper()
	if err := errors.Join(n.StopNode(t.Context(), id), n.StartNode(t.Context(), id)); err != nil {
		t.Fatal(err)
	}
}

var (
	// failedHandshake is what SslTransportLayer logs, with the exception in the next line.
	failedHandshake = regexp.MustCompile(`.* DEBUG .* SSL Handshake failed .*\n(.*)\n`)
	// hungUp is the exception that is logged if the peer closes in the middle of the handshake, as a stopping node does. The
	// peer's two-byte alert is unencrypted if it has no keys yet.
	hungUp = regexp.MustCompile(`close_notify|user_canceled|Insufficient buffer remaining for AEAD cipher fragment \(2\)`)
)

// refusals returns the handshakes of all nodes that failed although neither side hung up.
func (n *mutualNodes) refusals(t *testing.T) []string {
	t.Helper()
	var found []string
	for _, id := range append(n.Brokers(), mutualController) {
		path, err := n.Log(id)
		if err != nil {
			t.Fatal(err)
		}
		log, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, failure := range failedHandshake.FindAllStringSubmatch(string(log), -1) {
			if !hungUp.MatchString(failure[1]) {
				found = append(found, fmt.Sprintf("node %d: %s", id, failure[0]))
			}
		}
	}
	return found
}

// noticesARefusal shows that refusals can detect a failed handshake, with a client that trusts no CA.
func (n *mutualNodes) noticesARefusal(t *testing.T) {
	t.Helper()
	n.client.Store(&tls.Config{RootCAs: x509.NewCertPool(), ServerName: "127.0.0.1"})
	kafkatest.Eventually(t, func(ctx context.Context) error {
		if conn, err := n.dial(ctx, "tcp", n.At(mutualListener)[0]); err == nil {
			t.Fatalf("a client that trusts nobody has connected (closed: %v)", conn.Close())
		}
		if n.refusals(t) == nil {
			return errors.New("the logs show no refusal")
		}
		return nil
	})
}

// mutualController is the ID of the controller.
const mutualController = 1000

// requireJDK is kafkatest.Require for a test that also compiles Java.
func requireJDK(t *testing.T) {
	t.Helper()
	kafkatest.Require(t)
	if err := policy.Available(); err != nil && os.Getenv("CI") != "true" {
		t.Skip(err)
	}
}

// TestEmbeddedSSLEngineFactoryClassMatchesItsJavaSource compares the behavior of the two classes rather than their bytes, because
// compilers order constants differently.
func TestEmbeddedSSLEngineFactoryClassMatchesItsJavaSource(t *testing.T) {
	suite.Declare(t, suite.Long, suite.TLS)
	t.Parallel()
	requireJDK(t)
	libs, err := kafka.Fetch(t.Context(), kafka.DefaultVersion, os.Stderr)
	if err != nil {
		t.Fatal(err)
	}
	const folder = "../../internal/cluster/brokerpod"
	run := func(name string, args ...string) string {
		output, err := exec.CommandContext(t.Context(), name, args...).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", name, err, output)
		}
		return string(output)
	}
	constants := regexp.MustCompile(`#\d+`)
	code := func(folder string) string {
		return constants.ReplaceAllString(run("javap", "-p", "-c", filepath.Join(folder, brokerconfig.SSLEngineFactoryClassName+".class")), "")
	}
	compiled := t.TempDir()
	run("javac", "--release", "17", "-g:none", "-cp", filepath.Join(libs, "*"), "-d",
		compiled, filepath.Join(folder, brokerconfig.SSLEngineFactoryClassName+".java"))
	if diff := cmp.Diff(code(compiled), code(folder)); diff != "" {
		t.Errorf("make generate-class was not run after a change (-source +embedded):\n%s", diff)
	}
}

// TestKafkaNodesReloadReplacedCertificatesWhileAClientWrites replaces the CA and all certificates while a client writes.
func TestKafkaNodesReloadReplacedCertificatesWhileAClientWrites(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.TLS)
	t.Parallel()
	old, next := authority(t, "old"), authority(t, "next")
	for _, version := range kafka.SelectedVersions() {
		t.Run(version, func(t *testing.T) {
			n := startMutualNodes(t, version, old, map[string]string{"ssl.engine.factory.class": brokerconfig.SSLEngineFactoryClassName})
			c := n.connect(t)
			createTopic(t, c, "written", "1", 0, 1)
			written := write(t, c, "written")

			n.rotate(t, old, old, next)
			n.rotate(t, next, old, next)
			n.restart(t, 0)
			n.rotate(t, next, next)
			n.restart(t, mutualController)
			createTopic(t, c, "unused", "1", 0) // the brokers have found the controller again
			n.restart(t, 1)
			if count, err := written(); count == 0 || err != nil {
				t.Errorf("after %d records: %v", count, err)
			}

			// Broker 0 leads everything now, so it must create a new client to copy from the other broker.
			n.write(t, map[string][]byte{brokerconfig.NodeCertificateFile: nil, brokerconfig.ClusterCAFile: nil})
			createTopic(t, c, "copied", "2", 1, 0)
			if err := c.ProduceSync(t.Context(), &kgo.Record{Topic: "copied"}).FirstErr(); err != nil {
				t.Errorf("with empty files: %v", err)
			}
			if refused := n.refusals(t); refused != nil {
				t.Errorf("connections were refused:\n%s", strings.Join(refused, ""))
			}
			n.noticesARefusal(t)
		})
	}
	// This is why the class exists. If it fails with a new version, that version may not need the class.
	t.Run("not with Kafka's own factory", func(t *testing.T) {
		n := startMutualNodes(t, kafka.DefaultVersion, old, nil)
		n.replace(t, old, old, next)
		n.replace(t, next, old, next)
		n.replace(t, next, next)
		n.restart(t, mutualController)
		kafkatest.Eventually(t, func(context.Context) error {
			if n.refusals(t) == nil {
				return errors.New("no connection was refused")
			}
			return nil
		})
	})
}

func authority(t *testing.T, name string) *kafka.Authority {
	t.Helper()
	a, err := kafka.NewAuthority(name)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// write writes records one after the other until the returned function is called.
func write(t *testing.T, c *kgo.Client, topic string) func() (acknowledged int, err error) {
	ctx, stop := context.WithCancel(t.Context())
	done := make(chan error)
	count := 0
	go func() {
		var err error
		for ctx.Err() == nil && err == nil {
			// Do not use ctx, because canceling it would fail the last record.
			if err = c.ProduceSync(t.Context(), &kgo.Record{Topic: topic}).FirstErr(); err == nil {
				count++
			}
		}
		done <- err
	}()
	return func() (int, error) {
		stop()
		err := <-done
		return count, err
	}
}
