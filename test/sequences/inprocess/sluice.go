package inprocess

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/types"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/log"
	ctrlmetrics "sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/sluice-kafka/sluice/controllers/topic"
	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/internal/kube/deletionhold"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/webhooks"
)

const operatorNamespace = "sluice"

var holdLease = types.NamespacedName{Namespace: operatorNamespace, Name: deletionhold.LeaseName}

// Entry is an entry of the chart's externalClusters.
type Entry struct {
	Name                         string
	Namespaces, BootstrapServers []string
}

func (e Entry) kafkas() []types.NamespacedName {
	return effective.KafkasBehind(e.Name, e.Namespaces, e.BootstrapServers, operatorNamespace)
}

// Sluice is an installation of Sluice. Every address that it dials leads to Kafka.
type Sluice struct {
	API     *API
	Kafka   connection.Admin
	Entries []Entry
	// PVCsUnreadable withholds the PVCs from admission, as the chart's values for least rights do.
	PVCsUnreadable bool
	// ReadsFail makes each read fail that bypasses the cache.
	ReadsFail atomic.Bool
}

// prepareProcess changes two globals of controller-runtime, so that a process can set up the webhooks more than once, and logs nothing.
var prepareProcess = sync.OnceFunc(func() {
	log.SetLogger(logr.Discard())
	ctrlmetrics.Registry = discardingRegistry{ctrlmetrics.Registry}
})

type discardingRegistry struct{ ctrlmetrics.RegistererGatherer }

// MustRegister implements prometheus.Registerer.
func (discardingRegistry) MustRegister(...prometheus.Collector) {}

func (s *Sluice) newManager() *fakeManager {
	prepareProcess()
	return &fakeManager{
		cache:     &instantCache{api: s.API, indexes: toolscache.Indexers{}},
		apiReader: unreliableReader{s.API, &s.ReadsFail},
		server:    &webhookServer{byPath: map[string]http.Handler{}},
	}
}

// EnableAdmission makes the API server call the webhooks. No write may be in progress.
func (s *Sluice) EnableAdmission() error {
	m, options := s.newManager(), webhooks.Options{DeletionHoldLease: holdLease, PVCsUnreadable: s.PVCsUnreadable}
	for _, e := range s.Entries {
		options.Clusters = append(options.Clusters, webhooks.Cluster{Name: e.Name, Namespaces: e.Namespaces, Kafkas: e.kafkas()})
	}
	s.API.admission = m.server
	return webhooks.Add(m, options)
}

// dial lets entries connect first. If an entry leads to a Kafka whose topics Sluice manages too, the Kafka's connection works
// until the entry displaces it, and runs that are compared must not differ in who wins that race.
func (s *Sluice) dial(cluster connection.Cluster) (connection.Clients, error) {
	if cluster.Kafka != nil {
		<-time.After(time.Microsecond)
	}
	return connection.Clients{Admin: s.Kafka}, nil
}

// StartController starts a topic controller without any memory. stop returns when the controller has ended.
func (s *Sluice) StartController(ctx context.Context) (stop func() error, err error) {
	m, options := s.newManager(), topic.Options{Kafkas: true, UseFinalizers: true, Namespace: operatorNamespace, DeletionHoldLease: holdLease}
	for _, e := range s.Entries {
		options.Clusters = append(options.Clusters, connection.Cluster{
			Name: e.Name, Namespaces: e.Namespaces, BootstrapServers: e.BootstrapServers, LeadsTo: e.kafkas(),
		})
	}
	if err := topic.Add(m, options, s.dial); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(logr.NewContext(ctx, logr.Discard()))
	ended := make(chan error, 1)
	go func() { ended <- m.runnables[0].Start(ctx) }()
	return func() error {
		cancel()
		defer m.cache.stop()
		return <-ended
	}, nil
}
