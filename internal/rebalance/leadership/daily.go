package leadership

import (
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

const (
	day = 24 * time.Hour
	// maxDailySwing is the largest factor by which smooth scales a topic's traffic up or down. What remains of a larger
	// difference from the daily mean counts as a permanent change, not as a daily peak.
	maxDailySwing = 2.0
)

// dailyMeans holds the mean incoming bytes per second of each topic over about the last day. A plan that looked only at the
// present traffic would move the topics that peak now off a broker, and leave that broker with the topics that peak at night.
type dailyMeans struct {
	// duration is how much time the means cover so far, up to a day.
	duration time.Duration
	bytesIn  map[string]float64
}

func bytesInByTopic(m *traffic.Measurement) map[string]float64 {
	topics := map[string]float64{}
	for p, rate := range m.Rates {
		topics[p.Topic] += rate.In
	}
	return topics
}

// add updates the means with a measurement that covers the given length of time. It forgets deleted topics.
func (d *dailyMeans) add(m *traffic.Measurement, length time.Duration) {
	d.duration = min(d.duration+length, day)
	topics := bytesInByTopic(m)
	for topic, current := range topics {
		if mean, known := d.bytesIn[topic]; known {
			topics[topic] = mean + (current-mean)*length.Seconds()/d.duration.Seconds()
		}
	}
	d.bytesIn = topics
}

// smooth scales the traffic of each topic toward its daily mean, and keeps the proportions between its partitions.
func (d *dailyMeans) smooth(m *traffic.Measurement) *traffic.Measurement {
	topics := bytesInByTopic(m)
	smoothed := &traffic.Measurement{Window: m.Window, Rates: make(map[observed.TopicPartition]traffic.Rate, len(m.Rates))}
	for p, rate := range m.Rates {
		factor := min(max(d.bytesIn[p.Topic]/max(topics[p.Topic], 1), 1/maxDailySwing), maxDailySwing)
		smoothed.Rates[p] = traffic.Rate{In: rate.In * factor, Out: rate.Out * factor}
	}
	return smoothed
}
