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

// Add registers the controller that keeps the certificate of s up to date. The controller runs on every replica of the
// operator, because every replica serves webhooks.
func Add(mgr ctrl.Manager, s *Source, opts Options) error {
	k := &reconciler{Options: opts, reader: mgr.GetAPIReader(), writer: mgr.GetClient(), source: s, missing: map[string]bool{}}
	c, err := controller.New(controllerName, mgr, controller.Options{
		Reconciler:         k,
		NeedLeaderElection: ptr.To(false),
		// Every reconcile request has the same key, so the key is not logged.
		LogConstructor: func(*reconcile.Request) logr.Logger {
			return mgr.GetLogger().WithValues("controller", controllerName)
		},
		RateLimiter: workqueue.NewTypedItemExponentialFailureRateLimiter[reconcile.Request](raceRetry, 30*time.Second),
	})
	if err != nil {
		return fmt.Errorf("creating the %s controller: %w", controllerName, err)
	}
	watched, err := newCache(mgr, opts)
	if err != nil {
		return err
	}
	if err := mgr.Add(ownCache{watched}); err != nil {
		return fmt.Errorf("adding the cache of the %s controller: %w", controllerName, err)
	}
	return watch(c, watched, opts)
}

// ownCache wraps this controller's cache so that the manager starts it before the controllers.
type ownCache struct{ cache.Cache }

// GetCache makes the manager recognize ownCache as a cache.
func (c ownCache) GetCache() cache.Cache { return c.Cache }

// newCache watches only the named objects, so that the permissions can be restricted to
// their names: a rule with resourceNames allows a watch that selects metadata.name
// (https://kubernetes.io/docs/reference/access-authn-authz/rbac/#referring-to-resources).
func newCache(mgr ctrl.Manager, opts Options) (cache.Cache, error) {
	named := func(name string) cache.ByObject {
		return cache.ByObject{Field: fields.OneTermEqualSelector("metadata.name", name)}
	}
	secret := named(opts.SecretName)
	secret.Namespaces = map[string]cache.Config{opts.Namespace: {}}
	c, err := cache.New(mgr.GetConfig(), cache.Options{
		HTTPClient: mgr.GetHTTPClient(),
		Scheme:     mgr.GetScheme(),
		Mapper:     mgr.GetRESTMapper(),
		ByObject: map[client.Object]cache.ByObject{
			&corev1.Secret{}: secret,
			&admissionv1.ValidatingWebhookConfiguration{}: named(opts.ValidatingConfiguration),
			&admissionv1.MutatingWebhookConfiguration{}:   named(opts.MutatingConfiguration),
		},
		ReaderFailOnMissingInformer: true,
	})
	if err != nil {
		return nil, fmt.Errorf("creating the cache of the %s controller: %w", controllerName, err)
	}
	return c, nil
}

// watch triggers the same reconciliation on every event and when the controller starts.
func watch(c controller.Controller, watched cache.Cache, opts Options) error {
	one := reconcile.Request{NamespacedName: client.ObjectKey{Namespace: opts.Namespace, Name: opts.SecretName}}
	sources := []source.Source{
		source.Func(func(_ context.Context, q workqueue.TypedRateLimitingInterface[reconcile.Request]) error {
			q.Add(one)
			return nil
		}),
		sourceFor(watched, &corev1.Secret{}, one),
	}
	if opts.ValidatingConfiguration != "" {
		sources = append(sources, sourceFor(watched, &admissionv1.ValidatingWebhookConfiguration{}, one))
	}
	if opts.MutatingConfiguration != "" {
		sources = append(sources, sourceFor(watched, &admissionv1.MutatingWebhookConfiguration{}, one))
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
