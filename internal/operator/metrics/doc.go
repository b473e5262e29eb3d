// Package metrics defines Sluice's metrics. All names begin with sluice_. The values of every label except the
// cluster's name are from a fixed set; topic names are never labels.
package metrics
