// Package metrics defines Sluice's metrics. All names begin with sluice_. The number of series does not grow with the number
// of topics: only the traffic of the ten busiest partitions has a topic's name as a label.
package metrics
