//go:build linux

package agent

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/cert"
	"k8s.io/cri-streaming/pkg/streaming/remotecommand"

	"github.com/sluice-kafka/sluice/test/nodeagent/sandbox"
)

// streamIdle is when a command or a port-forward without traffic loses its connection, as with a
// kubelet.
const streamIdle = 4 * time.Hour

// listenAsKubelet opens the port of a kubelet. The API server does not verify its certificate
// unless it is configured to.
func (a *Agent) listenAsKubelet(ctx context.Context) (net.Listener, error) {
	host := a.Network.Gateway.IP.String()
	certificate, key, err := cert.GenerateSelfSignedCertKey(host, nil, nil)
	if err != nil {
		return nil, fmt.Errorf("making the certificate of the nodes: %w", err)
	}
	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		return nil, fmt.Errorf("making the certificate of the nodes: %w", err)
	}
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", net.JoinHostPort(host, "0"))
	if err != nil {
		return nil, fmt.Errorf("listening on the kubelet's port: %w", err)
	}
	a.kubeletPort = int32(listener.Addr().(*net.TCPAddr).Port)
	return tls.NewListener(listener, &tls.Config{Certificates: []tls.Certificate{pair}}), nil
}

// serveKubelet serves `kubectl exec`, `kubectl logs` and `kubectl port-forward`. There are no terminals.
func (a *Agent) serveKubelet(ctx context.Context, listener net.Listener) error {
	mux := http.NewServeMux()
	mux.HandleFunc("/exec/{namespace}/{pod}/{container}", func(out http.ResponseWriter, req *http.Request) {
		streams, err := remotecommand.NewOptions(req)
		if err != nil {
			http.Error(out, err.Error(), http.StatusBadRequest)
			return
		}
		in := execution{Agent: a, pod: types.NamespacedName{Namespace: req.PathValue("namespace"), Name: req.PathValue("pod")}}
		remotecommand.ServeExec(out, req, in, in.pod.Name, "", req.PathValue("container"), req.Form["command"], streams,
			streamIdle, remotecommand.DefaultStreamCreationTimeout, remotecommand.SupportedStreamingProtocols)
	})
	mux.HandleFunc("/containerLogs/{namespace}/{pod}/{container}", a.serveLog)
	mux.HandleFunc("/portForward/{namespace}/{pod}", a.servePortForward)
	return serve(ctx, listener, mux)
}

// serveLog answers `kubectl logs` with the whole log so far, whatever the options are.
func (a *Agent) serveLog(out http.ResponseWriter, req *http.Request) {
	http.ServeFile(out, req, filepath.Join(a.Logs, req.PathValue("namespace")+"_"+req.PathValue("pod"), req.PathValue("container")+".log"))
}

// execution implements remotecommand.Executor for a pod.
type execution struct {
	*Agent
	pod types.NamespacedName
}

// ExecInContainer runs a command until it or the container ends.
func (e execution) ExecInContainer(ctx context.Context, _, _, name string, command []string, in io.Reader, out, errs io.WriteCloser,
	_ bool, _ <-chan remotecommand.TerminalSize, _ time.Duration) error {
	w := e.worker(e.pod)
	if w == nil {
		return errNothingRuns
	}
	containers := slices.Concat(w.inits, w.mains)
	i := slices.IndexFunc(containers, func(c *container) bool { return c.spec.Name == name })
	if i < 0 {
		return fmt.Errorf("pod %s has no container %q", e.pod, name)
	}
	p := containers[i].running()
	if p == nil {
		return fmt.Errorf("container %q of pod %s does not run", name, e.pod)
	}
	streams := sandbox.Streams{Out: out, Err: errs}
	if in != nil {
		read, write, err := os.Pipe()
		if err != nil {
			return err
		}
		defer func() { _ = read.Close() }()
		streams.In = read
		go func() {
			_, _ = io.Copy(write, in)
			_ = write.Close()
		}()
	}
	e.Log.Info("Command in container", "pod", e.pod, "container", name, "command", command)
	return containers[i].exec(ctx, p, command, streams)
}
