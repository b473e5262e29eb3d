package connection

import (
	"context"
	"sync"
	"time"

	"k8s.io/client-go/util/workqueue"

	"github.com/sluice-kafka/sluice/internal/kafka/metadata"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// observeTimeout bounds one call of Observe, even if the metadata lists thousands of brokers that never answer.
const observeTimeout = 30 * time.Second

// Observe reads the state of a Kafka cluster. concurrency is the most brokers that it queries at a time. Each part of the
// result that cannot be read carries its own error. If admin is nil, nothing is observed.
//
// The broker registrations are read before the partitions. This order makes it safe to conclude that a fenced broker is empty:
// the broker was already fenced when the partitions were read, so they include every replica that it got while it was running.
func Observe(ctx context.Context, admin Admin, clusterID string, now time.Time, concurrency int) observed.Cluster {
	ctx, cancel := context.WithTimeout(ctx, observeTimeout)
	defer cancel()
	observation := Metadata(ctx, admin, clusterID, metadata.Read)
	observation.At = now
	registration, known := observation.Registration.Get()
	if !known {
		return observation // querying each broker would only waste time
	}
	observation.LogDirs = make(map[int32]observed.Value[[]observed.LogDir], len(registration.Brokers))
	observation.Configs = make(map[int32]observed.Value[observed.Config], len(registration.Brokers))
	var mu sync.Mutex
	calls := []func(){
		func() { observation.Features = observed.From(admin.Features(ctx)) },
		func() { observation.Default = observed.From(admin.DefaultConfig(ctx)) },
	}
	for _, b := range registration.Brokers {
		if b.Fenced {
			observation.LogDirs[b.ID] = observed.Unknown[[]observed.LogDir](errFenced)
			observation.Configs[b.ID] = observed.Unknown[observed.Config](errFenced)
			continue
		}
		calls = append(calls, func() {
			dirs := observed.From(admin.LogDirs(ctx, b.ID))
			config := observed.From(admin.BrokerConfig(ctx, b.ID))
			mu.Lock()
			defer mu.Unlock()
			observation.LogDirs[b.ID], observation.Configs[b.ID] = dirs, config
		})
	}
	workqueue.ParallelizeUntil(context.WithoutCancel(ctx), concurrency, len(calls), func(i int) { calls[i]() })
	return observation
}

// Metadata queries Kafka, like Observe, but reads only the registered brokers, the partitions and the quorum. read is
// metadata.Read, or the stricter metadata.ReadConfirmed. If the broker that answered has stale metadata, the partitions in the
// result are marked as unknown.
func Metadata(ctx context.Context, admin Admin, clusterID string, read func(context.Context, metadata.Kafka) (*metadata.View, error)) observed.Cluster {
	if admin == nil {
		return notObserved(errNoNodes)
	}
	view, err := read(ctx, admin)
	if err == nil {
		err = checkClusterID(view.Registration, clusterID)
	}
	if err != nil {
		return notObserved(err)
	}
	return observed.Cluster{Registration: observed.Known(view.Registration), Partitions: observed.From(view.FreshPartitions()), Quorum: view.Quorum}
}

// Replicas queries Kafka, and returns the registered brokers and the partitions, which list their replicas.
//
// Deprecated: Use Metadata.
func Replicas(ctx context.Context, admin Admin, clusterID string) (observed.Value[observed.Registration], observed.Value[[]observed.Partition]) {
	observation := Metadata(ctx, admin, clusterID, metadata.Read)
	return observation.Registration, observation.Partitions
}
