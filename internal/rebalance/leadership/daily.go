package leadership

import (
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

const (
	day = 24 * time.Hour
	// maxDailySwing is the factor by which a topic's traffic may differ from its daily mean. A larger difference
	// counts as a permanent change.
	maxDailySwing = 2.0
)

// dailyMeans holds the mean incoming bytes per second of each topic over about the last day. A plan that looked only at the
// present traffic would move the topics that peak now off a broker, and leave that broker with the topics that peak at night.
type dailyMeans struct {
	// covered is how much time the means cover so far, up to a day.
	covered time.Duration
	topics  map[string]float64
}

func bytesInByTopic(m *traffic.Measurement) map[string]float64 {
	topics := map[string]float64{}
	for p, rate := range m.Rates {
		topics[p.Topic] += rate.In
	}
	return topics
}

// add includes a measurement that covers the given length of time, and forgets deleted topics.
func (d *dailyMeans) add(m *traffic.Measurement, length time.Duration) {
	d.covered = min(d.covered+length, day)
	topics := bytesInByTopic(m)
	for topic, now := range topics {
		if before, known := d.topics[topic]; known {
			topics[topic] = before + (now-before)*length.Seconds()/d.covered.Seconds()
		}
	}
	d.topics = topics
}

// smooth scales the traffic of each topic toward its daily mean, and keeps the proportions between its partitions.
func (d *dailyMeans) smooth(m *traffic.Measurement) *traffic.Measurement {
	topics := bytesInByTopic(m)
	smoothed := &traffic.Measurement{Window: m.Window, Rates: make(map[observed.TopicPartition]traffic.Rate, len(m.Rates))}
	for p, rate := range m.Rates {
		factor := min(max(d.topics[p.Topic]/max(topics[p.Topic], 1), 1/maxDailySwing), maxDailySwing)
		smoothed.Rates[p] = traffic.Rate{In: rate.In * factor, Out: rate.Out * factor}
	}
	return smoothed
}
