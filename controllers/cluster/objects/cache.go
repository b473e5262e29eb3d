package objects

import (
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kube/labelled"
)

// NewCache returns a cache of the objects that the operator creates for clusters. To save memory, it holds only stubs, which
// have an object's name, UID, resource version and a few labels. Use a labelled.Reader to read the full objects. Secrets are
// cached only if certificates is true. If namespaces is nil, all namespaces are cached.
func NewCache(mgr ctrl.Manager, namespaces map[string]cache.Config, certificates bool) (cache.Cache, error) {
	managedBySluice, err := labels.NewRequirement(apiv1.LabelManagedBy, selection.Equals, []string{apiv1.FieldManager})
	if err != nil {
		return nil, err
	}
	hasClusterLabel, err := labels.NewRequirement(apiv1.LabelCluster, selection.Exists, nil)
	if err != nil {
		return nil, err
	}
	stubsOnly := cache.ByObject{Label: labels.NewSelector().Add(*managedBySluice, *hasClusterLabel), Transform: labelled.StripContents}
	objects := map[client.Object]cache.ByObject{
		&corev1.Pod{}: stubsOnly, &corev1.ConfigMap{}: stubsOnly, &corev1.PersistentVolumeClaim{}: stubsOnly,
		&corev1.Service{}: stubsOnly, &policyv1.PodDisruptionBudget{}: stubsOnly,
		&networkingv1.NetworkPolicy{}: stubsOnly, &appsv1.ControllerRevision{}: stubsOnly,
	}
	if certificates {
		objects[&corev1.Secret{}] = stubsOnly
	}
	return cache.New(mgr.GetConfig(), cache.Options{
		HTTPClient:        mgr.GetHTTPClient(),
		Scheme:            mgr.GetScheme(),
		Mapper:            mgr.GetRESTMapper(),
		ByObject:          objects,
		NewInformer:       labelled.NewInformer,
		DefaultNamespaces: namespaces,
	})
}
