package integration

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/cri-streaming/pkg/streaming/portforward"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
)

// forwardingCluster is a real API server with one node. Its kubelet serves port-forwards with the handler that containerd uses,
// and all of its pods share this machine's loopback.
type forwardingCluster struct {
	*harness.ControlPlane
	binary string
	// faults has a tunnelFault for the name of a pod.
	faults         sync.Map
	open, requests atomic.Int32
}

type tunnelFault string

const (
	tunnelRefused tunnelFault = "the kubelet fails"
	tunnelHangs   tunnelFault = "the kubelet hangs"
	portClosed    tunnelFault = "the port is closed"
)

func startForwardingCluster(t testing.TB) *forwardingCluster {
	c := &forwardingCluster{ControlPlane: controlPlane(t, harness.ControlPlaneOptions{})}
	succeeds(t, c.InstallCRDs(t.Context()))
	var err error
	c.binary, err = harness.Binary(t.Context())
	succeeds(t, err)
	kubelet := httptest.NewTLSServer(http.HandlerFunc(func(out http.ResponseWriter, req *http.Request) {
		c.requests.Add(1)
		pod := filepath.Base(req.URL.Path)
		switch fault, _ := c.faults.Load(pod); fault {
		case tunnelRefused:
			http.Error(out, "the runtime is down", http.StatusInternalServerError)
		case tunnelHangs:
			<-t.Context().Done()
		default:
			c.open.Add(1)
			defer c.open.Add(-1)
			portforward.ServePortForward(out, req, c, pod, "", &portforward.V4Options{}, time.Hour, time.Minute, portforward.SupportedProtocols)
		}
	}))
	t.Cleanup(kubelet.Close)
	node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "node"}}
	node.Status.Addresses = []corev1.NodeAddress{{Type: corev1.NodeInternalIP, Address: "127.0.0.1"}}
	node.Status.DaemonEndpoints.KubeletEndpoint.Port = portIn(kubelet.Listener.Addr().String())
	succeeds(t, c.Client.Create(t.Context(), node))
	succeeds(t, c.Client.Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "kafka"}}))
	return c
}

func portIn(address string) int32 { return int32(netip.MustParseAddrPort(address).Port()) }

// PortForward implements portforward.PortForwarder.
func (c *forwardingCluster) PortForward(ctx context.Context, pod, _ string, port int32, stream io.ReadWriteCloser) error {
	defer func() { _ = stream.Close() }()
	if fault, _ := c.faults.Load(pod); fault == portClosed {
		return &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", fmt.Sprint("127.0.0.1:", port))
	if err != nil {
		return err
	}
	go func() {
		_, _ = io.Copy(conn, stream)
		_ = conn.Close()
	}()
	_, _ = io.Copy(stream, conn)
	return nil
}

// createKafka creates a Kafka with running pods, and with the status that Strimzi would give it.
func (c *forwardingCluster) createKafka(t testing.TB, name, clusterID string, pods int, ca []byte, listeners ...apiv1.KafkaListener) *apiv1.Kafka {
	k := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: "kafka", Name: name}}
	k.Spec.Kafka.Listeners = listeners
	succeeds(t, c.Client.Create(t.Context(), k))
	k.Status.ClusterID = clusterID
	for _, l := range listeners {
		status := apiv1.ListenerStatus{Name: l.Name, BootstrapServers: fmt.Sprintf("%s-kafka-bootstrap.kafka.svc:%d", name, l.Port)}
		if l.TLS {
			status.Certificates = []string{string(ca)}
		}
		k.Status.Listeners = append(k.Status.Listeners, status)
	}
	succeeds(t, c.Client.Status().Update(t.Context(), k))
	for id := range pods {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "kafka", Name: fmt.Sprint(name, "-brokers-", id)}}
		pod.Labels = map[string]string{apiv1.LabelCluster: name, apiv1.LabelComponentType: apiv1.ComponentKafka}
		pod.Spec = corev1.PodSpec{NodeName: "node", Containers: []corev1.Container{{Name: "kafka", Image: "none"}}}
		succeeds(t, c.Client.Create(t.Context(), pod))
		pod.Status.Phase, pod.Status.PodIP = corev1.PodRunning, "127.0.0.1"
		succeeds(t, c.Client.Status().Update(t.Context(), pod))
	}
	return k
}

func internalListener(name, address string) apiv1.KafkaListener {
	return apiv1.KafkaListener{Name: name, Port: int64(portIn(address)), Type: apiv1.ListenerInternal}
}

