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

// Verdict is the conclusion that `sluice top` prints below its lists: the most important finding, such as that one partition
// overloads a broker. It is always about the whole cluster, regardless of --broker and --topic.
type Verdict struct {
	Reason  string `json:"reason"`
	Message string `json:"message"`
	// Command is a suggested next command, if there is one. args holds the same command as separate words.
	Command string `json:"command,omitempty"`
	args    words.ShellLine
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
	// minCauseShare is the fraction of a broker's traffic that a group, a partition or replication must account for to be named as
	// the cause.
	minCauseShare = 1.0 / 3
	// maxNamedMembers is how many members of a group a verdict names.
	maxNamedMembers = 3
)

// trafficCauses breaks down the traffic of one broker by its possible causes.
type trafficCauses struct {
	// backlogReads holds, for each consumer group, how many bytes per second the group reads in excess of what producers write.
	// For example, reading 10 MB/s from a partition that receives 1 MB/s means working off a backlog at 9 MB/s.
	backlogReads map[string]float64
	// replicaCatchUp is how many bytes per second followers fetch in excess of what producers write, because they are catching
	// up. followerReads is how many bytes per second consumers fetch from this broker's follower replicas.
	replicaCatchUp, followerReads float64
	// busiestPartition is the busiest partition that the broker leads.
	busiestPartition      observed.TopicPartition
	busiestPartitionBytes float64
}

func trafficCausesOf(a *traffic.Activity, broker int32) trafficCauses {
	c := trafficCauses{backlogReads: map[string]float64{}}
	for i := range a.Partitions {
		p := &a.Partitions[i]
		bytes := p.Bytes
		for _, f := range p.Followers {
			if bytes += f.Bytes; p.Leader == broker || f.Broker == broker {
				c.replicaCatchUp += max(0, f.Bytes-p.Bytes)
			}
		}
		for _, read := range p.Reads {
			if read.Broker != broker {
				continue
			}
			c.backlogReads[read.Group] += max(0, read.Bytes-p.Bytes)
			if bytes += read.Bytes; p.Leader != broker {
				c.followerReads += read.Bytes
			}
		}
		if p.Leader == broker && bytes > c.busiestPartitionBytes {
			c.busiestPartition, c.busiestPartitionBytes = p.TopicPartition, bytes
		}
	}
	return c
}

func newVerdict(reason string, command words.ShellLine, format string, args ...any) Verdict {
	return Verdict{reason, fmt.Sprintf(format, args...), command.String(), command}
}

// findVerdict returns the most important finding. In order of priority, that is an unavailable broker, a group that an open
// transaction blocks, a backlog that loads the busiest broker, a stalled group, and any other result of explainBusiestBroker.
// clusterReport must cover the whole cluster.
func (o *observer) findVerdict(a *traffic.Activity, clusterReport *Report) Verdict {
	for _, b := range clusterReport.Brokers {
		if err := a.BrokerErrors[b.ID]; err != nil && !b.Down && o.Options.Connection.Pod != nil {
			return newVerdict(BrokerUnavailable, o.Options.Connection.Sluice("check"),
				"Kafka lists broker %d as running, but it was not reached (%s). To see more:", b.ID, observed.Reason(err))
		}
		// Marks are the reasons why the figures of a row are uncertain. The reason UnmeasuredBrokers means that the broker did
		// not answer.
		if b.Down || slices.Contains(b.Marks, traffic.UnmeasuredBrokers) {
			return newVerdict(BrokerUnavailable, o.Options.Connection.Sluice("check"),
				"Broker %d is down or does not answer. To see what that breaks:", b.ID)
		}
	}
	p, stalled := worstStall(a)
	if stalled.Blocked {
		command := o.Options.Connection.KafkaTool("kafka-transactions.sh", "describe-producers",
			"--topic="+p.Topic, "--partition="+idText(p.Partition))
		return newVerdict(OpenTransaction, command,
			"Group %s is blocked at the last stable offset of %s by an open transaction. To find its producer:",
			shortName(stalled.Group), partitionName(p))
	}
	v := o.explainBusiestBroker(a, clusterReport)
	// A consumer that rarely commits also looks stalled, so a stall must not hide a backlog that puts load on a broker.
	if !stalled.Stalled || v.Reason == ConsumerBacklog || v.Reason == ReplicaBacklog {
		return v
	}
	return newVerdict(StalledGroup, o.Options.groupLagCommand(stalled.Group),
		"Group %s is behind on %s and commits nothing. Check its member %s. To follow its lag:",
		shortName(stalled.Group), partitionName(p), shortMemberName(stalled.Member))
}

// worstStall returns the stalled consumer group with the highest lag, and the partition on which it is stalled. A group is
// stalled if it is behind but commits no offsets. A group that is blocked by an open transaction takes precedence, whatever its
// lag.
func worstStall(a *traffic.Activity) (partition observed.TopicPartition, worst traffic.Read) {
	for i := range a.Partitions {
		for _, read := range a.Partitions[i].Reads {
			isWorse := read.Blocked && !worst.Blocked || read.Blocked == worst.Blocked && read.Lag > worst.Lag
			if read.Stalled && isWorse {
				partition, worst = a.Partitions[i].TopicPartition, read
			}
		}
	}
	return partition, worst
}

