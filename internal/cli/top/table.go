package top

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// A row has a name, three figures and a bar. The bar gets the room that the names leave.
const figureWidth, longestName = 12, 33

type row struct {
	name    string
	figures [3]string
	// bar is its share of the longest.
	bar float64
}

func (r *Report) table() string {
	var out strings.Builder
	paragraph := func(format string, args ...any) {
		out.WriteString(proposal.Wrap(fmt.Sprintf(format, args...), proposal.Width))
	}
	paragraph("Cluster %s: mean of %s, up to %s", r.ClusterID,
		r.Window.Length().Round(time.Second), r.Window.To.Format("2006-01-02 15:04:05 MST"))
	paragraph("%s in and %s out, in %s of %s", perSecond(r.Total.BytesIn), perSecond(r.Total.BytesOut),
		words.Count(r.Total.Partitions, "partition"), words.Count(r.Total.Topics, "topic"))
	writeTables(&out, r.brokerRows(), r.topicRows(), r.partitionRows())
	out.WriteString("\nBars show IN + OUT. For brokers, both include replication.\n\nBlind spots:\n")
	for _, spot := range r.BlindSpots {
		paragraph("- %s", spot.Message)
	}
	return out.String()
}

func (r *Report) brokerRows() []row {
	rows := []row{{name: "BROKER", figures: [3]string{"LEADER IN", "IN", "OUT"}}}
	for _, b := range r.Brokers {
		name := fmt.Sprint(b.ID)
		if b.Down {
			name += " (down)"
		}
		rows = append(rows, row{name, [3]string{perSecond(b.LeaderIn), perSecond(b.In), perSecond(b.Out)}, b.both() / max(1, r.Brokers[0].both())})
	}
	return rows
}

func (r *Report) topicRows() []row {
	rows := []row{{name: "TOPIC", figures: [3]string{"PARTITIONS", "IN", "OUT"}}}
	for _, t := range r.Topics {
		if t.both() > 0 {
			rows = append(rows, t.row(t.Topic, fmt.Sprint(t.Partitions), r.Topics[0].Rate))
		}
	}
	return rows
}

func (r *Report) partitionRows() []row {
	rows := []row{{name: "PARTITION", figures: [3]string{"LEADER", "IN", "OUT"}}}
	for _, p := range r.Partitions {
		leader := "none"
		if p.Leader >= 0 {
			leader = fmt.Sprint(p.Leader)
		}
		if p.both() > 0 {
			rows = append(rows, p.row(fmt.Sprintf("%s-%d", p.Topic, p.Partition), leader, r.Partitions[0].Rate))
		}
	}
	return rows
}

func (r Rate) row(name, first string, most Rate) row {
	return row{words.CutMiddle(words.Line(name), longestName), [3]string{first, perSecond(r.BytesIn), perSecond(r.BytesOut)}, r.both() / most.both()}
}

// writeTables aligns the tables with each other, and leaves out those that have only a heading.
func writeTables(out *strings.Builder, tables ...[]row) {
	names := 0
	for _, rows := range tables {
		for _, r := range rows {
			names = max(names, len([]rune(r.name)))
		}
	}
	bars := float64(proposal.Width - names - 3*figureWidth - 2)
	for _, rows := range tables {
		if len(rows) == 1 {
			continue
		}
		out.WriteString("\n")
		for _, r := range rows {
			fmt.Fprintf(out, "%-*s", names, r.name)
			for _, figure := range r.figures {
				fmt.Fprintf(out, "%*s", figureWidth, figure)
			}
			fmt.Fprintln(out, strings.TrimRight("  "+strings.Repeat("█", int(math.Round(r.bar*bars))), " "))
		}
	}
}

func perSecond(bytes float64) string {
	return strings.Replace(words.Size(int64(bytes)), "bytes", "B", 1) + "/s"
}
