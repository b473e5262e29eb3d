// Package uninstall removes the finalizers of an operator that was uninstalled, which would block
// deletions forever. It deletes nothing, and never connects to Kafka.
package uninstall

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/retry"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/operator/options"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
)

const (
	pageSize = 500
	// maxConcurrentPatches is the number of resources that are patched concurrently.
	maxConcurrentPatches = 16
	requestTimeout       = time.Minute
	// resourcesPerProgressMessage is the number of resources between two progress messages.
	resourcesPerProgressMessage = 5000
)

// Options describe the installation that was removed.
type Options struct {
	// Namespace of the operator.
	Namespace string
	// WatchNamespaces are the namespaces that the operator watched; empty means all namespaces.
	WatchNamespaces []string
	// Controllers are the names of the controllers that the operator ran.
	Controllers []string
	// TopicSelector selects the KafkaTopics that the operator managed.
	TopicSelector labels.Selector
	// ExternalClusters has one entry for each combination of an external cluster and one of its namespaces.
	ExternalClusters []types.NamespacedName

	Clock clock.Clock
	// Out receives progress and warnings.
	Out io.Writer
}

// finalizerRemover holds what one call of RemoveFinalizers needs.
type finalizerRemover struct {
	Options
	client client.Client
}

// RemoveFinalizers removes the operator's finalizers from all resources. It first waits until the operator has stopped, because
// a running operator would add them again. If one resource cannot be changed, the finalizers of the other resources are still
// removed.
func RemoveFinalizers(ctx context.Context, c client.Client, opts Options) error {
	r := finalizerRemover{Options: opts, client: c}
	if err := r.waitForOperatorToStop(ctx); err != nil {
		return err
	}
	var errs []error
	runsClusters := slices.Contains(r.Controllers, options.ControllerCluster)
	if runsClusters {
		errs = append(errs, r.removeFromAll(ctx, apiv1.KindKafkaNodePool, removalForPool))
	}
	if runsClusters || slices.Contains(r.Controllers, options.ControllerRebalance) {
		errs = append(errs, r.removeFromAll(ctx, apiv1.KindKafkaRebalance, removalForRebalance))
	}
	if slices.Contains(r.Controllers, options.ControllerTopic) {
		errs = append(errs, r.removeFromTopics(ctx))
	}
	return errors.Join(errs...)
}

func (r finalizerRemover) removeFromTopics(ctx context.Context) error {
	ownership := topicOwnership{selector: r.TopicSelector, operatorByCluster: map[types.NamespacedName]effective.Operator{}}
	err := r.forEachResource(ctx, apiv1.KindKafka, func(kafka *unstructured.Unstructured) {
		ownership.operatorByCluster[client.ObjectKeyFromObject(kafka)] = managerOfTopics(kafka)
	})
	if err != nil {
		return err
	}
	for _, cluster := range r.ExternalClusters {
		ownership.operatorByCluster[cluster] = effective.Sluice
	}
	return r.removeFromAll(ctx, apiv1.KindKafkaTopic, ownership.removalForTopic)
}

