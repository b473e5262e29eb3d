package certs

import (
	"context"
	"fmt"
	"time"

	"github.com/go-logr/logr"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"
)

const controllerName = "certificates"

// Add registers the controller that keeps the webhook certificate in the Source up to date. The controller runs on every
// replica of the operator, without leader election, because every replica serves webhooks.
func Add(mgr ctrl.Manager, s *Source, opts Options) error {
	r := &reconciler{Options: opts, reader: mgr.GetAPIReader(), writer: mgr.GetClient(), servedSource: s, missingKinds: map[string]bool{}}
	c, err := controller.New(controllerName, mgr, controller.Options{
		Reconciler:         r,
		NeedLeaderElection: ptr.To(false),
		// Every reconcile request has the same key, so the key is not logged.
		LogConstructor: func(*reconcile.Request) logr.Logger {
			return mgr.GetLogger().WithValues("controller", controllerName)
		},
		RateLimiter: workqueue.NewTypedItemExponentialFailureRateLimiter[reconcile.Request](conflictRetryDelay, 30*time.Second),
	})
	if err != nil {
		return fmt.Errorf("creating the %s controller: %w", controllerName, err)
	}
	objectCache, err := newCache(mgr, opts)
	if err != nil {
		return err
	}
	if err := mgr.Add(controllerCache{objectCache}); err != nil {
		return fmt.Errorf("adding the cache of the %s controller: %w", controllerName, err)
	}
	return addWatches(c, objectCache, opts)
}

// controllerCache wraps this controller's cache so that the manager starts it before the controllers.
type controllerCache struct{ cache.Cache }

// GetCache makes the manager recognize controllerCache as a cache.
func (c controllerCache) GetCache() cache.Cache { return c.Cache }

// newCache returns a cache that watches only the certificate's Secret and the two webhook configurations, each by name. The
// operator's RBAC rules can then be restricted to these names, because a rule with resourceNames allows a watch that selects
// metadata.name (https://kubernetes.io/docs/reference/access-authn-authz/rbac/#referring-to-resources).
func newCache(mgr ctrl.Manager, opts Options) (cache.Cache, error) {
	selectByName := func(name string) cache.ByObject {
		return cache.ByObject{Field: fields.OneTermEqualSelector("metadata.name", name)}
	}
	secret := selectByName(opts.SecretName)
	secret.Namespaces = map[string]cache.Config{opts.Namespace: {}}
	c, err := cache.New(mgr.GetConfig(), cache.Options{
		HTTPClient: mgr.GetHTTPClient(),
		Scheme:     mgr.GetScheme(),
		Mapper:     mgr.GetRESTMapper(),
		ByObject: map[client.Object]cache.ByObject{
			&corev1.Secret{}: secret,
			&admissionv1.ValidatingWebhookConfiguration{}: selectByName(opts.ValidatingConfiguration),
			&admissionv1.MutatingWebhookConfiguration{}:   selectByName(opts.MutatingConfiguration),
		},
		ReaderFailOnMissingInformer: true,
	})
	if err != nil {
		return nil, fmt.Errorf("creating the cache of the %s controller: %w", controllerName, err)
	}
	return c, nil
}

// addWatches enqueues a reconcile request when the controller starts, and whenever the Secret or a webhook configuration
// changes. The request is always the same, because one reconciliation handles all these objects.
func addWatches(c controller.Controller, objectCache cache.Cache, opts Options) error {
	request := reconcile.Request{NamespacedName: client.ObjectKey{Namespace: opts.Namespace, Name: opts.SecretName}}
	sources := []source.Source{
		source.Func(func(_ context.Context, q workqueue.TypedRateLimitingInterface[reconcile.Request]) error {
			q.Add(request)
			return nil
		}),
		sourceFor(objectCache, &corev1.Secret{}, request),
	}
	if opts.ValidatingConfiguration != "" {
		sources = append(sources, sourceFor(objectCache, &admissionv1.ValidatingWebhookConfiguration{}, request))
	}
	if opts.MutatingConfiguration != "" {
		sources = append(sources, sourceFor(objectCache, &admissionv1.MutatingWebhookConfiguration{}, request))
	}
	for _, s := range sources {
		if err := c.Watch(s); err != nil {
			return fmt.Errorf("watching for the %s controller: %w", controllerName, err)
		}
	}
	return nil
}

func sourceFor[T client.Object](c cache.Cache, object T, request reconcile.Request) source.Source {
	return source.Kind(c, object, handler.TypedEnqueueRequestsFromMapFunc(
		func(context.Context, T) []reconcile.Request { return []reconcile.Request{request} }))
}
