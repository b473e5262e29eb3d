package check

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file tells the user how to fix each problem that `sluice check` has found. Where possible, it adds a command to copy, for
// `sluice rebalance` or for one of Kafka's own tools.

// Problem is a finding together with its remedy.
type Problem struct {
	health.Finding
	Remedy string `json:"remedy"`
	// Command can be pasted into a shell, and may have several lines. It is empty if no command helps in the present state.
	Command string `json:"command,omitempty"`
	// LastResort is a command that loses records. It has a field of its own, so that no script runs it by accident.
	LastResort string `json:"lastResort,omitempty"`
}

// maxCommandsPerProblem keeps the output short. maxTopicsPerCommand keeps a topic list within Linux's size limit for a single
// argument. Once the user has run the suggested commands, the next `sluice check` prints the rest.
const maxCommandsPerProblem, maxTopicsPerCommand = 5, 400

// introduceCommands ends p.Remedy with leadIn and a colon, as in "To remove it:", so that commands can be printed below. It
// returns up to maxCommandsPerProblem commands, one per line, for the caller to store in p.Command or p.LastResort.
func (p *Problem) introduceCommands(leadIn string, commands ...string) string {
	p.Remedy = strings.TrimSuffix(strings.TrimSpace(p.Remedy+" "+leadIn), ".") + ":"
	return strings.Join(commands[:min(len(commands), maxCommandsPerProblem)], "\n")
}

// explainRefusal says whether a stop check that did not pass can pass later, and what to do if it cannot.
func (r *Result) explainRefusal(o health.Obstacles) {
	var remedies []string
	if len(o.TooFewReplicas) > 0 {
		remedies = append(remedies, "Put more replicas of "+words.NounWithNames("topic", o.TooFewReplicas, words.DefaultListLimit)+
			" on other brokers, or accept the outage with --exclude-topics.")
	}
	if o.FailedDisks {
		remedies = append(remedies, "Bring the offline log directory back first.")
	}
	if o.TooFewVoters {
		remedies = append(remedies, "The quorum needs more voters on other nodes.")
	}
	if len(remedies) > 0 && len(r.SimulatedOutages[0].Brokers) > 1 {
		remedies = append(remedies, "You can also try fewer nodes at a time.")
	}
	if o.Unobservable {
		remedies = append(remedies, "Follow the advice for what is unknown.")
	}
	r.WaitingHelps, r.Remedy = new(true), "Waiting can help: check again when all nodes are running and in sync."
	if len(remedies) > 0 {
		r.WaitingHelps, r.Remedy = new(false), "Waiting will not help. "+strings.Join(remedies, " ")
	}
}

// advisor adds commands to the remedies. It suggests a command only if the command can work in the cluster's current state, so it
// needs the whole cluster, including the excluded topics.
type advisor struct {
	*health.Cluster
	opts Options
	// runningBrokers are the IDs of the brokers that are not fenced.
	runningBrokers []int32
}

func newAdvisor(cluster *health.Cluster, opts Options) advisor {
	running := cluster.Registration.IDsWhere(func(b observed.Broker) bool { return !b.Fenced })
	return advisor{Cluster: cluster, opts: opts, runningBrokers: running}
}

func (a advisor) withRemedies(findings []health.Finding) []Problem {
	problems := make([]Problem, len(findings))
	for i, f := range findings {
		problems[i] = Problem{Finding: f, Remedy: f.Kind.Remedy()}
		if f.Kind == health.BrokersNotAnswering && a.opts.Connection.Pod != nil {
			problems[i].Remedy = "The cause may be the broker or only the port-forward to it. Look at the pod and its Kubernetes node, and check again."
		}
		// No command can work without an active controller, and stale metadata may show problems that are already resolved.
		if !a.LacksActiveController() && a.StaleMetadataErr == nil {
			a.addCommand(&problems[i])
		}
	}
	return problems
}

