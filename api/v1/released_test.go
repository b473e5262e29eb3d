package v1_test

import (
	"reflect"
	"testing"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/stored"
)

// The CRDs are generated from these types, so the API server keeps every field that the types keep.
func TestCustomResourcesStoredByEarlierSluiceReleasesDecodeWithoutLosingFields(t *testing.T) {
	for _, release := range []stored.Release{stored.First, stored.Second, stored.Third, stored.Fourth} {
		wantNoFieldLost[apiv1.Kafka](t, release, "cluster.jsonl")
		wantNoFieldLost[apiv1.KafkaNodePool](t, release, "cluster.jsonl")
		wantNoFieldLost[apiv1.KafkaTopic](t, release, "cluster.jsonl")
	}
	wantNoFieldLost[apiv1.KafkaRebalance](t, stored.Second, "rebalance-builtin.jsonl")
	wantNoFieldLost[apiv1.KafkaRebalance](t, stored.Second, "rebalance-cruise-control.jsonl")
	for _, file := range []string{"leaders-offer.jsonl", "rebalance-leaders-only.jsonl", "rebalance-cruise-control.jsonl", "scale-down.jsonl"} {
		wantNoFieldLost[apiv1.KafkaRebalance](t, stored.Third, file)
	}
	wantNoFieldLost[apiv1.KafkaTopic](t, stored.Third, "kept-config.jsonl")
	for _, file := range []string{"external-tls-cluster.jsonl", "node-port-cluster.jsonl", "not-opted-in-cluster.jsonl"} {
		wantNoFieldLost[apiv1.Kafka](t, stored.Fourth, file)
	}
	for _, file := range []string{"node-port-cluster.jsonl", "load-balancer-cluster.jsonl", "upgraded-load-balancer-cluster.jsonl"} {
		wantNoFieldLost[apiv1.Kafka](t, stored.Fifth, file)
		wantNoFieldLost[apiv1.KafkaNodePool](t, stored.Fifth, file)
	}
}

func wantNoFieldLost[T any](t *testing.T, release stored.Release, file string) {
	t.Helper()
	lines := release.Lines(t, file, reflect.TypeFor[T]().Name())
	for i, o := range stored.Objects[T](t, release, file) {
		stored.WantKept(t, lines[i], o)
	}
}
