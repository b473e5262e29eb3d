//go:build linux

package agent

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/sluice-kafka/sluice/test/nodeagent/sandbox"
)

func TestNodeIsRegisteredDespiteAConflict(t *testing.T) {
	var statusWrites atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/status") && statusWrites.Add(1) == 1 {
			w.WriteHeader(http.StatusConflict)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"metadata":{"name":"a"}}`)
	}))
	defer server.Close()
	a := &Agent{Config: Config{
		Client: kubernetes.NewForConfigOrDie(&rest.Config{Host: server.URL}),
		Nodes:  []Node{{Name: "a"}}, Network: &sandbox.Network{Gateway: &net.IPNet{}},
	}}
	if err := a.register(t.Context()); err != nil || statusWrites.Load() != 2 {
		t.Errorf("after %d writes of the status: %v", statusWrites.Load(), err)
	}
}
