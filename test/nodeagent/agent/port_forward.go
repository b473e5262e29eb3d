//go:build linux

package agent

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/cri-streaming/pkg/streaming/portforward"
	"k8s.io/cri-streaming/pkg/streaming/remotecommand"

	"github.com/sluice-kafka/sluice/test/nodeagent/sandbox"
)

// halfClosedTimeout is how long containerd keeps a forwarded connection after one of its directions has ended.
const halfClosedTimeout = time.Second

// connectionKey is the key of a request's net.Conn in its context.
type connectionKey struct{}

// servePortForward serves one tunnel, which can carry many connections. As with containerd, the tunnel outlives its pod, and
// never leads to a later pod of the same name.
func (a *Agent) servePortForward(out http.ResponseWriter, req *http.Request) {
	pod := types.NamespacedName{Namespace: req.PathValue("namespace"), Name: req.PathValue("pod")}
	conn := req.Context().Value(connectionKey{}).(net.Conn)
	if !a.addTunnel(conn, pod) {
		_ = conn.Close()
		return
	}
	defer a.removeTunnel(conn)

	options, err := portforward.NewV4Options(req)
	if err != nil {
		http.Error(out, err.Error(), http.StatusBadRequest)
		return
	}
	w := a.worker(pod)
	if w == nil {
		http.Error(out, "pod does not exist", http.StatusNotFound)
		return
	}
	if w.currentSandbox() == nil {
		http.Error(out, fmt.Sprintf("pod not found (%q)", pod.Name+"_"+pod.Namespace), http.StatusInternalServerError)
		return
	}
	a.Log.Info("Port-forward", "pod", pod)
	// containerd's errors name a sandbox ID instead of the pod, and no UID.
	portforward.ServePortForward(out, req, forwarder{w}, string(w.current().UID), "", options,
		streamIdle, remotecommand.DefaultStreamCreationTimeout, portforward.SupportedProtocols)
}

// forwarder implements portforward.PortForwarder for a pod. Its errors have the wording of containerd's.
type forwarder struct{ *worker }

// PortForward connects a stream to a port on the pod's localhost.
func (f forwarder) PortForward(ctx context.Context, id, _ string, port int32, stream io.ReadWriteCloser) error {
	s := f.currentSandbox()
	if s == nil {
		return fmt.Errorf("network namespace for sandbox %q is closed", id)
	}
	if err := forward(ctx, s, id, port, stream); err != nil {
		return fmt.Errorf("failed to execute portforward in network namespace %q: %w", "/var/run/netns/cni-"+id, err)
	}
	return nil
}

func forward(ctx context.Context, s *sandbox.Sandbox, id string, port int32, stream io.ReadWriteCloser) error {
	// The data stream ends before the error is written to the error stream.
	defer func() { _ = stream.Close() }()
	conn, err := s.DialLocalhost(ctx, port)
	if err != nil {
		return fmt.Errorf("failed to connect to localhost:%d inside namespace %q, %w", port, id, err)
	}
	defer func() { _ = conn.Close() }()

	ended := make(chan error, 2)
	pass := func(to io.Writer, from io.Reader) {
		_, err := io.Copy(to, from)
		ended <- err
	}
	go pass(conn, stream)
	go pass(stream, conn)
	err = <-ended
	select {
	case second := <-ended:
		err = cmp.Or(err, second)
	case <-time.After(halfClosedTimeout):
	}
	return err
}

func (w *worker) currentSandbox() *sandbox.Sandbox {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.sandbox
}

// addTunnel records an open tunnel. It returns false if the pod's tunnels are broken.
func (a *Agent) addTunnel(conn net.Conn, pod types.NamespacedName) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.brokenTunnels[pod] {
		return false
	}
	a.tunnels[conn] = pod
	return true
}

func (a *Agent) removeTunnel(conn net.Conn) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.tunnels, conn)
}

func (a *Agent) setTunnelsBroken(pod types.NamespacedName, broken bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.brokenTunnels[pod] = broken
	for conn, to := range a.tunnels {
		if broken && to == pod {
			_ = conn.Close()
		}
	}
}
