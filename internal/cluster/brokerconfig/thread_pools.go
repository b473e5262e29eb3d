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

// ThreadPoolResizeRange returns the smallest and the largest size to which a running node can resize a thread pool in one change. For
// a pool of 8 threads, these are 4 and 16.
func ThreadPoolResizeRange(size int64) (low, high int64) { return max(size/2, 1), size * 2 }

// nextAcceptedValue returns the value closest to desired that all given brokers accept in a single change. That is desired
// itself, unless the config sizes a thread pool. For example, on the way from 8 threads to 50, the next value is 16. The
// result is false if no value suits all brokers.
func nextAcceptedValue(name, desired string, brokers ...observed.Config) (string, bool) {
	target, err := strconv.ParseInt(strings.TrimSpace(desired), 10, 32)
	if !threadPoolConfigs[name] || err != nil {
		return desired, true
	}
	low, high := int64(1), int64(math.MaxInt32)
	for _, config := range brokers {
		currentSize, err := strconv.ParseInt(strings.TrimSpace(config[name].Value), 10, 32)
		if err != nil || currentSize < 1 {
			continue
		}
		brokerLow, brokerHigh := ThreadPoolResizeRange(currentSize)
		low, high = max(low, brokerLow), min(high, brokerHigh)
	}
	if low > high {
		return "", false
	}
	if low <= target && target <= high {
		return desired, true
	}
	return strconv.FormatInt(min(max(target, low), high), 10), true
}

// limitThreadPoolResize limits op to a change of a thread pool size that the brokers accept. target is the value that the
// config should end up with, and override is its current dynamic value. The result is:
//
//   - op itself, if target can be reached in one change.
//   - An operation that sets an intermediate size, if target is too far away.
//   - nil, if that intermediate size is already set but the brokers have not applied it yet.
//   - nil and mustWait, if no size suits all brokers. A broker that cannot apply a size logs an error and ignores all other
//     config changes too (updateCurrentConfig in Kafka's DynamicBrokerConfig).
func limitThreadPoolResize(op *Op, target, override string, brokers ...observed.Config) (_ *Op, mustWait bool) {
	if op == nil {
		return nil, false
	}
	value, ok := nextAcceptedValue(op.Name, target, brokers...)
	switch {
	case !ok:
		return nil, true
	case value == target:
		return op, false
	case value == strings.TrimSpace(override):
		return nil, false
	}
	return &Op{Name: op.Name, Value: value, Reason: op.Reason + "; Kafka allows a thread pool to be at most doubled or halved at a time"}, false
}
