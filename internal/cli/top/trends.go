package top

import (
	"math"
	"slices"
	"time"
)

// The live view draws a small graph of recent traffic next to each row. A graph gets a new point every trendInterval, and keeps
// the last maxTrendPoints points. Only the maxTrendRows busiest topics, partitions and groups have graphs.
const (
	trendInterval  = 3 * time.Second
	maxTrendPoints = 40
	maxTrendRows   = 1000
)

// trends holds the recent traffic of each broker, topic, partition, group and member. It always covers the whole cluster, even
// while the view is narrowed to one broker or topic.
type trends struct {
	rows map[trendKey]trend
	// peaks sets the scale of the graphs. Its key is the title of a list, such as "TOPIC". Its value has, for each point in
	// time, the traffic of the busiest row in that list.
	peaks       map[string][]float64
	lastPointAt time.Time
}

type trendKey struct {
	scope scope
	name  string
}

type trend struct {
	// listTitle is the title of the row's list.
	listTitle string
	points    []float64
}

// add appends a point to the graph of each row, unless the last point is more recent than trendInterval.
func (t *trends) add(clusterReport *Report) {
	if clusterReport.Window.To.Sub(t.lastPointAt) < trendInterval {
		return
	}
	r, rows, peaks := clusterReport.withRowLimit(maxTrendRows), map[trendKey]trend{}, map[string][]float64{}
	for _, l := range []list{r.brokerList(), r.topicList(), r.partitionList(), r.groupList(), r.memberList()} {
		peak := 0.0
		for _, row := range l.rows {
			key := trendKey{row.scope, row.name}
			rows[key], peak = trend{l.title, append(lastPoints(t.rows[key].points, maxTrendPoints-1), row.traffic)}, max(peak, row.traffic)
		}
		peaks[l.title] = append(lastPoints(t.peaks[l.title], maxTrendPoints-1), peak)
	}
	t.rows, t.peaks, t.lastPointAt = rows, peaks, clusterReport.Window.To
}

func lastPoints(points []float64, n int) []float64 { return points[max(len(points)-n, 0):] }

// graph draws the last width points of a row, one character per point. All rows of a list share one scale, so that the busiest
// row stands out. maxWidth is the width of the longest graph in the list, and the tallest character stands for the highest
// traffic in the list's last maxWidth points.
func (t *trends) graph(r row, width, maxWidth int) string {
	levels, rowTrend := []rune("▁▂▃▄▅▆▇"), t.rows[trendKey{r.scope, r.name}]
	points := lastPoints(rowTrend.points, width)
	drawn := make([]rune, len(points))
	for i, p := range points {
		drawn[i] = levels[int(math.Round(float64(len(levels)-1)*p/max(1, slices.Max(lastPoints(t.peaks[rowTrend.listTitle], maxWidth)))))]
	}
	return string(drawn)
}