// createFakeKafka starts fake brokers that advertise the names of their pods.
func (c *forwardingCluster) createFakeKafka(t testing.TB, name string, brokers int) {
	embedded := kafkatest.StartEmbedded(t, brokers)
	answerAsLargeCluster(embedded.Fake, 300, func(id int, port int32) (string, int32) {
		return fmt.Sprintf("%[1]s-brokers-%[2]d.%[1]s-kafka-brokers.kafka.svc", name, id), port
	})
	c.createKafka(t, name, "large", brokers, nil, internalListener("plain", embedded.Bootstrap()[0]))
}

// kubeconfigFor writes a kubeconfig with the context "prod". user and path are optional.
func (c *forwardingCluster) kubeconfigFor(t testing.TB, user string, path *slowPath) string {
	config, err := clientcmd.LoadFromFile(c.Kubeconfig)
	succeeds(t, err)
	current := config.Contexts[config.CurrentContext]
	config.Contexts["prod"], config.CurrentContext, config.AuthInfos[current.AuthInfo].Impersonate = current, "prod", user
	if path != nil {
		config.Clusters[current.Cluster].Server = "https://" + path.Addr().String()
	}
	file := filepath.Join(t.TempDir(), "kubeconfig")
	succeeds(t, clientcmd.WriteToFile(*config, file))
	return file
}

func (c *forwardingCluster) apiServerPort() int32 {
	return portIn(strings.Trim(strings.TrimPrefix(c.Config.Host, "https:"), "/"))
}

func (c *forwardingCluster) shell(t testing.TB, kubeconfig, line string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), "sh", "-c", line)
	cmd.Dir = t.TempDir()
	cmd.Env = append(os.Environ(), "KUBECONFIG="+kubeconfig, "TERM=xterm", "PATH="+filepath.Dir(c.binary)+":"+os.Getenv("PATH"))
	return cmd
}

// expect runs a command line, checks its exit code and its output, and returns the output with its lines joined. A text
// that begins with "!" must be absent.
func (c *forwardingCluster) expect(t testing.TB, kubeconfig, line string, code int, texts ...string) string {
	t.Helper()
	cmd := c.shell(t, kubeconfig, line)
	raw, _ := cmd.CombinedOutput()
	t.Logf("$ %s\n%s", line, raw)
	out := strings.Join(strings.Fields(strings.ReplaceAll(string(raw), "\\\n", "")), " ")
	if cmd.ProcessState.ExitCode() != code {
		t.Errorf("exit code %d, want %d", cmd.ProcessState.ExitCode(), code)
	}
	for _, text := range texts {
		if text, isUnwanted := strings.CutPrefix(text, "!"); strings.Contains(out, text) == isUnwanted {
			t.Errorf("the output contains %q: %t", text, isUnwanted)
		}
	}
	return out
}

// slowPath is a proxy to a port on loopback. It adds a delay to each round trip, including TCP's handshake.
type slowPath struct {
	net.Listener
	// open counts the connections that the client has not closed.
	open atomic.Int32
	// epoch silences the older connections when it changes, as a router does that has forgotten them.
	epoch atomic.Int32
}

func newSlowPath(t testing.TB, port int32, roundTrip time.Duration) *slowPath {
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	succeeds(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	p := &slowPath{Listener: listener}
	go func() {
		for near, err := p.Accept(); err == nil; near, err = p.Accept() {
			time.AfterFunc(roundTrip, func() {
				far, err := new(net.Dialer).DialContext(t.Context(), "tcp", fmt.Sprint("127.0.0.1:", port))
				if err != nil {
					_ = near.Close()
					return
				}
				p.open.Add(1)
				defer p.open.Add(-1)
				go p.pass(near, far, roundTrip/2)
				p.pass(far, near, roundTrip/2)
				_, _ = near.Close(), far.Close()
			})
		}
	}()
	return p
}

func (p *slowPath) pass(to, from net.Conn, delay time.Duration) {
	type packet struct {
		data []byte
		due  time.Time
	}
	packets, epoch := make(chan packet, 1024), p.epoch.Load()
	go func() {
		defer close(packets)
		buffer := make([]byte, 64<<10)
		for n, err := from.Read(buffer); err == nil; n, err = from.Read(buffer) {
			packets <- packet{slices.Clone(buffer[:n]), time.Now().Add(delay)}
		}
	}()
	for next := range packets {
		if <-time.After(time.Until(next.due)); epoch == p.epoch.Load() {
			_, _ = to.Write(next.data)
		}
	}
	_ = to.(*net.TCPConn).CloseWrite()
}
