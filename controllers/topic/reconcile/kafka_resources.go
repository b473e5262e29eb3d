package reconcile

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
)

// This file reads the Kafka resource of the batch's cluster. An external cluster has one too if its entry leads to a Kafka.

// kafkaResources are the Kafkas that describe the cluster, which is normally one or none. After an error, some may be missing.
type kafkaResources struct {
	items []*apiv1.Kafka
	err   error
}

func readKafkas(ctx context.Context, reader client.Reader, keys []key) (found kafkaResources) {
	for _, k := range keys {
		kafka := &apiv1.Kafka{}
		switch err := reader.Get(ctx, k, kafka); {
		case err == nil:
			found.items = append(found.items, kafka)
		case !apierrors.IsNotFound(err) && !meta.IsNoMatchError(err):
			found.err = fmt.Errorf("reading the Kafka %s: %w", k, err)
		}
	}
	return found
}

// kafkasInCache returns the cluster's Kafkas from the manager's cache.
func (r *reconciliation) kafkasInCache(ctx context.Context) kafkaResources {
	if r.cachedKafkas == nil {
		r.cachedKafkas = new(readKafkas(ctx, r.config.Client, r.cluster.Kafkas()))
	}
	return *r.cachedKafkas
}

// currentKafkas reads the cached Kafkas again from the API server, because the command that changed a KafkaTopic may have
// changed its Kafka a moment earlier.
func (r *reconciliation) currentKafkas(ctx context.Context) kafkaResources {
	cached := r.kafkasInCache(ctx)
	if cached.err != nil {
		return cached
	}
	keys := make([]key, len(cached.items))
	for i, kafka := range cached.items {
		keys[i] = client.ObjectKeyFromObject(kafka)
	}
	defer r.heartbeat.Beat()
	return readKafkas(ctx, r.config.Live, keys)
}

func (r *reconciliation) mayHaveKafkaResource(ctx context.Context) bool {
	if r.cluster.Kafka != nil {
		return true
	}
	kafkas := r.kafkasInCache(ctx)
	return len(kafkas.items) > 0 || kafkas.err != nil
}

// whyDefaultsMayChange says why the brokers' defaults may be about to change, or returns "" if they match the Kafka's spec.
func (r *reconciliation) whyDefaultsMayChange(ctx context.Context) string {
	if r.pendingKafka == nil {
		kafkas := r.currentKafkas(ctx)
		if r.pendingKafka = new(""); kafkas.err != nil {
			*r.pendingKafka = "the Kafka resource could not be read"
		}
		for _, kafka := range kafkas.items {
			if effective.DefaultsMayBePending(kafka) {
				*r.pendingKafka = "the Kafka " + kafka.Name + " is not ready at its current generation"
			}
		}
	}
	return *r.pendingKafka
}