// removeFromAll removes finalizers from all resources of a kind, and prints warnings and a summary. The function removalFor
// says which finalizers to remove from a resource. The output calls a resource "released" once they are removed.
func (r finalizerRemover) removeFromAll(ctx context.Context, kind string, removalFor func(metav1.Object) finalizerRemoval) error {
	var (
		group                                   errgroup.Group
		mu                                      sync.Mutex
		removedCount, foreignCount, failedCount int
	)
	group.SetLimit(maxConcurrentPatches)
	listErr := r.forEachResource(ctx, kind, func(o *unstructured.Unstructured) {
		group.Go(func() error {
			name := fmt.Sprintf("%s %s", kind, client.ObjectKeyFromObject(o))
			removal, err := r.removeFromResource(ctx, o, removalFor)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failedCount++
				return fmt.Errorf("%s: %w", name, err)
			}
			if removal.keepsForeignFinalizer {
				foreignCount++
			}
			if len(removal.finalizers) == 0 {
				return nil
			}
			if removal.warning != "" {
				fmt.Fprintf(r.Out, "Warning: %s %s\n", name, removal.warning)
			}
			if removedCount++; removedCount%resourcesPerProgressMessage == 0 {
				fmt.Fprintf(r.Out, "%ss released so far: %d\n", kind, removedCount)
			}
			return nil
		})
	})
	err := group.Wait()
	fmt.Fprintf(r.Out, "%ss released: %d\n", kind, removedCount)
	if foreignCount > 0 {
		fmt.Fprintf(r.Out, "%ss that keep the finalizer of another operator, which has to run to delete them: %d\n", kind, foreignCount)
	}
	if err != nil {
		err = fmt.Errorf("removing the finalizers of %d resources failed; the first error is: %w", failedCount, err)
	}
	return errors.Join(listErr, err)
}

// removeFromResource removes finalizers from one resource. The function removalFor says which ones, and its result is
// returned. This works although Sluice's webhooks are down, because the API server does not call them for a change to
// finalizers alone.
func (r finalizerRemover) removeFromResource(ctx context.Context, o *unstructured.Unstructured,
	removalFor func(metav1.Object) finalizerRemoval,
) (removal finalizerRemoval, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	err = retry.RetryOnConflict(retry.DefaultRetry, func() error {
		if removal = removalFor(o); len(removal.finalizers) == 0 {
			return nil
		}
		changed := o.DeepCopy()
		changed.SetFinalizers(slices.DeleteFunc(o.GetFinalizers(), func(f string) bool { return slices.Contains(removal.finalizers, f) }))
		err := r.client.Patch(ctx, changed, client.MergeFromWithOptions(o, client.MergeFromWithOptimisticLock{}))
		if apierrors.IsConflict(err) {
			return cmp.Or(r.reread(ctx, o), err)
		}
		return err
	})
	if apierrors.IsNotFound(err) {
		return finalizerRemoval{}, nil
	}
	return removal, err
}

// reread replaces o with its current version. It lists by name, so that it does not need the get permission. If the resource is
// gone, o stays unchanged, and the next write fails with NotFound.
func (r finalizerRemover) reread(ctx context.Context, o *unstructured.Unstructured) error {
	list, err := r.list(ctx, o.GetKind(), client.InNamespace(o.GetNamespace()), client.MatchingFields{metav1.ObjectNameField: o.GetName()})
	if err == nil && len(list.Items) == 1 {
		*o = list.Items[0]
	}
	return err
}

// forEachResource visits all resources of a kind, a page at a time.
func (r finalizerRemover) forEachResource(ctx context.Context, kind string, visit func(*unstructured.Unstructured)) error {
	namespaces := r.WatchNamespaces
	if len(namespaces) == 0 {
		namespaces = []string{metav1.NamespaceAll}
	}
	var errs []error
	for _, namespace := range namespaces {
		for continueToken, more := "", true; more; more = continueToken != "" {
			page, err := r.list(ctx, kind, client.InNamespace(namespace), client.Limit(pageSize), client.Continue(continueToken))
			errs = append(errs, err)
			for i := range page.Items {
				visit(&page.Items[i])
			}
			continueToken = page.GetContinue()
		}
	}
	return errors.Join(errs...)
}

// list lists the resources of a kind. They are unstructured, so that one invalid resource cannot make decoding fail. The list
// is empty if the kind has no CRD, and after an error.
func (r finalizerRemover) list(ctx context.Context, kind string, opts ...client.ListOption) (*unstructured.UnstructuredList, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(apiv1.GroupVersion.WithKind(kind + "List"))
	if err := r.client.List(ctx, list, opts...); err != nil && !meta.IsNoMatchError(err) {
		return &unstructured.UnstructuredList{}, fmt.Errorf("listing %ss: %w", kind, err)
	}
	return list, nil
}
