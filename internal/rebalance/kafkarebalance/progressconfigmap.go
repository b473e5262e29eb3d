package kafkarebalance

import (
	"encoding/json"
	"maps"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
)

// Keys of the ConfigMap with the details of a KafkaRebalance, as in Strimzi.
const (
	keyLoad    = "brokerLoad.json"
	keyMinutes = "estimatedTimeToCompletionInMinutes"
	keyPercent = "completedByteMovementPercentage"
	keyState   = "executorState.json"
)

// Percent of the bytes that are copied, rounded down.
func Percent(p executor.Progress) int {
	if p.Bytes <= 0 {
		return int(100 * p.Moved())
	}
	return int(100 * float64(p.Copied) / float64(p.Bytes))
}

// executorState has the names of Cruise Control's executor.
func executorState(p executor.Progress) string {
	state := "INTER_BROKER_REPLICA_MOVEMENT_TASK_IN_PROGRESS"
	if p.State != executor.Running {
		state = "NO_TASK_IN_PROGRESS"
	}
	text, err := json.Marshal(map[string]any{
		"state":                           state,
		"numTotalPartitionMovements":      p.Partitions,
		"numFinishedPartitionMovements":   p.Finished,
		"numInProgressPartitionMovements": p.InFlight,
		"totalDataToMove":                 megabytes(p.Bytes),
		"finishedDataMovement":            megabytes(p.Copied),
	})
	if err != nil {
		panic(err) // numbers can be written
	}
	return string(text)
}

// Data is the ConfigMap's new data, which keeps the brokers' load.
func Data(before, now map[string]string) map[string]string {
	next := maps.Clone(now)
	if load, there := before[keyLoad]; there && next[keyLoad] == "" {
		next[keyLoad] = load
	}
	return next
}
