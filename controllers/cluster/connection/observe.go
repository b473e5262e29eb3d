package connection

import (
	"context"
	"sync"
	"time"

	"k8s.io/client-go/util/workqueue"

	"github.com/sluice-kafka/sluice/internal/kafka/metadata"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// observeLimit is the timeout of one observation. The user of a cluster may run brokers that list
// thousands of others and never answer, and all clusters share the workers.
const observeLimit = 30 * time.Second

// Observe reads the state of a Kafka cluster, from up to atATime brokers concurrently. A part that
// cannot be read has an error of its own. With a nil admin nothing is observed.
//
// The registrations are read first: a broker that is fenced in them was fenced before the partitions
// were read, so these include everything that was placed on it until then.
func Observe(ctx context.Context, admin Admin, clusterID string, now time.Time, atATime int) observed.Cluster {
	ctx, cancel := context.WithTimeout(ctx, observeLimit)
	defer cancel()
	observation := Metadata(ctx, admin, clusterID, metadata.Read)
	observation.At = now
	registration, known := observation.Registration.Get()
	if !known {
		return observation // asking each broker would only take time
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
	workqueue.ParallelizeUntil(context.WithoutCancel(ctx), atATime, len(calls), func(i int) { calls[i]() })
	return observation
}

// Metadata reads only the registered brokers, the partitions and the quorum. Stale partitions count as not observed.
func Metadata(ctx context.Context, admin Admin, clusterID string, read func(context.Context, metadata.Kafka) (*metadata.View, error)) observed.Cluster {
	if admin == nil {
		return notObserved(errNoNodes)
	}
	view, err := read(ctx, admin)
	if err == nil {
		err = checkID(view.Registration, clusterID)
	}
	if err != nil {
		return notObserved(err)
	}
	return observed.Cluster{Registration: observed.Known(view.Registration), Partitions: observed.From(view.Current()), Quorum: view.Quorum}
}

// Replicas is Metadata without the quorum.
//
// Deprecated: Use Metadata.
func Replicas(ctx context.Context, admin Admin, clusterID string) (observed.Value[observed.Registration], observed.Value[[]observed.Partition]) {
	observation := Metadata(ctx, admin, clusterID, metadata.Read)
	return observation.Registration, observation.Partitions
}
