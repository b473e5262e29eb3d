// Package metrics defines Sluice's Prometheus metrics. All names begin with sluice_. The number of series does not grow with
// the number of topics: topic names appear only in the traffic metrics of a cluster's ten busiest partitions.
package metrics
