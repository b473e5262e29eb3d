package controllers

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/sluice-kafka/sluice/internal/operator/options"
)

func TestTopicControllerReceivesTheFlagsForFinalizersAndTheBrokerConfigCheck(t *testing.T) {
	// The global registry accepts each metric only once.
	shared := metrics.Registry
	t.Cleanup(func() { metrics.Registry = shared })
	for _, on := range []bool{true, false} {
		metrics.Registry = prometheus.NewRegistry()
		given := options.DefaultTopicOnly().Topics
		given.UseFinalizers, given.SkipClusterConfigReview = on, !on
		got, err := topicOptions(given)
		if err != nil || got.UseFinalizers != on || got.SkipClusterConfigReview == on {
			t.Errorf("finalizers: %v, review: %v, error %v; want both %v", got.UseFinalizers, !got.SkipClusterConfigReview, err, on)
		}
	}
}
