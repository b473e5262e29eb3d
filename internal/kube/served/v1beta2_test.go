package served

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestPatchUsesV1OnlyIfThatIsKnownToEraseNothing(t *testing.T) {
	const group, onlyKafkas = "/proxy/apis/kafka.strimzi.io/", `{"resources":[{"name":"kafkas"}]}`
	for name, test := range map[string]struct {
		object                 string
		discoveryCode          int
		discovery, wantVersion string
	}{
		"both versions are served":      {"kafkas/a/status", http.StatusOK, onlyKafkas, "v1beta2"},
		"Connect":                       {"kafkaconnects/a", http.StatusOK, `{"resources":[{"name":"kafkaconnects"}]}`, "v1beta2"},
		"MirrorMaker 2":                 {"kafkamirrormaker2s/a", http.StatusOK, `{"resources":[{"name":"kafkamirrormaker2s"}]}`, "v1beta2"},
		"only v1 is served":             {"kafkas/a/status", http.StatusNotFound, "", "v1"},
		"only another kind has v1beta2": {"kafkanodepools/a", http.StatusOK, onlyKafkas, "v1"},
		"the versions are unknown":      {"kafkas/a", http.StatusServiceUnavailable, "", ""},
		"the kind has the same fields":  {"kafkatopics/kafkas/status", http.StatusServiceUnavailable, "", "v1"},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Method == http.MethodGet && r.URL.Path == group+"v1beta2" {
					w.WriteHeader(test.discoveryCode)
					fmt.Fprint(w, test.discovery)
					return
				}
				patch, _ := io.ReadAll(r.Body)
				fmt.Fprintf(w, "%s %s", r.URL.Path, patch)
			}))
			defer server.Close()
			request, err := http.NewRequestWithContext(t.Context(), http.MethodPatch, server.URL+group+"v1/namespaces/n/"+test.object, strings.NewReader("{}"))
			if err != nil {
				t.Fatal(err)
			}
			request.Header.Set("Content-Type", "application/merge-patch+json")
			response, err := PreferV1beta2{Next: server.Client().Transport}.RoundTrip(request)
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = response.Body.Close() }()
			want, wantCode := group+test.wantVersion+"/namespaces/n/"+test.object+" {}", http.StatusOK
			if test.wantVersion == "" {
				want, wantCode = "", test.discoveryCode
			}
			if got, err := io.ReadAll(response.Body); err != nil || string(got) != want || response.StatusCode != wantCode {
				t.Errorf("got %d %q (%v), want %d %q", response.StatusCode, got, err, wantCode, want)
			}
		})
	}
}
