// Package tunnel connects to a pod's port through the API server, as kubectl port-forward does, but without a local port.
//
// Each connection has its own tunnel. The streams of a shared tunnel would block each other, and a tunnel that has gone silent
// is noticed only by the timeout of a request, which then closes it.
package tunnel

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/portforward"
	"k8s.io/client-go/transport/spdy"
	"k8s.io/streaming/pkg/httpstream"
)

// Some causes of a failure. Only ErrPortClosed says something about the pod.
var (
	ErrForbidden  = errors.New("it is forbidden")
	ErrPortClosed = errors.New("nothing listens at the port")
	ErrLost       = errors.New("its connection was lost")
)

// Dial opens a tunnel. A closed port is reported only afterward, so each failure of the connection is passed to explain, and
// reads and writes return the result. A server that stalls can keep Dial waiting after ctx has ended.
func Dial(ctx context.Context, config *rest.Config, pod types.NamespacedName, port string, explain func(error) error) (net.Conn, error) {
	tunnel, err := upgrade(ctx, config, pod)
	if err != nil {
		return nil, err
	}
	// Creating both streams at once saves a round trip. The server pairs them by the request ID.
	var streams [2]httpstream.Stream
	var group errgroup.Group
	for i, kind := range []string{corev1.StreamTypeData, corev1.StreamTypeError} {
		group.Go(func() (err error) {
			headers := http.Header{}
			headers.Set(corev1.StreamType, kind)
			headers.Set(corev1.PortHeader, port)
			headers.Set(corev1.PortForwardRequestIDHeader, "0")
			streams[i], err = tunnel.CreateStream(headers)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		_ = tunnel.Close()
		return nil, err
	}
	return newConn(tunnel, streams[0], streams[1], explain), nil
}

// upgrade tries WebSockets, which pass through proxies, and then SPDY, which older API servers need. client-go leaves
// the socket of a refused SPDY request to the garbage collector.
func upgrade(ctx context.Context, config *rest.Config, pod types.NamespacedName) (httpstream.Connection, error) {
	// The dialers of client-go take no context, and turn the status of a refusal into text.
	status := 0
	config = rest.CopyConfig(config)
	config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return roundTripperFunc(func(req *http.Request) (*http.Response, error) {
			resp, err := next.RoundTrip(req.WithContext(ctx))
			if err == nil {
				status = resp.StatusCode
			}
			return resp, err
		})
	})
	server, _, err := rest.DefaultServerUrlFor(config)
	if err != nil {
		return nil, err
	}
	server.Path = strings.TrimSuffix(server.Path, "/") + "/api/v1/namespaces/" + pod.Namespace + "/pods/" + pod.Name + "/portforward"
	first, firstErr := portforward.NewSPDYOverWebsocketDialerForStreaming(server, config)
	transport, upgrader, secondErr := spdy.RoundTripperFor(config)
	if err := errors.Join(firstErr, secondErr); err != nil {
		return nil, err
	}
	second := spdy.NewDialerForStreaming(upgrader, &http.Client{Transport: transport}, http.MethodPost, server)
	tunnel, _, err := portforward.NewFallbackDialerForStreaming(first, second, func(err error) bool {
		return httpstream.IsUpgradeFailure(err) || httpstream.IsHTTPSProxyError(err)
	}).Dial(portforward.PortForwardProtocolV1Name)
	if status == http.StatusForbidden {
		return nil, fmt.Errorf("%w: %w", ErrForbidden, err)
	}
	return tunnel, err
}

type roundTripperFunc func(*http.Request) (*http.Response, error)

func (f roundTripperFunc) RoundTrip(req *http.Request) (*http.Response, error) { return f(req) }

// conn is one end of a pipe to the data stream. The pipe provides the deadlines, which a stream would apply to the whole tunnel.
type conn struct {
	net.Conn
	// cause says why the other end of the pipe was closed.
	cause func() error
}

func newConn(tunnel httpstream.Connection, data, errorStream httpstream.Stream, explain func(error) error) conn {
	near, far := net.Pipe()
	ended, end := context.WithCancelCause(context.Background())
	reported := make(chan []byte, 1)
	go func() {
		message, _ := io.ReadAll(io.LimitReader(errorStream, 4096))
		reported <- message
	}()
	go func() {
		if _, err := io.Copy(data, far); err == nil {
			end(net.ErrClosed)
		} else {
			end(explain(ErrLost))
		}
		_ = tunnel.Close()
	}()
	go func() {
		_, _ = io.Copy(far, data)
		if err := whyEnded(tunnel, string(<-reported)); err != nil && ended.Err() == nil {
			end(explain(err))
		}
		end(io.EOF)
		_ = far.Close()
	}()
	return conn{near, func() error { return context.Cause(ended) }}
}

// whyEnded returns nil if the process in the pod has closed the connection. The protocol has no error codes: containerd and
// CRI-O send the text of their own network error.
func whyEnded(tunnel httpstream.Connection, reported string) error {
	switch {
	case strings.Contains(reported, "connection refused"):
		return ErrPortClosed
	case strings.Contains(reported, "connection reset"), strings.Contains(reported, "broken pipe"):
		return nil
	case reported != "":
		return errors.New(reported)
	}
	select {
	case <-tunnel.CloseChan():
		return ErrLost
	default:
		return nil
	}
}

func (c conn) Read(p []byte) (int, error)  { return c.withCause(c.Conn.Read(p)) }
func (c conn) Write(p []byte) (int, error) { return c.withCause(c.Conn.Write(p)) }

func (c conn) withCause(n int, err error) (int, error) {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrClosedPipe) {
		err = cmp.Or(c.cause(), net.ErrClosed)
	}
	return n, err
}
