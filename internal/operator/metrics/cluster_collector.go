package metrics

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
)

func clusterDesc(name, help string, more ...string) *prometheus.Desc {
	return prometheus.NewDesc(name, help, append([]string{"namespace", "cluster"}, more...), nil)
}

// clusterGauges are the series of one measurement of a cluster.
type clusterGauges struct {
	namespace, cluster string
	// series is keyed by metric and labels, to drop duplicates. The labels come from brokers, and a duplicate series would
	// fail the whole scrape.
	series map[string]prometheus.Metric
}

func (g *clusterGauges) add(d *prometheus.Desc, value float64, labels ...string) {
	if g.series == nil {
		g.series = map[string]prometheus.Metric{}
	}
	// NewConstMetric fails only for a label that is not UTF-8, which Kafka does not send.
	if one, err := prometheus.NewConstMetric(d, prometheus.GaugeValue, value, append([]string{g.namespace, g.cluster}, labels...)...); err == nil {
		g.series[fmt.Sprintf("%p %q", d, labels)] = one
	}
}

// clusterCollector replaces all series of a cluster at once, so that a scrape gets one whole measurement.
type clusterCollector struct {
	descs []*prometheus.Desc

	mu sync.Mutex
	of map[[2]string][]prometheus.Metric
}

func newClusterCollector(reg prometheus.Registerer, descs ...*prometheus.Desc) *clusterCollector {
	c := &clusterCollector{descs: descs, of: map[[2]string][]prometheus.Metric{}}
	if reg != nil {
		reg.MustRegister(c)
	}
	return c
}

// Describe implements prometheus.Collector.
func (c *clusterCollector) Describe(to chan<- *prometheus.Desc) {
	for _, d := range c.descs {
		to <- d
	}
}

// Collect implements prometheus.Collector.
func (c *clusterCollector) Collect(to chan<- prometheus.Metric) {
	c.mu.Lock()
	clusters := slices.Collect(maps.Values(c.of))
	c.mu.Unlock()
	for _, series := range slices.Concat(clusters...) {
		to <- series
	}
}

func (c *clusterCollector) replace(g clusterGauges) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.of[[2]string{g.namespace, g.cluster}] = slices.Collect(maps.Values(g.series))
}

func (c *clusterCollector) forget(namespace, cluster string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.of, [2]string{namespace, cluster})
}
