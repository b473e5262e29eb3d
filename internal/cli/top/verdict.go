package top

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Verdict is the most important finding about the whole cluster, regardless of the filters.
type Verdict struct {
	Reason  string `json:"reason"`
	Message string `json:"message"`
	// Command is a suggested next command, if there is one. args holds the same command as separate words.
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
	OpenTransaction   = "OpenTransaction"
	StalledGroup      = "StalledGroup"
	DemotedBroker     = "DemotedBroker"
)

const (
	// A broker is hot if its traffic is at least hotRatio times the mean. Below quietRate bytes per second, no broker is hot.
	hotRatio  = 1.3
	quietRate = 100_000
	// causeShare is the fraction of a broker's traffic that a group, a partition or replication must account for to be named as
	// the cause.
	causeShare = 1.0 / 3
	// namedMembers is how many members of a group a verdict names.
	namedMembers = 3
)

// causes breaks down the traffic of one broker by its possible causes.
type causes struct {
	// backlogs holds, for each consumer group, how many bytes per second it reads above the rate at which producers write. A
	// group can only read faster than that while it is working off a backlog.
	backlogs map[string]float64
	// copies is how many bytes per second followers fetch above the write rate, because they are catching up. asFollower is the
	// rate at which consumers fetch from this broker's follower replicas.
	copies, asFollower float64
	// hottest is the busiest partition that the broker leads.
	hottest      observed.TopicPartition
	hottestBytes float64
}

func trafficCausesOf(a *traffic.Activity, broker int32) causes {
	c := causes{backlogs: map[string]float64{}}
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
			c.backlogs[read.Group] += max(0, read.Bytes-p.Bytes)
			if bytes += read.Bytes; p.Leader != broker {
				c.asFollower += read.Bytes
			}
		}
		if p.Leader == broker && bytes > c.hottestBytes {
			c.hottest, c.hottestBytes = p.TopicPartition, bytes
		}
	}
	return c
}

func newVerdict(reason string, command []string, format string, args ...any) Verdict {
	return Verdict{reason, fmt.Sprintf(format, args...), words.Command(command...), command}
}

// judge returns the verdict. whole must be the unfiltered report.
func (o *observer) judge(a *traffic.Activity, whole *Report) Verdict {
	for _, b := range whole.Brokers {
		if b.Down || slices.Contains(b.Marks, traffic.UnmeasuredBrokers) {
			return newVerdict(BrokerUnavailable, o.Options.sluice("check"), "Broker %d is down or does not answer. To see what that breaks:", b.ID)
		}
	}
	p, stalled := worstStall(a)
	if stalled.Blocked {
		producers := o.Options.tool("kafka-transactions.sh", "describe-producers", "--topic="+p.Topic, "--partition="+idText(p.Partition))
		return newVerdict(OpenTransaction, producers, "Group %s is blocked at the last stable offset of %s by an open transaction. To find its producer:",
			shortName(stalled.Group), partitionName(p))
	}
	v := o.judgeLoad(a, whole)
	// A consumer that rarely commits also looks stalled, so a stall must not hide a backlog that puts load on a broker.
	if !stalled.Stalled || v.Reason == ConsumerBacklog || v.Reason == ReplicaBacklog {
		return v
	}
	return newVerdict(StalledGroup, o.Options.describeGroup(stalled.Group), "Group %s is behind on %s and commits nothing. Check its member %s. To follow its lag:",
		shortName(stalled.Group), partitionName(p), shortMemberName(stalled.Member))
}

// worstStall returns the partition and the group with the highest consumer lag among the stalled ones, in which a group is behind
// but commits no offsets. A group that is blocked by an open transaction takes precedence, whatever its lag.
func worstStall(a *traffic.Activity) (of observed.TopicPartition, worst traffic.Read) {
	for i := range a.Partitions {
		for _, read := range a.Partitions[i].Reads {
			isWorse := read.Blocked && !worst.Blocked || read.Blocked == worst.Blocked && read.Lag > worst.Lag
			if read.Stalled && isWorse {
				of, worst = a.Partitions[i].TopicPartition, read
			}
		}
	}
	return of, worst
}

