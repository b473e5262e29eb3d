package e2e

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"path/filepath"
	"slices"
	"syscall"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
)

// outsideKubernetes returns a terminal with the same files and variables, in a network that leads only to the API server.
func (term *terminal) outsideKubernetes() *terminal {
	t := term.t
	server, urlErr := url.Parse(term.plane.Config.Host)
	config, configErr := clientcmd.LoadFromFile(term.plane.Kubeconfig)
	network, err := harness.NewNetwork()
	if err := errors.Join(urlErr, configErr, err); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(network.Close)
	var listener net.Listener
	if err := network.Do(func() (err error) {
		listener, err = net.Listen("tcp4", "127.0.0.1:0")
		return err
	}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go relayConnections(listener, server.Host)

	for _, cluster := range config.Clusters {
		cluster.Server, cluster.TLSServerName = "https://"+listener.Addr().String(), server.Hostname()
	}
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	if err := clientcmd.WriteToFile(*config, kubeconfig); err != nil {
		t.Fatal(err)
	}
	outside := *term
	outside.network, outside.env = network, append(slices.Clone(term.env), "KUBECONFIG="+kubeconfig)
	outside.cannotDialBrokers()
	return &outside
}

func relayConnections(listener net.Listener, address string) {
	pour := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		_ = to.Close()
	}
	for {
		near, err := listener.Accept()
		if err != nil {
			return
		}
		far, err := net.Dial("tcp", address)
		if err != nil {
			_ = near.Close()
			continue
		}
		go pour(near, far)
		go pour(far, near)
	}
}

// cannotDialBrokers tries each listener of the brokers that exist now.
func (term *terminal) cannotDialBrokers() {
	t, pods := term.t, &corev1.PodList{}
	if err := term.client.List(t.Context(), pods, client.InNamespace(namespace), client.MatchingLabels{apiv1.LabelBrokerRole: "true"}); err != nil {
		t.Fatal(err)
	}
	for _, pod := range slices.DeleteFunc(pods.Items, func(p corev1.Pod) bool { return p.Status.PodIP == "" }) {
		k, err := term.get(t.Context())
		if client.IgnoreNotFound(err) != nil {
			t.Fatal(err)
		}
		want := syscall.ENETUNREACH
		if net.ParseIP(pod.Status.PodIP).IsLoopback() {
			want = syscall.ECONNREFUSED // the brokers of the fake Strimzi are on the test's loopback device
		}
		for _, listener := range k.Spec.Kafka.Listeners {
			if err := term.inNetwork(func() error {
				_, err := net.Dial("tcp", net.JoinHostPort(pod.Status.PodIP, fmt.Sprint(listener.Port)))
				return err
			}); !errors.Is(err, want) {
				t.Fatalf("dialing pod %s from the reader's terminal: %v, want %v", pod.Name, err, want)
			}
		}
	}
}
