package top

import (
	"math"
	"slices"
	"time"
)

// The live view draws a small graph of recent traffic next to each row. A graph gets a new point every trendStep, and keeps
// trendPoints points. Only the trendRows busiest topics, partitions and groups have graphs.
const (
	trendStep   = 3 * time.Second
	trendPoints = 40
	trendRows   = 1000
)

// trends holds the recent traffic of each broker, topic, partition, group and member. It always covers the whole cluster, even
// while the view is narrowed to one broker or topic.
type trends struct {
	rows map[trendKey]trend
	// peaks holds, for the title of each list, the traffic of that list's busiest row at each point in time. It sets the scale of
	// the graphs.
	peaks  map[string][]float64
	lastAt time.Time
}

type trendKey struct {
	opens scope
	name  string
}

type trend struct {
	// list is the title of the row's list.
	list   string
	points []float64
}

func (t *trends) add(whole *Report) {
	if whole.Window.To.Sub(t.lastAt) < trendStep {
		return
	}
	r, rows, peaks := whole.limited(trendRows), map[trendKey]trend{}, map[string][]float64{}
	for _, l := range []list{r.brokerList(), r.topicList(), r.partitionList(), r.groupList(), r.memberList()} {
		peak := 0.0
		for _, row := range l.rows {
			key := trendKey{row.opens, row.name}
			rows[key], peak = trend{l.title, append(newest(t.rows[key].points, trendPoints-1), row.traffic)}, max(peak, row.traffic)
		}
		peaks[l.title] = append(newest(t.peaks[l.title], trendPoints-1), peak)
	}
	t.rows, t.peaks, t.lastAt = rows, peaks, whole.Window.To
}

func newest(points []float64, n int) []float64 { return points[max(len(points)-n, 0):] }

// graph draws the most recent points of a row, one character per point, and at most width of them. All rows of a list share one
// scale, so that the busiest row stands out. The scale runs from zero to the list's peak during the time that its longest graph
// covers. The parameter widest is the width of that graph.
func (t *trends) graph(r row, width, widest int) string {
	levels, of := []rune("▁▂▃▄▅▆▇"), t.rows[trendKey{r.opens, r.name}]
	points := newest(of.points, width)
	drawn := make([]rune, len(points))
	for i, p := range points {
		drawn[i] = levels[int(math.Round(float64(len(levels)-1)*p/max(1, slices.Max(newest(t.peaks[of.list], widest)))))]
	}
	return string(drawn)
}
