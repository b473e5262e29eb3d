package top

import (
	"math"
	"slices"
	"time"
)

// The graphs have a point for every trendStep, and are kept for the trendRows busiest rows of each kind.
const (
	trendStep   = 3 * time.Second
	trendPoints = 40
	trendRows   = 1000
)

// trends has the recent traffic of brokers, topics, partitions and groups, each as a whole.
type trends struct {
	rows map[trendKey]trend
	// peaks has the traffic of the busiest row of each list, at each point.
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

// graph draws the latest points of a row. All rows of a list have one scale, from zero to the highest point that fits
// into widest, so that the hot row stands out.
func (t *trends) graph(r row, width, widest int) string {
	levels, of := []rune("▁▂▃▄▅▆▇"), t.rows[trendKey{r.opens, r.name}]
	points := newest(of.points, width)
	drawn := make([]rune, len(points))
	for i, p := range points {
		drawn[i] = levels[int(math.Round(float64(len(levels)-1)*p/max(1, slices.Max(newest(t.peaks[of.list], widest)))))]
	}
	return string(drawn)
}
