package top

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

// This file builds a Report by adding up the measured traffic of each partition per broker, topic and consumer group. A
// measurement that may be wrong has a Doubt, which is the reason for the uncertainty. That reason is copied to the Marks of
// every row that includes the measurement, and the output shows such a row with a question mark.

// scope narrows a report to one broker, topic, partition or consumer group, or to a combination of them. The zero value selects
// all traffic.
type scope struct {
	// broker and partition are stored as strings, so that an empty string can mean "all".
	broker, topic, partition, group string
}

// narrowedTo combines two scopes. For example, the scope of broker 1, narrowed to the topic orders, selects the traffic of that
// topic on that broker. If both scopes set a field, other wins.
func (s scope) narrowedTo(other scope) scope {
	return scope{cmp.Or(other.broker, s.broker), cmp.Or(other.topic, s.topic), cmp.Or(other.partition, s.partition), cmp.Or(other.group, s.group)}
}

func (s scope) String() string {
	var parts []string
	for _, part := range [][2]string{{"broker", s.broker}, {"topic", s.topic}, {"partition", s.partition}, {"group", s.group}} {
		if part[1] != "" {
			parts = append(parts, part[0]+" "+shortName(part[1]))
		}
	}
	return strings.Join(parts, ", ")
}

func idText(id int32) string { return strconv.Itoa(int(id)) }

func (s scope) hasBroker(id int32) bool { return s.broker == "" || s.broker == idText(id) }

func (s scope) hasPartition(p *traffic.PartitionActivity) bool {
	return (s.topic == "" || s.topic == p.Topic) && (s.partition == "" || s.partition == idText(p.Partition))
}

// totals adds up the traffic in a scope.
type totals struct {
	*Report
	brokers map[int32]*Broker
	// groupIndexes holds the index of each group in Report.Groups, and memberIndexes that of each member in Group.Members.
	groupIndexes  map[string]int
	memberIndexes map[[3]string]int
	// unmeasuredTopics holds the topics that have a partition without a measurement, and the reason for each.
	unmeasuredTopics map[string]string
}

// negligibleMargin is the fraction of a broker's outgoing traffic that may be uncertain before its row is marked with a question
// mark.
const negligibleMargin = 0.05

// newReport builds the report for the selected scope, and leaves its Verdict empty. clusterWideConfig is Kafka's cluster-wide
// broker config, in which `sluice rebalance` records the demoted brokers, which should lead no partitions.
func newReport(a *traffic.Activity, clusterWideConfig observed.Config, selection scope) *Report {
	r := &Report{
		ClusterID: a.Registration.ClusterID, Window: a.Window, BlindSpots: a.BlindSpots, scope: selection,
		Brokers: []Broker{}, Topics: []Topic{}, Partitions: []Partition{}, Groups: []Group{},
	}
	t := totals{r, map[int32]*Broker{}, map[string]int{}, map[[3]string]int{}, map[string]string{}}
	for i := range a.Partitions {
		if p := &a.Partitions[i]; selection.hasPartition(p) {
			t.addPartition(p)
		}
	}
	for _, registered := range a.Registration.Brokers {
		b := t.broker(registered.ID)
		if b.consumerTrafficMargin > negligibleMargin*b.Out {
			b.Marks.add(b.consumerTrafficMarks...)
		}
		if b.Marks.add(a.BrokerDoubts[b.ID]...); selection.hasBroker(b.ID) {
			b.Down, b.Demoted = registered.Fenced, clusterWideConfig.Demotes(b.ID)
			r.Brokers = append(r.Brokers, *b)
		}
	}
	for i := range r.Topics {
		r.Topics[i].Marks.add(t.unmeasuredTopics[r.Topics[i].Topic])
	}
	for _, g := range r.Groups {
		sortByTraffic(g.Members)
	}
	r.Total.Topics, r.Total.Partitions = len(r.Topics), len(r.Partitions)
	sortByTraffic(r.Brokers)
	sortByTraffic(r.Topics)
	sortByTraffic(r.Partitions)
	sortByTraffic(r.Groups)
	return r
}

func (t totals) broker(id int32) *Broker {
	if t.brokers[id] == nil {
		t.brokers[id] = &Broker{ID: id}
	}
	return t.brokers[id]
}

