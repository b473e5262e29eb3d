package webhooks

import (
	"context"
	"net/http"
	"sync/atomic"
	"time"

	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/webhook"
)

// maxDrainExtension is how much longer than its delay a shutdown may last while requests keep arriving.
const maxDrainExtension = 15 * time.Second

// Drain wraps a webhook server for a graceful shutdown, which begins when the context stopping is canceled. From then on, the
// returned server closes each connection after its next response. The returned context is canceled once no request has arrived
// for delay, or at the latest maxDrainExtension after the first delay. The caller should use that context to stop the server.
//
// A preStop hook that only waits is not enough. API servers keep calling a pod until they notice that it has left the Service,
// and keep using their open connections even then. They do not retry a request on a connection that is being closed. A fixed
// delay is not enough either, because an overloaded API server needs longer to use up its connections.
func Drain(stopping context.Context, server webhook.Server, clock clock.Clock, delay time.Duration) (context.Context, webhook.Server) {
	drained, cancel := context.WithCancel(context.WithoutCancel(stopping))
	s := &drainingServer{Server: server, stopping: stopping.Done(), clock: clock}
	context.AfterFunc(stopping, func() {
		defer cancel()
		s.awaitSilence(delay)
	})
	return drained, s
}

type drainingServer struct {
	webhook.Server
	stopping <-chan struct{}
	clock    clock.Clock
	// lastRequest is when the latest request arrived. It is nil until a request arrives during the shutdown.
	lastRequest atomic.Pointer[time.Time]
}

func (s *drainingServer) Register(path string, hook http.Handler) {
	s.Server.Register(path, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case <-s.stopping:
			s.lastRequest.Store(new(s.clock.Now()))
			w.Header().Set("Connection", "close") // with HTTP/2, net/http sends a GOAWAY frame instead
		default:
		}
		hook.ServeHTTP(w, r)
	}))
}

// awaitSilence returns when no request has arrived for delay, or when the shutdown has used up maxDrainExtension.
func (s *drainingServer) awaitSilence(delay time.Duration) {
	start := s.clock.Now()
	for remaining := delay; remaining > 0; {
		<-s.clock.After(remaining)
		var extension time.Duration
		if last := s.lastRequest.Load(); last != nil {
			extension = min(last.Sub(start), maxDrainExtension)
		}
		remaining = delay + extension - s.clock.Since(start)
	}
}
