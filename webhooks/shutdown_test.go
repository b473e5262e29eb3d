package webhooks

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	clocktesting "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/webhook"
)

func TestDuringShutdownTheServerKeepsAnsweringWithAConnectionCloseHeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stopping, stop := context.WithCancel(t.Context())
		clock := clocktesting.NewFakeClock(time.Now())
		drained, server := Drain(stopping, webhook.NewServer(webhook.Options{}), clock, 5*time.Second)
		server.Register("/hook", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusAccepted) }))
		after := func(d time.Duration, wantHeader string, wantStopped bool) {
			t.Helper()
			synctest.Wait()
			clock.Step(d)
			synctest.Wait()
			answer := httptest.NewRecorder()
			server.WebhookMux().ServeHTTP(answer, httptest.NewRequest(http.MethodPost, "/hook", nil))
			if header := answer.Header().Get("Connection"); answer.Code != http.StatusAccepted || header != wantHeader || (drained.Err() != nil) != wantStopped {
				t.Errorf("status %d, Connection: %q, stopped: %v", answer.Code, header, drained.Err())
			}
		}
		after(time.Hour, "", false)
		stop()
		after(4*time.Second, "close", false)
		after(5*time.Second, "close", true)
	})
}

func TestShutdownLastsUntilRequestsStopArrivingOrItsLimitIsReached(t *testing.T) {
	for name, c := range map[string]struct {
		// A request arrives every second for the first requestsFor of the shutdown.
		delay, requestsFor, want time.Duration
	}{
		"no requests":           {delay: 5 * time.Second, want: 5 * time.Second},
		"requests for a while":  {delay: 5 * time.Second, requestsFor: 8 * time.Second, want: 13 * time.Second},
		"requests without end":  {delay: 5 * time.Second, requestsFor: time.Hour, want: 20 * time.Second},
		"requests but no delay": {requestsFor: time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				stopping, stop := context.WithCancel(t.Context())
				start := time.Now()
				clock := clocktesting.NewFakeClock(start)
				drained, server := Drain(stopping, webhook.NewServer(webhook.Options{}), clock, c.delay)
				server.Register("/hook", http.NotFoundHandler())
				stop()
				for synctest.Wait(); drained.Err() == nil && clock.Since(start) < time.Minute; synctest.Wait() {
					if clock.Since(start) <= c.requestsFor {
						server.WebhookMux().ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/hook", nil))
					}
					clock.Step(time.Second)
				}
				if took := clock.Since(start); took != c.want {
					t.Errorf("the shutdown took %s, want %s", took, c.want)
				}
			})
		})
	}
}
