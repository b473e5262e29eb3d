package laptop

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/portforward"
	"k8s.io/client-go/transport/spdy"
	"k8s.io/streaming/pkg/httpstream"
)

// tunnel is a port-forward that shares no code with the product's.
type tunnel struct {
	httpstream.Connection
	requests int
}

func openTunnel(config *rest.Config, pod types.NamespacedName) (*tunnel, error) {
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	transport, upgrader, err := spdy.RoundTripperFor(config)
	if err != nil {
		return nil, err
	}
	url := client.CoreV1().RESTClient().Post().Namespace(pod.Namespace).Resource("pods").Name(pod.Name).SubResource("portforward").URL()
	conn, _, err := spdy.NewDialerForStreaming(upgrader, &http.Client{Transport: transport}, http.MethodPost, url).
		Dial(portforward.PortForwardProtocolV1Name)
	return &tunnel{Connection: conn}, err
}

// connect returns the data stream and the error stream of a new connection.
func (tun *tunnel) connect(port string) (data, failure httpstream.Stream, err error) {
	tun.requests++
	create := func(kind string) (httpstream.Stream, error) {
		headers := http.Header{}
		headers.Set(corev1.StreamType, kind)
		headers.Set(corev1.PortHeader, port)
		headers.Set(corev1.PortForwardRequestIDHeader, strconv.Itoa(tun.requests))
		return tun.CreateStream(headers)
	}
	if failure, err = create(corev1.StreamTypeError); err != nil {
		return nil, nil, err
	}
	data, err = create(corev1.StreamTypeData)
	return data, failure, err
}

// PodDialer dials addresses whose host begins with the name of a pod, for a test that is itself outside the cluster.
func PodDialer(config *rest.Config, namespace string) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(_ context.Context, _, address string) (net.Conn, error) {
		host, port, err := net.SplitHostPort(address)
		if err != nil {
			return nil, err
		}
		tun, err := openTunnel(config, types.NamespacedName{Namespace: namespace, Name: podOf(host)})
		if err != nil {
			return nil, err
		}
		data, _, err := tun.connect(port)
		if err != nil {
			return nil, errors.Join(err, tun.Close())
		}
		near, far := net.Pipe()
		go func() {
			join(far, data)
			_ = tun.Close()
		}()
		return near, nil
	}
}

// The pod of PortForwardContract echoes what it receives at EchoPort. Nothing listens at closedPort.
const (
	EchoPort   = "7000"
	closedPort = "7001"
)

// PortForwardContract checks the behavior that the fake kubelet has to share with a real kubelet and containerd. It deletes the pod.
func PortForwardContract(t *testing.T, config *rest.Config, pod types.NamespacedName) {
	t.Helper()
	var tun *tunnel
	var data, failure httpstream.Stream
	// The pod may not listen yet. Each attempt needs a new tunnel, because unread data on one SPDY stream blocks other streams.
	await(t, func(context.Context) (err error) {
		tun, err = openTunnel(config, pod)
		must(t, err)
		data, failure, err = tun.connect(EchoPort)
		must(t, err)
		if err := echo(data); err != nil {
			return errors.Join(err, tun.Close())
		}
		return nil
	})
	defer func() { _ = tun.Close() }()
	// Closing the tunnel ends any read that hangs.
	defer time.AfterFunc(timeout, func() { _ = tun.Close() }).Stop()

	// A closed port is reported only after the connection has been accepted, and the tunnel remains usable.
	refusedData, refusal, err := tun.connect(closedPort)
	must(t, err)
	message := awaitEnd(t, refusedData, refusal)
	t.Logf("a closed port: %q", message)
	if !strings.Contains(message, "dial tcp4 127.0.0.1:"+closedPort+": connect: connection refused") {
		t.Error("the error stream does not say that localhost has refused the connection")
	}
	must(t, echo(data))

	// The deletion of the pod ends its connections without an error, and leaves the tunnel open.
	deletePod(t, config, pod)
	if message := awaitEnd(t, data, failure); message != "" {
		t.Errorf("the connection to the deleted pod has ended with the error %q", message)
	}
	data, failure, err = tun.connect(EchoPort)
	must(t, err)
	message = awaitEnd(t, data, failure)
	t.Logf("a new connection in the tunnel of a deleted pod: %q", message)
	if !strings.Contains(message, "sandbox") || strings.Contains(message, "refused") {
		t.Error("the error stream does not say that the sandbox is gone")
	}
	// The SPDY dialer keeps only the text of the API server's status.
	notFound := apierrors.NewNotFound(corev1.Resource("pods"), pod.Name).Error()
	if _, err := openTunnel(config, pod); err == nil || !strings.HasSuffix(err.Error(), notFound) {
		t.Errorf("opening a tunnel to the deleted pod: %v, want %s", err, notFound)
	}
}

func echo(data io.ReadWriter) error {
	const sent = "hello\n"
	if _, err := io.WriteString(data, sent); err != nil {
		return err
	}
	received := make([]byte, len(sent))
	_, err := io.ReadFull(data, received)
	if err == nil && string(received) != sent {
		err = fmt.Errorf("the echo of %q is %q", sent, received)
	}
	return err
}

// awaitEnd returns the text of the error stream once a connection has ended without further data.
func awaitEnd(t *testing.T, data, failure io.Reader) string {
	t.Helper()
	message, err := io.ReadAll(failure)
	must(t, err)
	if unread, err := io.ReadAll(data); len(unread) > 0 || err != nil {
		t.Errorf("the data stream has ended with %q and the error %v", unread, err)
	}
	return string(message)
}

func deletePod(t *testing.T, config *rest.Config, pod types.NamespacedName) {
	t.Helper()
	client, err := kubernetes.NewForConfig(config)
	must(t, err)
	pods := client.CoreV1().Pods(pod.Namespace)
	must(t, pods.Delete(t.Context(), pod.Name, metav1.DeleteOptions{}))
	await(t, func(ctx context.Context) error {
		if _, err := pods.Get(ctx, pod.Name, metav1.GetOptions{}); !apierrors.IsNotFound(err) {
			return errors.Join(fmt.Errorf("pod %s is not gone", pod), err)
		}
		return nil
	})
}
