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

func TestDisksRacksAndExpiryOfOlderOperatorVersionsAreDecodedCompletely(t *testing.T) {
	ofSluice := func(id int32, rack string, rackBound int64) facts.Broker {
		return facts.Broker{
			ID: id, Rack: rack, Replicas: new(int64(2)), RackBoundReplicas: rackBound, Cordoned: new(false),
			Volumes: []facts.Volume{{Replicas: 2, Bytes: 200e6, Capacity: 1e9, Used: 250e6}},
		}
	}
	ofStrimzi := func(id int32, rack string, replicas int64) facts.Broker {
		return facts.Broker{
			ID: id, Rack: rack, Replicas: &replicas, RackBoundReplicas: replicas,
			Volumes: []facts.Volume{{ID: 4, Replicas: replicas, Bytes: replicas * 2e9, Capacity: 100e9, Used: replicas * 2e9}},
		}
	}
	for file, tc := range map[string]struct {
		cluster string
		want    facts.Cluster
	}{
		"facts.jsonl": {"c", facts.Cluster{
			ObservedAt:    time.Date(2026, 1, 2, 3, 4, 30, 0, time.UTC),
			Brokers:       []facts.Broker{ofSluice(0, "zone-0", 1), ofSluice(1, "zone-1", 2), ofSluice(2, "zone-0", 1)},
			HighestFactor: &facts.TopicFactor{Topic: "data", Factor: 2},
		}},
		"strimzi-facts.jsonl": {"my-cluster", facts.Cluster{
			ObservedAt:    time.Date(2026, 12, 31, 4, 54, 40, 0, time.UTC),
			ExpiresAt:     new(time.Date(2026, 12, 31, 5, 9, 40, 0, time.UTC)),
			Brokers:       []facts.Broker{ofStrimzi(0, "zone-0", 2), ofStrimzi(1, "zone-1", 3), ofStrimzi(2, "zone-0", 1)},
			HighestFactor: &facts.TopicFactor{Topic: "orders", Factor: 2},
		}},
	} {
		t.Run(file, func(t *testing.T) {
			cm := stored.Objects[corev1.ConfigMap](t, stored.Fifth, file)[0]
			if cm.Name != facts.Name(tc.cluster) || !cmp.Equal(cm.Labels, facts.Labels(tc.cluster)) {
				t.Errorf("ConfigMap %s with the labels %v is not found", cm.Name, cm.Labels)
			}
			got, err := facts.Decode(cm)
			if diff := cmp.Diff(tc.want, got); err != nil || diff != "" {
				t.Errorf("%v (-want +got):\n%s", err, diff)
			}
			stored.WantKept(t, []byte(cm.Data[facts.Key]), got)
		})
	}
}

func TestLastKnownReplicasOfAnOlderOperatorVersionAreDecodedCompletely(t *testing.T) {
	at := time.Date(2026, 5, 4, 3, 2, 1, 0, time.UTC)
	want := facts.Cluster{
		ObservedAt: at, HighestFactor: &facts.TopicFactor{Topic: "orders", Factor: 2, UnobservedSince: &at},
		Brokers: []facts.Broker{{ID: 0}, {ID: 1, UnobservedVolumes: []facts.Volume{{ID: 1, Replicas: 7, UnobservedSince: &at}}}},
	}
	cm := stored.Objects[corev1.ConfigMap](t, stored.Sixth, "facts.jsonl")[0]
	got, err := facts.Decode(cm)
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}
	stored.WantKept(t, []byte(cm.Data[facts.Key]), got)
}
