package webhooks

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/webhook"
)

// startDraining returns a context that ends with the shutdown, a function that begins the shutdown, and a function that sends a
// request and returns the response's Connection header. It must be called in a synctest bubble, where time is simulated.
func startDraining(t *testing.T, delay time.Duration) (drained context.Context, stop func(), send func() string) {
	t.Helper()
	stopping, stop := context.WithCancel(t.Context())
	drained, server := Drain(stopping, webhook.NewServer(webhook.Options{}), clock.RealClock{}, delay)
	server.Register("/hook", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusAccepted) }))
	return drained, stop, func() string {
		answer := httptest.NewRecorder()
		server.WebhookMux().ServeHTTP(answer, httptest.NewRequest(http.MethodPost, "/hook", nil))
		if answer.Code != http.StatusAccepted {
			t.Errorf("status %d", answer.Code)
		}
		return answer.Header().Get("Connection")
	}
}

func TestDuringShutdownTheServerKeepsAnsweringWithAConnectionCloseHeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		drained, stop, send := startDraining(t, 5*time.Second)
		time.Sleep(time.Hour)
		if header := send(); header != "" || drained.Err() != nil {
			t.Errorf("before the shutdown: Connection: %q, stopped: %v", header, drained.Err())
		}
		stop()
		time.Sleep(4 * time.Second)
		if header := send(); header != "close" || drained.Err() != nil {
			t.Errorf("during the shutdown: Connection: %q, stopped: %v", header, drained.Err())
		}
		<-drained.Done()
		if header := send(); header != "close" {
			t.Errorf("after the delay: Connection: %q", header)
		}
	})
}

func TestShutdownLastsUntilRequestsStopArrivingOrItsLimitIsReached(t *testing.T) {
	for name, c := range map[string]struct {
		// requests are sent every two seconds after the shutdown has begun.
		requests    int
		delay, want time.Duration
	}{
		"no requests":           {delay: 5 * time.Second, want: 5 * time.Second},
		"requests for a while":  {requests: 4, delay: 5 * time.Second, want: 13 * time.Second},
		"requests without end":  {requests: 100, delay: 5 * time.Second, want: 20 * time.Second},
		"requests but no delay": {requests: 100},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				drained, stop, send := startDraining(t, c.delay)
				start, took := time.Now(), make(chan time.Duration, 1)
				context.AfterFunc(drained, func() { took <- time.Since(start) })
				stop()
				for range c.requests {
					time.Sleep(2 * time.Second)
					send()
				}
				if got := <-took; got != c.want {
					t.Errorf("the shutdown took %s, want %s", got, c.want)
				}
			})
		})
	}
}
