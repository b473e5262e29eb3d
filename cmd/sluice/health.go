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

// cacheSyncTimeout is how long a readiness probe waits for the caches.
const cacheSyncTimeout = 200 * time.Millisecond

var errNotSynced = errors.New("the caches are not synced yet")

// healthChecks holds the operator's liveness and readiness checks, by name. They depend neither on Kafka nor on leader election.
// Depending on Kafka would cause a deadlock, because Kafka pods can be created only while the operator's webhooks are ready.
type healthChecks struct {
	liveness, readiness map[string]healthz.Checker
}

func newHealthChecks(mgr ctrl.Manager, opts options.Operator, certSource *certs.Source) healthChecks {
	h := healthChecks{
		liveness:  map[string]healthz.Checker{"ping": healthz.Ping},
		readiness: map[string]healthz.Checker{"caches": newCacheSyncCheck(mgr.GetCache())},
	}
	if opts.Webhooks.Enabled {
		h.readiness["certificate"] = certSource.Ready
		h.readiness["webhooks"] = mgr.GetWebhookServer().StartedChecker()
	}
	return h
}

func (h healthChecks) register(mgr ctrl.Manager) error {
	for name, check := range h.liveness {
		if err := mgr.AddHealthzCheck(name, check); err != nil {
			return fmt.Errorf("adding health check %q: %w", name, err)
		}
	}
	for name, check := range h.readiness {
		if err := mgr.AddReadyzCheck(name, check); err != nil {
			return fmt.Errorf("adding readiness check %q: %w", name, err)
		}
	}
	return nil
}

// syncWaiter is the part of controller-runtime's cache that newCacheSyncCheck needs.
type syncWaiter interface {
	WaitForCacheSync(ctx context.Context) bool
}

// newCacheSyncCheck returns a check that fails until the caches have synced once, and always passes afterward. An operator pod
// starts more informers when it becomes the leader, and must stay ready while they sync, because it can still serve webhooks.
func newCacheSyncCheck(c syncWaiter) healthz.Checker {
	var synced atomic.Bool
	return func(req *http.Request) error {
		if synced.Load() {
			return nil
		}
		ctx, cancel := context.WithTimeout(req.Context(), cacheSyncTimeout)
		defer cancel()
		if !c.WaitForCacheSync(ctx) {
			return errNotSynced
		}
		synced.Store(true)
		return nil
	}
}