// explainBusiestBroker explains the traffic of the busiest broker.
func (o *observer) explainBusiestBroker(a *traffic.Activity, clusterReport *Report) Verdict {
	mean, caveat := 0.0, ""
	for _, b := range clusterReport.Brokers {
		if mean += b.totalByteRate() / float64(len(clusterReport.Brokers)); len(b.Marks) > 0 {
			caveat = ", but the rows marked with ? may have more traffic than shown"
		}
	}
	if len(clusterReport.Brokers) == 0 || clusterReport.Brokers[0].totalByteRate() < quietRate {
		return newVerdict(Quiet, nil, "There is little traffic%s.", caveat)
	}
	broker := clusterReport.Brokers[0]
	// mean is the average traffic per broker.
	c, intro := trafficCausesOf(a, broker.ID), fmt.Sprintf("Broker %d has %.1f times the mean", broker.ID, broker.totalByteRate()/mean)
	backlog, group := 0.0, ""
	if groups := keysByTraffic(c.backlogReads); len(groups) > 0 {
		backlog, group = c.backlogReads[groups[0]], groups[0]
	}
	// threshold is the traffic that a cause must account for to be named in the verdict.
	isHot, threshold := broker.totalByteRate() >= hotRatio*mean, minCauseShare*broker.totalByteRate()
	// unmovable is the largest part of the broker's traffic that a rebalance cannot move: a consumer backlog, replicas that are
	// catching up, or consumers that fetch from followers.
	unmovable := max(backlog, c.replicaCatchUp, c.followerReads)
	if isHot && unmovable < threshold {
		if v, helps := o.suggestRebalance(a, clusterReport, mean, intro); helps {
			return v
		}
		// No rebalance helps, so accept a smaller cause, unless one partition alone makes the broker hot. The unmovable traffic
		// then only needs to be minCauseShare of the broker's excess over the mean. For example, if the broker has 16 MB/s and
		// the mean is 10 MB/s, a backlog of 2 MB/s is enough.
		if c.busiestPartitionBytes < hotRatio*mean && unmovable >= minCauseShare*(broker.totalByteRate()-mean) {
			threshold = unmovable
		}
	}
	switch {
	case backlog >= threshold:
		return newVerdict(ConsumerBacklog, o.Options.groupLagCommand(group), "Group %s reads a backlog: %s from broker %d%s. To follow its lag:",
			shortName(group), formatByteRate(backlog), broker.ID, describeBacklogReaders(a, group, broker.ID))
	case c.replicaCatchUp >= threshold:
		return newVerdict(ReplicaBacklog, o.Options.Connection.Sluice("check"),
			"Replicas are catching up: %s of broker %d's traffic. To list them:", formatByteRate(c.replicaCatchUp), broker.ID)
	case !isHot:
		return newVerdict(Even, nil, "Traffic is spread evenly%s.", caveat)
	case c.followerReads >= threshold:
		return newVerdict(FollowerReads, nil, "%s, because the consumers in its rack fetch from it. Spread them over the racks.", intro)
	case c.busiestPartitionBytes >= minCauseShare*broker.totalByteRate():
		return newVerdict(HotPartition, nil, "%s because of %s. Add partitions, or spread the keys.", intro, partitionName(c.busiestPartition))
	}
	return newVerdict(Uneven, nil, "%s, and a rebalance would not relieve it. Check whether all racks have the same number of brokers.", intro)
}

// suggestRebalance returns a verdict that suggests the cheapest rebalance that would relieve the busiest broker, if there is
// one. intro is the beginning of the message.
func (o *observer) suggestRebalance(a *traffic.Activity, clusterReport *Report, mean float64, intro string) (_ Verdict, helps bool) {
	switch op := o.findHelpfulRebalanceCached(a, clusterReport, mean); op.Mode {
	case placement.BalanceLeaders:
		return newVerdict(Uneven, o.Options.Connection.Sluice("rebalance", "--traffic", "--leaders-only", "--dry-run"),
			"%s. To preview a change of leaders:", intro), true
	case placement.PromoteBrokers:
		return newVerdict(DemotedBroker, o.Options.Connection.Sluice("rebalance", "--traffic", "--promote-brokers="+words.Join(op.Brokers, ","), "--dry-run"),
			"%s because of the demotion of %s. If the demotion is no longer needed, preview undoing it:",
			intro, words.Brokers(op.Brokers, words.DefaultListLimit)), true
	case placement.Full:
		return newVerdict(Uneven, o.Options.Connection.Sluice("rebalance", "--traffic", "--dry-run"),
			"%s, and a change of leaders is not enough. To preview a rebalance:", intro), true
	default:
		return Verdict{}, false
	}
}

// keysByTraffic returns the keys of a map, sorted by descending traffic.
func keysByTraffic(bytes map[string]float64) []string {
	return slices.SortedFunc(maps.Keys(bytes), func(a, b string) int { return cmp.Or(cmp.Compare(bytes[b], bytes[a]), cmp.Compare(a, b)) })
}

// describeBacklogReaders names the members of a group that read its backlog from a broker. It is empty for a group without members.
func describeBacklogReaders(a *traffic.Activity, group string, broker int32) string {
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
	return " to " + words.NounWithNames("member", keysByTraffic(backlogs), maxNamedMembers)
}

func (o Options) groupLagCommand(group string) words.ShellLine {
	return o.Connection.KafkaTool("kafka-consumer-groups.sh", "--describe", "--group="+group)
}

func shortMemberName(m *observed.Member) string {
	return memberName(shortName(m.ClientID), shortName(m.Host))
}

func partitionName(p observed.TopicPartition) string {
	return shortName(p.Topic) + "-" + idText(p.Partition)
}

func shortName(name string) string { return words.CutMiddle(words.Line(name), maxNameInSentence) }

func (v Verdict) text() string {
	var page words.Page
	if page.Paragraph("", v.Message); len(v.args) > 0 {
		page.Command("  ", v.args)
	}
	return page.String()
}