// judgeLoad explains the traffic of the busiest broker.
func (o *observer) judgeLoad(a *traffic.Activity, whole *Report) Verdict {
	mean, caveat := 0.0, ""
	for _, b := range whole.Brokers {
		if mean += b.totalBytes() / float64(len(whole.Brokers)); len(b.Marks) > 0 {
			caveat = ", but the rows marked with ? may have more"
		}
	}
	if len(whole.Brokers) == 0 || whole.Brokers[0].totalBytes() < quietRate {
		return newVerdict(Quiet, nil, "There is little traffic%s.", caveat)
	}
	hot := whole.Brokers[0]
	c, lead := trafficCausesOf(a, hot.ID), fmt.Sprintf("Broker %d has %.1f times the mean", hot.ID, hot.totalBytes()/mean)
	backlog, group := 0.0, ""
	if groups := busiest(c.backlogs); len(groups) > 0 {
		backlog, group = c.backlogs[groups[0]], groups[0]
	}
	isHot, least := hot.totalBytes() >= hotRatio*mean, causeShare*hot.totalBytes()
	// unplanned is the largest part of the broker's traffic that a rebalance cannot move: a consumer backlog, replicas that are
	// catching up, or consumers that fetch from followers.
	unplanned := max(backlog, c.copies, c.asFollower)
	if isHot && unplanned < least {
		if v, helps := o.suggestRebalance(a, whole, mean, lead); helps {
			return v
		}
		// No rebalance helps, so look for another explanation. Lower the threshold, least, so that the unplanned traffic is named
		// as the cause if it accounts for at least causeShare of the broker's traffic above the mean.
		if c.hottestBytes < hotRatio*mean && unplanned >= causeShare*(hot.totalBytes()-mean) {
			least = unplanned
		}
	}
	switch {
	case backlog >= least:
		return newVerdict(ConsumerBacklog, o.Options.describeGroup(group), "Group %s reads a backlog: %s from broker %d%s. To follow its lag:",
			shortName(group), perSecond(backlog), hot.ID, backlogReaders(a, group, hot.ID))
	case c.copies >= least:
		return newVerdict(ReplicaBacklog, o.Options.sluice("check"), "Replicas are catching up: %s of broker %d's traffic. To list them:", perSecond(c.copies), hot.ID)
	case !isHot:
		return newVerdict(Even, nil, "Traffic is spread evenly%s.", caveat)
	case c.asFollower >= least:
		return newVerdict(FollowerReads, nil, "%s, because the consumers in its rack fetch from it. Spread them over the racks.", lead)
	case c.hottestBytes >= causeShare*hot.totalBytes():
		return newVerdict(HotPartition, nil, "%s because of %s. Add partitions, or spread the keys.", lead, partitionName(c.hottest))
	}
	return newVerdict(Uneven, nil, "%s, and a rebalance would not relieve it. Check whether all racks have the same number of brokers.", lead)
}

func (o *observer) suggestRebalance(a *traffic.Activity, whole *Report, mean float64, lead string) (_ Verdict, helps bool) {
	switch op := o.relief(a, whole, mean); op.Mode {
	case placement.Leaders:
		return newVerdict(Uneven, o.Options.sluice("rebalance", "--traffic", "--leaders-only", "--dry-run"), "%s. To preview a change of leaders:", lead), true
	case placement.PromoteBrokers:
		return newVerdict(DemotedBroker, o.Options.sluice("rebalance", "--traffic", "--promote-brokers="+words.Join(op.Brokers, ","), "--dry-run"),
			"%s because of the demotion of %s. If the demotion is no longer needed, preview its end:", lead, words.Brokers(op.Brokers, words.Few)), true
	case placement.Full:
		return newVerdict(Uneven, o.Options.sluice("rebalance", "--traffic", "--dry-run"), "%s, and a change of leaders is not enough. To preview a rebalance:", lead), true
	default:
		return Verdict{}, false
	}
}

// busiest returns the keys of a map, sorted by descending traffic.
func busiest(bytes map[string]float64) []string {
	return slices.SortedFunc(maps.Keys(bytes), func(a, b string) int { return cmp.Or(cmp.Compare(bytes[b], bytes[a]), cmp.Compare(a, b)) })
}

// backlogReaders names the members of a group that read its backlog from a broker. It is empty for a group without members.
func backlogReaders(a *traffic.Activity, group string, broker int32) string {
	backlogs := map[string]float64{}
	for i := range a.Partitions {
		for _, read := range a.Partitions[i].Reads {
			if extra := read.Bytes - a.Partitions[i].Bytes; read.Group == group && read.Broker == broker && read.Member != nil && extra > 0 {
				backlogs[shortMemberName(read.Member)] += extra
			}
		}
	}
	if len(backlogs) == 0 {
		return ""
	}
	return " to " + words.Named("member", busiest(backlogs), namedMembers)
}

func (o Options) sluice(args ...string) []string {
	return slices.Concat(o.Program, args, o.Connection)
}

// tool returns a command line for one of Kafka's own tools. The connection flags come first, because kafka-transactions.sh
// accepts them only before its subcommand.
func (o Options) tool(name string, args ...string) []string {
	return slices.Concat([]string{name}, o.Connection, args)
}

func (o Options) describeGroup(group string) []string {
	return o.tool("kafka-consumer-groups.sh", "--describe", "--group="+group)
}

func shortMemberName(m *observed.Member) string {
	return memberName(shortName(m.ClientID), shortName(m.Host))
}

func partitionName(p observed.TopicPartition) string {
	return shortName(p.Topic) + "-" + idText(p.Partition)
}

func shortName(name string) string { return words.CutMiddle(words.Line(name), longestName) }

func (v Verdict) text() string {
	var page words.Page
	if page.Paragraph("", v.Message); len(v.args) > 0 {
		page.Command("  ", v.args...)
	}
	return page.String()
}
