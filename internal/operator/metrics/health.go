package metrics

import (
	"strconv"

	"github.com/sluice-kafka/sluice/internal/cluster/health"
)

var (
	healthState      = clusterDesc("sluice_health_state", "1 for the state of the cluster (Healthy, Degraded, Unavailable, Unknown).", "state")
	healthProblem    = clusterDesc("sluice_health_problem", "1 for each problem, and each broker that causes it.", "problem", "broker")
	healthPartitions = clusterDesc("sluice_health_partitions", "Partitions by their worst problem (OfflinePartitions, UnderMinISR, UnderReplicated).", "problem")
	healthDiskUsed   = clusterDesc("sluice_health_disk_used_ratio", "Used share of the fullest disk of a broker, from 0 to 1.", "broker")
)

// Health exports the result of a cluster's health check. It is a method of Rebalance because the rebalance controller runs
// that check. findings are the problems that the check found. observation is nil if Kafka did not answer, and the partition
// counts and the disk usage are then left out.
func (m *Rebalance) Health(namespace, cluster string, state health.State, findings []health.Finding, observation *health.Cluster) {
	series := clusterGauges{namespace: namespace, cluster: cluster}
	series.add(healthState, 1, string(state))
	partitions := map[health.Kind]int{}
	for _, f := range findings {
		partitions[f.Kind] = f.Partitions.Count()
		if len(f.Brokers) == 0 {
			series.add(healthProblem, 1, string(f.Kind), "")
		}
		for _, id := range f.Brokers[:min(len(f.Brokers), maxExportedBrokers)] {
			series.add(healthProblem, 1, string(f.Kind), strconv.Itoa(int(id)))
		}
	}
	if observation != nil {
		for _, kind := range []health.Kind{health.OfflinePartitions, health.UnderMinISR, health.UnderReplicated} {
			series.add(healthPartitions, float64(partitions[kind]), string(kind))
		}
		brokers := observation.Registration.Brokers
		for _, b := range brokers[:min(len(brokers), maxExportedBrokers)] {
			if used, known := observation.FullestDisk(b.ID); known {
				series.add(healthDiskUsed, used, strconv.Itoa(int(b.ID)))
			}
		}
	}
	m.health.replace(series)
}

// ForgetHealth deletes the series of a cluster that is no longer observed.
func (m *Rebalance) ForgetHealth(namespace, cluster string) { m.health.forget(namespace, cluster) }
