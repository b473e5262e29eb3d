package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
	"github.com/sluice-kafka/sluice/test/kafka"
)

// topWindow is that of the live view, which samples like any measurement of that length.
const topWindow = 30 * time.Second

const brokerTopics = 2000 / topicPartitions

// measureBroker compares the CPU time of a broker that is sampled with that of the same broker left alone.
func measureBroker(ctx context.Context, rounds int) error {
	cluster, err := kafka.Start(ctx, kafka.Options{Counters: true, Heap: "1g", Config: map[string]string{
		"group.initial.rebalance.delay.ms": "0", "group.max.session.timeout.ms": fmt.Sprint(sessionMillis),
	}})
	if err != nil {
		return err
	}
	defer cluster.Kill()
	address := cluster.Bootstrap()[0]
	if err := fillBroker(ctx, address); err != nil {
		return err
	}
	sample := func(window time.Duration) error {
		_, err := measure(ctx, address, traffic.Options{Window: window})
		return err
	}
	// Java compiles the code for these requests meanwhile.
	if err := sample(30 * time.Second); err != nil {
		return err
	}
	percent := func(during func(time.Duration) error, d time.Duration) (float64, error) {
		before, err := cluster.Counters(ctx)
		err2 := during(d)
		after, err3 := cluster.Counters(ctx)
		return 100 * float64(after[0].Processor-before[0].Processor) / float64(after[0].At.Sub(before[0].At)), errors.Join(err, err2, err3)
	}
	rest := func(d time.Duration) error {
		select {
		case <-ctx.Done():
		case <-time.After(d):
		}
		return ctx.Err()
	}
	fmt.Printf("\nA real broker that leads %d partitions and has %d groups, in percent of a core:\n", brokerTopics*topicPartitions, brokerTopics*topicGroups)
	for range rounds {
		alone, err := percent(rest, time.Minute)
		sampled, err2 := percent(sample, traffic.DefaultWindow)
		live, err3 := percent(sample, topWindow)
		if err := errors.Join(err, err2, err3); err != nil {
			return err
		}
		fmt.Printf("left alone %.2f, sampled %.2f: sampling takes %.2f (the goal is under 2)\n", alone, sampled, sampled-alone)
		fmt.Printf("at the pace of sluice top %.2f: that takes %.2f (the goal is under 5)\n", live, live-alone)
	}
	return nil
}

func fillBroker(ctx context.Context, address string) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	c, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1))
	if err != nil {
		return err
	}
	defer c.Close()
	var records []*kgo.Record
	for i := range brokerTopics {
		if _, err := kadm.NewClient(c).CreateTopic(ctx, topicPartitions, 1, nil, topicName(i)); err != nil {
			return err
		}
		for p := range int32(topicPartitions) {
			records = append(records, &kgo.Record{Topic: topicName(i), Partition: p, Value: make([]byte, 100)})
		}
	}
	err = errors.Join(c.ProduceSync(ctx, records...).FirstErr(), commit(ctx, c, brokerTopics))
	for i := 0; i < brokerTopics*topicGroups && err == nil; i++ {
		err = join(ctx, c, groupName(i), topicName(i/topicGroups))
	}
	return err
}

// sessionMillis is a day, so that members need no heartbeats.
const sessionMillis = 24 * 60 * 60 * 1000

// join gives a group one member, with all partitions of a topic.
func join(ctx context.Context, c *kgo.Client, group, topic string) error {
	req := kmsg.NewPtrJoinGroupRequest()
	req.Group, req.InstanceID, req.ProtocolType = group, &group, "consumer"
	req.SessionTimeoutMillis, req.RebalanceTimeoutMillis = sessionMillis, int32(patience.Milliseconds())
	req.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: (&kmsg.ConsumerMemberMetadata{Topics: []string{topic}}).AppendTo(nil)}}
	joined, err := req.RequestWith(ctx, c)
	if err != nil {
		return err
	}
	assignment := kmsg.ConsumerMemberAssignment{Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: topic}}}
	for p := range int32(topicPartitions) {
		assignment.Topics[0].Partitions = append(assignment.Topics[0].Partitions, p)
	}
	synced, err := (&kmsg.SyncGroupRequest{
		Group: group, Generation: joined.Generation, MemberID: joined.MemberID, InstanceID: &group, ProtocolType: joined.ProtocolType, Protocol: joined.Protocol,
		GroupAssignment: []kmsg.SyncGroupRequestGroupAssignment{{MemberID: joined.MemberID, MemberAssignment: assignment.AppendTo(nil)}},
	}).RequestWith(ctx, c)
	if err != nil {
		return err
	}
	return errors.Join(kerr.ErrorForCode(joined.ErrorCode), kerr.ErrorForCode(synced.ErrorCode))
}
