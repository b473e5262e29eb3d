package traffic

import (
	"testing"
	"time"
)

func TestWriteRateIsEstimatedFromLogOffsetsAndSizes(t *testing.T) {
	// A reading is the broker, the start, the end and the size. They are a second apart.
	for name, c := range map[string]struct {
		readings         [][4]int64
		compacted, rough bool
		rate             float64
	}{
		"old records have another size":         {readings: [][4]int64{{0, 0, 10, 9000}, {0, 0, 20, 9100}}, rate: 100},
		"a later step shows the size":           {readings: [][4]int64{{0, 0, 10, 9000}, {0, 5, 20, 4600}, {0, 5, 30, 4700}}, rate: 100},
		"a new leader has a larger log":         {readings: [][4]int64{{0, 0, 10, 100}, {0, 0, 20, 200}, {1, 0, 30, 9000}}, rate: 100},
		"the size drops a step after the start": {readings: [][4]int64{{0, 0, 10, 100}, {0, 0, 20, 200}, {0, 5, 30, 300}, {0, 5, 40, 350}}, rate: 100},
		"a truncation is left out":              {readings: [][4]int64{{0, 0, 10, 100}, {0, 0, 20, 200}, {1, 0, 5, 50}, {1, 0, 15, 150}}, rate: 100},
		"the log tells without a clean step":    {readings: [][4]int64{{0, 900, 950, 500}, {0, 910, 960, 500}}, rate: 100},
		"one record does not tell a burst":      {readings: [][4]int64{{0, 0, 0, 0}, {0, 0, 1, 100}, {0, 501, 1001, 5000}}, rate: 5050},
		"an empty log tells nothing":            {readings: [][4]int64{{0, 10, 10, 0}, {0, 20, 20, 0}}, rough: true},
		"a compacted log tells too little":      {readings: [][4]int64{{0, 0, 90, 500}, {0, 0, 100, 100}}, compacted: true, rough: true, rate: 10},
		"compaction removes less than comes":    {readings: [][4]int64{{0, 0, 0, 0}, {0, 0, 10, 100}, {0, 0, 20, 200}, {0, 0, 30, 210}}, compacted: true, rate: 100},
	} {
		var m meter
		for i, r := range c.readings {
			m.add(logState{time.Unix(int64(i), 0), int32(r[0]), r[1], r[2], r[3]}, c.compacted)
		}
		if bytes, seconds, rough := m.totalWritten(1, c.compacted); bytes/seconds != c.rate || rough != c.rough {
			t.Errorf("%s: %v bytes in %v s, rough: %v", name, bytes, seconds, rough)
		}
	}
}
