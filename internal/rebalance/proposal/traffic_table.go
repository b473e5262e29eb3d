package proposal

import (
	"cmp"
	"fmt"
	"math"
	"strings"
	"text/tabwriter"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file prints the traffic section of a proposal, and builds the warnings about uneven traffic and disks. A kind of
// traffic is a column of the table: bytes from producers, all bytes in, or bytes out.

const (
	// maxTrafficRatio is the most traffic that the busiest broker may have without a warning, as a multiple of the mean.
	maxTrafficRatio = 1.1
	// maxBlindSpotLength is the length at which the message of a blind spot, a note about traffic that was not measured, is
	// cut. The limit is needed because the message may come from a file that a user edited.
	maxBlindSpotLength = 1000
)

func (p *Proposal) writeTraffic(out *strings.Builder) {
	if p.Traffic == nil {
		return
	}
	writeParagraph(out, "", "Traffic per second, "+p.Traffic.Period()+":")
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	row := func(first string, cell func(trafficKind) string) {
		for _, kind := range trafficKinds {
			first += "\t" + cell(kind)
		}
		fmt.Fprintln(table, first)
	}
	row("BROKER", func(k trafficKind) string { return k.heading })
	for i := range p.Brokers {
		b := &p.Brokers[i]
		row(fmt.Sprint(b.ID), func(k trafficKind) string {
			return formatChange(formatShortSize(*k.field(&b.Before.Traffic)), formatShortSize(*k.field(&b.After.Traffic)))
		})
	}
	row("busiest ÷ mean", func(k trafficKind) string {
		return formatChange(formatRatio(*k.field(&p.Traffic.BusiestToMeanBefore)), formatRatio(*k.field(&p.Traffic.BusiestToMeanAfter)))
	})
	_ = table.Flush() // Writing to a strings.Builder cannot fail.
	if p.hasNegligibleTraffic() {
		writeParagraph(out, "", "That is too little traffic to balance.")
	}
	if length := p.Traffic.Window.Length(); p.Bytes() > 0 && length > 0 && length < time.Hour {
		writeParagraph(out, "", "A short window may not be typical: measure for hours before you copy much.")
	}
	for i := range p.Brokers {
		if b := &p.Brokers[i]; b.WhyNoNewReplicas == becauseBrokerIsDown && b.Before.Replicas > 0 {
			writeParagraph(out, "", fmt.Sprintf("Broker %d is down: the table shows the traffic that its replicas would receive as followers.", b.ID))
		}
	}
	for _, spot := range p.Traffic.BlindSpots {
		writeParagraph(out, "", "Blind spot: "+words.CutEnd(spot.Message, maxBlindSpotLength))
	}
	out.WriteString("\n")
}

func (p *Proposal) hasNegligibleTraffic() bool {
	in := trafficKinds[1]
	out := trafficKinds[2]
	return p.spreadOf(in, true /* afterPlan */).mean+p.spreadOf(out, true /* afterPlan */).mean < placement.NegligibleTraffic
}

// Period says when the traffic was measured, as in "measured for 2m until 2026-05-04T03:02:01Z".
func (m *Measured) Period() string {
	if m.Window.From.IsZero() || m.Window.Length() <= 0 {
		return "over an unknown window"
	}
	return fmt.Sprintf("measured for %s until %s", duration.HumanDuration(m.Window.Length().Round(time.Second)), m.Window.To.UTC().Format(time.RFC3339))
}

func formatShortSize(bytes float64) string {
	return strings.Replace(words.Size(int64(bytes)), "bytes", "B", 1)
}

func formatRatio(ratio float64) string {
	if ratio == 0 {
		return "-"
	}
	return fmt.Sprintf("%.2f", ratio)
}

func (p *Proposal) hotPartitionsWarning() string {
	if p.Traffic == nil || len(p.Traffic.HotPartitions) == 0 {
		return ""
	}
	var names []string
	for _, hot := range p.Traffic.HotPartitions {
		names = append(names, fmt.Sprintf("%s (%.2f times the mean of the brokers)", partitionName(hot.Topic, hot.Partition), hot.RatioToMean))
	}
	return fmt.Sprintf("Too busy for any one broker: %s. No plan can split a partition: add partitions to the topic, or spread its keys more evenly.",
		words.List(names, maxListedPartitions))
}

// unevenTrafficWarning names the kind of traffic that the plan leaves most uneven.
func (p *Proposal) unevenTrafficWarning() string {
	if p.Traffic == nil {
		return ""
	}
	var worst trafficSpread
	var kind trafficKind
	for _, k := range trafficKinds {
		if s := p.spreadOf(k, true /* afterPlan */); s.peakToMean() > worst.peakToMean() {
			worst = s
			kind = k
		}
	}
	if worst.peakToMean() <= maxTrafficRatio || p.hasNegligibleTraffic() {
		return ""
	}
	// kind.name completes "bytes in", "bytes out" or "bytes from producers".
	return fmt.Sprintf("Traffic stays uneven: broker %d has %.2f times the mean of the bytes %s. %s",
		worst.busiestBroker, worst.peakToMean(), kind.name, p.explainUnevenTraffic(worst))
}

func (p *Proposal) explainUnevenTraffic(s trafficSpread) string {
	switch op := p.Operation; {
	case len(p.Traffic.HotPartitions) > 0 && s.peakToMean() <= maxTrafficRatio*p.Traffic.HotPartitions[0].RatioToMean:
		return "The busiest partition alone causes most of that, so no plan can be much more even."
	case !op.Scope.IsZero() || len(op.ExcludedTopics) > 0:
		return "A full rebalance of all topics and brokers that also balances traffic may do better."
	case len(p.LeftOut) > 0:
		return "Some partitions cannot be changed at the moment."
	case p.everyBrokerHasAllTraffic():
		return "Every broker already has a replica of each busy partition, so no copy can help: the busy partitions are too few or too unequal."
	case op.Mode == placement.BalanceLeaders: // changing leaders is not enough, so replicas have to move
		return "Other leaders do not even that out: only copying replicas would help, in a full rebalance with traffic."
	case op.Mode == placement.Full:
		return "No move was found that gains enough: racks, disks, cordons or too few busy partitions can be the reason."
	}
	return "A full rebalance that also balances traffic may do better."
}

// everyBrokerHasAllTraffic reports whether each broker receives nearly all that producers write.
func (p *Proposal) everyBrokerHasAllTraffic() bool {
	written, minBytesIn := 0.0, math.Inf(1)
	for i := range p.Brokers {
		written, minBytesIn = written+p.Brokers[i].After.Traffic.LeaderIn, min(minBytesIn, p.Brokers[i].After.Traffic.In)
	}
	return minBytesIn >= 0.99*written
}

// unevenDisksWarning warns if a full rebalance that also balances traffic leaves the disks uneven: the deviation of disk
// usage is more than twice the requested deviation.
func (p *Proposal) unevenDisksWarning() string {
	if p.Traffic == nil || p.Operation.Mode != placement.Full || p.hasNegligibleTraffic() {
		return ""
	}
	before := p.diskDeviation(func(b *Broker) int64 { return b.Before.Bytes })
	after := p.diskDeviation(func(b *Broker) int64 { return b.After.Bytes })
	if after <= 2*cmp.Or(p.Operation.TargetDiskDeviation, placement.DefaultDeviation) {
		return ""
	}
	return fmt.Sprintf("Disks end up uneven: their deviation is %.0f%% of the mean, and was %.0f%%. Where traffic and disks cannot both be even, the plan trades one for the other, within the disk limit.", 100*after, 100*before)
}

// diskDeviation returns the standard deviation of disk usage on the brokers that accept replicas, as a fraction of the
// mean. A broker on a shared disk has no Capacity, so its usage is measured in bytes instead of as a fraction. If only some
// brokers are on shared disks, the two measures cannot be compared, and the result is zero.
func (p *Proposal) diskDeviation(bytes func(*Broker) int64) float64 {
	var brokerCount, onSharedDisks, sum, squares float64
	for i := range p.Brokers {
		if b := &p.Brokers[i]; b.WhyNoNewReplicas == "" {
			usage := float64(bytes(b)) / float64(max(1, b.Capacity))
			brokerCount++
			sum += usage
			squares += usage * usage
			if b.Capacity == 0 {
				onSharedDisks++
			}
		}
	}
	if sum == 0 || onSharedDisks > 0 && onSharedDisks < brokerCount {
		return 0
	}
	return math.Sqrt(max(0, brokerCount*squares/(sum*sum)-1))
}
