package reconcile

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
)

func TestBatchesOfManyClustersShareALimitOnRequestsThatAFewBatchesCannotUseUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var limiter requestLimiter
		for _, batches := range []int{500, 10, 1} {
			var inFlight atomic.Int32
			answer := make(chan struct{})
			for range batches {
				go limiter.forEach(t.Context(), 20, func(int) {
					inFlight.Add(1)
					<-answer
				})
			}
			synctest.Wait()
			if got, want := int(inFlight.Load()), min(maxTotalRequests, batches+maxExtraRequests, batches*maxConcurrentRequests); got != want {
				t.Errorf("%d batches make %d requests at once, want %d", batches, got, want)
			}
			close(answer)
			synctest.Wait()
		}
	})
}
