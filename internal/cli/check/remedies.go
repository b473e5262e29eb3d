package check

import (
	"fmt"
	"slices"

	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Problem is a finding with what to do about it.
type Problem struct {
	health.Finding
	Remedy string `json:"remedy"`
	// Command can be pasted into a shell. It is empty if no single command helps.
	Command string `json:"command,omitempty"`
}

const raiseFactor = "Raise the replication factor: set spec.replicas in the KafkaTopic, or list more replicas in a file for sluice rebalance --execute."

// remedies that end with a colon are followed by a command.
var remedies = map[health.Kind]string{
	health.OfflinePartitions: "Start the brokers that have their replicas, with the same disks.",
	health.UnderMinISR:       "Writes resume when enough replicas have caught up.",
	health.UnderReplicated:   "If their brokers run and they do not catch up, read the logs of the followers.",
	health.BrokersDown:       "Start these brokers. If they are gone for good, move their replicas:",
	health.DisksOffline:      "Repair or replace the disk, and then restart the broker.",

	health.SingleReplica:     raiseFactor,
	health.NoSpareReplica:    raiseFactor,
	health.TooFewRacks:       "Spread them over the racks:",
	health.DependsOnOneRack:  "Add a rack, or add replicas until enough are left without any one rack.",
	health.DisksNearlyFull:   "Enlarge the disks, or move replicas to disks that have room:",
	health.LeftoverThrottles: "Unless a rebalance is still running, remove the throttles:",

	health.HiddenTopics:        "Grant the user DESCRIBE and DESCRIBE_CONFIGS on all topics.",
	health.UnknownMinISR:       "Grant the user DESCRIBE_CONFIGS on all topics. If a topic was just created or deleted, check again.",
	health.UncappedMinISR:      raiseFactor,
	health.BrokersNotAnswering: "Make sure that the advertised addresses can be reached from here, and check again.",
	health.UnknownRacks:        "Set broker.rack on every broker.",
	health.UnknownDiskUsage:    "Check the free space on the broker's host.",
	health.UnknownThrottles:    "Grant the user DESCRIBE_CONFIGS on all topics, or check again.",
}

func (o Options) withRemedies(cluster *health.Cluster, found []health.Finding) []Problem {
	problems := make([]Problem, len(found))
	for i, f := range found {
		p := Problem{Finding: f, Remedy: remedies[f.Kind]}
		switch f.Kind {
		case health.BrokersDown:
			p.Command = o.rebalance("--remove-brokers", words.Join(f.Brokers, ","))
			if !hasEnoughRunningBrokers(cluster) {
				p.Remedy = "Start these brokers. If they are gone for good, add brokers, because too few are left for the replication factors. Then move their replicas:"
			}
		case health.TooFewRacks:
			p.Command = o.rebalance()
		case health.DisksNearlyFull:
			p.Command = o.rebalance("--relieve", "80%")
		case health.LeftoverThrottles:
			p.Command = o.rebalance("--stop")
		case health.NoSpareReplica:
			o.suggestLowerMinISR(cluster, &p)
		}
		problems[i] = p
	}
	return problems
}

func hasEnoughRunningBrokers(cluster *health.Cluster) bool {
	running := slices.DeleteFunc(slices.Clone(cluster.Registration.Brokers), func(b observed.Broker) bool { return b.Fenced })
	return !slices.ContainsFunc(cluster.Partitions, func(p observed.Partition) bool { return len(p.Replicas)-len(p.Removing) > len(running) })
}

func (o Options) rebalance(flags ...string) string {
	return words.Command(slices.Concat(o.Program, []string{"rebalance"}, o.Connection, flags)...)
}

// suggestLowerMinISR never suggests a minimum of 1, with which one failed disk can lose acknowledged records.
func (o Options) suggestLowerMinISR(cluster *health.Cluster, problem *Problem) {
	for _, topic := range problem.Topics {
		first, _ := observed.SearchPartition(cluster.Partitions, observed.TopicPartition{Topic: topic})
		p := &cluster.Partitions[first]
		if lower := len(p.Replicas) - len(p.Removing) - 1; lower >= 2 && lower < cluster.MinISR[topic] {
			problem.Remedy += " With three or more replicas, you can lower the minimum instead, in the KafkaTopic if there is one:"
			problem.Command = words.Command(slices.Concat([]string{"kafka-configs.sh"}, o.Connection,
				[]string{"--alter", "--topic=" + topic, "--add-config", fmt.Sprintf("min.insync.replicas=%d", lower)})...)
			return
		}
	}
}