func (a advisor) addCommand(p *Problem) {
	switch p.Kind {
	case health.OfflinePartitions:
		if slices.ContainsFunc(p.LastInSync, a.HasOfflineDisk) {
			p.Remedy = "The brokers that were last in sync must run with all of their disks. Bring the offline log directory back with its data."
		}
		a.explainUncleanElection(p)
	case health.BrokersDown, health.ReassignmentsStuck:
		// A single command removes all brokers that are down, because one reassignment may depend on several of them.
		if down := a.BrokersDown(); len(p.Brokers) > 0 {
			a.suggestBrokerRemoval(p, "If you have lost "+words.Brokers(down, words.DefaultListLimit)+" for good", down)
		}
	case health.DisksOffline:
		a.suggestBrokerRemoval(p, "If the repair takes long", p.Brokers)
	case health.FollowersThrottled:
		var commands []string
		for _, t := range p.Throttles {
			commands = append(commands, a.kafkaToolCommand("kafka-configs.sh", "--alter", fmt.Sprint("--broker=", t.Broker),
				"--delete-config", t.Config))
		}
		p.Command = p.introduceCommands("To remove it", commands...)
	// These topics cannot afford to lose a replica: they have only one, or min.insync.replicas equals the replication factor, or
	// it exceeds the replication factor on a Kafka 3 that may enforce it anyway (UncappedMinISR).
	case health.SingleReplica, health.NoSpareReplica, health.UncappedMinISR:
		a.suggestMoreReplicas(p)
	case health.TooFewRacks:
		a.suggestMove(p, "", nil, a.moveCommand(a.excludeTopicsFlags()...))
	case health.DisksNearlyFull:
		a.suggestFreeingDiskSpace(p)
	case health.LeftoverThrottles:
		if !slices.ContainsFunc(a.Partitions, func(q observed.Partition) bool { return q.Reassigning() }) { // an excluded topic may be moving
			p.Command = p.introduceCommands("", a.rebalanceCommand("--stop"))
		}
	case health.BrokersDemoted:
		if promotable := brokerids.Intersection(p.Brokers, a.runningBrokers); len(promotable) > 0 {
			p.Command = p.introduceCommands("", a.rebalanceCommand("--promote-brokers", words.Join(promotable, ",")))
		}
	}
}

// suggestMove sets p.Command to commands that move replicas. If `sluice rebalance` would refuse to run, suggestMove explains why
// in p.Remedy instead. The rebalance would refuse if no disk has room, or if a reassignment is in flight.
//
// Two kinds of reassignment do not block a rebalance. It cancels reassignments that add a replica to one of removedBrokers, and
// it ignores reassignments of offline partitions. A partition that is missing from the metadata does not count as
// offline, because its leader is unknown.
func (a advisor) suggestMove(p *Problem, leadIn string, removedBrokers []int32, commands ...string) {
	if slices.ContainsFunc(a.Partitions, func(q observed.Partition) bool {
		return q.Reassigning() && (q.MissingFromMetadata || q.Leader >= 0 && len(brokerids.Intersection(q.Adding, removedBrokers)) == 0)
	}) {
		p.Remedy += " Replicas can be moved when the reassignments in flight have ended: check again then."
		return
	}
	if limit := cmp.Or(a.DiskLimit, placement.DefaultDiskLimit); !a.hasDiskBelow(limit) {
		p.Remedy += a.ifAllDisksWereRead(fmt.Sprintf(
			" No disk is below %.4g%%, so no replica can be moved: make room, or check again with a higher --disk-limit.", 100*limit))
		return
	}
	p.Command = p.introduceCommands(leadIn, commands...)
}

func (a advisor) ifAllDisksWereRead(statement string) string {
	if slices.ContainsFunc(a.runningBrokers, func(id int32) bool { return !a.LogDirs[id].Known() }) {
		return " Not all disks could be read, so it is not known where replicas can be moved."
	}
	return statement
}

