package inprocess

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"

	"github.com/go-logr/logr"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/recorder"
	"sigs.k8s.io/controller-runtime/pkg/webhook"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
)

// fakeManager has the parts of a manager that the webhooks and the topic controller use.
type fakeManager struct {
	manager.Manager
	cache     *instantCache
	apiReader client.Reader
	server    *webhookServer
	runnables []manager.Runnable
}

var scheme = sync.OnceValue(func() *runtime.Scheme {
	s := runtime.NewScheme()
	utilruntime.Must(apiv1.AddToScheme(s))
	return s
})

func (m *fakeManager) GetCache() cache.Cache                       { return m.cache }
func (m *fakeManager) GetClient() client.Client                    { return m.cache.api }
func (m *fakeManager) GetAPIReader() client.Reader                 { return m.apiReader }
func (m *fakeManager) GetWebhookServer() webhook.Server            { return m.server }
func (*fakeManager) GetScheme() *runtime.Scheme                    { return scheme() }
func (*fakeManager) GetRESTMapper() meta.RESTMapper                { return meta.NewDefaultRESTMapper(nil) }
func (*fakeManager) GetLogger() logr.Logger                        { return logr.Discard() }
func (*fakeManager) GetConfig() *rest.Config                       { return &rest.Config{Host: "api.invalid"} }
func (*fakeManager) GetHTTPClient() *http.Client                   { return &http.Client{Transport: openAPI{}} }
func (*fakeManager) AddHealthzCheck(string, healthz.Checker) error { return nil }
func (*fakeManager) AddReadyzCheck(string, healthz.Checker) error  { return nil }

func (*fakeManager) GetEventRecorder(string) recorder.EventRecorder { return &events.FakeRecorder{} }

func (m *fakeManager) Add(r manager.Runnable) error {
	m.runnables = append(m.runnables, r)
	return nil
}

// openAPI answers the requests for the schema of KafkaTopics without a connection.
type openAPI struct{}

// RoundTrip implements http.RoundTripper.
func (openAPI) RoundTrip(request *http.Request) (*http.Response, error) {
	schema, response := &fake.Schema{}, httptest.NewRecorder()
	body, err := schema.SchemaWithContext(request.Context(), "")
	if request.URL.Path == "/openapi/v3" {
		body, err = json.Marshal(map[string]any{"paths": map[string]any{
			"apis/" + apiv1.GroupVersion.String(): map[string]string{"serverRelativeURL": schema.ServerRelativeURL()},
		}})
	}
	response.Header().Set("Content-Type", "application/json")
	response.Body.Write(body)
	return response.Result(), err
}

// unreliableReader reads from the API server, and fails on demand.
type unreliableReader struct {
	api   *API
	fails *atomic.Bool
}

var errRead = apierrors.NewInternalError(errors.New("etcd does not answer"))

// Get implements client.Reader.
func (r unreliableReader) Get(ctx context.Context, key client.ObjectKey, into client.Object, opts ...client.GetOption) error {
	if r.fails.Load() {
		return errRead
	}
	return r.api.Get(ctx, key, into, opts...)
}

// List implements client.Reader.
func (r unreliableReader) List(ctx context.Context, into client.ObjectList, opts ...client.ListOption) error {
	if r.fails.Load() {
		return errRead
	}
	return r.api.List(ctx, into, opts...)
}
