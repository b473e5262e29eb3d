package proposal

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file prints a proposal for people: a table of the brokers before and after the rebalance, followed by a summary of
// what is copied and what cannot be changed.

// Width is the number of columns of a printed proposal.
const Width = 80

// maxListedPartitions is how many partitions a message names at most for one reason.
const maxListedPartitions = 3

// Duration returns the minimum time that copying the replicas takes if each broker transfers rate bytes per second.
func (p *Proposal) Duration(rate int64) time.Duration {
	estimate := time.Duration(float64(p.MaxBytesPerBroker()) / float64(max(1, rate)) * float64(time.Second))
	if p.MaxBytesPerBroker() > 0 {
		estimate = max(estimate, time.Second) // not "0s"
	}
	return estimate
}

// Write prints the proposal: brokers before and after, what is copied and how long that takes, and what cannot be changed.
// The duration is estimated from rate, which is how many bytes per second each broker may copy.
func (p *Proposal) Write(w io.Writer, rate int64) error {
	var out strings.Builder
	for _, warning := range p.Warnings() {
		writeParagraph(&out, "", "Warning: "+warning)
		out.WriteString("\n")
	}
	writeParagraph(&out, "", "Cluster "+p.ClusterID+": "+Title(p.Operation))
	out.WriteString("\n")
	p.writeBrokers(&out)
	out.WriteString("\n")
	p.writeTraffic(&out)
	p.writeCanceledReassignments(&out)
	switch copied := p.Bytes(); {
	case len(p.Steps) == 0 && len(p.ReassignmentsToCancel) > 0:
		writeParagraph(&out, "", "Nothing else changes.")
	case len(p.Steps) == 0:
		writeParagraph(&out, "", "Nothing moves.")
	case copied == 0 && p.BytesBetweenLogDirs() == 0:
		writeParagraph(&out, "", words.Count(len(p.Steps), "partition")+" to change, nothing to copy.")
	case copied == 0:
		writeParagraph(&out, "", fmt.Sprintf("%s to change, nothing to copy between brokers, %s within them.",
			words.Count(len(p.Steps), "partition"), words.Size(p.BytesBetweenLogDirs())))
	default:
		writeParagraph(&out, "", fmt.Sprintf("%s to change, %s to copy: about %s at %s/s for each broker.",
			words.Count(len(p.Steps), "partition"), words.Size(copied), duration.HumanDuration(p.Duration(rate)), words.Size(rate)))
	}
	if repaired := p.countRackRepairs(); repaired > 0 {
		writeParagraph(&out, "", fmt.Sprintf("Replicas of %s currently share a rack. This plan spreads them over more racks.",
			words.Count(repaired, "partition")))
	}
	p.writeUnavailableBrokers(&out)
	p.writeDemoted(&out)
	if len(p.LeftOut) > 0 {
		fmt.Fprintf(&out, "\n%s cannot be changed as requested:\n", words.Count(len(p.LeftOut), "partition"))
		out.WriteString(Reasons(p.LeftOut))
	}
	if len(p.UnmetGoals) > 0 {
		out.WriteString("\n")
	}
	for _, u := range p.UnmetGoals {
		writeParagraph(&out, "", fmt.Sprintf("Broker %d: %s", u.Broker, u.Why))
	}
	_, err := io.WriteString(w, out.String())
	return err
}

// Title says what an operation does.
func Title(op placement.Operation) string {
	title := describeMode(op)
	scope := op.Scope
	if len(scope.Topics) > 0 && op.Mode != placement.MoveTopics && op.Mode != placement.ChangeReplicationFactor {
		title += "; only " + describeTopics(scope.Topics)
	}
	if len(scope.ExcludedTopics) > 0 {
		title += "; not " + describeTopics(scope.ExcludedTopics)
	}
	if len(scope.Brokers) > 0 && op.Mode != placement.MoveTopics {
		title += "; only to " + words.Brokers(scope.Brokers, words.All)
	}
	if len(scope.ExcludedBrokers) > 0 {
		title += "; not to " + words.Brokers(scope.ExcludedBrokers, words.All)
	}
	return title
}

// maxTopicsInTitle is how many topic names and patterns a title lists at most.
const maxTopicsInTitle = 20

func describeTopics(entries []string) string {
	if len(entries) == 1 && !placement.IsTopicName(entries[0]) {
		return "topics " + words.Printable(entries[0])
	}
	return words.Printable(words.NounWithNames("topic", entries, maxTopicsInTitle))
}

