package volumes

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
	testingclock "k8s.io/utils/clock/testing"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// growingMapper learns of kinds while it is used.
type growingMapper struct {
	meta.RESTMapper
	mu sync.Mutex
}

func (m *growingMapper) RESTMapping(kind schema.GroupKind, versions ...string) (*meta.RESTMapping, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.RESTMapper.RESTMapping(kind, versions...)
}

func (m *growingMapper) serve(gvk schema.GroupVersionKind) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.RESTMapper.(*meta.DefaultRESTMapper).Add(gvk, meta.RESTScopeNamespace)
}

func TestControllerWaitsUntilAllRequiredCRDsAreInstalled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mapper := &growingMapper{RESTMapper: meta.NewDefaultRESTMapper([]schema.GroupVersion{apiv1.GroupVersion, podSets.GroupVersion()})}
		clock := testingclock.NewFakeClock(time.Unix(0, 0))
		c := &Controller{mapper: mapper, clock: clock}
		for _, kind := range []string{apiv1.KindKafka, apiv1.KindKafkaNodePool, apiv1.KindKafkaConnect, apiv1.KindKafkaMirrorMaker2} {
			mapper.serve(apiv1.GroupVersion.WithKind(kind))
		}
		found := make(chan schema.GroupVersionKind, 1)
		go func() {
			gvk, _ := c.waitForCRDs(t.Context())
			found <- gvk
		}()
		synctest.Wait()
		select {
		case gvk := <-found:
			t.Fatalf("found %v, which is not served", gvk)
		default:
		}
		mapper.serve(podSets)
		clock.Step(time.Minute)
		if gvk := <-found; gvk != podSets {
			t.Errorf("found %v", gvk)
		}
	})
}

func TestVolumesControllerCanBeStoppedWhileItWaitsForCRDs(t *testing.T) {
	c := &Controller{
		mapper: meta.NewDefaultRESTMapper(nil),
		clock:  testingclock.NewFakeClock(time.Unix(0, 0)),
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := c.Start(ctx); err != nil {
		t.Error(err)
	}
}
