package webhooks

import (
	"context"
	"net/http"
	"time"

	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/webhook"
)

// Drain wraps a webhook server for a graceful shutdown, which begins when the context stopping is canceled. From then on, the
// returned server closes each connection after its next response. The returned context is canceled once the shutdown has lasted
// for delay, and the caller should use it to stop the server.
//
// A preStop hook that only waits is not enough. API servers keep calling a pod until they notice that it has left the Service,
// and keep using their open connections even then. They do not retry a request on a connection that is being closed.
func Drain(stopping context.Context, server webhook.Server, clock clock.Clock, delay time.Duration) (context.Context, webhook.Server) {
	drained, cancel := context.WithCancel(context.WithoutCancel(stopping))
	context.AfterFunc(stopping, func() {
		defer cancel()
		<-clock.After(delay)
	})
	return drained, drainingServer{Server: server, stopping: stopping.Done()}
}

type drainingServer struct {
	webhook.Server
	stopping <-chan struct{}
}

func (s drainingServer) Register(path string, hook http.Handler) {
	s.Server.Register(path, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case <-s.stopping:
			w.Header().Set("Connection", "close") // with HTTP/2, net/http sends a GOAWAY frame instead
		default:
		}
		hook.ServeHTTP(w, r)
	}))
}
