package ccexecutor

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// RebalanceSpec describes the rebalance that an Execution asks of Cruise Control. It may change between two polls (calls of
// Execution.Turn).
type RebalanceSpec struct {
	cruisecontrol.Request
	// Cordons are the brokers that must get no new replicas, for example because they are being removed. This file calls them
	// "cordoned". Sluice keeps this list with every Kafka version, whether or not Kafka itself enforces it with the broker
	// config cordoned.log.dirs (Kafka 4.3 and later).
	Cordons map[int32]bool
	// Stop and NoNewTask both keep a new task from starting. Stop also stops a running task, while NoNewTask lets it finish.
	Stop, NoNewTask bool
}

func reasonPrefix(id string) string { return fmt.Sprintf("sluice-%.8x-", sha256.Sum256([]byte(id))) }

// reasonParameter returns the value for the reason parameter of the request, a free text that Cruise Control stores with the
// task. The value consists of two hashes. The hash of the execution's ID identifies the task after a restart. The hash of the
// settings shows whether the RebalanceSpec has changed, so that the task has to be started anew.
func (o RebalanceSpec) reasonParameter(id string) string {
	return fmt.Sprintf("%s%.4x", reasonPrefix(id), sha256.Sum256(fmt.Append(nil, o.Query().Encode(), o.cordonedDestinations())))
}

// cordonedDestinations returns the brokers in o.Cordons that Cruise Control would move replicas to.
func (o RebalanceSpec) cordonedDestinations() []int32 {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(o.Cordons)), func(id int32) bool {
		switch o.Endpoint {
		case cruisecontrol.Rebalance:
			return o.RebalanceDisk
		case cruisecontrol.AddBroker:
			return !slices.Contains(o.Brokers, id)
		case cruisecontrol.RemoveBroker:
			return slices.Contains(o.Brokers, id)
		}
		return true
	})
}

// Cluster is the observed state of Kafka.
type Cluster struct {
	brokers []observed.Broker
	topics  []string
	// hasReplicas is true for each broker that has at least one replica.
	hasReplicas map[int32]bool
	reassigning []observed.Partition
}

// Observe reads the state of Kafka.
func Observe(ctx context.Context, kafka Kafka) (Cluster, error) {
	registration, err := kafka.DescribeCluster(ctx)
	if err != nil {
		return Cluster{}, err
	}
	partitions, err := kafka.Partitions(ctx)
	// Kafka 3 does not list stopped brokers, so they are added from the assignments of the partitions.
	c := Cluster{brokers: registration.WithStopped(partitions).Brokers, hasReplicas: map[int32]bool{}}
	for i := range partitions {
		p := &partitions[i]
		if i == 0 || p.Topic != partitions[i-1].Topic {
			c.topics = append(c.topics, p.Topic)
		}
		for _, id := range p.Replicas {
			c.hasReplicas[id] = true
		}
		if p.Reassigning() {
			c.reassigning = append(c.reassigning, *p)
		}
	}
	return c, err
}

// Request returns the request for a RebalanceSpec, adjusted for o.Cordons, which Cruise Control does not know about. needed
// is false if the brokers to remove are already empty, and the request must then not be sent, because Cruise Control would
// move unrelated replicas.
func (c Cluster) Request(o RebalanceSpec) (r cruisecontrol.Request, needed bool, err error) {
	r = o.Request
	brokersToAvoid := o.cordonedDestinations()
	switch r.Endpoint {
	case cruisecontrol.AddBroker:
		r.Brokers = slices.DeleteFunc(slices.Clone(r.Brokers), func(id int32) bool { return o.Cordons[id] })
		if len(r.Brokers) == 0 {
			return r, true, errors.New("all brokers to fill are cordoned or being removed")
		}
		return r, true, c.checkCordons(o)
	case cruisecontrol.RemoveBroker:
		r.Brokers = slices.DeleteFunc(slices.Clone(r.Brokers), func(id int32) bool { return !c.hasReplicas[id] })
		if len(r.Brokers) == 0 {
			return r, false, nil
		}
	}
	if err := c.checkCordons(o); err != nil {
		return r, true, err
	}
	// A list of destination brokers restricts Cruise Control's goals, so it is sent only if some broker has to be avoided.
	if len(brokersToAvoid) == 0 && len(r.Brokers) == len(o.Brokers) {
		return r, true, nil
	}
	r.Destinations = c.runningBrokersExcept(slices.Concat(brokersToAvoid, o.Brokers))
	if len(r.Destinations) == 0 {
		err = errors.New("no broker can take replicas: all are cordoned, being removed or down")
	}
	return r, true, err
}

// checkCordons returns an error if the RebalanceSpec moves replicas between brokers while a cordoned broker has replicas and is not
// being emptied. Cruise Control cannot handle that case:
//
//   - If the broker is also cordoned in Kafka (cordoned.log.dirs), Kafka refuses every target assignment that includes it
//     (ReplicationControlManager.validateManualPartitionAssignment). Cruise Control then stops the whole task
//     (Executor.handleDeadInterBrokerReplicaTasks).
//   - A Kafka version without cordoned.log.dirs refuses nothing. Cruise Control could then move replicas to the cordoned
//     broker, because it ignores the destination brokers when it swaps two replicas.
func (c Cluster) checkCordons(o RebalanceSpec) error {
	if o.RebalanceDisk && o.Endpoint == cruisecontrol.Rebalance ||
		o.Endpoint == cruisecontrol.RemoveDisks || o.Endpoint == cruisecontrol.TopicConfiguration {
		return nil
	}
	for _, id := range slices.Sorted(maps.Keys(o.Cordons)) {
		removed := o.Endpoint == cruisecontrol.RemoveBroker && slices.Contains(o.Brokers, id)
		if c.hasReplicas[id] && !removed {
			return fmt.Errorf("broker %d is cordoned or being removed, and Cruise Control cannot leave out the partitions that it holds; empty it, or remove the cordon", id)
		}
	}
	return nil
}

// taskRequest returns the request that starts a task for a RebalanceSpec. If the given task was started with the same reason, the
// request has the same parameters as the one that started it.
func (c Cluster) taskRequest(o RebalanceSpec, reason string, task cruisecontrol.Task) (r cruisecontrol.Request, needed bool, err error) {
	r, needed, err = c.Request(o)
	r.Execute = true
	r.Reason = reason
	r.Verbose = o.Endpoint == cruisecontrol.Rebalance
	if task.Reason == reason {
		r.Verbose = task.Verbose
	}
	return r, needed, err
}

func (c Cluster) runningBrokersExcept(excluded []int32) []int32 {
	var ids []int32
	for _, b := range c.brokers {
		if !b.Fenced && !slices.Contains(excluded, b.ID) {
			ids = append(ids, b.ID)
		}
	}
	return ids
}

// IsPermanentError reports whether the error of a request is permanent, so that retrying is useless. Normally that is so if Cruise
// Control has refused the request. An "unknown broker" error is permanent only if Kafka does not know the broker either,
// because Cruise Control learns of new brokers minutes later.
func (c Cluster) IsPermanentError(r cruisecontrol.Request, err error) bool {
	if !errors.Is(err, cruisecontrol.ErrUnknownBroker) {
		return errors.Is(err, cruisecontrol.ErrRefused)
	}
	return slices.ContainsFunc(slices.AppendSeq(slices.Clone(r.Brokers), maps.Keys(r.LogDirs)), func(id int32) bool {
		return !slices.ContainsFunc(c.brokers, func(b observed.Broker) bool { return b.ID == id })
	})
}
