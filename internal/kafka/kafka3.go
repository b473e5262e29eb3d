package kafka

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Kafka does not report its version, so the client infers it from the supported versions of two requests.
const (
	// firstVersionWithDiskSizes is the first version of DescribeLogDirs with the sizes of disks (KIP-827, Kafka 3.3). Without
	// the sizes, nothing keeps a replica move from filling a disk.
	firstVersionWithDiskSizes = 4
	// zooKeeper34 is the version of UpdateMetadata in Kafka 3.4; only brokers with ZooKeeper offer that request. Older
	// brokers with ZooKeeper are refused, because they may ignore throttles: up to 3.3.1 they put an empty entry before the
	// first throttled replica (ConfigAdminManager.prepareIncrementalConfigs), and then cannot read the list
	// (TopicConfigHandler.parseThrottledPartitions). Kafka 3.3.2 offers the same request versions as 3.3.1, so the client
	// cannot tell them apart.
	zooKeeper34 = 8
)

const upgradeToMove = "replicas can only be moved with Kafka 3.3 or newer, or 3.4 with ZooKeeper; upgrade the brokers"

// acceptKafka3 returns ErrUnsupportedVersion unless replicas can be moved safely in a cluster that does not show fenced
// brokers. It makes one ApiVersions request. describeCluster is the version of DescribeCluster that the broker supports, for
// the error message.
func (c *Client) acceptKafka3(ctx context.Context, describeCluster int16) error {
	if !c.allowKafka3 {
		return fmt.Errorf("%w: the broker supports DescribeCluster up to version %d, but fenced brokers are shown from version %d on (Kafka 4.0); upgrade the brokers",
			ErrUnsupportedVersion, describeCluster, firstVersionWithFencedBrokers)
	}
	resp, err := apiVersions().RequestWith(ctx, c.toAny())
	if err != nil {
		return err
	}
	if resp.ErrorCode != 0 {
		return kafkaError(answer{code: resp.ErrorCode})
	}
	newest := newestVersions(resp)
	switch version, zooKeeper := newest[kmsg.UpdateMetadata]; {
	case newest[kmsg.DescribeLogDirs] < firstVersionWithDiskSizes:
		return fmt.Errorf("%w: the broker does not report the size of its disks; %s", ErrUnsupportedVersion, upgradeToMove)
	case zooKeeper && version < zooKeeper34:
		return fmt.Errorf("%w: the broker may ignore throttles; %s", ErrUnsupportedVersion, upgradeToMove)
	}
	return nil
}

// newestVersions returns the newest version that a broker supports of each request.
func newestVersions(resp *kmsg.ApiVersionsResponse) map[kmsg.Key]int16 {
	newest := make(map[kmsg.Key]int16, len(resp.ApiKeys))
	for _, key := range resp.ApiKeys {
		newest[kmsg.Key(key.ApiKey)] = key.MaxVersion
	}
	return newest
}

// errNotStarted is for an answer without brokers. With ZooKeeper, a broker answers before the controller has
// sent it any metadata, as if the cluster were empty (ZkMetadataCache).
var errNotStarted = fmt.Errorf("%w: the broker knows no brokers yet, because it has just started", ErrNotAnswered)

// checkKafka3 returns an error if a Metadata response for all topics is not a safe basis for moving replicas.
func checkKafka3(resp *kmsg.MetadataResponse) error {
	if len(resp.Brokers) == 0 {
		return errNotStarted
	}
	for i := range resp.Topics {
		// Without topic IDs, a plan could be applied to a topic that was recreated under the same name.
		if t := &resp.Topics[i]; t.ErrorCode == 0 && t.Topic != nil && topicID(t.TopicID) == "" {
			return fmt.Errorf("%w: topic %q has no ID; set inter.broker.protocol.version to 2.8 or newer", ErrUnsupportedVersion, *t.Topic)
		}
	}
	return nil
}

// toReassigner returns a sender for the requests that list, start and cancel reassignments, and that elect leaders. With
// KRaft, any broker forwards these requests. With ZooKeeper, only the controller accepts them
// (KafkaApis.maybeForwardToController).
func (c *Client) toReassigner() sender {
	s := c.toAny()
	s.to = controllerNext{c: c, anyBroker: s.to}
	return s
}

// controllerNext sends a request to any broker first, and to the controller if that broker answers NOT_CONTROLLER.
type controllerNext struct {
	anyBroker kmsg.Requestor
	c         *Client
}

// Request implements kmsg.Requestor.
func (n controllerNext) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	resp, err := n.anyBroker.Request(ctx, req)
	// franz-go may have cached a former controller, and looks for the new controller only after a refusal. That is why the
	// controller is tried twice.
	for range 2 {
		if err != nil || !notController(resp) {
			break
		}
		resp, err = n.c.kgo.Request(ctx, req)
	}
	return resp, err
}

func notController(resp kmsg.Response) bool {
	var code int16
	switch resp := resp.(type) {
	case *kmsg.AlterPartitionAssignmentsResponse:
		code = resp.ErrorCode
	case *kmsg.ListPartitionReassignmentsResponse:
		code = resp.ErrorCode
	case *kmsg.ElectLeadersResponse:
		// This response reports NOT_CONTROLLER on each partition (KafkaController.processReplicaLeaderElection).
		if len(resp.Topics) > 0 && len(resp.Topics[0].Partitions) > 0 {
			code = resp.Topics[0].Partitions[0].ErrorCode
		}
	}
	return code == kerr.NotController.Code
}
