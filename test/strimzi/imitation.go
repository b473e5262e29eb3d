// Package strimzi simulates Strimzi 1.2 for tests: its CRDs, and its cluster, topic and user operators for one Kafka.
//
// The brokers are real, and run as processes on loopback. The simulator writes to Kubernetes and Kafka in Strimzi's order. Where
// Strimzi takes seconds or minutes between two steps, it waits for Options.Delay. It restarts brokers only on request, and does
// not change their configs or roles, or run Cruise Control.
//
// A pause, an unsupported Kafka version and a broker that does not start change the status as they do with Strimzi. The simulator
// listens on the ports of the Kafka's listeners, so only one can run at a time in a network namespace.
//
// The scenarios of test/e2e/beside_strimzi_test.go and beside_strimzi_failures_test.go are its contract: they also run against
// Strimzi itself.
package strimzi

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/kafka"
)

// interval between two reconciliations; that of Strimzi is two minutes.
const interval = time.Second

// Options configure the simulated Strimzi.
type Options struct {
	// Client of an API server with AllCRDs.
	Client client.Client
	// Kafka is the only cluster that the simulator runs. Its pools must be created before the Kafka resource.
	Kafka types.NamespacedName
	// Delay is called between two steps. It returns when Sluice has had the time to act on the first one.
	Delay func(context.Context) error
	// Logf gets each step, and each failed reconciliation.
	Logf func(format string, args ...any)
}

// Imitation is a simulated Strimzi, which runs until Stop is called.
type Imitation struct {
	Options
	cancel context.CancelFunc
	done   sync.WaitGroup

	// mu is locked during a reconciliation of the cluster.
	mu   sync.Mutex
	held bool

	brokers   *kafka.Cluster
	authority *kafka.Authority
	raw       *kgo.Client
	admin     *kadm.Client
	// cordoned are the IDs that have a cordon in Kafka, which keeps it when their brokers are removed.
	cordoned map[int32]bool
	// lostDisks are the running brokers whose PVCs were deleted.
	lostDisks map[int32]bool
	// down are the brokers that StopBroker has stopped.
	down map[int32]bool
	// ports are the open ports, by the names of their listeners.
	ports map[string]*bootstrapPort
}

// Start starts to reconcile.
func Start(opts Options) *Imitation {
	ctx, cancel := context.WithCancel(context.Background())
	s := &Imitation{
		Options: opts, cancel: cancel,
		cordoned: map[int32]bool{}, lostDisks: map[int32]bool{}, down: map[int32]bool{}, ports: map[string]*bootstrapPort{},
	}
	s.done.Go(func() {
		startEntityOperator := sync.OnceFunc(func() { s.done.Go(func() { s.repeat(ctx, s.reconcileEntities) }) })
		s.repeat(ctx, func(ctx context.Context) error {
			err := s.reconcileCluster(ctx)
			if s.admin != nil {
				startEntityOperator()
			}
			return err
		})
	})
	return s
}

func (s *Imitation) repeat(ctx context.Context, reconcile func(context.Context) error) {
	wait.UntilWithContext(ctx, func(ctx context.Context) {
		if err := reconcile(ctx); err != nil && ctx.Err() == nil {
			s.Logf("the reconciliation failed: %v", err)
		}
	}, interval)
}

func (s *Imitation) reconcileEntities(ctx context.Context) error {
	return errors.Join(s.reconcileUsers(ctx), s.reconcileTopics(ctx))
}

// Hold keeps the cluster operator from reconciling, or lets it go on. It waits for a reconciliation that has begun.
func (s *Imitation) Hold(held bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.held = held
}

// Stop ends the operators and the brokers.
func (s *Imitation) Stop() {
	s.cancel()
	s.done.Wait()
	for _, p := range s.ports {
		_ = p.listener.Close()
	}
	if s.admin != nil {
		s.admin.Close()
	}
	if s.brokers != nil {
		s.brokers.Kill()
	}
}

// list lists the resources of the Kafka.
func (s *Imitation) list(ctx context.Context, list client.ObjectList) error {
	return s.Client.List(ctx, list, client.InNamespace(s.Kafka.Namespace), client.MatchingLabels{apiv1.LabelCluster: s.Kafka.Name})
}

func ready() []apiv1.Condition { return []apiv1.Condition{{Type: "Ready", Status: "True"}} }
