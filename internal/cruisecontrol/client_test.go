package cruisecontrol

import (
	"context"
	"encoding/pem"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"unicode/utf8"

	"github.com/sluice-kafka/sluice/test/cruisecontrol/stub"
)

func TestClientConnectsWithTLSAndBasicAuthentication(t *testing.T) {
	server := httptest.NewUnstartedServer(&stub.Server{Username: "admin", Password: "s3cret"})
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, server.Listener.Addr().String())
	}
	for says, tc := range map[string]struct {
		host string
		Credentials
	}{
		"":                  {"example.com", Credentials{ca, "admin", "s3cret"}},
		"HTTP 401":          {"example.com", Credentials{ca, "admin", "s3cret!"}},
		"unknown authority": {"example.com", Credentials{nil, "admin", "s3cret"}},
		"not in PEM format": {"example.com", Credentials{[]byte("s3cret"), "admin", "s3cret"}},
		"not balancer":      {"balancer", Credentials{ca, "admin", "s3cret"}},
	} {
		c := &Client{URL: "https://" + tc.host, Dial: dial, Credentials: func(context.Context) (Credentials, error) { return tc.Credentials, nil }}
		_, err := c.Executor(t.Context())
		if (err == nil) != (says == "") || err != nil && (!strings.Contains(err.Error(), says) || strings.Contains(err.Error(), "s3cret")) {
			t.Errorf("want %q: %v", says, err)
		}
	}
}

func TestMalformedOrOversizedResponsesAreErrors(t *testing.T) {
	text := func(status int, body string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status); _, _ = io.WriteString(w, body) }
	}
	elsewhere := clientOf(t, http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("a redirect was followed") }))
	for name, handler := range map[string]http.Handler{
		"a redirect":     http.RedirectHandler(elsewhere.URL, http.StatusTemporaryRedirect),
		"another server": text(200, "private"),
		"its error":      text(400, "private"),
		"no fields":      text(200, "{}"),
		"a long error":   text(500, `{"errorMessage": "`+strings.Repeat("é", 100_000)+`"}`),
		"many values":    text(200, `{"userTasks": [], "ExecutorState": {"state": "x"}, "x": [`+strings.Repeat("0,", maxJSONValues)+"0]}"),
		"no end": http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			for err := error(nil); err == nil; {
				_, err = io.WriteString(w, strings.Repeat(" ", 1<<20))
			}
		}),
	} {
		c := clientOf(t, handler)
		_, ofTasks := c.Tasks(t.Context())
		_, ofExecutor := c.Executor(t.Context())
		for _, err := range []error{ofTasks, ofExecutor} {
			if !errors.Is(err, ErrUnavailable) || strings.Contains(err.Error(), "private") || len(err.Error()) > 800 {
				t.Errorf("%s: %.900v", name, err)
			}
		}
	}
}

func TestServerThatNeverAnswersIsReportedAsUnavailable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		silent, _ := net.Pipe()
		c := &Client{URL: "http://balancer", Dial: func(context.Context, string, string) (net.Conn, error) { return silent, nil }}
		if _, err := c.Tasks(t.Context()); !errors.Is(err, ErrUnavailable) || !strings.Contains(err.Error(), "did not answer in time") {
			t.Error(err)
		}
	})
}

func TestClosedAndResetConnectionsGiveTheSameErrorMessage(t *testing.T) {
	for name, linger := range map[string]int{"closed": -1, "reset": 0} {
		c := clientOf(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			conn, _, _ := http.NewResponseController(w).Hijack()
			_ = conn.(*net.TCPConn).SetLinger(linger)
			_ = conn.Close()
		}))
		if _, err := c.Tasks(t.Context()); !errors.Is(err, ErrUnavailable) || !strings.Contains(err.Error(), c.URL+": it closed the connection") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestExcludedTopicsCannotInjectAReasonParameterIntoTheURL(t *testing.T) {
	query, _ := url.QueryUnescape(Request{Endpoint: Rebalance, Reason: "own", ExcludedTopics: "a&reason=forged\n"}.Query().Encode())
	if got := reasonInURL.FindStringSubmatch("POST /rebalance?" + query)[1]; got != "own" {
		t.Errorf("the reason is %q", got)
	}
}

func FuzzErrors(f *testing.F) {
	for _, r := range stub.Recordings() {
		f.Add(r.Response.Status, []byte(r.Response.Body))
	}
	f.Fuzz(func(t *testing.T, status int, body []byte) {
		err := new(Client).errorFromResponse(status, body)
		if _, classified := errors.AsType[Error](err); !classified || len(err.Error()) > 800 || !utf8.ValidString(err.Error()) {
			t.Error(err)
		}
	})
}
