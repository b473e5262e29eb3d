package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/healthz"

	"github.com/sluice-kafka/sluice/certs"
	"github.com/sluice-kafka/sluice/internal/operator/options"
)

// syncWait is how long a readiness probe waits for the caches.
const syncWait = 200 * time.Millisecond

var errNotSynced = errors.New("the caches are not synced yet")

// health holds the operator's readiness and liveness checks. They depend neither on Kafka nor on leader election. Kafka pods can
// be created only while the operator's webhooks are ready, so if readiness depended on Kafka, each would wait for the other
// forever.
type health struct {
	alive, ready map[string]healthz.Checker
}

func newHealth(mgr ctrl.Manager, opts options.Operator, source *certs.Source) health {
	h := health{
		alive: map[string]healthz.Checker{"ping": healthz.Ping},
		ready: map[string]healthz.Checker{"caches": cachesSynced(mgr.GetCache())},
	}
	if opts.Webhooks.Enabled {
		h.ready["certificate"] = source.Ready
		h.ready["webhooks"] = mgr.GetWebhookServer().StartedChecker()
	}
	return h
}

func (h health) register(mgr ctrl.Manager) error {
	for name, check := range h.alive {
		if err := mgr.AddHealthzCheck(name, check); err != nil {
			return fmt.Errorf("adding health check %q: %w", name, err)
		}
	}
	for name, check := range h.ready {
		if err := mgr.AddReadyzCheck(name, check); err != nil {
			return fmt.Errorf("adding readiness check %q: %w", name, err)
		}
	}
	return nil
}

// syncWaiter is the part of a cache that cachesSynced needs.
type syncWaiter interface {
	WaitForCacheSync(ctx context.Context) bool
}

// cachesSynced returns a check that fails until the caches have synced once, and always passes afterward. An operator pod starts
// more informers when it becomes the leader, and must stay ready while they sync, because it can still serve webhooks.
func cachesSynced(c syncWaiter) healthz.Checker {
	var synced atomic.Bool
	return func(req *http.Request) error {
		if synced.Load() {
			return nil
		}
		ctx, cancel := context.WithTimeout(req.Context(), syncWait)
		defer cancel()
		if !c.WaitForCacheSync(ctx) {
			return errNotSynced
		}
		synced.Store(true)
		return nil
	}
}
