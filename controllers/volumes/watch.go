package volumes

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/selection"
	toolscache "k8s.io/client-go/tools/cache"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/source"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kube/labelled"
)

// clusterKey names a cluster: a Kafka, KafkaConnect or KafkaMirrorMaker2.
type clusterKey struct {
	component, namespace, name string
}

// componentByKind maps the kind of a resource to the component label of its pods.
var componentByKind = map[string]string{
	apiv1.KindKafka:             apiv1.ComponentKafka,
	apiv1.KindKafkaConnect:      apiv1.ComponentKafkaConnect,
	apiv1.KindKafkaMirrorMaker2: apiv1.ComponentMirrorMaker2,
}

func kindOf(component string) string {
	for kind, c := range componentByKind {
		if c == component {
			return kind
		}
	}
	return ""
}

// newPodCache creates the cache of pods, StrimziPodSets and namespaces, which exists only while this controller runs. To save
// memory, it holds only the fields that the controller reads. Of a pod, it holds only the name, namespace, UID, resource
// version and a few labels.
func (c *Controller) newPodCache(podSetGVK schema.GroupVersionKind) (cache.Cache, error) {
	componentRequirement, err := labels.NewRequirement(apiv1.LabelComponentType, selection.In,
		[]string{apiv1.ComponentKafka, apiv1.ComponentKafkaConnect, apiv1.ComponentMirrorMaker2})
	if err != nil {
		return nil, err
	}
	// labelled.StripContents is the transform that reduces a pod to those fields. The package labelled caches objects that are selected by
	// their labels.
	return cache.New(c.config, cache.Options{
		HTTPClient:  c.httpClient,
		Scheme:      c.scheme,
		Mapper:      c.mapper,
		NewInformer: newInformer,
		ByObject: map[client.Object]cache.ByObject{
			&corev1.Pod{}:          {Label: labels.NewSelector().Add(*componentRequirement), Transform: labelled.StripContents},
			newPodSet(podSetGVK):   {Transform: stripPodSet},
			newNamespaceMetadata(): {Transform: stripMetadata},
		},
	})
}

// newInformer returns client-go's informer, except for pods. The informer for pods reads the initial list in pages and reduces
// each page at once, because client-go's informer may hold all complete pods in memory before it transforms any of them.
func newInformer(
	listWatch toolscache.ListerWatcher, objectType runtime.Object, resync time.Duration, indexers toolscache.Indexers,
) toolscache.SharedIndexInformer {
	if _, isPod := objectType.(*corev1.Pod); isPod {
		return labelled.NewInformer(listWatch, objectType, resync, indexers)
	}
	return toolscache.NewSharedIndexInformer(listWatch, objectType, resync, indexers)
}

func newPodSet(gvk schema.GroupVersionKind) *unstructured.Unstructured {
	set := &unstructured.Unstructured{}
	set.SetGroupVersionKind(gvk)
	return set
}

func newNamespaceMetadata() *metav1.PartialObjectMetadata {
	ns := &metav1.PartialObjectMetadata{}
	ns.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("Namespace"))
	return ns
}

// watchSources returns a watch for each kind of object that can affect the volumes of a cluster's pods. Each watch maps a
// changed object to the clusters to reconcile.
func (c *Controller) watchSources(podCache cache.Cache, podSetGVK schema.GroupVersionKind) []source.TypedSource[clusterKey] {
	return []source.TypedSource[clusterKey]{
		watch(c.managerCache, &apiv1.Kafka{}, func(_ context.Context, o *apiv1.Kafka) []clusterKey {
			return keysFor(apiv1.KindKafka, o, o.Name)
		}),
		watch(c.managerCache, &apiv1.KafkaNodePool{}, func(_ context.Context, o *apiv1.KafkaNodePool) []clusterKey {
			return keysFor(apiv1.KindKafka, o, o.Labels[apiv1.LabelCluster])
		}),
		watch(c.managerCache, &apiv1.KafkaConnect{}, func(_ context.Context, o *apiv1.KafkaConnect) []clusterKey {
			return keysFor(apiv1.KindKafkaConnect, o, o.Name)
		}),
		watch(c.managerCache, &apiv1.KafkaMirrorMaker2{}, func(_ context.Context, o *apiv1.KafkaMirrorMaker2) []clusterKey {
			return keysFor(apiv1.KindKafkaMirrorMaker2, o, o.Name)
		}),
		watch(podCache, &corev1.Pod{}, func(_ context.Context, o *corev1.Pod) []clusterKey {
			return keysFor(kindOf(o.Labels[apiv1.LabelComponentType]), o, o.Labels[apiv1.LabelCluster])
		}),
		watch(podCache, newPodSet(podSetGVK), func(_ context.Context, o *unstructured.Unstructured) []clusterKey {
			return keysFor(o.GetLabels()[apiv1.LabelKind], o, o.GetLabels()[apiv1.LabelCluster])
		}),
		watch(podCache, newNamespaceMetadata(), c.clustersInNamespace),
	}
}

func watch[T client.Object](
	from cache.Cache, obj T, affectedClusters func(context.Context, T) []clusterKey,
) source.TypedSource[clusterKey] {
	return source.TypedKind(from, obj, handler.TypedEnqueueRequestsFromMapFunc(affectedClusters))
}

// keysFor returns the key of the cluster with the given kind and name in an object's namespace, or no key if the kind is
// unknown or the name is empty.
func keysFor(kind string, object client.Object, name string) []clusterKey {
	component, ok := componentByKind[kind]
	if !ok || name == "" {
		return nil
	}
	return []clusterKey{{component: component, namespace: object.GetNamespace(), name: name}}
}

// clustersInNamespace returns the clusters in a namespace. They are reconciled when the namespace changes, because a label on the
// namespace can turn off Sluice's webhooks, without which restarted pods would not get their volumes.
func (c *Controller) clustersInNamespace(ctx context.Context, ns *metav1.PartialObjectMetadata) []clusterKey {
	var keys []clusterKey
	for _, list := range []client.ObjectList{&apiv1.KafkaList{}, &apiv1.KafkaConnectList{}, &apiv1.KafkaMirrorMaker2List{}} {
		if err := c.managerCache.List(ctx, list, client.InNamespace(ns.Name)); err != nil {
			ctrl.LoggerFrom(ctx).Error(err, "Failed to list the clusters of a namespace", "namespace", ns.Name)
			continue
		}
		switch list := list.(type) {
		case *apiv1.KafkaList:
			for i := range list.Items {
				keys = append(keys, keysFor(apiv1.KindKafka, &list.Items[i], list.Items[i].Name)...)
			}
		case *apiv1.KafkaConnectList:
			for i := range list.Items {
				keys = append(keys, keysFor(apiv1.KindKafkaConnect, &list.Items[i], list.Items[i].Name)...)
			}
		case *apiv1.KafkaMirrorMaker2List:
			for i := range list.Items {
				keys = append(keys, keysFor(apiv1.KindKafkaMirrorMaker2, &list.Items[i], list.Items[i].Name)...)
			}
		}
	}
	return keys
}
