package check

import (
	"cmp"
	"fmt"
	"slices"
	"text/tabwriter"

	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/internal/words"
)

// maxRows limits the table of outages to the worst.
const maxRows = 20

type page struct{ words.Page }

func (r *Result) text(isGate bool) string {
	var p page
	p.Paragraph("", fmt.Sprintf("Cluster %s: %s, %s", r.ClusterID, words.Count(r.BrokerCount, "broker"), words.Count(r.PartitionCount, "partition")))
	p.problems("Broken now", r.Broken)
	if isGate {
		p.outage(r.Without[0])
	} else {
		p.outages(r.harmful(), r.Without)
	}
	p.problems("Risks", r.Risks)
	p.problems("Unknown", r.Unknown)
	p.WriteString("\n")
	p.Paragraph("", string(r.Verdict)+": "+r.summary(isGate)+".")
	p.Paragraph("", "The controller quorum was not checked.")
	return p.String()
}

func (r *Result) summary(isGate bool) string {
	switch {
	case r.Verdict == Unknown:
		return "no problem was found, but not everything could be checked"
	case isGate && r.Verdict == Passed:
		return words.Brokers(r.Without[0].Brokers, maxRows) + " can be stopped without making a partition unavailable"
	case isGate:
		return "do not stop " + words.Brokers(r.Without[0].Brokers, maxRows) + " now"
	case len(r.Broken) > 0:
		return "the cluster is not healthy"
	case r.Verdict == Failed:
		return "nothing was found broken, but the cluster is at risk"
	case includesRacks(r.Without):
		return "nothing is broken, and no partition depends on one broker or rack"
	}
	return "nothing is broken, and no partition depends on one broker"
}

// includesRacks is false for a cluster with fewer than two racks.
func includesRacks(outages []health.Outage) bool {
	return slices.ContainsFunc(outages, func(o health.Outage) bool { return o.Rack != "" })
}

func (p *page) problems(heading string, problems []Problem) {
	if len(problems) > 0 {
		p.WriteString("\n" + heading + "\n")
	}
	for _, problem := range problems {
		p.Paragraph("  - ", problem.Message+".")
		p.Paragraph("    ", problem.Remedy)
		if problem.Command != "" {
			p.WriteString("      " + problem.Command + "\n")
		}
	}
}

func (p *page) outage(o health.Outage) {
	if o.Harmless() {
		return
	}
	p.WriteString("\n")
	p.Paragraph("", "Without "+words.Brokers(o.Brokers, maxRows))
	if len(o.Offline) > 0 {
		p.Paragraph("  - ", o.Offline.String()+" would be offline.")
	}
	if len(o.BelowMinISR) > 0 {
		p.Paragraph("  - ", o.BelowMinISR.String()+" would refuse writes with acks=all.")
	}
}

func (p *page) outages(harmful, judged []health.Outage) {
	if len(harmful) == 0 {
		return
	}
	if len(harmful) > maxRows {
		slices.SortStableFunc(harmful, func(a, b health.Outage) int {
			return cmp.Or(cmp.Compare(b.Offline.Count(), a.Offline.Count()), cmp.Compare(b.BelowMinISR.Count(), a.BelowMinISR.Count()))
		})
	}
	p.WriteString("\nPartitions that would be offline, or refuse writes with acks=all\n")
	table := tabwriter.NewWriter(p, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "  WITHOUT\tOFFLINE\tNO WRITES\tFOR EXAMPLE")
	for _, o := range harmful[:min(len(harmful), maxRows)] {
		name := words.Brokers(o.Brokers, 1)
		if o.Rack != "" {
			name = "rack " + o.Rack
		}
		example := slices.Concat(o.Offline.Names(1), o.BelowMinISR.Names(1))[0]
		fmt.Fprintf(table, "  %s\t%7d\t%9d\t%s\n", words.CutMiddle(words.Line(name), 24), o.Offline.Count(), o.BelowMinISR.Count(), words.CutMiddle(words.Line(example), 32))
	}
	_ = table.Flush() // it writes to memory
	switch {
	case len(harmful) > maxRows:
		p.Paragraph("  ", fmt.Sprintf("These are the worst %d of %d; -o json lists all.", maxRows, len(harmful)))
	case len(harmful) < len(judged) && includesRacks(judged):
		p.Paragraph("  ", "No such partition was found for the other brokers and racks.")
	case len(harmful) < len(judged):
		p.Paragraph("  ", "No such partition was found for the other brokers.")
	}
}
