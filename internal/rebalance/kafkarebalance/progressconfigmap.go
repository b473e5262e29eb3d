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

// Percent of the bytes that are copied, or of the partitions if there are no bytes. It stays below 100, which
// says that the goal is met.
func Percent(p executor.Progress) int {
	share := float64(p.Finished) / float64(max(1, p.Partitions))
	if p.Bytes > 0 {
		share = p.Moved()
	}
	return min(int(100*share), 99)
}

// NoProgress is the ConfigMap's data while there is no proposal.
func NoProgress() map[string]string { return map[string]string{keyPercent: "0"} }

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
