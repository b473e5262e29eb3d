// Package volumes updates the templated volumes of pods that Strimzi created. Templated volumes are volumes whose sources
// differ for each pod, through placeholders such as {nodeId}. Sluice's webhook adds them when a pod is created, so an existing
// pod must be restarted to get new ones. The controller gathers the state of a cluster, a pure function decides which pod to
// restart next, and Strimzi is asked to do so.
package volumes

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/kube/labelled"
	"github.com/sluice-kafka/sluice/internal/kube/served"
)

const (
	// reconciliationTimeout bounds one reconciliation of one cluster, its writes included.
	reconciliationTimeout = time.Minute
	// minRetryDelay and maxRetryDelay are the shortest and the longest pause after a failure.
	minRetryDelay = 200 * time.Millisecond
	maxRetryDelay = time.Minute
)

// Controller asks Strimzi to restart the pods whose templated volumes are outdated. It runs while this operator pod is the leader.
type Controller struct {
	clock        clock.Clock
	config       *rest.Config
	httpClient   *http.Client
	scheme       *runtime.Scheme
	mapper       meta.RESTMapper
	managerCache cache.Cache
	apiReader    client.Reader
	writer       client.Client
	recorder     events.Recorder
}

// Add adds the volumes controller to a manager.
func Add(mgr ctrl.Manager) error {
	return mgr.Add(&Controller{
		clock:        clock.RealClock{},
		config:       mgr.GetConfig(),
		httpClient:   mgr.GetHTTPClient(),
		scheme:       mgr.GetScheme(),
		mapper:       mgr.GetRESTMapper(),
		managerCache: mgr.GetCache(),
		apiReader:    mgr.GetAPIReader(),
		writer:       mgr.GetClient(),
		recorder:     events.For(mgr, "sluice-volumes"),
	})
}

// NeedLeaderElection implements manager.LeaderElectionRunnable. Only the leader may run this controller, because two operator
// pods could restart two pods of one cluster at once.
func (c *Controller) NeedLeaderElection() bool { return true }

// Start implements manager.Runnable. Nothing is watched or cached until this operator pod is the leader and the StrimziPodSet
// CRD is installed, because Strimzi can have no pods without that CRD. Start returns after all of its work has ended.
func (c *Controller) Start(ctx context.Context) error {
	podSetGVK, ok := c.waitForCRDs(ctx)
	if !ok {
		return nil // ctx ended while the CRDs were still missing
	}
	podCache, err := c.newPodCache(podSetGVK)
	if err != nil {
		return fmt.Errorf("watching pods and StrimziPodSets: %w", err)
	}
	// podCache holds only the names, versions and a few labels of pods. labelled.NewReader reads the full pods from the API server,
	// and uses podCache to tell when they have changed.
	cached := clusterReader{
		ownerReader: c.managerCache, podSetReader: podCache, podReader: labelled.NewReader(podCache, c.apiReader),
		podSetGVK: podSetGVK,
	}
	live := clusterReader{ownerReader: c.apiReader, podSetReader: c.apiReader, podReader: c.apiReader, podSetGVK: podSetGVK}
	volumesController, err := controller.NewTypedUnmanaged("volumes", controller.TypedOptions[clusterKey]{
		Reconciler:            newReconciler(cached, live, c.writer, c.recorder, c.clock),
		RateLimiter:           workqueue.NewTypedItemExponentialFailureRateLimiter[clusterKey](minRetryDelay, maxRetryDelay),
		ReconciliationTimeout: reconciliationTimeout,
		Logger:                ctrl.LoggerFrom(ctx),
	})
	if err != nil {
		return fmt.Errorf("setting up the volumes controller: %w", err)
	}
	for _, source := range c.watchSources(podCache, podSetGVK) {
		if err := volumesController.Watch(source); err != nil {
			return fmt.Errorf("setting up the volumes controller: %w", err)
		}
	}
	cacheStopped := make(chan error, 1)
	ctx, cancel := context.WithCancel(ctx)
	go func() { cacheStopped <- podCache.Start(ctx) }()
	err = volumesController.Start(ctx)
	cancel()
	if cacheErr := <-cacheStopped; err == nil {
		err = cacheErr
	}
	return err
}

// waitForCRDs waits until the API server serves all kinds that the controller watches, and returns the served version of the
// StrimziPodSet kind. ok is false if ctx ends first.
func (c *Controller) waitForCRDs(ctx context.Context) (podSetGVK schema.GroupVersionKind, ok bool) {
	// served.Wait polls the function until it returns no error, and served.Find fails while one of the CRDs is not installed.
	ok = served.Wait(ctx, ctrl.LoggerFrom(ctx), c.clock, func() error {
		mapping, err := c.mapper.RESTMapping(schema.GroupKind{Group: apiv1.GroupStrimziPodSet, Kind: apiv1.KindStrimziPodSet})
		if err != nil {
			return fmt.Errorf("looking for %s: %w", apiv1.KindStrimziPodSet, err)
		}
		podSetGVK = mapping.GroupVersionKind
		return served.Find(c.mapper, apiv1.Group, apiv1.KindKafka, apiv1.KindKafkaNodePool, apiv1.KindKafkaConnect, apiv1.KindKafkaMirrorMaker2)
	})
	return podSetGVK, ok
}
