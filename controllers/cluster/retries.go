package cluster

import (
	"cmp"
	"fmt"
	"net/http"
	"path"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/controllers/cluster/objects"
)

// newWriters returns writers that send each eviction and deletion only once.
//
// A pod is evicted or deleted right after a check that Kafka can do without it. A later retry is unsafe, because another broker
// may have left the ISR by then. The retry is therefore left to the next reconciliation, which checks again.
//
// By default, client-go waits and repeats a request up to ten times if the response has a Retry-After header (checkWait in its
// rest/with_retry.go). The API server sends that header when it is overloaded, and when it gets an eviction before a change of
// the PodDisruptionBudget has been processed.
func newWriters(mgr ctrl.Manager) (*objects.Writers, error) {
	httpClient := *mgr.GetHTTPClient()
	httpClient.Transport = noDeletionRetries{next: cmp.Or(httpClient.Transport, http.DefaultTransport)}
	writer, err := client.New(mgr.GetConfig(), client.Options{HTTPClient: &httpClient, Scheme: mgr.GetScheme(), Mapper: mgr.GetRESTMapper()})
	if err != nil {
		return nil, fmt.Errorf("creating the Kubernetes client of the cluster controller: %w", err)
	}
	return objects.NewWriters(writer, mgr.GetAPIReader()), nil
}

// noDeletionRetries removes Retry-After from the responses to evictions and deletions. The client of controller-runtime
// has no setting for the number of retries.
type noDeletionRetries struct{ next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t noDeletionRetries) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := t.next.RoundTrip(request)
	isEviction := request.Method == http.MethodPost && path.Base(request.URL.Path) == "eviction"
	if err == nil && (isEviction || request.Method == http.MethodDelete) {
		response.Header.Del("Retry-After")
	}
	return response, err
}
