package top

import (
	"cmp"
	"math"
	"slices"

	"k8s.io/utils/ptr"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

// Report is the result of `sluice top`. Rates are per second, averaged over Window, the period of the measurement. Lists are
// sorted with the busiest entry first.
type Report struct {
	ClusterID string         `json:"clusterID"`
	Window    traffic.Window `json:"window"`
	// Total covers all measured partitions that match the filters, including those that are not listed.
	Total      Total       `json:"total"`
	Brokers    []Broker    `json:"brokers"`
	Topics     []Topic     `json:"topics"`
	Partitions []Partition `json:"partitions"`
	Groups     []Group     `json:"groups"`
	// Verdict is the main finding, such as that one partition overloads a broker.
	Verdict Verdict `json:"verdict"`
	// BlindSpots describe the traffic that the measurement has missed or may have measured wrongly.
	BlindSpots []traffic.BlindSpot `json:"blindSpots"`

	// scope is the broker, topic, partition or group to which the report is limited. It is zero for the whole cluster.
	scope scope
}

// Rate is what producers write and consumers read. In a report for one broker, it is what that broker receives and
// sends, including replication.
type Rate struct {
	BytesIn   float64 `json:"bytesIn"`
	BytesOut  float64 `json:"bytesOut"`
	RecordsIn float64 `json:"recordsIn"`
}

func (r *Rate) add(other Rate) {
	r.BytesIn += other.BytesIn
	r.BytesOut += other.BytesOut
	r.RecordsIn += other.RecordsIn
}

// Total is the sum of the measured traffic, with the number of topics and partitions that it covers.
type Total struct {
	Topics     int `json:"topics"`
	Partitions int `json:"partitions"`
	Rate
}

// Marks lists the reasons why the figures in a row are uncertain, for example that a broker did not answer. The output marks such
// a row with a question mark. Package traffic supplies the reasons as strings, in the field Doubt of a measurement. The entry of
// Report.BlindSpots that has the same Reason explains a reason to the user.
type Marks []string

func (m *Marks) add(reasons ...string) {
	for _, reason := range reasons {
		if reason != "" && !slices.Contains(*m, reason) {
			*m = append(*m, reason)
		}
	}
}

// Broker is the traffic of one broker, based on the replicas and leaders that it has at the end of the window.
type Broker struct {
	ID   int32 `json:"id"`
	Down bool  `json:"down,omitempty"`
	// Demoted is true if `sluice rebalance --demote-brokers` has moved all leaders off the broker, and that has not been undone.
	Demoted bool `json:"demoted,omitempty"`
	placement.Traffic
	RecordsIn float64 `json:"recordsIn"`
	Marks     Marks   `json:"blindSpots,omitempty"`
	// consumerTrafficMarks are the reasons why the consumer traffic of the broker is uncertain, and consumerTrafficMargin is the
	// largest possible error in that traffic, in bytes per second. The reasons are copied to Marks only if that error is
	// significant.
	consumerTrafficMarks  Marks
	consumerTrafficMargin float64
}

// Topic is the traffic of one topic, summed over its measured partitions.
type Topic struct {
	Topic      string `json:"topic"`
	Partitions int    `json:"partitions"`
	Rate
	Lag   int64 `json:"lag"`
	Marks Marks `json:"blindSpots,omitempty"`
}

// Partition is the traffic of one partition. Leader is -1 if there is no leader. Lag is the consumer lag of the group that is
// furthest behind.
type Partition struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Leader    int32  `json:"leader"`
	Rate
	Lag   int64 `json:"lag"`
	Marks Marks `json:"blindSpots,omitempty"`
}

// Consumption is what a group or one of its members reads.
type Consumption struct {
	Partitions int     `json:"partitions"`
	BytesOut   float64 `json:"bytesOut"`
	RecordsOut float64 `json:"recordsOut"`
	// Lag is the consumer lag in records. It is nil if no offset has been committed.
	Lag   *int64 `json:"lag,omitempty"`
	Marks Marks  `json:"blindSpots,omitempty"`
}

func (c *Consumption) add(read traffic.Read) {
	c.Partitions, c.BytesOut, c.RecordsOut = c.Partitions+1, c.BytesOut+math.Round(read.Bytes), c.RecordsOut+read.Records
	if c.Marks.add(read.Doubt); read.Lag >= 0 {
		c.Lag = new(ptr.Deref(c.Lag, 0) + read.Lag)
	}
}

// Group is a consumer group.
type Group struct {
	Group string `json:"group"`
	Consumption
	Members []Member `json:"members"`
}

// Member combines the consumers of a group that have the same client ID and host.
type Member struct {
	ClientID string `json:"clientID"`
	Host     string `json:"host"`
	Consumption
}

func (r Rate) totalByteRate() float64        { return r.BytesIn + r.BytesOut }
func (b Broker) totalByteRate() float64      { return b.In + b.Out }
func (c Consumption) totalByteRate() float64 { return c.BytesOut }

func sortByTraffic[T interface{ totalByteRate() float64 }](all []T) {
	slices.SortStableFunc(all, func(a, b T) int { return cmp.Compare(b.totalByteRate(), a.totalByteRate()) })
}

// withRowLimit returns a copy of the report with at most limit topics, partitions and groups each. A limit of 0 keeps all of them.
func (r Report) withRowLimit(limit int) *Report {
	if limit > 0 {
		r.Topics, r.Partitions, r.Groups = r.Topics[:min(len(r.Topics), limit)], r.Partitions[:min(len(r.Partitions), limit)], r.Groups[:min(len(r.Groups), limit)]
	}
	return &r
}
