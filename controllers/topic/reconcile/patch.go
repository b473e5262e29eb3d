package reconcile

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"

	"golang.org/x/sync/semaphore"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/connection"
)

// This file reads and patches Kubernetes objects. A workItem holds the state of one KafkaTopic ("resource") in the current batch.

const (
	// maxConcurrentRequests is how many requests to the API server a batch makes at the same time.
	maxConcurrentRequests = 16
	// maxTotalRequests limits these requests for all batches together. Hundreds of clusters could otherwise overload the API server
	// until the operator fails to renew its Lease, and exits. Only maxExtraRequests of them are for more than one request of a
	// batch, so that a few batches with slow requests cannot hold up the others.
	maxTotalRequests = 96
	maxExtraRequests = 48
)

// requestLimiter enforces the limits on concurrent requests. The zero value is ready for use.
type requestLimiter struct {
	mu    sync.Mutex
	extra int
	total *semaphore.Weighted
}

// forEach calls request for each index below count, as concurrently as the other batches permit, until ctx ends.
func (l *requestLimiter) forEach(ctx context.Context, count int, request func(i int)) {
	l.mu.Lock()
	if l.total == nil {
		l.total = semaphore.NewWeighted(maxTotalRequests)
	}
	extra := max(0, min(count-1, maxConcurrentRequests-1, maxExtraRequests-l.extra))
	l.extra += extra
	l.mu.Unlock()
	workqueue.ParallelizeUntil(ctx, 1+extra, count, func(i int) {
		if l.total.Acquire(ctx, 1) == nil {
			defer l.total.Release(1)
			request(i)
		}
	})
	l.mu.Lock()
	defer l.mu.Unlock()
	l.extra -= extra
}

// patchAll patches KafkaTopics concurrently. patchOf returns a resource's merge patch, and whether it is for the status
// subresource. writeKind names the write in metrics and logs. If a patch fails, for example because the resource has changed
// since it was read, the rest of the batch skips that resource, and it is queued again.
func (r *reconciliation) patchAll(ctx context.Context, items []*workItem, writeKind string,
	patchOf func(*workItem) (patch map[string]any, isStatus bool)) {
	r.config.requests.forEach(ctx, len(items), func(i int) {
		w := items[i]
		data, isStatus := patchOf(w)
		start := r.config.Clock.Now()
		patched, err := patch(ctx, r.config.Client, w.key(), data, isStatus)
		r.config.Metrics.KubernetesWrite(r.cluster.ID(), writeKind, r.config.Clock.Since(start), err)
		r.heartbeat.Beat()
		if err == nil {
			// Update the in-memory index of KafkaTopics at once, so that the next batch does not depend on the watch to see this
			// write.
			r.index.PutWritten(patched)
			w.topic = patched
			return
		}
		// When a resource adopts a topic, the patch may add an annotation that lists configs to leave unchanged. If admission
		// rejects that annotation, a retry would not help.
		if !isStatus && w.handleRefusedAdoptionAnnotation(err) {
			return
		}
		// Retry after the resource's usual backoff. The 0 asks for no additional minimum wait.
		w.retry(fmt.Sprintf("writing its %s: %v", writeKind, err), 0)
		w.writeConflict = apierrors.IsConflict(err)
		log := ctrl.LoggerFrom(ctx).WithValues("kafkaTopic", w.key().String(), "write", writeKind)
		if w.writeConflict || apierrors.IsNotFound(err) || ctx.Err() != nil {
			log.V(1).Info("The resource changed meanwhile: trying again", "error", err.Error())
		} else {
			log.Error(err, "Failed to write to the resource: trying again")
		}
	})
	if err := ctx.Err(); err != nil {
		for _, w := range items {
			w.retry(err.Error(), 0) // some patches may not have been sent
		}
	}
}

func patch(ctx context.Context, c client.Client, k key, patch map[string]any, isStatus bool) (*apiv1.KafkaTopic, error) {
	data, err := json.Marshal(patch)
	if err != nil {
		return nil, fmt.Errorf("encoding the patch of KafkaTopic %s: %w", k, err)
	}
	ctx, cancel := context.WithTimeout(ctx, connection.RequestTimeout)
	defer cancel()
	patched := &apiv1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Namespace: k.Namespace, Name: k.Name}}
	merge := client.RawPatch(types.MergePatchType, data)
	if isStatus {
		err = c.Status().Patch(ctx, patched, merge, client.FieldOwner(apiv1.FieldManager))
	} else {
		err = c.Patch(ctx, patched, merge, client.FieldOwner(apiv1.FieldManager))
	}
	if err != nil {
		return nil, fmt.Errorf("patching KafkaTopic %s: %w", k, err)
	}
	return patched, nil
}

// otherFinalizers returns all finalizers of a resource except Sluice's.
func otherFinalizers(t *apiv1.KafkaTopic) []string {
	return slices.DeleteFunc(slices.Clone(t.Finalizers), func(f string) bool { return f == apiv1.FinalizerTopic })
}

func finalizerPatch(t *apiv1.KafkaTopic, finalizers []string) map[string]any {
	var value any // a null removes the list
	if len(finalizers) > 0 {
		value = finalizers
	}
	return map[string]any{"metadata": map[string]any{"resourceVersion": t.ResourceVersion, "finalizers": value}}
}

// orNull returns nil for a zero value, which makes a merge patch remove the field.
func orNull[T comparable](value T) any {
	var zero T
	if value == zero {
		return nil
	}
	return value
}

// readMetadata reads an object's metadata from the API server. It omits the rest, so that a spec or status that cannot be
// decoded causes no error.
func readMetadata(ctx context.Context, live client.Reader, kind schema.GroupVersionKind, k key) (*metav1.PartialObjectMetadata, error) {
	ctx, cancel := context.WithTimeout(ctx, connection.RequestTimeout)
	defer cancel()
	object := &metav1.PartialObjectMetadata{}
	object.SetGroupVersionKind(kind)
	return object, live.Get(ctx, k, object)
}

// readKafkaTopic reads a resource from the API server.
func (r *reconciliation) readKafkaTopic(ctx context.Context, k key) (*apiv1.KafkaTopic, error) {
	ctx, cancel := context.WithTimeout(ctx, connection.RequestTimeout)
	defer cancel()
	t := &apiv1.KafkaTopic{}
	return t, r.config.Live.Get(ctx, k, t)
}
