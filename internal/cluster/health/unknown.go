package health

import (
	"cmp"
	"errors"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// This file reports what could not be observed in Kafka. Such gaps may hide problems, so they keep a cluster from counting
// as healthy.

// isWithheld reports whether Kafka has answered that it forbids a request, or does not offer it.
func isWithheld(err error) bool {
	return errors.Is(err, observed.ErrAuthorization) || errors.Is(err, observed.ErrUnsupportedVersion)
}

// answers reports whether a broker has shown its log directories, or has refused to.
func (c *Cluster) answers(broker int32) bool {
	return c.LogDirs[broker].Known() || isWithheld(c.LogDirs[broker].Err())
}

func (c *Cluster) unknownFindings() findings {
	found := slices.Concat(c.uncertainAvailabilityFindings(nil), c.missingRackFindings())
	if slices.ContainsFunc(c.Registration.Brokers, func(b observed.Broker) bool { return isWithheld(c.LogDirs[b.ID].Err()) }) {
		found = append(found, Finding{Kind: NotRevealed, Message: "The cluster does not reveal its disks (DescribeLogDirs)"})
	}
	found.addDisks(UnknownDiskUsage, "Kafka does not report the size of %s", c.findDiskProblems().unknownUsage)
	found.addError(UnknownThrottles, "The replication throttles could not be read", c.ThrottledTopics.Err())
	return found
}

// UnknownFor returns the reasons why an outage could be worse than predicted.
func (c *Cluster) UnknownFor(outage Outage) []Finding {
	found := c.uncertainAvailabilityFindings(outage.Brokers)
	if outage.Rack != "" {
		found = append(found, c.missingRackFindings()...)
	}
	return found
}

// uncertainAvailabilityFindings returns the reasons why the availability of partitions is uncertain. Brokers in stopped are
// assumed to stop, so they are not reported for failing to answer, unless the question never reached them.
func (c *Cluster) uncertainAvailabilityFindings(stopped []int32) findings {
	found := c.uncertainMetadataFindings(stopped)
	if c.hidesReassignments {
		found = append(found, Finding{Kind: NotRevealed, Message: "The cluster does not reveal its reassignments (ListPartitionReassignments)"})
	}
	// hidden lists the topics that ACLs forbid the Kafka user to describe. After an error, it is unknown whether any exist.
	hidden, _ := c.HiddenTopics.Get()
	found.addTopics(HiddenTopics, "This user may not describe %s", hidden, nil)
	if err := c.HiddenTopics.Err(); isWithheld(err) {
		found = append(found, Finding{Kind: NotRevealed, Message: "The cluster does not reveal whether it hides topics from this user (DescribeAcls)"})
	} else {
		found.addError(HiddenTopics, "Topics may be hidden from this user", err)
	}

	var minISRUnknown, minISRAboveFactor Partitions
	for i := range c.Partitions {
		p := &c.Partitions[i]
		switch minISR, known := c.MinISR[p.Topic]; {
		case p.MissingFromMetadata && slices.Contains(hidden, p.Topic): // already reported as a hidden topic
		case !known:
			minISRUnknown.add(p)
		case minISR > len(p.Replicas) && c.Registration.OnlyRunning:
			// Only Kafka before 4.0 leaves stopped brokers out of its list of brokers, so that identifies the version. Later
			// versions cap min.insync.replicas at the replication factor.
			minISRAboveFactor.add(p)
		}
	}
	found.addTopics(UnknownMinISR, "Kafka did not report min.insync.replicas of %s", minISRUnknown.topics(), c.MinISRErr)
	found.addTopics(UncappedMinISR, "Some releases of Kafka 3 refuse every write with acks=all if min.insync.replicas is above the "+
		"replication factor, as it is for %s", minISRAboveFactor.topics(), nil)

	// A broker that has died stays in every ISR until it is fenced after broker.session.timeout.ms. So a broker that counts
	// as running but does not answer makes the ISRs doubtful.
	var notAnswering []int32
	var cause error
	for _, b := range c.Registration.Brokers {
		err := c.LogDirs[b.ID].Err()
		if !c.answers(b.ID) && !b.Fenced && (!slices.Contains(stopped, b.ID) || errors.Is(err, observed.ErrTunnelBroken)) {
			notAnswering = append(notAnswering, b.ID)
			cause = cmp.Or(cause, err)
		}
	}
	found.addBrokers(BrokersNotAnswering, "No answer from %s, which Kafka lists as running", notAnswering, cause)
	return found
}

func (c *Cluster) missingRackFindings() (found findings) {
	if len(c.Racks()) == 0 {
		return nil
	}
	withoutRack := c.Registration.IDsWhere(func(b observed.Broker) bool { return b.Rack == "" && !b.Fenced })
	found.addBrokers(UnknownRacks, "Other brokers have a rack, but not %s", withoutRack, nil)
	return found
}
