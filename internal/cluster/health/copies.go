package health

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Throttle is a replication throttle that holds back a replica.
type Throttle struct {
	Broker int32 `json:"broker"`
	// Config is the name of the broker config with the rate.
	Config         string `json:"config"`
	BytesPerSecond int64  `json:"bytesPerSecond"`
}

// String names the throttle in a message.
func (t Throttle) String() string {
	return fmt.Sprintf("%s=%d on broker %d", t.Config, t.BytesPerSecond, t.Broker)
}

// throttledPartitions collects partitions, and the throttles that slow down their replicas.
type throttledPartitions struct {
	partitions Partitions
	throttles  map[Throttle]bool
}

// add records the throttles that apply to the given followers of a partition, and reports whether there are any. Kafka
// throttles an out-of-sync follower if that follower or its leader is among the topic's throttled replicas and its broker
// has a throttle rate (KIP-73).
func (t *throttledPartitions) add(c *Cluster, p *observed.Partition, followers []int32) (found bool) {
	lists, _ := c.throttledReplicas[p.Topic].Get()
	try := func(broker int32, list []string, config string, rate *int64) {
		if rate != nil && (slices.Contains(list, "*") || slices.Contains(list, fmt.Sprintf("%d:%d", p.ID, broker))) {
			t.throttles[Throttle{broker, config, *rate}], found = true, true
		}
	}
	for _, id := range followers {
		try(p.Leader, lists.Leaders, "leader.replication.throttled.rate", c.throttleRates[p.Leader].Leader)
		try(id, lists.Followers, "follower.replication.throttled.rate", c.throttleRates[id].Follower)
	}
	return found
}

// addThrottled adds a finding for throttled partitions. Its message names the throttles with the lowest rates first.
func (f *findings) addThrottled(kind Kind, sentence string, t throttledPartitions) {
	if f.addPartitions(kind, sentence, t.partitions); len(t.throttles) == 0 {
		return
	}
	last := &(*f)[len(*f)-1]
	last.Throttles = slices.SortedFunc(maps.Keys(t.throttles), func(a, b Throttle) int {
		return cmp.Or(cmp.Compare(a.BytesPerSecond, b.BytesPerSecond), cmp.Compare(a.Broker, b.Broker), cmp.Compare(a.Config, b.Config))
	})
	last.Message += ", with " + words.List(last.Throttles, maxNamed)
}

// throttledFollowers finds the replicas on running brokers that a throttle keeps from catching up.
func (c *Cluster) throttledFollowers() (found findings) {
	held, down := throttledPartitions{throttles: map[Throttle]bool{}}, c.BrokersDown()
	for i := range c.Partitions {
		if p := &c.Partitions[i]; p.Leader >= 0 && len(p.InSync) < len(p.Replicas) &&
			held.add(c, p, slices.DeleteFunc(brokerids.Without(p.Replicas, down), func(id int32) bool { return !Lags(p, id) })) {
			held.partitions.add(p)
		}
	}
	found.addThrottled(FollowersThrottled, "Out of sync and throttled: %s", held)
	return found
}

// reassignments returns the findings about ongoing reassignments. A reassignment is stuck if its partition has no leader, or
// if it adds a replica to a broker that is down.
func (c *Cluster) reassignments() (stuck, inFlight findings) {
	var waiting brokenPartitions
	moving, down := throttledPartitions{throttles: map[Throttle]bool{}}, c.BrokersDown()
	for i := range c.Partitions {
		p := &c.Partitions[i]
		if !p.Reassigning() {
			continue
		}
		awaited := brokerids.Both(p.Adding, down)
		if len(awaited) > 0 || p.Leader < 0 && !p.Unlisted {
			waiting.partitions.add(p)
			waiting.missing = append(waiting.missing, awaited...)
			continue
		}
		moving.partitions.add(p)
		moving.add(c, p, brokerids.Without(p.Adding, p.InSync))
	}
	stuck.addBroken(ReassignmentsStuck, "Reassignments that cannot end, because the leader or a new replica is down: %s", waiting)
	inFlight.addThrottled(ReassignmentsInFlight, "Being reassigned: %s", moving)
	return stuck, inFlight
}

// notices returns the findings that are not problems: reassignments in flight, and demoted brokers.
func (c *Cluster) notices() findings {
	_, found := c.reassignments()
	var demoted []int32
	for _, b := range c.Registration.Brokers {
		if c.demotionMarks.Demotes(b.ID) {
			demoted = append(demoted, b.ID)
		}
	}
	found.addBrokers(BrokersDemoted, "Demoted, and kept from leading: %s", demoted, nil)
	return found
}
