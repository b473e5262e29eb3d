package livecluster

import (
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
)

// kubeconfig returns a kubeconfig with one context, named prod.
func kubeconfig(cluster, user string) string {
	return fmt.Sprintf("apiVersion: v1\nkind: Config\nclusters: [{name: c, cluster: {%s}}]\nusers: [{name: u, user: {%s}}]\n"+
		"contexts: [{name: prod, context: {cluster: c, user: u}}]\n", cluster, user)
}

// listTopics lists the KafkaTopics with a kubeconfig, and returns the first error. It also returns the error's text, in which DIR
// replaces the folder of the kubeconfig.
func listTopics(t *testing.T, config, context string) (string, error) {
	t.Helper()
	dir := t.TempDir()
	if config != "" {
		if err := os.WriteFile(filepath.Join(dir, "config"), []byte(config), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	cluster, _, err := Open(filepath.Join(dir, "config"), context)
	if err == nil {
		_, err = cluster.Objects(t.Context(), "KafkaTopic", "shop")
	}
	return strings.ReplaceAll(fmt.Sprint(err), dir, "DIR"), err
}

func serve(t *testing.T, code int, body string) *httptest.Server {
	t.Helper()
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(code)
		_, _ = io.WriteString(w, body)
	}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	t.Cleanup(server.Close)
	return server
}

func TestWrongKubeconfigIsExplained(t *testing.T) {
	t.Parallel()
	server := "server: " + serve(t, http.StatusOK, "{}").URL
	for name, tc := range map[string]struct{ config, context, want string }{
		"no file":            {"", "prod", "reading the kubeconfig DIR/config: no such file or directory; check the path and, if it is a link, its target"},
		"another file":       {"clusters: 3\n", "prod", "DIR/config cannot be read as a kubeconfig: check it with kubectl config view, or name another file with --kubeconfig"},
		"no contexts":        {"kind: Config\n", "prod", "there is no context in DIR/config: name the kubeconfig with --kubeconfig or $KUBECONFIG"},
		"a misspelt context": {kubeconfig(server, ""), "prd", `the kubeconfig has no context "prd": did you mean "prod"?`},
		"another context":    {kubeconfig(server, ""), "staging", `the kubeconfig has no context "staging": it has prod`},
		"no server":          {kubeconfig("", ""), "prod", `context "prod" cannot be used (no server found for cluster "c"): correct the kubeconfig`},
		"no cluster":         {"contexts: [{name: prod, context: {cluster: c}}]\n", "prod", `context "prod" names no cluster with a server: correct the kubeconfig`},
		"no certificate": {
			kubeconfig(server+", certificate-authority: ca.crt", ""), "prod",
			`context "prod" needs the file DIR/ca.crt, which cannot be read (no such file or directory): correct the kubeconfig`,
		},
		"a damaged certificate": {
			kubeconfig(server+", certificate-authority-data: YQ==", ""), "prod",
			`context "prod" cannot be used (unable to parse bytes as PEM block): correct the kubeconfig`,
		},
	} {
		if got, _ := listTopics(t, tc.config, tc.context); got != tc.want {
			t.Errorf("%s: got\n%s, want\n%s", name, got, tc.want)
		}
	}
}

func TestFailedKubernetesAPIRequestGivesAnErrorThatNamesTheCause(t *testing.T) {
	t.Parallel()
	status := func(code int, reason string) *httptest.Server {
		return serve(t, code, fmt.Sprintf(`{"apiVersion":"v1","kind":"Status","status":"Failure","code":%d,"reason":%q,"message":"not now"}`, code, reason))
	}
	const trusting = ", insecure-skip-tls-verify: true"
	const noPlugin = "exec: {apiVersion: client.authentication.k8s.io/v1, command: no-such-plugin, interactiveMode: Never}"
	for name, tc := range map[string]struct {
		server              *httptest.Server
		cluster, user, want string
		notKnown            bool
	}{
		"an unknown authority": {server: serve(t, http.StatusOK, "{}"), want: "): check the certificate authority in the kubeconfig"},
		"a missing plugin": {
			server: serve(t, http.StatusOK, "{}"), cluster: trusting, user: noPlugin,
			want: `the API server URL of context "prod" cannot be reached (executable no-such-plugin not found): check the connection and the kubeconfig`,
		},
		"old credentials": {
			server: status(http.StatusUnauthorized, "Unauthorized"), cluster: trusting,
			want: `the API server URL does not accept the credentials of context "prod": renew them`,
		},
		"no permission": {server: status(http.StatusForbidden, "Forbidden"), cluster: trusting, want: "HTTP status 403 (Forbidden)", notKnown: true},
		"a failure": {
			server: status(http.StatusInternalServerError, "InternalError"), cluster: trusting,
			want: `the API server URL answered the request for KafkaTopics in namespace "shop" with an error: HTTP status 500 (Internal Server Error)`,
		},
		"no API server": {
			server: serve(t, http.StatusOK, "[1]"), cluster: trusting,
			want: `the answer of URL to the request for KafkaTopics in namespace "shop" cannot be read: check the server and its objects with kubectl`,
		},
	} {
		got, err := listTopics(t, kubeconfig("server: "+tc.server.URL+tc.cluster, tc.user), "prod")
		got = strings.ReplaceAll(got, tc.server.URL, "URL")
		if !strings.HasSuffix(got, tc.want) || strings.Count(got, ": ") > 1 || errors.Is(err, validate.ErrDataUnavailable) != tc.notKnown {
			t.Errorf("%s: got\n%s, want\n%s", name, got, tc.want)
		}
	}
}
