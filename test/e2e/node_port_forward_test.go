package e2e

import (
	"io"
	"net"
	"os"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/laptop"
)

// The entrypoint of echoImage is this test program, which calls serveEcho if it is started as echoProgram.
const echoImage, echoProgram = "echo", "/echo-server"

func newEchoImage(t *testing.T) harness.Image {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	return harness.Image{Folder: self, Path: echoProgram}
}

// serveEcho returns only if it fails.
func serveEcho() error {
	listener, err := net.Listen("tcp4", "127.0.0.1:"+laptop.EchoPort)
	if err != nil {
		return err
	}
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		go func() { _, _ = io.Copy(conn, conn) }()
	}
}

func (n nodeTest) portForward(t *testing.T) {
	pod := n.run(t, shell(podsNamespace, "echo", "", func(p *corev1.Pod) {
		p.Spec.Containers = []corev1.Container{{Name: "main", Image: echoImage}}
	}))
	laptop.PortForwardContract(t, n.Config, client.ObjectKeyFromObject(pod))
}
