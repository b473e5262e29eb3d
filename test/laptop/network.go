package laptop

import (
	"errors"
	"io"
	"net"
	"net/url"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/sluice-kafka/sluice/test/harness"
)

// connect creates the laptop's network, and returns the API server as the laptop sees it. The network has no route, and its only open
// port relays TCP connections to the API server.
func (l *Laptop) connect(t *testing.T) *clientcmdapi.Cluster {
	t.Helper()
	if l.Remote {
		return &clientcmdapi.Cluster{Server: l.Admin.Host, TLSServerName: l.Admin.ServerName, CertificateAuthorityData: l.Admin.CAData}
	}
	server, err := url.Parse(l.Admin.Host)
	must(t, err)
	l.network, err = harness.NewNetwork()
	must(t, err)
	t.Cleanup(l.network.Close)
	var listener net.Listener
	must(t, l.inNetwork(func() (err error) {
		listener, err = net.Listen("tcp4", "127.0.0.1:0")
		return err
	}))
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go relay(conn, server.Host)
		}
	}()
	return &clientcmdapi.Cluster{
		Server: "https://" + listener.Addr().String(), TLSServerName: server.Hostname(), CertificateAuthorityData: l.Admin.CAData,
	}
}

func relay(client net.Conn, address string) {
	server, err := net.Dial("tcp", address)
	if err != nil {
		_ = client.Close()
		return
	}
	join(client, server)
}

// join copies in both directions, and closes each side when the other side has ended.
func join(a, b io.ReadWriteCloser) {
	go func() {
		_, _ = io.Copy(a, b)
		_ = a.Close()
	}()
	_, _ = io.Copy(b, a)
	_ = b.Close()
}

func (l *Laptop) inNetwork(f func() error) error {
	if l.network == nil {
		return f()
	}
	return l.network.Do(f)
}

// cannotDialBrokers checks that the test reaches the pod of each broker, and that the laptop does not.
func (l *Laptop) cannotDialBrokers(t *testing.T) {
	t.Helper()
	if l.Remote {
		return
	}
	for _, broker := range l.brokers(t) {
		pod, err := l.admin.CoreV1().Pods(l.Kafka.Namespace).Get(t.Context(), podOf(broker.Host), metav1.GetOptions{})
		must(t, err)
		dial := func() error {
			conn, err := net.DialTimeout("tcp", net.JoinHostPort(pod.Status.PodIP, strconv.Itoa(int(broker.Port))), time.Minute)
			if err != nil {
				return err
			}
			return conn.Close()
		}
		must(t, dial())
		if err := l.inNetwork(dial); !errors.Is(err, syscall.ENETUNREACH) {
			t.Fatalf("dialing pod %s from the laptop: %v, want an unreachable network", pod.Name, err)
		}
	}
}

// podOf returns the pod in the advertised host of an internal listener.
func podOf(host string) string {
	pod, _, _ := strings.Cut(host, ".")
	return pod
}
