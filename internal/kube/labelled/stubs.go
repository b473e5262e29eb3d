// Package labelled reads the objects of built-in kinds that Sluice selects by label, within a memory limit.
//
// Anyone who can write such an object can give it Sluice's labels and more than a megabyte of contents. To keep these objects
// from filling the operator's memory, informers cache only stubs: copies with little more than a name and a resource version.
// The contents are read on demand, and both lists and cached responses are limited in size.
package labelled

import (
	"context"
	"reflect"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// stubLabels are the only labels that a stub keeps, because an object can have any number of labels. LabelFacts marks the
// ConfigMap in which the operator publishes the observed state of a Kafka cluster.
var stubLabels = []string{apiv1.LabelCluster, apiv1.LabelManagedBy, apiv1.LabelComponentType, apiv1.LabelFacts}

// StripContents is an informer transform. It keeps only an object's name, namespace, UID and resource version, and the labels by which
// Sluice selects objects.
func StripContents(in any) (any, error) {
	if o, ok := in.(client.Object); ok {
		return stubOf(o), nil
	}
	return in, nil // a tombstone, whose object is a stub already
}

func stubOf(o client.Object) client.Object {
	stub := reflect.New(reflect.TypeOf(o).Elem()).Interface().(client.Object)
	stub.SetNamespace(o.GetNamespace())
	stub.SetName(o.GetName())
	stub.SetUID(o.GetUID())
	stub.SetResourceVersion(o.GetResourceVersion())
	labels := map[string]string{}
	for _, name := range stubLabels {
		if value, ok := o.GetLabels()[name]; ok {
			labels[name] = value
		}
	}
	stub.SetLabels(labels)
	return stub
}

// NewInformer returns an informer for use with the transform StripContents. It reads the initial list in pages, and reduces each page
// to stubs at once. client-go's own informer would hold the complete list in memory before it transforms any object, unless
// the API server can stream the list.
func NewInformer(source toolscache.ListerWatcher, exampleObject runtime.Object, resync time.Duration,
	indexers toolscache.Indexers) toolscache.SharedIndexInformer {
	listWatcher := toolscache.ToListerWatcherWithContext(source)
	return toolscache.NewSharedIndexInformer(&toolscache.ListWatch{
		WatchFuncWithContext: listWatcher.WatchWithContext,
		ListWithContextFunc: func(ctx context.Context, _ metav1.ListOptions) (runtime.Object, error) {
			// Ignore the informer's options, which may ask for resource version 0: the API server would then ignore the page
			// size. Without a resource version, the list is the most recent, which satisfies any request of the informer.
			return readAllPages(func(token string) (runtime.Object, error) {
				return listWatcher.ListWithContext(ctx, metav1.ListOptions{Limit: informerPageSize, Continue: token})
			}, stubOf)
		},
	}, exampleObject, resync, indexers)
}
