package pod

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/volumes/podvolumes"
)

// This file reads the resources that define a pod's templated volumes, which are volumes with placeholders such as {nodeId}.
// These resources are called the pod's owners here: its Kafka and KafkaNodePool, its KafkaConnect, or its KafkaMirrorMaker2.

// planVolumes decides which templated volumes a pod gets. It reads the owners from the API server, because the cache may be
// stale, and a pod's volumes cannot be corrected later. Few pods need templated volumes, so these reads cost little.
//
// If the API server does not answer, planVolumes falls back to the cache. It still returns an error in two cases, in which the
// cache may be stale:
//   - A mount would have no volume (plan.Dangling). The owner that defines the volume may be missing from the cache.
//   - A mount would be removed or replaced, because the cached owners do not define it (plan.Outdated). That may be wrong: the
//     mount may have been added to an owner after the cache was last updated.
func (h *handler) planVolumes(
	ctx context.Context, namespace string, pod *corev1.Pod, id podvolumes.Identity,
) (podvolumes.Plan, error) {
	owners, apiServerErr := h.ownerReader.readOwners(ctx, h.ownerReader.apiServer, namespace, id)
	if apiServerErr == nil {
		return podvolumes.Decide(pod, id, owners)
	}
	owners, err := h.ownerReader.readOwners(ctx, h.ownerReader.cache, namespace, id)
	if err != nil {
		return podvolumes.Plan{}, errors.Join(apiServerErr, err)
	}
	plan, err := podvolumes.Decide(pod, id, owners)
	if err == nil && len(plan.Dangling)+len(plan.Outdated) > 0 {
		err = apiServerErr
	}
	return plan, err
}

// errOwnerUnreadable marks an owner that could not be read, so it is unknown whether the owner exists.
var errOwnerUnreadable = errors.New("could not be read")

// defaultReadTimeout is the timeout for reading all owners of a pod. A request reads them at most twice, from the API server
// and then from the cache, so it stays well below the webhook's timeout.
const defaultReadTimeout = time.Second

// getter reads one object.
type getter interface {
	Get(ctx context.Context, key client.ObjectKey, obj client.Object, opts ...client.GetOption) error
}

// ownerReader reads the resources that own a pod.
type ownerReader struct {
	cache     getter
	apiServer getter
	timeout   time.Duration
}

// readOwners reads all owners of one pod within o.timeout. Any error wraps errOwnerUnreadable.
func (o ownerReader) readOwners(
	ctx context.Context, source getter, namespace string, id podvolumes.Identity,
) (podvolumes.Owners, error) {
	ctx, cancel := context.WithTimeout(ctx, o.timeout)
	defer cancel()
	var owners podvolumes.Owners
	var err error
	key := client.ObjectKey{Namespace: namespace, Name: id.Cluster}
	switch id.Component {
	case apiv1.ComponentKafkaConnect:
		owners.Connect, err = get[apiv1.KafkaConnect](ctx, source, apiv1.KindKafkaConnect, key)
	case apiv1.ComponentMirrorMaker2:
		owners.MirrorMaker2, err = get[apiv1.KafkaMirrorMaker2](ctx, source, apiv1.KindKafkaMirrorMaker2, key)
	default:
		waitForPool := startReadingPool(ctx, source, client.ObjectKey{Namespace: namespace, Name: id.Pool})
		owners.Kafka, err = get[apiv1.Kafka](ctx, source, apiv1.KindKafka, key)
		if err == nil {
			owners.Pool, err = waitForPool()
		}
	}
	return owners, err
}

// startReadingPool reads a node pool in the background, so that the pool and the Kafka are read in parallel. The returned
// function waits for the result.
func startReadingPool(ctx context.Context, source getter, key client.ObjectKey) func() (*apiv1.KafkaNodePool, error) {
	var pool *apiv1.KafkaNodePool
	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer func() {
			if r := recover(); r != nil { // a panic in this goroutine would crash the operator
				err = fmt.Errorf("%s %s %w: panic: %v", apiv1.KindKafkaNodePool, key, errOwnerUnreadable, r)
			}
		}()
		pool, err = get[apiv1.KafkaNodePool](ctx, source, apiv1.KindKafkaNodePool, key)
	}()
	return func() (*apiv1.KafkaNodePool, error) {
		<-done
		return pool, err
	}
}

// get reads one object. It returns nil if the object does not exist.
func get[T any, P interface {
	*T
	client.Object
}](ctx context.Context, source getter, kind string, key client.ObjectKey) (P, error) {
	obj := P(new(T))
	err := source.Get(ctx, key, obj)
	switch {
	case err == nil:
		return obj, nil
	case apierrors.IsNotFound(err):
		return nil, nil
	}
	return nil, fmt.Errorf("%s %s %w: %w", kind, key, errOwnerUnreadable, err)
}
