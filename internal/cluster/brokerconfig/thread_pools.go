package brokerconfig

import (
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// threadPoolConfigs is the set of the configs that size a thread pool. Kafka lets one change at most double or halve such a
// size (DynamicThreadPool, DataPlaneAcceptor, LogCleaner and RemoteLogManager), so a larger change is made in steps.
var threadPoolConfigs = map[string]bool{
	"background.threads":                             true,
	"log.cleaner.threads":                            true,
	"num.io.threads":                                 true,
	"num.network.threads":                            true,
	"num.recovery.threads.per.data.dir":              true,
	"num.replica.fetchers":                           true,
	"remote.log.manager.copier.thread.pool.size":     true,
	"remote.log.manager.expiration.thread.pool.size": true,
	"remote.log.manager.follower.thread.pool.size":   true,
	"remote.log.reader.threads":                      true,
}

// ThreadPools returns the sorted names of the configs that Kafka allows to be at most doubled or halved in one change.
func ThreadPools() []string { return slices.Sorted(maps.Keys(threadPoolConfigs)) }

// PoolSizesFrom returns the smallest and the largest size that a running node accepts for a thread pool of this size.
func PoolSizesFrom(size int64) (low, high int64) { return max(size/2, 1), size * 2 }

// nextStep returns the value closest to desired that all given brokers accept in a single change. That is desired itself,
// unless the config sizes a thread pool. nextStep returns false if no value suits all brokers.
func nextStep(name, desired string, brokers ...observed.Config) (string, bool) {
	target, err := strconv.ParseInt(strings.TrimSpace(desired), 10, 32)
	if !threadPoolConfigs[name] || err != nil {
		return desired, true
	}
	low, high := int64(1), int64(math.MaxInt32)
	for _, config := range brokers {
		now, err := strconv.ParseInt(strings.TrimSpace(config[name].Value), 10, 32)
		if err != nil || now < 1 {
			continue
		}
		least, most := PoolSizesFrom(now)
		low, high = max(low, least), min(high, most)
	}
	if low > high {
		return "", false
	}
	if low <= target && target <= high {
		return desired, true
	}
	return strconv.FormatInt(min(max(target, low), high), 10), true
}

// inSteps limits op to a change of a thread pool size that the brokers accept. plain is the value that the config should end
// up with, and override is its current dynamic value. The result is:
//
//   - op itself, if plain can be reached in one change.
//   - An operation that sets an intermediate size, if plain is too far away.
//   - nil, if that intermediate size is already set but the brokers have not applied it yet.
//   - nil with held set, if no size suits all brokers. The change must then wait, because a broker that cannot follow it logs
//     an error and ignores all other changes too (updateCurrentConfig in Kafka's DynamicBrokerConfig).
func inSteps(op *Op, plain, override string, brokers ...observed.Config) (_ *Op, held bool) {
	if op == nil {
		return nil, false
	}
	value, ok := nextStep(op.Name, plain, brokers...)
	switch {
	case !ok:
		return nil, true
	case value == plain:
		return op, false
	case value == strings.TrimSpace(override):
		return nil, false
	}
	return &Op{Name: op.Name, Value: value, Reason: op.Reason + "; Kafka allows a thread pool to be at most doubled or halved at a time"}, false
}
