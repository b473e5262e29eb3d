package health

import (
	"cmp"
	"slices"
)

func (c *Cluster) unknown() findings {
	found := slices.Concat(c.unknownAvailability(nil), c.unknownRacks())
	found.addDisks(UnknownDiskUsage, "Kafka does not report the size of %s", c.disks().unknownUsage)
	found.addError(UnknownThrottles, "The replication throttles could not be read", c.ThrottledTopics.Err())
	return found
}

// UnknownFor returns the reasons why an outage could be worse than predicted.
func (c *Cluster) UnknownFor(outage Outage) []Finding {
	found := c.unknownAvailability(outage.Brokers)
	if outage.Rack != "" {
		found = append(found, c.unknownRacks()...)
	}
	return found
}

// unknownAvailability returns the findings that make the availability of partitions uncertain. Brokers in stopped are
// assumed to stop, so they are not reported for failing to answer.
func (c *Cluster) unknownAvailability(stopped []int32) findings {
	found := c.unknownMetadata(stopped)
	hidden, _ := c.HiddenTopics.Get()
	found.addTopics(HiddenTopics, "This user may not describe %s", hidden, nil)
	found.addError(HiddenTopics, "Topics may be hidden from this user", c.HiddenTopics.Err())

	var unread, aboveFactor Partitions
	for i := range c.Partitions {
		p := &c.Partitions[i]
		switch minISR, known := c.MinISR[p.Topic]; {
		case p.Unlisted && slices.Contains(hidden, p.Topic):
		case !known:
			unread.add(p)
		case minISR > len(p.Replicas) && c.Registration.OnlyRunning:
			aboveFactor.add(p)
		}
	}
	found.addTopics(UnknownMinISR, "Kafka did not report min.insync.replicas of %s", unread.topics(), c.MinISRErr)
	found.addTopics(UncappedMinISR, "Some releases of Kafka 3 refuse every write with acks=all if min.insync.replicas is above the "+
		"replication factor, as it is for %s", aboveFactor.topics(), nil)

	// A broker that has died stays in every ISR until it is fenced after broker.session.timeout.ms. So a broker that counts
	// as running but does not answer makes the ISRs doubtful.
	var silent []int32
	var cause error
	for _, b := range c.Registration.Brokers {
		if err := c.LogDirs[b.ID].Err(); err != nil && !b.Fenced && !slices.Contains(stopped, b.ID) {
			silent = append(silent, b.ID)
			cause = cmp.Or(cause, err)
		}
	}
	found.addBrokers(BrokersNotAnswering, "No answer from %s, which Kafka lists as running", silent, cause)
	return found
}

func (c *Cluster) unknownRacks() (found findings) {
	if len(c.Racks()) == 0 {
		return nil
	}
	var withoutRack []int32
	for _, b := range c.Registration.Brokers {
		if b.Rack == "" && !b.Fenced {
			withoutRack = append(withoutRack, b.ID)
		}
	}
	found.addBrokers(UnknownRacks, "Other brokers have a rack, but not %s", withoutRack, nil)
	return found
}
