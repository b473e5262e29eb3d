package top

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"k8s.io/utils/ptr"

	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
	"github.com/sluice-kafka/sluice/internal/words"
)

// list is a table of brokers, topics, partitions, groups or members. The printed report and the live view both use it.
type list struct {
	title   string
	columns []column
	rows    []row
}

type column struct {
	heading string
	format  func(float64) string
}

type row struct {
	// scope is the broker, topic, partition or group to which the live view narrows when the user presses Enter on this row.
	scope scope
	name  string
	// figures are the values of the numeric columns, in the order of list.columns.
	figures [5]float64
	// traffic is the sum of the bytes in and the bytes out per second.
	traffic float64
	// marks are the reasons why the figures in this row are uncertain.
	marks Marks
}

var (
	bytesInColumn    = column{"IN", formatByteRate}
	bytesOutColumn   = column{"OUT", formatByteRate}
	recordsColumn    = column{"REC/S", formatRounded}
	lagColumn        = column{"LAG", formatRounded}
	partitionsColumn = column{"PARTITIONS", formatExact}
)

func (r *Report) brokerList() list {
	l := list{title: "BROKER", columns: []column{{"LEADER IN", formatByteRate}, bytesInColumn, bytesOutColumn, recordsColumn}}
	for _, b := range r.Brokers {
		name := idText(b.ID)
		if b.Down {
			name += " (down)"
		} else if b.Demoted {
			name += " (demoted)"
		}
		l.rows = append(l.rows, row{scope{broker: idText(b.ID)}, name, [5]float64{b.LeaderIn, b.In, b.Out, b.RecordsIn}, b.totalByteRate(), b.Marks})
	}
	return l
}

func (r *Report) topicList() list {
	l := list{title: "TOPIC", columns: []column{partitionsColumn, bytesInColumn, bytesOutColumn, recordsColumn, lagColumn}}
	for _, t := range r.Topics {
		l.rows = append(l.rows, row{scope{topic: t.Topic}, t.Topic, t.figures(t.Partitions, t.Lag), t.totalByteRate(), t.Marks})
	}
	return l
}

func (r *Report) partitionList() list {
	l := list{title: "PARTITION", columns: []column{{"LEADER", formatExact}, bytesInColumn, bytesOutColumn, recordsColumn, lagColumn},
		rows: make([]row, 0, len(r.Partitions))}
	for _, p := range r.Partitions {
		id := idText(p.Partition)
		l.rows = append(l.rows, row{scope{topic: p.Topic, partition: id}, p.Topic + "-" + id, p.figures(int(p.Leader), p.Lag), p.totalByteRate(), p.Marks})
	}
	return l
}

// figures returns the column values of a topic or a partition. firstFigure is a topic's partition count, or a partition's
// leader.
func (r Rate) figures(firstFigure int, lag int64) [5]float64 {
	return [5]float64{float64(firstFigure), r.BytesIn, r.BytesOut, r.RecordsIn, float64(lag)}
}

func (r *Report) groupList() list {
	l := list{title: "GROUP", columns: []column{partitionsColumn, lagColumn, bytesOutColumn, recordsColumn}}
	for _, g := range r.Groups {
		l.rows = append(l.rows, g.row(g.Group, g.Group))
	}
	return l
}

func (r *Report) memberList() list {
	l := list{title: "MEMBER", columns: []column{partitionsColumn, lagColumn, bytesOutColumn, recordsColumn}}
	for _, g := range r.Groups {
		for _, m := range g.Members {
			l.rows = append(l.rows, m.row(g.Group, memberName(m.ClientID, m.Host)))
		}
	}
	slices.SortStableFunc(l.rows, func(a, b row) int { return cmp.Compare(b.traffic, a.traffic) })
	return l
}

func memberName(clientID, host string) string { return clientID + "@" + host }

func (c Consumption) row(group, name string) row {
	return row{scope{group: group}, name, [5]float64{float64(c.Partitions), float64(ptr.Deref(c.Lag, -1)), c.BytesOut, c.RecordsOut}, c.BytesOut, c.Marks}
}

func (l list) withoutIdle() list {
	l.rows = slices.DeleteFunc(l.rows, func(r row) bool { return r.traffic == 0 && len(r.marks) == 0 })
	return l
}

// markLabels maps each reason why a row's figures can be uncertain to the short label that is shown next to the row. The most
// serious reason comes first. A label is only a key: the list of blind spots in the output repeats it with a full explanation.
var markLabels = []struct{ reason, label string }{
	{traffic.UnmeasuredBrokers, "no answer"}, {traffic.UnmeasuredPartitions, "gaps"}, {traffic.StalledGroups, "stalled"},
	{traffic.PartialCopies, "copying"}, {traffic.RareCommits, "commits"}, {traffic.GroupsWithoutCommits, "commits"},
	{traffic.UnknownFetchSource, "rack"}, {traffic.HiddenTopics, "ACLs"}, {traffic.HiddenGroups, "ACLs"},
	{traffic.UnmeasuredGroups, "groups"}, {traffic.TooManyGroups, "groups"}, {traffic.ChangedLeaders, "leaders"},
	{traffic.UnknownRecordSize, "sizes"}, {traffic.VaryingRecordSize, "sizes"}, {traffic.BurstyGroups, "bursts"},
	{traffic.NewTopics, "new"}, {traffic.NewPartitions, "new"}, {traffic.NewGroups, "new"}, {traffic.DeletedTopics, "deleted"},
}

// label returns the short label, such as "? gaps", for the most serious reason in m. It returns an empty string if m is empty.
func (m Marks) label() string {
	for _, l := range markLabels {
		if slices.Contains(m, l.reason) {
			return "? " + l.label
		}
	}
	return ""
}

func formatByteRate(bytes float64) string {
	return strings.Replace(words.Size(int64(bytes)), "bytes", "B", 1) + "/s"
}

// formatExact formats a number without rounding it to a unit. A negative number stands for a missing value.
func formatExact(n float64) string {
	if n < 0 {
		return "none"
	}
	return strconv.FormatFloat(n, 'f', 0, 64)
}

// formatRounded formats a number in short form, with a suffix for thousands, millions and so on. A negative number stands for a missing
// value.
func formatRounded(n float64) string {
	switch {
	case n < 0:
		return "unknown"
	case n > 0 && n < 1:
		return "<1"
	}
	return byteUnitRemover.Replace(words.Size(int64(math.Round(n))))
}

// byteUnitRemover turns a formatted size in bytes into a plain count, by removing the space and the "B" or "bytes".
var byteUnitRemover = strings.NewReplacer(" bytes", "", " ", "", "B", "")
