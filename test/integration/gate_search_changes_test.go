package integration

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file has the changes that are still in progress while the gate is asked.

// beginStop sends SIGTERM, and returns at the first sign of the shutdown that a client could see. For a broker, that is when it
// has left its ISRs. A dedicated controller shows nothing before it stops fetching.
func (c *gateCluster) beginStop(id int32) {
	path, err := c.Log(id)
	c.must(err)
	earlier, err := os.ReadFile(path)
	c.must(errors.Join(err, c.BeginStop(id)))
	c.await("waiting for the shutdown to begin", func(ctx context.Context) error {
		log, err := os.ReadFile(path)
		if err != nil || strings.Contains(string(log[len(earlier):]), "Beginning graceful shutdown") { // KafkaRaftClient.shutdown
			return err
		}
		if !slices.Contains(c.Brokers(), id) {
			return errors.New("the controller still fetches")
		}
		unfenced, partitions, err := c.metadata(ctx, c.intact(c.Brokers())[0])
		isInSync := func(p gatePartition) bool { return p.leader >= 0 && slices.Contains(p.isr, id) }
		hasReplica := func(p gatePartition) bool { return slices.Contains(p.replicas, id) }
		if slices.Contains(unfenced, id) && (slices.ContainsFunc(partitions, isInSync) || !slices.ContainsFunc(partitions, hasReplica)) {
			return errors.New("the broker still serves")
		}
		return err
	})
}

// churnTopics creates and deletes up to ten topics a second until the function returns. It returns their number.
func (c *gateCluster) churnTopics(meanwhile func()) (created int) {
	const alive = 3
	done := make(chan struct{})
	go func() {
		defer close(done)
		meanwhile()
	}()
	for tick := time.Tick(100 * time.Millisecond); ; created++ {
		select {
		case <-done:
			for i := max(0, created-alive); i < created; i++ {
				c.deleteBriefTopic(i)
			}
			return created
		case <-tick:
			if c.createBriefTopic(created); created >= alive {
				c.deleteBriefTopic(created - alive)
			}
		}
	}
}

func (c *gateCluster) createBriefTopic(number int) {
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: fmt.Sprint(gateBrief, number), NumPartitions: 1, ReplicationFactor: 2}}
	c.await("creating a short-lived topic", func(ctx context.Context) error {
		resp, err := req.RequestWith(ctx, c.anyBroker())
		if err != nil || resp.Topics[0].ErrorCode == kerr.TopicAlreadyExists.Code {
			return err
		}
		return kerr.ErrorForCode(resp.Topics[0].ErrorCode)
	})
}

func (c *gateCluster) deleteBriefTopic(number int) {
	req := kmsg.NewPtrDeleteTopicsRequest()
	req.Topics = []kmsg.DeleteTopicsRequestTopic{{Topic: new(fmt.Sprint(gateBrief, number))}}
	c.await("deleting a short-lived topic", func(ctx context.Context) error {
		resp, err := req.RequestWith(ctx, c.anyBroker())
		if err != nil || resp.Topics[0].ErrorCode == kerr.UnknownTopicOrPartition.Code {
			return err
		}
		return kerr.ErrorForCode(resp.Topics[0].ErrorCode)
	})
}
