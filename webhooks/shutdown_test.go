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
		after(time.Second, "close", true)
	})
}
