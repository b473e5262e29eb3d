package facts_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/test/stored"
)

func TestBrokerStateConfigMapsOfOlderOperatorVersionsAreDecodedCompletely(t *testing.T) {
	first := facts.Cluster{
		ObservedAt: time.Date(2026, 5, 4, 3, 2, 1, 0, time.UTC), HighestFactor: &facts.TopicFactor{Topic: "orders", Factor: 3},
		Brokers: []facts.Broker{
			{ID: 1, Replicas: new(int64(7)), Cordoned: new(true), Draining: true, Volumes: []facts.Volume{{ID: 2, Replicas: 6, Bytes: 1200}}},
			{ID: 4},
		},
	}
	second := first
	second.UnobservedSince, second.MetadataVolumes = new(first.ObservedAt.Add(time.Minute)), map[string][]int64{"brokers": {2}}
	for release, want := range map[stored.Release]facts.Cluster{stored.First: first, stored.Second: second} {
		cm := stored.Objects[corev1.ConfigMap](t, release, "facts.jsonl")[0]
		if cm.Name != facts.Name("c") || !cmp.Equal(cm.Labels, facts.Labels("c")) {
			t.Errorf("%s: ConfigMap %s with the labels %v is not found", release, cm.Name, cm.Labels)
		}
		got, err := facts.Decode(cm)
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("%s: %v (-want +got):\n%s", release, err, diff)
		}
	}
}
