package leadership

import (
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

const (
	day = 24 * time.Hour
	// maxWave is how far a topic may be from its daily mean. More is taken for a change that will stay.
	maxWave = 2.0
)

// daily has the mean bytes into each topic over about the last day. A plan for the present alone would take the topics
// that peak now off a broker, and leave it those that peak at night.
type daily struct {
	covered time.Duration
	topics  map[string]float64
}

func byTopic(m *traffic.Measurement) map[string]float64 {
	topics := map[string]float64{}
	for p, rate := range m.Rates {
		topics[p.Topic] += rate.In
	}
	return topics
}

// add takes a measurement that stands for some time, and forgets deleted topics.
func (d *daily) add(m *traffic.Measurement, length time.Duration) {
	d.covered = min(d.covered+length, day)
	topics := byTopic(m)
	for topic, now := range topics {
		if before, known := d.topics[topic]; known {
			topics[topic] = before + (now-before)*length.Seconds()/d.covered.Seconds()
		}
	}
	d.topics = topics
}

// level scales each topic towards its daily mean. Its partitions keep their shares.
func (d *daily) level(m *traffic.Measurement) *traffic.Measurement {
	topics := byTopic(m)
	levelled := &traffic.Measurement{Window: m.Window, Rates: make(map[observed.TopicPartition]traffic.Rate, len(m.Rates))}
	for p, rate := range m.Rates {
		factor := min(max(d.topics[p.Topic]/max(topics[p.Topic], 1), 1/maxWave), maxWave)
		levelled.Rates[p] = traffic.Rate{In: rate.In * factor, Out: rate.Out * factor}
	}
	return levelled
}
