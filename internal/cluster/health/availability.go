// Package health assesses a Kafka cluster from what its brokers report: what is broken now, what is at risk, and what would
// break if certain brokers stopped. Anything that could not be observed is reported as unknown, never as healthy.
package health

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Availability is what clients can do with a partition.
type Availability int

const (
	// Writable partitions accept writes with acks=all.
	Writable Availability = iota
	// BelowMinISR partitions have a leader, which refuses writes with acks=all.
	BelowMinISR
	// Offline partitions have no in-sync replica that could lead. Kafka may still elect an eligible leader replica
	// (KIP-966), but the partition then stays below min.insync.replicas. Kafka may also elect an unclean leader, which loses
	// records.
	Offline
)

// AvailabilityWithout returns the availability of a partition once some brokers have left its ISR.
//
// Kafka caps min.insync.replicas at the number of replicas, including the replicas that a reassignment is still adding
// (Partition.effectiveMinIsr).
func AvailabilityWithout(p *observed.Partition, minISR int, stopped ...int32) Availability {
	inSync := 0
	for _, id := range p.InSync {
		if !slices.Contains(stopped, id) {
			inSync++
		}
	}
	switch {
	case inSync == 0:
		return Offline
	case inSync < min(minISR, len(p.Replicas)):
		return BelowMinISR
	}
	return Writable
}

// Lags reports whether a broker's replica of a partition should be in the ISR and is not. A replica that a reassignment is
// adding does not count, because it is expected to be out of sync.
func Lags(p *observed.Partition, broker int32) bool {
	return !slices.Contains(p.InSync, broker) && !slices.Contains(p.Adding, broker)
}
