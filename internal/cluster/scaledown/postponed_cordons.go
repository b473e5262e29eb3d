package scaledown

import (
	"fmt"
	"slices"

	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Remaining describes the cluster without the brokers that are being removed.
type Remaining struct {
	// Brokers are the brokers that stay, including those that have yet to start, except those that a user has cordoned.
	Brokers []int32
	// DefaultFactor is default.replication.factor, or zero if that is not set.
	DefaultFactor int64
}

// WithPostponedCordons returns the decision with Postponed set. Kafka creates no partition that needs a cordoned broker,
// so a cordon waits until the remaining brokers can take over, and is lifted if they no longer can. Once all departing
// brokers are empty, they are cordoned in any case, so the wait never blocks their removal.
//
// isCordoned reports whether a broker already has its cordon. That does not change while Kafka cannot be observed.
func (d Decision) WithPostponedCordons(in Input, remaining Remaining, isCordoned func(int32) bool) Decision {
	uncommitted := brokerids.Without(d.Cordon, in.RemovalCommitted)
	switch {
	case !d.Observed || !in.Observed.Registration.Known():
		d.Postponed = slices.DeleteFunc(uncommitted, isCordoned)
	case len(d.Drain) > 0:
		if d.Shortage = remaining.describeShortage(in.Observed); d.Shortage != "" {
			d.Postponed = uncommitted
		}
	}
	return d
}

// describeShortage says why the remaining brokers are too few, or returns "" if they are enough.
//
// A fenced broker counts if it holds replicas, so that a restart does not lift the cordons. Kafka places new replicas on
// fenced brokers too, as long as one broker that is not cordoned is running.
func (r Remaining) describeShortage(observation observed.Cluster) string {
	registration, _ := observation.Registration.Get()
	cluster := facts.Of(observation)
	var running, usable int64
	for _, b := range cluster.Brokers {
		switch registered, _ := registration.Broker(b.ID); {
		case !slices.Contains(r.Brokers, b.ID):
		case !registered.Fenced:
			running++
			usable++
		case *b.Replicas > 0:
			usable++
		}
	}
	only := "only " + words.Count(usable, "other broker") + " can take replicas"
	switch highest := cluster.HighestFactor; {
	case running == 0:
		return "no other broker can take replicas"
	case highest != nil && usable < highest.Factor:
		return fmt.Sprintf("%s, and topic %s has replication factor %d", only, highest.Topic, highest.Factor)
	case usable < r.DefaultFactor:
		return fmt.Sprintf("%s, and default.replication.factor is %d", only, r.DefaultFactor)
	}
	return ""
}
