package simulated

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Release is a release of Kafka. The releases of Kafka 3 do not list fenced brokers, and imply Options.WaitsForAllReplicas and
// Options.WithoutELR.
type Release int

// Releases.
const (
	Kafka4 Release = iota
	// KRaft3 is Kafka 3.9.
	KRaft3
	// ZooKeeper3 is Kafka 3.6 with ZooKeeper; its facts are from KafkaController.
	ZooKeeper3
)

// Kafka3 are the releases before 4.0, by names for subtests.
var Kafka3 = map[string]Release{"KRaft": KRaft3, "ZooKeeper": ZooKeeper3}

var features = map[Release]observed.Features{
	Kafka4: {MetadataVersion: "4.3-IV0", MetadataLevel: 30},
	KRaft3: {MetadataVersion: "3.9-IV0", MetadataLevel: 21},
}

// listed is what DescribeCluster shows of the registered brokers.
func (c *Cluster) listed(brokers []observed.Broker) observed.Registration {
	r := observed.Registration{ClusterID: ClusterID, Brokers: brokers, OnlyRunning: c.opts.Release != Kafka4}
	if r.OnlyRunning {
		r.Brokers = slices.DeleteFunc(r.Brokers, func(b observed.Broker) bool { return b.Fenced })
	}
	return r
}

// reassignWithZooKeeper is validateReplicas and ReplicaAssignment.reassignTo. A broker that is down may keep a replica, but gets
// no new replicas. A reassignment in flight is replaced cleanly.
func (c *Cluster) reassignWithZooKeeper(p *partition, list []int32) error {
	origin := without(p.replicas, p.adding)
	to := assignment{adding: without(list, origin), removing: without(origin, list)}
	down := func(id int32) bool { return c.broker(id) == nil || c.broker(id).fenced }
	if len(list) == 0 || len(slices.Compact(slices.Sorted(slices.Values(list)))) < len(list) || slices.ContainsFunc(to.adding, down) {
		return kafkaError(kerr.InvalidReplicaAssignment, fmt.Sprintf("the list %v is empty, names a broker twice, or adds one that is not alive", list))
	}
	to.replicas = slices.Concat(list, to.removing)
	to.inSync = without(p.inSync, without(p.replicas, to.replicas))
	c.changeByCall("a reassignment", p, to)
	return nil
}

// keepStray has a broker with ZooKeeper go on listing a replica that was moved while it was down: the controller does not repeat
// its request to delete it. Unlike in real Kafka, the stray replica takes no space.
func (c *Cluster) keepStray(r *replica) {
	if c.opts.Release == ZooKeeper3 && !r.partition.topic.deleted {
		r.dir.leaving = append(r.dir.leaving[:len(r.dir.leaving)-1], leaving{r.partition, r.size(), c.at.Add(100_000 * time.Hour)})
	}
}
