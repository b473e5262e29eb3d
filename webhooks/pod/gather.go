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

// plan decides which templated volumes a pod gets from its owners, which are its Kafka and node pool, its KafkaConnect or its
// KafkaMirrorMaker2. It reads the owners from the API server, because the cache may be outdated, and a pod's volumes cannot be
// corrected later. Few pods need templated volumes, so these reads cost little. If the API server does not answer, plan uses
// the cache, but only if the cached owners explain every mount of the pod. Otherwise it returns an error, because an owner that
// the cache lacks may still exist, and a mount that seems outdated may be newer than the cache.
func (h *handler) plan(ctx context.Context, namespace string, pod *corev1.Pod, id podvolumes.Identity) (podvolumes.Plan, error) {
	owners, unread := h.gatherer.round(ctx, h.gatherer.live, namespace, id)
	if unread == nil {
		return podvolumes.Decide(pod, id, owners)
	}
	owners, err := h.gatherer.round(ctx, h.gatherer.cache, namespace, id)
	if err != nil {
		return podvolumes.Plan{}, errors.Join(unread, err)
	}
	plan, err := podvolumes.Decide(pod, id, owners)
	if err == nil && len(plan.Dangling)+len(plan.Outdated) > 0 {
		err = unread
	}
	return plan, err
}

// errNotObserved marks an owner that could not be read, so it is unknown whether the owner exists.
var errNotObserved = errors.New("could not be read")

// defaultBound is the timeout for one round of reads, which reads all owners of a pod. A request makes at most one round
// against the API server and one against the cache, which together stay well below the webhook's timeout.
const defaultBound = time.Second

// getter reads one object.
type getter interface {
	Get(ctx context.Context, key client.ObjectKey, obj client.Object, opts ...client.GetOption) error
}

// gatherer reads the resources that own a pod.
type gatherer struct {
	cache getter
	live  getter
	bound time.Duration
}

// round reads all owners of one pod within the timeout g.bound. Any error wraps errNotObserved.
func (g gatherer) round(ctx context.Context, from getter, namespace string, id podvolumes.Identity) (podvolumes.Owners, error) {
	ctx, cancel := context.WithTimeout(ctx, g.bound)
	defer cancel()
	var owners podvolumes.Owners
	var err error
	key := client.ObjectKey{Namespace: namespace, Name: id.Cluster}
	switch id.Component {
	case apiv1.ComponentKafkaConnect:
		owners.Connect, err = get[apiv1.KafkaConnect](ctx, from, apiv1.KindKafkaConnect, key)
	case apiv1.ComponentMirrorMaker2:
		owners.MirrorMaker2, err = get[apiv1.KafkaMirrorMaker2](ctx, from, apiv1.KindKafkaMirrorMaker2, key)
	default:
		pool := readPool(ctx, from, client.ObjectKey{Namespace: namespace, Name: id.Pool})
		owners.Kafka, err = get[apiv1.Kafka](ctx, from, apiv1.KindKafka, key)
		if err == nil {
			owners.Pool, err = pool()
		}
	}
	return owners, err
}

// readPool starts to read a node pool in the background, so that the pool and the Kafka are read in parallel. The returned
// function waits for the result.
func readPool(ctx context.Context, from getter, key client.ObjectKey) func() (*apiv1.KafkaNodePool, error) {
	var pool *apiv1.KafkaNodePool
	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer func() {
			if r := recover(); r != nil { // a panic in this goroutine would crash the operator
				err = fmt.Errorf("%s %s %w: panic: %v", apiv1.KindKafkaNodePool, key, errNotObserved, r)
			}
		}()
		pool, err = get[apiv1.KafkaNodePool](ctx, from, apiv1.KindKafkaNodePool, key)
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
}](ctx context.Context, from getter, kind string, key client.ObjectKey) (P, error) {
	obj := P(new(T))
	err := from.Get(ctx, key, obj)
	switch {
	case err == nil:
		return obj, nil
	case apierrors.IsNotFound(err):
		return nil, nil
	}
	return nil, fmt.Errorf("%s %s %w: %w", kind, key, errNotObserved, err)
}
