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

// key names a cluster: a Kafka, KafkaConnect or KafkaMirrorMaker2.
type key struct {
	component, namespace, name string
}

// components maps the kind of a resource to the component label of its pods.
var components = map[string]string{
	apiv1.KindKafka:             apiv1.ComponentKafka,
	apiv1.KindKafkaConnect:      apiv1.ComponentKafkaConnect,
	apiv1.KindKafkaMirrorMaker2: apiv1.ComponentMirrorMaker2,
}

func kindOf(component string) string {
	for kind, c := range components {
		if c == component {
			return kind
		}
	}
	return ""
}

// newPodCache creates the cache of pods, pod sets and namespaces. The cache exists only while this controller runs. It holds
// only the fields that the controller reads, and of pods only their identity and a few labels.
func (c *Controller) newPodCache(podSets schema.GroupVersionKind) (cache.Cache, error) {
	ours, err := labels.NewRequirement(apiv1.LabelComponentType, selection.In,
		[]string{apiv1.ComponentKafka, apiv1.ComponentKafkaConnect, apiv1.ComponentMirrorMaker2})
	if err != nil {
		return nil, err
	}
	return cache.New(c.config, cache.Options{
		HTTPClient:  c.httpClient,
		Scheme:      c.scheme,
		Mapper:      c.mapper,
		NewInformer: newInformer,
		ByObject: map[client.Object]cache.ByObject{
			&corev1.Pod{}:          {Label: labels.NewSelector().Add(*ours), Transform: labelled.Stub},
			newPodSet(podSets):     {Transform: stripPodSet},
			newNamespaceMetadata(): {Transform: stripMetadata},
		},
	})
}

func newInformer(from toolscache.ListerWatcher, of runtime.Object, resync time.Duration, indexers toolscache.Indexers) toolscache.SharedIndexInformer {
	if _, pods := of.(*corev1.Pod); pods {
		return labelled.NewInformer(from, of, resync, indexers)
	}
	return toolscache.NewSharedIndexInformer(from, of, resync, indexers)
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

// sources returns all changes that may affect a cluster.
func (c *Controller) sources(pods cache.Cache, podSets schema.GroupVersionKind) []source.TypedSource[key] {
	return []source.TypedSource[key]{
		watch(c.owners, &apiv1.Kafka{}, func(_ context.Context, o *apiv1.Kafka) []key { return keysFor(apiv1.KindKafka, o, o.Name) }),
		watch(c.owners, &apiv1.KafkaNodePool{}, func(_ context.Context, o *apiv1.KafkaNodePool) []key {
			return keysFor(apiv1.KindKafka, o, o.Labels[apiv1.LabelCluster])
		}),
		watch(c.owners, &apiv1.KafkaConnect{}, func(_ context.Context, o *apiv1.KafkaConnect) []key {
			return keysFor(apiv1.KindKafkaConnect, o, o.Name)
		}),
		watch(c.owners, &apiv1.KafkaMirrorMaker2{}, func(_ context.Context, o *apiv1.KafkaMirrorMaker2) []key {
			return keysFor(apiv1.KindKafkaMirrorMaker2, o, o.Name)
		}),
		watch(pods, &corev1.Pod{}, func(_ context.Context, o *corev1.Pod) []key {
			return keysFor(kindOf(o.Labels[apiv1.LabelComponentType]), o, o.Labels[apiv1.LabelCluster])
		}),
		watch(pods, newPodSet(podSets), func(_ context.Context, o *unstructured.Unstructured) []key {
			return keysFor(o.GetLabels()[apiv1.LabelKind], o, o.GetLabels()[apiv1.LabelCluster])
		}),
		watch(pods, newNamespaceMetadata(), c.inNamespace),
	}
}

func watch[T client.Object](from cache.Cache, obj T, clusters func(context.Context, T) []key) source.TypedSource[key] {
	return source.TypedKind(from, obj, handler.TypedEnqueueRequestsFromMapFunc(clusters))
}

// keysFor returns the key of the cluster with the given kind and name in an object's namespace, or no key if the kind is
// unknown or the name is empty.
func keysFor(kind string, beside client.Object, name string) []key {
	component, ok := components[kind]
	if !ok || name == "" {
		return nil
	}
	return []key{{component: component, namespace: beside.GetNamespace(), name: name}}
}

// inNamespace returns the clusters in a namespace. They are reconciled when the namespace changes, because a label on the
// namespace can turn off Sluice's webhooks, without which restarted pods would not get their volumes.
func (c *Controller) inNamespace(ctx context.Context, ns *metav1.PartialObjectMetadata) []key {
	var keys []key
	for _, list := range []client.ObjectList{&apiv1.KafkaList{}, &apiv1.KafkaConnectList{}, &apiv1.KafkaMirrorMaker2List{}} {
		if err := c.owners.List(ctx, list, client.InNamespace(ns.Name)); err != nil {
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
