package cluster

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/meta/testrestmapper"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/objects"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
)

func TestClientDoesNotRetryAPodEvictionOrDeletion(t *testing.T) {
	t.Parallel()
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Retry-After", "0")
		w.WriteHeader(http.StatusTooManyRequests)
		_ = json.NewEncoder(w).Encode(apierrors.NewTooManyRequests("not now", 0).Status())
	}))
	defer server.Close()
	mgr, err := ctrl.NewManager(&rest.Config{Host: server.URL, QPS: -1}, ctrl.Options{
		Metrics: metricsserver.Options{BindAddress: "0"},
		MapperProvider: func(*rest.Config, *http.Client) (meta.RESTMapper, error) {
			return testrestmapper.TestOnlyStaticRESTMapper(clientgoscheme.Scheme), nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	writers, err := newWriters(mgr)
	if err != nil {
		t.Fatal(err)
	}
	w := writers.For(nil)
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "kafka", Name: "c-brokers-0"}}
	for _, tc := range []struct {
		name    string
		send    func() error
		retried bool
	}{
		{"eviction", func() error { return w.Evict(t.Context(), pod) }, false},
		{"dry run of an eviction", func() error { return w.Evict(t.Context(), pod, client.DryRunAll) }, false},
		{"deletion", func() error { return w.Delete(t.Context(), pod) }, false},
		{"creation", func() error { return w.Create(t.Context(), pod) }, true},
		{"deletion by another controller", func() error { return mgr.GetClient().Delete(t.Context(), pod) }, true},
	} {
		err := tc.send()
		sent := requests.Swap(0)
		if !apierrors.IsTooManyRequests(err) || (sent > 1) != tc.retried {
			t.Errorf("%s: %d requests ended with %v; want the refusal, and retries: %t", tc.name, sent, err, tc.retried)
		}
	}
}

func TestISRIsCheckedAgainBeforeRetryingAnEvictionRejectedWith429(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.kafka.Place("data", 0, 0, 1, 2)
	e.requestRestart("c-brokers-0")
	accepting := e.writers
	e.writers = objects.NewWriters(interceptor.NewClient(e.store, interceptor.Funcs{
		SubResourceCreate: func(context.Context, client.Client, string, client.Object, client.Object, ...client.SubResourceCreateOption) error {
			return apierrors.NewTooManyRequests("not now", 10)
		},
	}), e.store)
	e.turns(2)
	if _, waits := e.condition(apiv1.ConditionWarning, plan.ReasonRestartWaits); !waits {
		t.Fatalf("no condition reports the postponed eviction:\n%s", e.describe())
	}

	e.writers = accepting
	e.kafka.SetInSync("data", 0, 0, 1)
	e.turns(2)
	if count(e.eventReasons(), "Restarting") > 0 {
		t.Fatal("broker 0 was restarted although broker 2 had left the ISR since the first attempt")
	}
	e.kafka.SetInSync("data", 0, 0, 1, 2)
	e.until("broker 0 is restarted", func() bool { return e.kafka.Starts(0) == 2 })
}