// hasDiskBelow reports whether a running broker has a usable disk whose usage is below usageLimit, such as 0.8, or whose size is
// unknown.
func (a advisor) hasDiskBelow(usageLimit float64) bool {
	return slices.ContainsFunc(a.runningBrokers, func(id int32) bool {
		dirs, _ := a.LogDirs[id].Get()
		return slices.ContainsFunc(dirs, func(d observed.LogDir) bool {
			return !d.Offline && !d.Cordoned && (d.Total <= 0 || float64(d.Total-d.Usable) < usageLimit*float64(d.Total))
		})
	})
}

// suggestBrokerRemoval suggests moving all replicas off removedBrokers, or adding brokers if too few would be left. condition is
// the beginning of the advice, such as "If the repair takes long".
func (a advisor) suggestBrokerRemoval(p *Problem, condition string, removedBrokers []int32) {
	remainingBrokers := len(brokerids.Without(a.runningBrokers, removedBrokers))
	var hasMovableReplicas, tooFewBrokers bool
	for i := range a.Partitions {
		if q := &a.Partitions[i]; (q.Leader >= 0 || q.MissingFromMetadata) && len(brokerids.Intersection(q.Replicas, removedBrokers)) > 0 {
			hasMovableReplicas, tooFewBrokers = true, tooFewBrokers || replicationFactor(q) > remainingBrokers
		}
	}
	switch {
	case tooFewBrokers:
		p.Remedy += " " + condition + ", add brokers, because too few are left for the replication factors. Then check again."
	case hasMovableReplicas:
		a.suggestMove(p, condition+", move the replicas to other brokers", removedBrokers,
			a.moveCommand("--remove-brokers", words.Join(removedBrokers, ",")))
	}
}

// replicationFactor returns the replication factor that a partition will have when its reassignment, if any, has finished.
func replicationFactor(p *observed.Partition) int { return len(p.Replicas) - len(p.Removing) }

// suggestFreeingDiskSpace suggests `sluice rebalance --relieve 80%`, provided that some disk is below that limit and can take
// replicas.
func (a advisor) suggestFreeingDiskSpace(p *Problem) {
	if !a.hasDiskBelow(placement.DefaultDiskLimit) {
		p.Remedy += a.ifAllDisksWereRead(" No disk is below 80%.")
		return
	}
	a.suggestMove(p, "", nil, a.rebalanceCommand(append([]string{"--relieve", "80%"}, a.excludeTopicsFlags()...)...))
}

