package integration

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
)

// BenchmarkCheckByName alternates between a check by name and a direct one, of 3 and 30 fake brokers that are 80 ms away.
func BenchmarkCheckByName(b *testing.B) {
	const roundTrip = 80 * time.Millisecond
	c := startForwardingCluster(b)
	kubeconfig := c.kubeconfigFor(b, "", newSlowPath(b, c.apiServerPort(), roundTrip))
	targets := map[string]string{}
	for _, brokers := range []int{3, 30} {
		name := fmt.Sprint("name", brokers)
		c.createFakeKafka(b, name, brokers)
		targets[name] = name + " -n kafka"
		answerAsLargeCluster(kafkatest.StartEmbedded(b, brokers).Fake, 300, func(_ int, port int32) (string, int32) {
			address := newSlowPath(b, port, roundTrip).Addr().String()
			// This spelling of 127.0.0.1 is spared the command's look for a port-forward, as a remote address is.
			targets[fmt.Sprint("direct", brokers)] = fmt.Sprint("--bootstrap-server LOCALHOST:", portIn(address))
			return "127.0.0.1", portIn(address)
		})
	}
	seconds := map[string][]float64{}
	for b.Loop() {
		for name, target := range targets {
			began := time.Now()
			if out, err := c.shell(b, kubeconfig, "sluice check -o json "+target).CombinedOutput(); !strings.Contains(string(out), `"unknown":[]`) {
				b.Fatalf("%s: %v: %s", name, err, out)
			}
			seconds[name] = append(seconds[name], time.Since(began).Seconds())
		}
	}
	median := map[string]float64{}
	for name, all := range seconds {
		slices.Sort(all)
		median[name] = all[len(all)/2]
		b.ReportMetric(median[name], name+"-s")
	}
	for _, pair := range [][2]string{{"name3", "direct3"}, {"name30", "direct30"}, {"name30", "name3"}} {
		b.ReportMetric(median[pair[0]]/median[pair[1]], pair[0]+"/"+pair[1])
	}
}
