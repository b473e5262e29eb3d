package controllers

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"

	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// slowAPI is a manager whose reads wait until answer is closed.
type slowAPI struct {
	ctrl.Manager
	begun  atomic.Int32
	answer chan struct{}
}

func (s *slowAPI) GetAPIReader() client.Reader { return s }

func (s *slowAPI) Get(ctx context.Context, _ client.ObjectKey, _ client.Object, _ ...client.GetOption) error {
	return s.List(ctx, nil)
}

func (s *slowAPI) List(context.Context, client.ObjectList, ...client.ListOption) error {
	s.begun.Add(1)
	<-s.answer
	return nil
}

func TestAllControllersShareOneLimitOnConcurrentReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api := &slowAPI{answer: make(chan struct{})}
		mgr := limit(api)
		for range 100 {
			go func() { _ = mgr.GetAPIReader().Get(t.Context(), client.ObjectKey{}, &corev1.Secret{}) }()
			go func() { _ = mgr.GetAPIReader().List(t.Context(), &corev1.PodList{}) }()
		}
		synctest.Wait()
		pending := api.begun.Load()
		close(api.answer)
		synctest.Wait()
		if pending != maxConcurrentReads || api.begun.Load() != 200 {
			t.Errorf("%d reads at once, %d in all", pending, api.begun.Load())
		}
	})
}