func describeMode(op placement.Operation) string {
	switch op.Mode {
	case placement.MoveTopics:
		return "move " + describeTopics(op.Scope.Topics) + " to " + words.Brokers(op.Scope.Brokers, words.All)
	case placement.RemoveBrokers:
		return "move all replicas off " + words.Brokers(op.Brokers, words.All)
	case placement.AddBrokers:
		return "give their share of replicas to " + words.Brokers(op.Brokers, words.All)
	case placement.ChangeReplicationFactor:
		if factors := slices.Compact(slices.Sorted(maps.Values(op.Factors))); len(factors) == 1 && len(op.Scope.Topics) > 0 {
			return fmt.Sprintf("change the replication factor of %s to %d", describeTopics(op.Scope.Topics), factors[0])
		}
		return "change the replication factors of " + words.Count(len(op.Factors), "topic")
	case placement.RemoveDisks:
		return "move all replicas out of " + describeLogDirs(op.Disks)
	case placement.BalanceLeaders:
		return "balance the leaders"
	case placement.DemoteBrokers:
		return "move all leadership off " + words.Brokers(op.Brokers, words.All)
	case placement.PromoteBrokers:
		return "give leadership back to " + words.Brokers(op.Brokers, words.All)
	case placement.UserAssignment:
		return "move replicas as a file assigns them"
	case placement.RelieveDisks:
		return fmt.Sprintf("bring disks below %.3g%%", 100*cmp.Or(op.DiskLimit, placement.DefaultDiskLimit))
	default:
		return "balance all brokers"
	}
}

func describeLogDirs(disks map[int32][]string) string {
	var dirs []string
	for _, id := range slices.Sorted(maps.Keys(disks)) {
		dirs = append(dirs, fmt.Sprintf("%s of broker %d", strings.Join(disks[id], ", "), id))
	}
	return strings.Join(dirs, ", ")
}

// BytesBetweenLogDirs returns how many bytes move between log directories of the same broker.
func (p *Proposal) BytesBetweenLogDirs() int64 {
	var sum int64
	for i := range p.Steps {
		for id := range p.Steps[i].LogDirs {
			if slices.Contains(p.Steps[i].From, id) {
				sum += p.Steps[i].Bytes
			}
		}
	}
	return sum
}

func (p *Proposal) writeBrokers(out io.Writer) {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "BROKER\tRACK\tDISK USED\tREPLICAS\tLEADERS\tRECEIVES")
	for i := range p.Brokers {
		b := &p.Brokers[i]
		used := formatChange(words.Size(b.Before.Bytes), words.Size(b.After.Bytes))
		if b.Capacity > 0 {
			used = formatChange(formatPercent(b.Before.Bytes, b.Capacity), formatPercent(b.After.Bytes, b.Capacity))
		}
		incoming := "-"
		if b.Incoming > 0 {
			incoming = words.Size(b.Incoming)
		} else if b.WhyNoNewReplicas == becauseOutOfScope {
			incoming = "excluded"
		}
		fmt.Fprintf(table, "%d\t%s\t%s\t%s\t%s\t%s\n", b.ID, words.Line(shortenRack(cmp.Or(b.Rack, "-"))), used,
			formatChange(formatInt(b.Before.Replicas), formatInt(b.After.Replicas)), formatChange(formatInt(b.Before.Leaders), formatInt(b.After.Leaders)), incoming)
	}
	_ = table.Flush() // Writing to a strings.Builder cannot fail.
}

// writeUnavailableBrokers lists the brokers that cannot get replicas, each with its reason. It skips the brokers that are being
// removed, and the brokers that the table already shows as excluded.
func (p *Proposal) writeUnavailableBrokers(out *strings.Builder) {
	for i := range p.Brokers {
		b := &p.Brokers[i]
		if b.WhyNoNewReplicas != "" && b.WhyNoNewReplicas != becauseOutOfScope && !p.removes(b.ID) {
			writeParagraph(out, "", fmt.Sprintf("Broker %d gets no replicas: %s", b.ID, b.WhyNoNewReplicas))
		}
	}
}

// Reasons formats the partitions that a plan leaves out. It lists each reason once, with a few of the affected partitions,
// and the most frequent reason first.
func Reasons(leftOut []placement.LeftOut) string {
	var out strings.Builder
	byReason := map[string][]string{}
	var reasons []string
	for _, l := range leftOut {
		if byReason[l.Why] == nil {
			reasons = append(reasons, l.Why)
		}
		byReason[l.Why] = append(byReason[l.Why], l.Topic+"-"+strconv.Itoa(int(l.Partition)))
	}
	slices.SortStableFunc(reasons, func(a, b string) int { return cmp.Compare(len(byReason[b]), len(byReason[a])) })
	for _, why := range reasons {
		writeParagraph(&out, "  ", words.List(byReason[why], maxListedPartitions)+": "+why)
	}
	return out.String()
}

// Wrap breaks text into lines that fit into width, and ends it with a line break. It escapes control characters, so it is
// safe for text that comes from files or brokers.
func Wrap(text string, width int) string {
	return words.Wrap("", "  ", text, width)
}

func writeParagraph(out *strings.Builder, indent, text string) {
	out.WriteString(words.Wrap(indent, indent+"  ", text, Width))
}

// maxRackLength is how many characters of a rack name the table shows, which keeps the table narrow.
const maxRackLength = 12

func shortenRack(rack string) string {
	if runes := []rune(rack); len(runes) > maxRackLength {
		return "…" + string(runes[len(runes)-maxRackLength+1:])
	}
	return rack
}

func formatChange(before, after string) string {
	if before == after {
		return after
	}
	return before + " -> " + after
}

func formatPercent(part, total int64) string {
	return fmt.Sprintf("%.0f%%", 100*float64(part)/float64(total))
}

func formatInt(n int64) string { return strconv.FormatInt(n, 10) }
