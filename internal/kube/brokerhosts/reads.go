package brokerhosts

import (
	"context"
	"fmt"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/fields"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

// reads are the requests to the API server that a lookup may need. Each is made at most once.
type reads struct {
	pods func() ([]corev1.Pod, error)
	tls  func() (*security.TLS, error)
}

type sharedReadsKey struct{}

// WithSharedLookups returns a context whose connections share one list of the pods, so that connecting to every broker costs
// the API server as much as connecting to one. Use it only for seconds, because a pod's address can pass to another pod.
func WithSharedLookups(ctx context.Context) context.Context {
	var byHosts sync.Map
	return context.WithValue(ctx, sharedReadsKey{}, func(h *Hosts) reads {
		shared, _ := byHosts.LoadOrStore(h, h.newReads(ctx, podSelector{}))
		return shared.(reads)
	})
}

// readsFor returns reads that find at least the pods of a selector.
func (h *Hosts) readsFor(ctx context.Context, selector podSelector) reads {
	if sharedOf, isShared := ctx.Value(sharedReadsKey{}).(func(*Hosts) reads); isShared {
		return sharedOf(h)
	}
	return h.newReads(ctx, selector)
}

func (h *Hosts) newReads(ctx context.Context, selector podSelector) reads {
	return reads{
		pods: sync.OnceValues(func() ([]corev1.Pod, error) { return h.listPods(ctx, selector) }),
		tls:  sync.OnceValues(func() (*security.TLS, error) { return h.certificates.currentTLSSettings(ctx) }),
	}
}

func (h *Hosts) listPods(ctx context.Context, selector podSelector) ([]corev1.Pod, error) {
	opts := []client.ListOption{
		client.InNamespace(h.kafka.Namespace),
		client.MatchingLabels{apiv1.LabelCluster: h.kafka.Name, apiv1.LabelComponentType: apiv1.ComponentKafka},
	}
	switch {
	case selector.pod != "":
		opts = append(opts, client.MatchingFieldsSelector{Selector: fields.OneTermEqualSelector("metadata.name", selector.pod)})
	case selector.ip != "":
		opts = append(opts, client.MatchingFieldsSelector{Selector: fields.OneTermEqualSelector("status.podIP", selector.ip)})
	}
	var list corev1.PodList
	if err := h.apiReader.List(ctx, &list, opts...); err != nil {
		return nil, fmt.Errorf("listing the pods of Kafka %s: %w", h.kafka, err)
	}
	return list.Items, nil
}
