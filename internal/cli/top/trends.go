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
	points map[trendKey][]float64
	lastAt time.Time
}

type trendKey struct {
	opens scope
	name  string
}

func (t *trends) add(whole *Report) {
	if whole.Window.To.Sub(t.lastAt) < trendStep {
		return
	}
	r, next := whole.limited(trendRows), map[trendKey][]float64{}
	for _, l := range []list{r.brokerList(), r.topicList(), r.partitionList(), r.groupList(), r.memberList()} {
		for _, row := range l.rows {
			key := trendKey{row.opens, row.name}
			points := t.points[key]
			next[key] = append(points[max(len(points)+1-trendPoints, 0):], row.traffic)
		}
	}
	t.points, t.lastAt = next, whole.Window.To
}

// graph draws the latest points of a row, from zero to the highest of them.
func (t *trends) graph(r row, width int) string {
	levels, points := []rune("▁▂▃▄▅▆▇"), t.points[trendKey{r.opens, r.name}]
	points = points[max(len(points)-width, 0):]
	drawn := make([]rune, len(points))
	for i, p := range points {
		drawn[i] = levels[int(math.Round(float64(len(levels)-1)*p/max(1, slices.Max(points))))]
	}
	return string(drawn)
}
