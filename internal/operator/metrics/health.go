package metrics

import (
	"strconv"
	"time"

	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/cluster/health"
)

var (
	healthState      = clusterDesc("sluice_health_state", "1 for the state of the cluster (Healthy, Degraded, Unavailable, Unknown).", "state")
	healthProblem    = clusterDesc("sluice_health_problem", "1 for each problem, and each broker that causes it.", "problem", "broker")
	healthPartitions = clusterDesc("sluice_health_partitions", "Partitions by their worst problem (OfflinePartitions, UnderMinISR, UnderReplicated).", "problem")
	healthDiskUsed   = clusterDesc("sluice_health_disk_used_ratio", "Used share of the fullest disk of a broker, from 0 to 1.", "broker")
	healthObservedAt = clusterDesc("sluice_health_observed_timestamp_seconds", "When the cluster was last observed; 0 if that is not known.")
)

// HealthRecord exports the result of a cluster's health check. It is a method of Rebalance because the rebalance controller runs
// that check. findings are the problems that the check found. observation is nil if Kafka did not answer, and the partition
// counts and the disk usage are then left out. Once the record is outdated, a scrape gets the series of an unobserved cluster.
func (m *Rebalance) HealthRecord(namespace, cluster string, record health.Record, findings []health.Finding, observation *health.Cluster, c clock.PassiveClock) {
	current := healthGauges(namespace, cluster, record.State, record.ObservedAt, findings, observation)
	m.health.replaceFunc(namespace, cluster, func() clusterGauges {
		if record.IsOutdated(c.Now()) {
			return unobservedGauges(namespace, cluster, record.ObservedAt)
		}
		return current
	})
}

// Health is HealthRecord for a check that has just ended. It is for programs that embed the controllers.
func (m *Rebalance) Health(namespace, cluster string, state health.State, findings []health.Finding, observation *health.Cluster) {
	m.HealthRecord(namespace, cluster, health.Record{State: state, ObservedAt: time.Now()}, findings, observation, clock.RealClock{})
}

// HealthNotChecked exports a cluster whose first check has not ended yet. observedAt comes from its stored record.
func (m *Rebalance) HealthNotChecked(namespace, cluster string, observedAt time.Time) {
	m.health.replace(unobservedGauges(namespace, cluster, observedAt))
}

func unobservedGauges(namespace, cluster string, observedAt time.Time) clusterGauges {
	return healthGauges(namespace, cluster, health.Unknown, observedAt, []health.Finding{{Kind: health.NotObserved}}, nil)
}

func healthGauges(namespace, cluster string, state health.State, observedAt time.Time, findings []health.Finding, observation *health.Cluster) clusterGauges {
	series := clusterGauges{namespace: namespace, cluster: cluster}
	series.add(healthState, 1, string(state))
	series.add(healthObservedAt, float64(max(0, observedAt.Unix())))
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
	return series
}

// ForgetHealth deletes the series of a cluster that is no longer observed.
func (m *Rebalance) ForgetHealth(namespace, cluster string) { m.health.forget(namespace, cluster) }
