package top

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/sluice-kafka/sluice/internal/words"
)

// overviewColumnCount is the number of numeric columns that each list keeps when the lists of brokers, topics, partitions and
// groups are shown together. That drops the fifth column of topics and partitions, the consumer lag, to leave more room for
// names.
const overviewColumnCount = 4

// minBarWidth is the minimum number of columns that are reserved for the bars that visualize each row's traffic.
const minBarWidth = 3

// table formats the report as text. It lists all brokers, and at most limit rows in each other list. A limit of 0 lists all
// rows. Members of consumer groups are listed only if the report is narrowed, for example to one broker or topic.
func (r *Report) table(limit int) string {
	var page words.Page
	// The figures are averages over the sampling window. "mean of 30s, up to 12:00:01" gives its length and its end time.
	page.Paragraph("", fmt.Sprintf("Cluster %s: mean of %s, up to %s", r.ClusterID, r.Window.Length().Round(time.Second), r.Window.To.Format("2006-01-02 15:04:05 MST")))
	page.Paragraph("", r.summary())
	lists := []list{r.brokerList(), r.topicList().withoutIdle(), r.partitionList().withoutIdle(), r.groupList().withoutIdle()}
	if r.scope != (scope{}) {
		lists = append(lists, r.memberList().withoutIdle())
	}
	for i := range lists {
		if lists[i].columns = lists[i].columns[:overviewColumnCount]; i > 0 && limit > 0 {
			lists[i].rows = lists[i].rows[:min(len(lists[i].rows), limit)]
		}
	}
	l := newLayout(words.PageWidth, minBarWidth, lists)
	for _, list := range lists {
		// The first row is the busiest, and gets a bar of the full width. The other bars are proportionally shorter.
		// The bars share their room with the marks, which are labels such as "? no answer" on rows with uncertain figures.
		bar := func(r row) string {
			return strings.Repeat("█", int(math.Round(float64(max(l.graphAndMarkWidth-l.markWidth, 0))*r.traffic/max(1, list.rows[0].traffic))))
		}
		if len(list.rows) > 0 {
			fmt.Fprintf(&page, "\n%s\n%s\n", l.formatHeading(list), strings.Join(l.formatRows(list, bar), "\n"))
		}
	}
	replication := "For brokers, both include replication."
	// With --broker, IN and OUT of a topic or partition count only the traffic that passes through that broker.
	if r.scope.broker != "" {
		replication = "Both are this broker's part, and include replication."
	}
	fmt.Fprintf(&page, "\nBars show IN + OUT. %s\n\nBlind spots:\n%s\n%s", replication, r.blindSpotText(), r.Verdict.text())
	return page.String()
}

func (r *Report) summary() string {
	text := fmt.Sprintf("%s in and %s out, in %s of %s", formatByteRate(r.Total.BytesIn), formatByteRate(r.Total.BytesOut),
		words.Count(r.Total.Partitions, "partition"), words.Count(r.Total.Topics, "topic"))
	if r.scope != (scope{}) {
		return "Only " + r.scope.String() + ": " + text
	}
	return text
}

// blindSpotText lists the blind spots: traffic that the measurement has missed or may have measured wrongly. An entry begins
// with the label that the affected rows show, such as "[? no answer]" for a broker that did not respond.
func (r *Report) blindSpotText() string {
	var page words.Page
	for _, spot := range r.BlindSpots {
		if label := (Marks{spot.Reason}).label(); label != "" {
			spot.Message = "[" + label + "] " + spot.Message
		}
		page.Paragraph("- ", spot.Message)
	}
	return page.String()
}
