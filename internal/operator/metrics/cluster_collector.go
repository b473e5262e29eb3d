package metrics

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
)

// This file has a Prometheus collector for gauges whose label values change from one measurement of a Kafka cluster to the
// next, such as the busiest partitions. The caller fills a clusterGauges, and passes it to clusterCollector.replace.

func clusterDesc(name, help string, extraLabels ...string) *prometheus.Desc {
	return prometheus.NewDesc(name, help, append([]string{"namespace", "cluster"}, extraLabels...), nil)
}

// clusterGauges are the series of one measurement of a cluster.
type clusterGauges struct {
	namespace, cluster string
	// series is keyed by metric and label values, to drop duplicates. The label values come from the brokers, which may
	// report an item twice, and a duplicate series would fail the whole scrape.
	series map[string]prometheus.Metric
}

func (g *clusterGauges) add(d *prometheus.Desc, value float64, labels ...string) {
	if g.series == nil {
		g.series = map[string]prometheus.Metric{}
	}
	// NewConstMetric fails only for a label that is not UTF-8, which Kafka does not send.
	if metric, err := prometheus.NewConstMetric(d, prometheus.GaugeValue, value, append([]string{g.namespace, g.cluster}, labels...)...); err == nil {
		g.series[fmt.Sprintf("%p %q", d, labels)] = metric
	}
}

// clusterCollector replaces all series of a cluster at once, so that a scrape gets one whole measurement.
type clusterCollector struct {
	descs []*prometheus.Desc

	mu sync.Mutex
	// seriesByCluster is keyed by the namespace and name of the Kafka. Each scrape calls the functions.
	seriesByCluster map[[2]string]func() clusterGauges
}

func newClusterCollector(reg prometheus.Registerer, descs ...*prometheus.Desc) *clusterCollector {
	c := &clusterCollector{descs: descs, seriesByCluster: map[[2]string]func() clusterGauges{}}
	if reg != nil {
		reg.MustRegister(c)
	}
	return c
}

// Describe implements prometheus.Collector.
func (c *clusterCollector) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range c.descs {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (c *clusterCollector) Collect(ch chan<- prometheus.Metric) {
	c.mu.Lock()
	clusters := slices.Collect(maps.Values(c.seriesByCluster))
	c.mu.Unlock()
	for _, gauges := range clusters {
		for _, series := range gauges().series {
			ch <- series
		}
	}
}

func (c *clusterCollector) replace(g clusterGauges) {
	c.replaceFunc(g.namespace, g.cluster, func() clusterGauges { return g })
}

// replaceFunc is replace for series that depend on the time of the scrape.
func (c *clusterCollector) replaceFunc(namespace, cluster string, gauges func() clusterGauges) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.seriesByCluster[[2]string{namespace, cluster}] = gauges
}

func (c *clusterCollector) forget(namespace, cluster string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.seriesByCluster, [2]string{namespace, cluster})
}
