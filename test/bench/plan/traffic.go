package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// peaks are the traffic of the busiest broker ÷ the mean: in, leader in, and out.
type peaks [3]float64

func (m *model) hasTraffic() bool {
	return slices.ContainsFunc(m.Partitions, func(p placement.Partition) bool { return p.BytesIn > 0 })
}

// ofLeader is the traffic that a partition brings its leader.
func ofLeader(p *placement.Partition) [3]float64 {
	return [3]float64{p.BytesIn, p.BytesIn, p.BytesOut + p.BytesIn*float64(len(p.Replicas)-1)}
}

// traffic is that of each broker, and the mean of those that stay.
func (m *model) traffic(partitions []placement.Partition) (of [3]map[int32]float64, mean [3]float64) {
	staying := float64(len(m.staying()))
	for k := range of {
		of[k] = map[int32]float64{}
		for i := range partitions {
			for j, b := range partitions[i].Replicas {
				if bytes := ofLeader(&partitions[i])[k]; j == 0 || k == 0 {
					of[k][b] += bytes
					mean[k] += bytes / staying
				}
			}
		}
	}
	return of, mean
}

func (m *model) staying() []placement.Broker {
	return slices.DeleteFunc(slices.Clone(m.Brokers), func(b placement.Broker) bool { return m.leaves(b.ID) })
}

func (m *model) peaks(partitions []placement.Partition) (out peaks) {
	of, mean := m.traffic(partitions)
	for k := range out {
		for _, bytes := range of[k] {
			out[k] = max(out[k], bytes/mean[k])
		}
	}
	return out
}

// bar returns the limit for the peaks: 1.05, or 1.02 times the lower bound for any plan.
func (m *model) bar() (out peaks) {
	of, mean := m.traffic(m.Partitions)
	least := [3]float64{m.leastIn(of[0], mean[0])}
	for k := range out {
		for i := range m.Partitions {
			least[k] = max(least[k], ofLeader(&m.Partitions[i])[k])
		}
		out[k] = max(1.05, 1.02*least[k]/mean[k])
	}
	return out
}

// leastIn returns the lowest inbound traffic that the racks and the operation allow for the busiest broker. In a removal, the
// remaining brokers lose nothing, and when brokers are added, the old brokers gain nothing.
func (m *model) leastIn(in map[int32]float64, mean float64) (least float64) {
	racks, staying := map[string]float64{}, m.staying()
	var old []float64
	for _, b := range staying {
		racks[b.Rack]++
		if m.Operation.Kind == placement.RemoveBrokers {
			least = max(least, in[b.ID])
		} else if !m.takes(b.ID) {
			old = append(old, in[b.ID])
		}
	}
	slices.Sort(old)
	rest, everywhere := mean*float64(len(staying)), 0.0
	for i, bytes := range old {
		rest -= bytes
		least = max(least, rest/float64(len(staying)-i-1))
	}
	for i := range m.Partitions {
		if len(m.Partitions[i].Replicas) >= len(racks) {
			everywhere += m.Partitions[i].BytesIn
		}
	}
	for _, brokers := range racks {
		least = max(least, everywhere/brokers)
	}
	return least
}

// cell is a figure of a plan with traffic, beside Cruise Control's.
type cell struct {
	name, format string
	ours, theirs float64
	missed       bool
}

// cells judge a plan with traffic; ref may be nil. Counts and crowding are only shown.
func (m *model) cells(ours figures, ref *reference) []cell {
	theirs, bar := ours, m.bar()
	if ref != nil {
		theirs = ref.figures()
	}
	var out []cell
	for k, name := range []string{"in", "leader in", "out"} {
		out = append(out, cell{name, "%.3f", ours.peaks[k], theirs.peaks[k], ours.peaks[k] > bar[k]})
	}
	const gib, rounding = 1 << 30, 0.0001
	return append(out,
		cell{"σ fill %", "%.1f", 100 * ours.fill, 100 * theirs.fill, ours.fill > theirs.fill+rounding},
		cell{"GiB moved", "%.1f", ours.moved / gib, theirs.moved / gib, ours.moved > theirs.moved},
		cell{"new leaders", "%.0f", ours.newLeaders, theirs.newLeaders, ours.newLeaders > theirs.newLeaders},
		cell{"σ replicas", "%.1f", ours.replicas, theirs.replicas, false},
		cell{"σ leaders", "%.1f", ours.leaders, theirs.leaders, false},
		cell{"crowded", "%.0f", ours.crowded, theirs.crowded, false},
	)
}

// trafficSummary has the rows of the models with traffic.
type trafficSummary struct {
	header                string
	rows                  []string
	missed, broken, again int
	slowest               float64
}

func (s *trafficSummary) add(m *model, r measured, ref *reference) {
	s.broken += r.broken + r.leftOut
	s.again += r.again
	seconds := cell{name: "seconds", format: "%.3f", ours: r.seconds}
	if ref != nil {
		seconds.theirs = ref.CruiseControl.Seconds.Processor
		seconds.missed = seconds.ours > seconds.theirs/2
		s.slowest = max(s.slowest, seconds.ours/seconds.theirs)
	}
	header, row := "model\t", m.Name+"\t"
	for _, c := range append(m.cells(r.figures, ref), seconds) {
		if c.missed {
			s.missed++
			row += "*"
		}
		if row += fmt.Sprintf(c.format, c.ours); ref != nil {
			row += " / " + fmt.Sprintf(c.format, c.theirs)
		}
		header, row = header+c.name+"\t", row+"\t"
	}
	s.header, s.rows = header, append(s.rows, row)
}

func (s *trafficSummary) print() {
	if len(s.rows) == 0 {
		return
	}
	fmt.Println("\nWith traffic, Sluice / Cruise Control. in, leader in, out: the busiest broker ÷ the mean. * marks a miss: more than")
	fmt.Println("1.05 and 1.02 times the least possible, less even disks, more bytes or new leaders, or more than half of the time.")
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintf(table, "\n%s\n%s\n", s.header, strings.Join(s.rows, "\n"))
	_ = table.Flush() // like every print
	fmt.Printf("\ntraffic_models: %d\ntraffic_misses: %d\ntraffic_broken_rules: %d\n", len(s.rows), s.missed, s.broken)
	fmt.Printf("traffic_changed_again: %d\ntraffic_slowest_ratio: %.3f\n", s.again, s.slowest)
}
