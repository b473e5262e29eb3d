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
	// writers is the number of resources that are patched concurrently.
	writers        = 16
	requestTimeout = time.Minute
	// progressEvery is the number of resources between two progress messages.
	progressEvery = 5000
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

type remover struct {
	Options
	client client.Client
}

// RemoveFinalizers removes the operator's finalizers from all resources. It first waits until the operator has stopped, because
// a running operator would add them again. If one resource cannot be changed, the finalizers of the other resources are still
// removed.
func RemoveFinalizers(ctx context.Context, c client.Client, opts Options) error {
	r := remover{Options: opts, client: c}
	if err := r.awaitStop(ctx); err != nil {
		return err
	}
	var failed []error
	runsClusters := slices.Contains(r.Controllers, options.ControllerCluster)
	if runsClusters {
		failed = append(failed, r.releaseAll(ctx, apiv1.KindKafkaNodePool, decidePool))
	}
	if runsClusters || slices.Contains(r.Controllers, options.ControllerRebalance) {
		failed = append(failed, r.releaseAll(ctx, apiv1.KindKafkaRebalance, decideRebalance))
	}
	if slices.Contains(r.Controllers, options.ControllerTopic) {
		failed = append(failed, r.releaseTopics(ctx))
	}
	return errors.Join(failed...)
}

func (r remover) releaseTopics(ctx context.Context) error {
	t := topics{selector: r.TopicSelector, managers: map[types.NamespacedName]effective.Operator{}}
	err := r.each(ctx, apiv1.KindKafka, func(kafka *unstructured.Unstructured) {
		t.managers[client.ObjectKeyFromObject(kafka)] = managerOfTopics(kafka)
	})
	if err != nil {
		return err
	}
	for _, cluster := range r.ExternalClusters {
		t.managers[cluster] = effective.Sluice
	}
	return r.releaseAll(ctx, apiv1.KindKafkaTopic, t.decide)
}

// releaseAll removes the finalizers that decide selects from all resources of a kind, and prints warnings and a summary.
func (r remover) releaseAll(ctx context.Context, kind string, decide func(metav1.Object) release) error {
	var (
		group                     errgroup.Group
		mu                        sync.Mutex
		released, foreign, failed int
	)
	group.SetLimit(writers)
	listErr := r.each(ctx, kind, func(o *unstructured.Unstructured) {
		group.Go(func() error {
			name := fmt.Sprintf("%s %s", kind, client.ObjectKeyFromObject(o))
			done, err := r.release(ctx, o, decide)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failed++
				return fmt.Errorf("%s: %w", name, err)
			}
			if done.foreign {
				foreign++
			}
			if len(done.finalizers) == 0 {
				return nil
			}
			if done.warning != "" {
				fmt.Fprintf(r.Out, "Warning: %s %s\n", name, done.warning)
			}
			if released++; released%progressEvery == 0 {
				fmt.Fprintf(r.Out, "%ss released so far: %d\n", kind, released)
			}
			return nil
		})
	})
	err := group.Wait()
	fmt.Fprintf(r.Out, "%ss released: %d\n", kind, released)
	if foreign > 0 {
		fmt.Fprintf(r.Out, "%ss that keep the finalizer of another operator, which has to run to delete them: %d\n", kind, foreign)
	}
	if err != nil {
		err = fmt.Errorf("removing the finalizers of %d resources failed, first of %w", failed, err)
	}
	return errors.Join(listErr, err)
}

// release removes the finalizers that decide selects from one resource, and returns that decision. This works although Sluice's
// webhooks are down, because the API server does not call them for a change to finalizers alone.
func (r remover) release(ctx context.Context, o *unstructured.Unstructured, decide func(metav1.Object) release) (done release, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	err = retry.RetryOnConflict(retry.DefaultRetry, func() error {
		if done = decide(o); len(done.finalizers) == 0 {
			return nil
		}
		changed := o.DeepCopy()
		changed.SetFinalizers(slices.DeleteFunc(o.GetFinalizers(), func(f string) bool { return slices.Contains(done.finalizers, f) }))
		err := r.client.Patch(ctx, changed, client.MergeFromWithOptions(o, client.MergeFromWithOptimisticLock{}))
		if apierrors.IsConflict(err) {
			return cmp.Or(r.reread(ctx, o), err)
		}
		return err
	})
	if apierrors.IsNotFound(err) {
		return release{}, nil
	}
	return done, err
}

// reread reads a resource again. It uses a list, so that it does not need the get permission. If the resource is gone, o
// stays unchanged, and the next write fails with NotFound.
func (r remover) reread(ctx context.Context, o *unstructured.Unstructured) error {
	list, err := r.list(ctx, o.GetKind(), client.InNamespace(o.GetNamespace()), client.MatchingFields{metav1.ObjectNameField: o.GetName()})
	if err == nil && len(list.Items) == 1 {
		*o = list.Items[0]
	}
	return err
}

// each visits all resources of a kind, a page at a time.
func (r remover) each(ctx context.Context, kind string, visit func(*unstructured.Unstructured)) error {
	namespaces := r.WatchNamespaces
	if len(namespaces) == 0 {
		namespaces = []string{metav1.NamespaceAll}
	}
	var failed []error
	for _, namespace := range namespaces {
		for next, more := "", true; more; more = next != "" {
			page, err := r.list(ctx, kind, client.InNamespace(namespace), client.Limit(pageSize), client.Continue(next))
			failed = append(failed, err)
			for i := range page.Items {
				visit(&page.Items[i])
			}
			next = page.GetContinue()
		}
	}
	return errors.Join(failed...)
}

// list returns unstructured resources, so that an invalid resource cannot make it fail. The list is empty if the kind has no
// CRD, and after an error.
func (r remover) list(ctx context.Context, kind string, opts ...client.ListOption) (*unstructured.UnstructuredList, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(apiv1.GroupVersion.WithKind(kind + "List"))
	if err := r.client.List(ctx, list, opts...); err != nil && !meta.IsNoMatchError(err) {
		return &unstructured.UnstructuredList{}, fmt.Errorf("listing %ss: %w", kind, err)
	}
	return list, nil
}
