package health

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Kafka creates the offsets topic when the first consumer group asks for its coordinator. With fewer brokers than the topic's
// replication factor, it answers every group with COORDINATOR_NOT_AVAILABLE instead.
const (
	offsetsTopic         = "__consumer_offsets"
	offsetsFactorConfig  = "offsets.topic.replication.factor"
	defaultOffsetsFactor = 3
)

// readOffsetsFactor reads the replication factor that the offsets topic would get, unless the topic exists.
func (c *Cluster) readOffsetsFactor(ctx context.Context, kafka Kafka) {
	// The method is optional, because programs that embed the controllers bring their own clients.
	reader, canRead := kafka.(interface {
		BrokerOptions(ctx context.Context, names []string) (map[string]string, error)
	})
	// If topics are hidden, the offsets topic may be among them. They have their own finding.
	hidden, known := c.HiddenTopics.Get()
	if !canRead || !known || len(hidden) > 0 || slices.ContainsFunc(c.Partitions, func(p observed.Partition) bool { return p.Topic == offsetsTopic }) {
		return
	}
	var configs map[string]string
	configs, c.offsetsFactorErr = reader.BrokerOptions(ctx, []string{offsetsFactorConfig})
	c.offsetsFactor, _ = strconv.Atoi(configs[offsetsFactorConfig])
}

func (c *Cluster) offsetsTopicFindings() (broken, unknown findings) {
	// Kafka also places replicas on fenced brokers (StripedReplicaPlacer), but not on cordoned ones.
	usable := len(c.Registration.IDsWhere(func(b observed.Broker) bool {
		cordoned, _ := observed.Cluster{LogDirs: c.LogDirs}.Cordoned(b.ID)
		return !cordoned
	}))
	if usable < c.offsetsFactor {
		broken = findings{{Kind: OffsetsTopicNotCreatable, Message: fmt.Sprintf(
			"No consumer group works, because Kafka cannot create %s: %s is %d, but only %s can take replicas",
			offsetsTopic, offsetsFactorConfig, c.offsetsFactor, words.Count(usable, "broker"))}}
	}
	if usable < defaultOffsetsFactor {
		unknown.addError(UnknownOffsetsTopic, "There may be too few brokers to create "+offsetsTopic, c.offsetsFactorErr)
	}
	return broken, unknown
}
