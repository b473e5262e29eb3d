package facts_test

import (
	"errors"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

func TestLastKnownReplicasAreKeptUntilANewerObservationContradictsThem(t *testing.T) {
	t.Parallel()
	later := now.Add(time.Minute)
	stored := encode(t, facts.Cluster{
		ObservedAt: now, HighestFactor: &facts.TopicFactor{Topic: "orders", Factor: 2},
		Brokers: []facts.Broker{{ID: 0}, {ID: 1, Volumes: []facts.Volume{{ID: 0}, {ID: 1, Replicas: 7}}}},
	})
	both := observed.Registration{Brokers: []observed.Broker{{ID: 0}, {ID: 1}}}
	assigned := observed.Known([]observed.Partition{{Topic: "orders", Replicas: []int32{0, 1}}})
	others := observed.Known([]observed.Partition{{Topic: "clicks", Replicas: []int32{0}}})
	unknown := observed.Unknown[[]observed.Partition](errors.New("timeout"))
	first := observed.LogDir{Path: brokerconfig.LogDirOf(0, 1)}
	for name, tc := range map[string]struct {
		registration             observed.Registration
		partitions               observed.Value[[]observed.Partition]
		dirs                     []observed.LogDir
		hidden                   []string
		keepsVolume, keepsFactor bool
	}{
		"the broker does not answer":        {both, assigned, nil, nil, true, false},
		"its log directory is offline":      {both, assigned, []observed.LogDir{first, {Path: brokerconfig.LogDirOf(1, 1), Offline: true}}, nil, true, false},
		"its volume is empty":               {both, assigned, []observed.LogDir{first, {Path: brokerconfig.LogDirOf(1, 1)}}, nil, false, false},
		"its volume was removed":            {both, assigned, []observed.LogDir{first}, nil, false, false},
		"it has no replicas assigned":       {both, others, nil, nil, false, false},
		"the partitions are unknown":        {both, unknown, nil, nil, true, true},
		"the topic is hidden":               {both, others, nil, []string{"orders"}, true, true},
		"another topic is hidden":           {both, others, nil, []string{"secret"}, true, false},
		"unknown topics are hidden":         {both, others, nil, []string{"o*"}, true, true},
		"it is unregistered":                {observed.Registration{Brokers: both.Brokers[:1]}, others, nil, nil, false, false},
		"Kafka 3 does not list it any more": {observed.Registration{Brokers: both.Brokers[:1], OnlyRunning: true}, unknown, nil, nil, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			observation := observed.Cluster{
				At: later, Registration: observed.Known(tc.registration), Partitions: tc.partitions,
				LogDirs: map[int32]observed.Value[[]observed.LogDir]{1: observed.Known(tc.dirs)},
			}
			var want []facts.Volume
			if tc.keepsVolume {
				want = []facts.Volume{{ID: 1, Replicas: 7, UnobservedSince: &later}}
			}
			// The second observation must keep the time of the first.
			previous := stored
			for range 2 {
				current := facts.Of(observation)
				current.KeepLastKnown(previous, observation, tc.hidden)
				b, _ := current.Broker(1)
				if diff := cmp.Diff(want, b.UnobservedVolumes); diff != "" {
					t.Errorf("(-want +got):\n%s", diff)
				}
				if f := current.HighestFactor; f == nil || cmp.Equal(f.UnobservedSince, &later) != tc.keepsFactor {
					t.Errorf("the highest factor is %+v", f)
				}
				previous, observation.At = encode(t, *current), observation.At.Add(time.Hour)
			}
		})
	}
}

func TestBrokerWithReplicasOnAnOfflineVolumeIsNotEmpty(t *testing.T) {
	t.Parallel()
	b := facts.Broker{Volumes: []facts.Volume{{ID: 0}}, UnobservedVolumes: []facts.Volume{{ID: 1, Replicas: 7, UnobservedSince: &now}}}
	if count, _ := b.ReplicaCount(); count != 7 {
		t.Errorf("it holds %d replicas", count)
	}
}
