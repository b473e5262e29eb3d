package top

import (
	"fmt"
	"math"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Verdict says what stands out in the whole cluster, whatever the filters select.
type Verdict struct {
	Reason  string `json:"reason"`
	Message string `json:"message"`
	// Command would help, if there is one. args are its words.
	Command string `json:"command,omitempty"`
	args    []string
}

// Reasons of a verdict.
const (
	BrokerUnavailable = "BrokerUnavailable"
	Quiet             = "Quiet"
	Even              = "Even"
	ConsumerBacklog   = "ConsumerBacklog"
	ReplicaBacklog    = "ReplicaBacklog"
	FollowerReads     = "FollowerReads"
	HotPartition      = "HotPartition"
	Uneven            = "Uneven"
)

const (
	// hotRatio is the multiple of the mean from which a broker is hot, and quietRate the traffic below which none is.
	hotRatio  = 1.3
	quietRate = 100_000
	// causeShare is the part of a broker's traffic from which one thing counts as its cause.
	causeShare = 1.0 / 3
)

// causes splits up the traffic of one broker.
type causes struct {
	// backlogs has what each group reads beyond what is written, and copies the same for replicas.
	// reads has all that each group reads.
	backlogs, reads    map[string]float64
	copies, asFollower float64
	// hottest is the busiest partition that the broker leads. replicated is the traffic of those that have a follower.
	hottest                  observed.TopicPartition
	hottestBytes, replicated float64
}

func causesOf(a *traffic.Activity, broker int32) causes {
	c := causes{backlogs: map[string]float64{}, reads: map[string]float64{}}
	for i := range a.Partitions {
		p := &a.Partitions[i]
		bytes := p.Bytes
		for _, f := range p.Followers {
			if bytes += f.Bytes; p.Leader == broker || f.Broker == broker {
				c.copies += max(0, f.Bytes-p.Bytes)
			}
		}
		for _, read := range p.Reads {
			if read.Broker != broker {
				continue
			}
			c.reads[read.Group] += read.Bytes
			c.backlogs[read.Group] += max(0, read.Bytes-p.Bytes)
			if bytes += read.Bytes; p.Leader != broker {
				c.asFollower += read.Bytes
			}
		}
		if p.Leader == broker && bytes > c.hottestBytes {
			c.hottest, c.hottestBytes = p.TopicPartition, bytes
		}
		if p.Leader == broker && len(p.Followers) > 0 {
			c.replicated += bytes
		}
	}
	return c
}

func newVerdict(reason string, command []string, format string, args ...any) Verdict {
	return Verdict{reason, fmt.Sprintf(format, args...), words.Command(command...), command}
}

// judge takes the report of the whole cluster.
func (o Options) judge(a *traffic.Activity, whole *Report) Verdict {
	var sum placement.Traffic
	caveat := ""
	for _, b := range whole.Brokers {
		if b.Down || slices.Contains(b.Marks, traffic.UnmeasuredBrokers) {
			return newVerdict(BrokerUnavailable, o.sluice("check"), "Broker %d is down or does not answer. To see what that breaks:", b.ID)
		}
		if sum.Add(b.Traffic, 1); len(b.Marks) > 0 {
			caveat = ", but the rows marked with ? may have more"
		}
	}
	if len(whole.Brokers) == 0 || whole.Brokers[0].both() < quietRate {
		return newVerdict(Quiet, nil, "There is little traffic%s.", caveat)
	}
	hot, mean := whole.Brokers[0], (sum.In+sum.Out)/float64(len(whole.Brokers))
	c := causesOf(a, hot.ID)
	for _, g := range whole.Groups {
		if c.backlogs[g.Group] >= causeShare*hot.both() {
			return o.backlogVerdict(hot, g, c, whole)
		}
	}
	lead := fmt.Sprintf("Broker %d has %.1f times the mean", hot.ID, hot.both()/mean)
	switch {
	case c.copies >= causeShare*hot.both():
		return newVerdict(ReplicaBacklog, o.sluice("check"), "Replicas are catching up: %s of broker %d's traffic. To list them:", perSecond(c.copies), hot.ID)
	case hot.both() < hotRatio*mean:
		return newVerdict(Even, nil, "Traffic is spread evenly%s.", caveat)
	case c.asFollower >= causeShare*hot.both():
		return newVerdict(FollowerReads, nil, "%s, because the consumers in its rack fetch from it. Spread them over the racks.", lead)
	case c.hottestBytes >= hotRatio*mean:
		return newVerdict(HotPartition, nil, "%s because of %s-%d. Add partitions, or spread the keys.", lead, shortName(c.hottest.Topic), c.hottest.Partition)
	case c.replicated >= causeShare*hot.both():
		return newVerdict(Uneven, o.sluice("rebalance", "--traffic", "--leaders-only", "--dry-run"), "%s. To preview a change of leaders:", lead)
	}
	return newVerdict(Uneven, o.sluice("rebalance", "--traffic", "--dry-run"), "%s. To preview a rebalance:", lead)
}

// backlogVerdict suggests a quota that halves the group's extra reads, so that it still catches up. A quota applies to
// a client ID on each broker, so it suits only a group that has a single client ID, and shares it with no other.
func (o Options) backlogVerdict(hot Broker, g Group, c causes, whole *Report) Verdict {
	backlog := c.backlogs[g.Group]
	lead := fmt.Sprintf("Group %s reads a backlog: %s from broker %d.", shortName(g.Group), perSecond(backlog), hot.ID)
	suitsQuota := len(g.Members) > 0 && g.Members[0].ClientID != ""
	for _, other := range whole.Groups {
		for _, m := range other.Members {
			suitsQuota = suitsQuota && (m.ClientID == g.Members[0].ClientID) == (other.Group == g.Group)
		}
	}
	if !suitsQuota {
		return newVerdict(ConsumerBacklog, slices.Concat([]string{"kafka-consumer-groups.sh", "--describe", "--group=" + g.Group}, o.Connection), "%s To follow it:", lead)
	}
	quota := fmt.Sprintf("consumer_byte_rate=%.0f", math.Ceil((c.reads[g.Group]-backlog/2)/1e4)*1e4)
	return newVerdict(ConsumerBacklog, slices.Concat([]string{"kafka-configs.sh", "--alter", "--add-config", quota, "--client=" + g.Members[0].ClientID}, o.Connection),
		"%s To slow it down:", lead)
}

func (o Options) sluice(args ...string) []string { return slices.Concat(o.Program, args, o.Connection) }

func shortName(name string) string { return words.CutMiddle(words.Line(name), longestName) }

func (v Verdict) text() string {
	var page words.Page
	if page.Paragraph("", v.Message); len(v.args) > 0 {
		page.Command("  ", v.args...)
	}
	return page.String()
}
