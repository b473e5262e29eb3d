package scaledown_test

import (
	"errors"
	"time"

	"github.com/sluice-kafka/sluice/internal/cluster/scaledown"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

var (
	start         = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	errUnobserved = errors.New("dial tcp 10.0.0.1:9091: i/o timeout")
)

// change modifies one aspect of a default input.
type change func(*scaledown.Input)

// input returns a cluster of five brokers that run Kafka 4.3 with the matching metadata version. Brokers 3 and 4 are being
// removed. They are empty, and not cordoned yet.
func input(changes ...change) scaledown.Input {
	in := scaledown.Input{
		RemovalRequested:       []int32{3, 4},
		Pods:                   map[int32]scaledown.Pod{},
		VersionSupportsCordons: true,
		Observed: observed.Cluster{
			At:       start,
			Features: observed.Known(observed.Features{MetadataVersion: "4.3-IV0", MetadataLevel: 30}),
			LogDirs:  map[int32]observed.Value[[]observed.LogDir]{},
			Partitions: observed.Known([]observed.Partition{
				{Topic: "orders", ID: 0, Leader: 0, Replicas: []int32{0, 1, 2}, InSync: []int32{0, 1, 2}},
			}),
		},
	}
	var brokers []observed.Broker
	for id := range int32(5) {
		brokers = append(brokers, observed.Broker{ID: id})
		in.Pods[id] = scaledown.Pod{Ready: true, Broker: true}
		in.Observed.LogDirs[id] = observed.Known([]observed.LogDir{{Path: "/a"}, {Path: "/b"}})
	}
	in.Observed.Registration = observed.Known(observed.Registration{Brokers: brokers})
	for _, c := range changes {
		c(&in)
	}
	return in
}

// both combines several changes into one.
func both(changes ...change) change {
	return func(in *scaledown.Input) {
		for _, c := range changes {
			c(in)
		}
	}
}

func removing(ids ...int32) change   { return func(in *scaledown.Input) { in.RemovalRequested = ids } }
func leaving(ids ...int32) change    { return func(in *scaledown.Input) { in.RemovalCommitted = ids } }
func losingRole(ids ...int32) change { return func(in *scaledown.Input) { in.LosingRole = ids } }
func skip(in *scaledown.Input)       { in.Skip = true }
func oldVersion(in *scaledown.Input) { in.VersionSupportsCordons = false }

func level(n int16) change {
	return func(in *scaledown.Input) {
		in.Observed.Features = observed.Known(observed.Features{MetadataLevel: n})
	}
}

func logDirs(id int32, dirs ...observed.LogDir) change {
	return func(in *scaledown.Input) { in.Observed.LogDirs[id] = observed.Known(dirs) }
}

func cordoned(ids ...int32) change {
	return func(in *scaledown.Input) {
		for _, id := range ids {
			logDirs(id, observed.LogDir{Path: "/a", Cordoned: true}, observed.LogDir{Path: "/b", Cordoned: true})(in)
		}
	}
}

func silent(ids ...int32) change {
	return func(in *scaledown.Input) {
		for _, id := range ids {
			in.Observed.LogDirs[id] = observed.Unknown[[]observed.LogDir](errUnobserved)
		}
	}
}

func brokers(edit func(observed.Broker) (observed.Broker, bool)) change {
	return func(in *scaledown.Input) {
		registration, _ := in.Observed.Registration.Get()
		var kept []observed.Broker
		for _, b := range registration.Brokers {
			if b, keep := edit(b); keep {
				kept = append(kept, b)
			}
		}
		in.Observed.Registration = observed.Known(observed.Registration{Brokers: kept})
	}
}

func fenced(id int32) change {
	return brokers(func(b observed.Broker) (observed.Broker, bool) {
		b.Fenced = b.Fenced || b.ID == id
		return b, true
	})
}

func unregistered(id int32) change {
	return brokers(func(b observed.Broker) (observed.Broker, bool) { return b, b.ID != id })
}

func noPod(ids ...int32) change {
	return func(in *scaledown.Input) {
		for _, id := range ids {
			delete(in.Pods, id)
		}
	}
}

func pod(id int32, p scaledown.Pod) change {
	return func(in *scaledown.Input) { in.Pods[id] = p }
}

func unready(id int32) change { return pod(id, scaledown.Pod{Broker: true}) }

// dead makes a broker fenced and unreachable, and removes its pod.
func dead(id int32) change {
	return func(in *scaledown.Input) {
		fenced(id)(in)
		silent(id)(in)
		noPod(id)(in)
	}
}

func partition(p observed.Partition) change {
	return func(in *scaledown.Input) {
		seen, _ := in.Observed.Partitions.Get()
		in.Observed.Partitions = observed.Known(append(seen, p))
	}
}

func holds(id int32) change {
	return partition(observed.Partition{Topic: "__consumer_offsets", ID: 7, Leader: id, Replicas: []int32{id}, InSync: []int32{id}})
}

func target(id int32) change {
	return partition(observed.Partition{Topic: "moving", Leader: 0, Replicas: []int32{0, 1, id}, InSync: []int32{0, 1}, Adding: []int32{id}, Removing: []int32{1}})
}

func unobservedPartitions(in *scaledown.Input) {
	in.Observed.Partitions = observed.Unknown[[]observed.Partition](errUnobserved)
}

func unobservedRegistration(in *scaledown.Input) {
	in.Observed.Registration = observed.Unknown[observed.Registration](errUnobserved)
}

func unobservedFeatures(in *scaledown.Input) {
	in.Observed.Features = observed.Unknown[observed.Features](errUnobserved)
}