func (t totals) addPartition(p *traffic.PartitionActivity) {
	row := Partition{Topic: p.Topic, Partition: p.Partition, Leader: p.Leader}
	inScope := t.scope.group == "" && t.addWrites(p, &row)
	for _, read := range p.Reads {
		if t.scope.hasBroker(read.Broker) && (t.scope.group == "" || t.scope.group == read.Group) {
			t.addRead(read, &row)
			inScope = true
		}
	}
	if !p.Measured {
		t.unmeasuredTopics[p.Topic] = p.Doubt
	}
	if !inScope || !p.Measured {
		return
	}
	t.Partitions = append(t.Partitions, row)
	if len(t.Topics) == 0 || t.Topics[len(t.Topics)-1].Topic != p.Topic {
		t.Topics = append(t.Topics, Topic{Topic: p.Topic})
	}
	topic := &t.Topics[len(t.Topics)-1]
	topic.Partitions, topic.Lag = topic.Partitions+1, topic.Lag+row.Lag
	topic.add(row.Rate)
	topic.Marks.add(row.Marks...)
	t.Total.add(row.Rate)
}

// addWrites adds the producer traffic and the replication traffic of a partition to its brokers and to row. It reports whether
// the partition is in scope: either the scope selects no broker, or the selected broker has a replica of the partition.
func (t totals) addWrites(p *traffic.PartitionActivity, row *Partition) bool {
	written, leader, leaderInScope := math.Round(p.Bytes), t.broker(p.Leader), t.scope.hasBroker(p.Leader)
	leader.In, leader.LeaderIn, leader.RecordsIn = leader.In+written, leader.LeaderIn+written, leader.RecordsIn+p.Records
	leader.Marks.add(p.Doubt)
	if row.Marks.add(p.Doubt); leaderInScope {
		row.BytesIn, row.RecordsIn = written, p.Records
	}
	inScope := leaderInScope
	for _, f := range p.Followers {
		fetched, follower := math.Round(f.Bytes), t.broker(f.Broker)
		follower.In, leader.Out = follower.In+fetched, leader.Out+fetched
		follower.Marks.add(p.Doubt, f.Doubt)
		leader.Marks.add(f.Doubt)
		// The partition's row includes replication only in a report for one broker.
		switch {
		case t.scope.broker == "":
		case leaderInScope:
			row.BytesOut += fetched
			row.Marks.add(f.Doubt)
		case t.scope.hasBroker(f.Broker):
			row.BytesIn, inScope = fetched, true
			row.Marks.add(f.Doubt)
		}
		if slices.ContainsFunc(p.Reads, func(r traffic.Read) bool { return r.Doubt == traffic.UnknownFetchSource }) {
			follower.Marks.add(traffic.UnknownFetchSource)
			leader.Marks.add(traffic.UnknownFetchSource)
		}
	}
	return inScope
}

// addRead adds what one consumer group reads from a partition to the serving broker, to row, to the group and to its member.
func (t totals) addRead(read traffic.Read, row *Partition) {
	source := t.broker(read.Broker)
	source.Out, row.BytesOut, row.Lag = source.Out+math.Round(read.Bytes), row.BytesOut+math.Round(read.Bytes), max(row.Lag, read.Lag)
	source.consumerTrafficMarks.add(read.Doubt)
	source.consumerTrafficMargin += read.MarginOfError
	row.Marks.add(read.Doubt)
	if _, listed := t.groupIndexes[read.Group]; !listed {
		t.groupIndexes[read.Group], t.Groups = len(t.Groups), append(t.Groups, Group{Group: read.Group, Members: []Member{}})
	}
	g := &t.Groups[t.groupIndexes[read.Group]]
	if g.add(read); read.Member == nil {
		return
	}
	key := [3]string{read.Group, read.Member.ClientID, read.Member.Host}
	if _, listed := t.memberIndexes[key]; !listed {
		t.memberIndexes[key], g.Members = len(g.Members), append(g.Members, Member{ClientID: read.Member.ClientID, Host: read.Member.Host})
	}
	g.Members[t.memberIndexes[key]].add(read)
}
