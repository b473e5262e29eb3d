package reconcile

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
)

func TestBatchesOfManyClustersShareALimitOnRequestsButNeverWaitForEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		config := &Config{}
		for _, batches := range []int{100, 1} {
			var inFlight atomic.Int32
			answer := make(chan struct{})
			for range batches {
				go config.requestConcurrently(t.Context(), 20, func(int) {
					inFlight.Add(1)
					<-answer
				})
			}
			synctest.Wait()
			if got, want := int(inFlight.Load()), min(batches+maxExtraRequests, batches*maxConcurrentRequests); got != want {
				t.Errorf("%d batches make %d requests at once, want %d", batches, got, want)
			}
			close(answer)
			synctest.Wait()
		}
	})
}
