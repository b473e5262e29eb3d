package webhooks

import (
	"strconv"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
)

func TestTopicsThatOnlyShareABucketAreNotNeighbours(t *testing.T) {
	judged, alike := newTopic("kafka", "judged", "a.b"), newTopic("kafka", "alike", "a_b")
	other := newTopic("kafka", "other", "")
	for n := 0; bucketOf(metricName(other)) != bucketOf(metricName(judged)); n++ {
		other = newTopic("kafka", "other", strconv.Itoa(n))
	}
	got, err := cached(t, interceptor.Funcs{}, alike, other).Topics(t.Context(), judged)
	if err != nil || len(got.Topics) != 1 || got.Topics[0].Name != "alike" {
		t.Errorf("neighbours %v, error %v, want only alike", got.Topics, err)
	}
}