// suggestMoreReplicas advises on topics that cannot afford to lose a replica. Normally it suggests a replication factor of three,
// or of min.insync.replicas plus one if that is higher.
//
// If a topic already has three or more replicas and needs all of them in sync, it suggests lowering min.insync.replicas instead.
// It never leaves min.insync.replicas at 1, because a single failed disk could then lose acknowledged records.
func (a advisor) suggestMoreReplicas(p *Problem) {
	topicsByFactor := map[int][]string{}
	var raiseFactorCommands, lowerMinISRCommands []string
	offline := a.OfflineTopics()
	for _, topic := range p.Topics {
		setMinISR := func(n int) string {
			return a.kafkaToolCommand("kafka-configs.sh", "--alter", "--topic="+topic, "--add-config", fmt.Sprint("min.insync.replicas=", n))
		}
		firstPartition, _ := observed.SearchPartition(a.Partitions, observed.TopicPartition{Topic: topic})
		current, minISR := replicationFactor(&a.Partitions[firstPartition]), max(a.MinISR[topic], 1)
		switch target := max(min(3, len(a.runningBrokers)), minISR+1, current); {
		case current >= 3 && minISR >= current:
			lowerMinISRCommands = append(lowerMinISRCommands, setMinISR(current-1))
		case target > len(a.runningBrokers), slices.Contains(offline, topic):
		case minISR > current:
			// Kafka caps the minimum at the number of replicas, including those that are still being copied.
			raiseFactorCommands = append(raiseFactorCommands, strings.Join([]string{setMinISR(current),
				a.moveCommand("--topics", topic, "--replication-factor", strconv.Itoa(target)), setMinISR(minISR)}, "\n"))
		default:
			topicsByFactor[target] = append(topicsByFactor[target], topic)
		}
	}
	if len(raiseFactorCommands) > 0 {
		p.Remedy += " Lower min.insync.replicas during the copy, or writes will fail."
	}
	for _, target := range slices.Sorted(maps.Keys(topicsByFactor)) {
		for topics := range slices.Chunk(topicsByFactor[target], maxTopicsPerCommand) {
			raiseFactorCommands = append(raiseFactorCommands,
				a.moveCommand("--topics", strings.Join(topics, ","), "--replication-factor", strconv.Itoa(target)))
		}
	}
	if len(lowerMinISRCommands) > 0 {
		p.Remedy += " With three or more replicas, you can lower the minimum instead."
	}
	switch {
	// "Without a KafkaTopic" introduces the commands for topics that no KafkaTopic manages. For other topics, the user edits the
	// KafkaTopic instead.
	case len(raiseFactorCommands) > 0:
		a.suggestMove(p, "Without a KafkaTopic", nil, append(raiseFactorCommands, lowerMinISRCommands...)...)
	case len(lowerMinISRCommands) > 0:
		p.Command = p.introduceCommands("Without a KafkaTopic", lowerMinISRCommands...)
	case slices.Contains(offline, p.Topics[0]):
		p.Remedy += " Offline partitions cannot be copied, so bring them back first."
	default:
		p.Remedy += " That needs more running brokers."
	}
}

// explainUncleanElection adds the last resort for offline partitions, in case the brokers that were last in the ISR never return:
// an unclean leader election. It also names the partitions that have no running replica to elect.
func (a advisor) explainUncleanElection(p *Problem) {
	var elections, withoutCandidate []string
	for _, topic := range p.Partitions {
		for _, id := range topic.IDs {
			q := observed.FindPartition(a.Partitions, observed.TopicPartition{Topic: topic.Topic, Partition: id})
			outOfSync := brokerids.Without(q.Replicas, a.LastInSync(q))
			switch {
			case len(brokerids.Intersection(outOfSync, a.runningBrokers)) == 0:
				withoutCandidate = append(withoutCandidate, fmt.Sprintf("%s-%d", q.Topic, id))
			case len(elections) < maxCommandsPerProblem:
				elections = append(elections, a.kafkaToolCommand("kafka-leader-election.sh", "--election-type", "unclean",
					"--topic="+q.Topic, fmt.Sprint("--partition=", id)))
			}
		}
	}
	if len(withoutCandidate) > 0 {
		p.Remedy += " No other replica of " + words.List(withoutCandidate, words.DefaultListLimit) +
			" is running: if those disks are lost, so are the records."
	}
	if len(elections) > 0 {
		p.LastResort = p.introduceCommands("If those brokers are gone for good, an unclean election makes an out-of-sync replica the leader. "+
			"It loses every record that this replica lacks, even if the brokers return later", elections...)
	}
}

func (a advisor) excludeTopicsFlags() []string {
	var flags []string
	for _, entry := range a.opts.ExcludedTopics {
		flags = append(flags, "--exclude-topics="+entry)
	}
	return flags
}

// moveCommand returns a `sluice rebalance` command that copies replicas, and passes on the disk limit of the check.
func (a advisor) moveCommand(flags ...string) string {
	if a.DiskLimit > 0 {
		flags = append(flags, "--disk-limit", fmt.Sprintf("%.4g%%", 100*a.DiskLimit))
	}
	return a.rebalanceCommand(flags...)
}

func (a advisor) rebalanceCommand(flags ...string) string {
	return a.opts.Connection.Sluice("rebalance", flags...).String()
}

func (a advisor) kafkaToolCommand(name string, flags ...string) string {
	return a.opts.Connection.KafkaTool(name, flags...).String()
}
