package webhooks

import (
	"strconv"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
)

func TestLookupIgnoresUnrelatedTopicsInTheSameIndexBucket(t *testing.T) {
	validated, alike := newTopic("kafka", "validated", "a.b"), newTopic("kafka", "alike", "a_b")
	other := newTopic("kafka", "other", "")
	for n := 0; bucketOf(collisionKey(other)) != bucketOf(collisionKey(validated)); n++ {
		other = newTopic("kafka", "other", strconv.Itoa(n))
	}
	got, err := cached(t, interceptor.Funcs{}, alike, other).Topics(t.Context(), validated)
	if err != nil || len(got.Topics) != 1 || got.Topics[0].Name != "alike" {
		t.Errorf("related %v, error %v, want only alike", got.Topics, err)
	}
}
