package controllers

import (
	"context"

	"golang.org/x/sync/semaphore"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/internal/kube/labelled"
)

// maxConcurrentReads limits the controllers' reads from the API server. All clusters are reconciled at once, and hundreds of
// pending reads would delay the renewal of the operator's Lease. A Kafka that hangs holds up no read.
const maxConcurrentReads = 128

// limitedManager is a manager whose API reader limits the number of concurrent reads, and the size of lists that select by
// labels. Anyone can give large objects Sluice's labels, and package labelled keeps such objects from filling the operator's memory.
type limitedManager struct {
	ctrl.Manager
	reads *semaphore.Weighted
}

func limit(mgr ctrl.Manager) limitedManager {
	return limitedManager{mgr, semaphore.NewWeighted(maxConcurrentReads)}
}

// GetAPIReader implements ctrl.Manager.
func (m limitedManager) GetAPIReader() client.Reader {
	return labelled.Limit(queuingReader{m.Manager.GetAPIReader(), m.reads})
}

// queuingReader makes each read wait for a share of reads.
type queuingReader struct {
	reader client.Reader
	reads  *semaphore.Weighted
}

// Get implements client.Reader.
func (r queuingReader) Get(ctx context.Context, key client.ObjectKey, into client.Object, opts ...client.GetOption) error {
	if err := r.reads.Acquire(ctx, 1); err != nil {
		return err
	}
	defer r.reads.Release(1)
	return r.reader.Get(ctx, key, into, opts...)
}

// List implements client.Reader.
func (r queuingReader) List(ctx context.Context, into client.ObjectList, opts ...client.ListOption) error {
	if err := r.reads.Acquire(ctx, 1); err != nil {
		return err
	}
	defer r.reads.Release(1)
	return r.reader.List(ctx, into, opts...)
}
