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

// Problem is a finding together with its remedy.
type Problem struct {
	health.Finding
	Remedy string `json:"remedy"`
	// Command can be pasted into a shell, and may have several lines. It is empty if no command helps in the present state.
	Command string `json:"command,omitempty"`
	// LastResort is a command that loses records. It has a field of its own, so that no script runs it by accident.
	LastResort string `json:"lastResort,omitempty"`
}

// maxCommands limits the number of commands that are suggested for one problem. maxTopics limits the topics in one command, so
// that the list fits into a single argument on Linux. Once the user has run these commands, the next `sluice check` prints the
// rest.
const maxCommands, maxTopics = 5, 400

// offer appends leadIn, a phrase that introduces the commands, and a colon to p.Remedy. It returns the first maxCommands
// commands, one per line, for the caller to store in p.Command or p.LastResort.
func (p *Problem) offer(leadIn string, commands ...string) string {
	p.Remedy = strings.TrimSuffix(strings.TrimSpace(p.Remedy+" "+leadIn), ".") + ":"
	return strings.Join(commands[:min(len(commands), maxCommands)], "\n")
}

// advisor adds commands to the remedies. It suggests a command only if the command can work in the cluster's current state, so it
// needs the whole cluster, including the excluded topics.
type advisor struct {
	*health.Cluster
	opts Options
	// running are the IDs of the brokers that are not fenced.
	running []int32
}

func newAdvisor(cluster *health.Cluster, opts Options) advisor {
	a := advisor{Cluster: cluster, opts: opts}
	for _, b := range cluster.Registration.Brokers {
		if !b.Fenced {
			a.running = append(a.running, b.ID)
		}
	}
	return a
}

func (a advisor) problems(found []health.Finding) []Problem {
	problems := make([]Problem, len(found))
	for i, f := range found {
		problems[i] = Problem{Finding: f, Remedy: f.Kind.Remedy()}
		// No command can work without an active controller, and stale metadata may show problems that are already resolved.
		if !a.LacksController() && a.Stale == nil {
			a.addCommand(&problems[i])
		}
	}
	return problems
}

func (a advisor) addCommand(p *Problem) {
	switch p.Kind {
	case health.OfflinePartitions:
		a.explainUncleanElection(p)
	case health.BrokersDown, health.ReassignmentsStuck:
		// A single command removes all brokers that are down, because one reassignment may depend on several of them.
		if down := a.BrokersDown(); len(p.Brokers) > 0 {
			a.offerRemoval(p, "If you have lost "+words.Brokers(down, words.Few)+" for good", down)
		}
	case health.DisksOffline:
		a.offerRemoval(p, "If that takes long", p.Brokers)
	case health.FollowersThrottled:
		var commands []string
		for _, t := range p.Throttles {
			commands = append(commands, a.kafkaTool("kafka-configs.sh", "--alter", fmt.Sprint("--broker=", t.Broker), "--delete-config", t.Config))
		}
		p.Command = p.offer("To remove it", commands...)
	case health.SingleReplica, health.NoSpareReplica, health.UncappedMinISR:
		a.offerMoreReplicas(p)
	case health.TooFewRacks:
		a.offerMove(p, "", nil, a.move(a.exclusions()...))
	case health.DisksNearlyFull:
		a.offerRelief(p)
	case health.LeftoverThrottles:
		if !slices.ContainsFunc(a.Partitions, func(q observed.Partition) bool { return q.Reassigning() }) { // an excluded topic may be moving
			p.Command = p.offer("", a.rebalance("--stop"))
		}
	case health.BrokersDemoted:
		if back := brokerids.Both(p.Brokers, a.running); len(back) > 0 {
			p.Command = p.offer("", a.rebalance("--promote-brokers", words.Join(back, ",")))
		}
	}
}

// offerMove suggests commands that move replicas, unless `sluice rebalance` would refuse to run them. It would refuse if no disk
// has room, or if a reassignment is in flight. Two kinds of reassignment do not block it: it replaces those that add a replica to
// a broker that is being removed, and it ignores those of partitions without a leader.
func (a advisor) offerMove(p *Problem, leadIn string, removed []int32, commands ...string) {
	if slices.ContainsFunc(a.Partitions, func(q observed.Partition) bool {
		return q.Reassigning() && (q.Unlisted || q.Leader >= 0 && len(brokerids.Both(q.Adding, removed)) == 0)
	}) {
		p.Remedy += " Replicas can be moved when the reassignments in flight have ended: check again then."
		return
	}
	if limit := cmp.Or(a.DiskLimit, placement.DefaultDiskLimit); !a.hasDiskBelow(limit) {
		p.Remedy += fmt.Sprintf(" No disk is below %.4g%%, so no replica can be moved: make room, or check again with a higher --disk-limit.", 100*limit)
		return
	}
	p.Command = p.offer(leadIn, commands...)
}

// hasDiskBelow reports whether a running broker has a usable disk whose usage is below share, or whose size is unknown.
func (a advisor) hasDiskBelow(share float64) bool {
	return slices.ContainsFunc(a.running, func(id int32) bool {
		dirs, _ := a.LogDirs[id].Get()
		return slices.ContainsFunc(dirs, func(d observed.LogDir) bool {
			return !d.Offline && !d.Cordoned && (d.Total <= 0 || float64(d.Total-d.Usable) < share*float64(d.Total))
		})
	})
}

// offerRemoval suggests moving all replicas off the brokers in removed, or adding brokers if too few would be left. condition
// begins the sentence, as in "If that takes long".
func (a advisor) offerRemoval(p *Problem, condition string, removed []int32) {
	left := len(brokerids.Without(a.running, removed))
	var movable, tooFew bool
	for i := range a.Partitions {
		if q := &a.Partitions[i]; (q.Leader >= 0 || q.Unlisted) && len(brokerids.Both(q.Replicas, removed)) > 0 {
			movable, tooFew = true, tooFew || factor(q) > left
		}
	}
	switch {
	case tooFew:
		p.Remedy += " " + condition + ", add brokers, because too few are left for the replication factors. Then check again."
	case movable:
		a.offerMove(p, condition+", move the replicas to other brokers", removed, a.move("--remove-brokers", words.Join(removed, ",")))
	}
}

// factor returns the replication factor that a partition will have when its reassignment, if any, has finished.
func factor(p *observed.Partition) int { return len(p.Replicas) - len(p.Removing) }

// offerRelief suggests `sluice rebalance --relieve 80%`, provided that some disk is below that limit and can take replicas.
func (a advisor) offerRelief(p *Problem) {
	if !a.hasDiskBelow(placement.DefaultDiskLimit) {
		p.Remedy += " No disk is below 80%."
		return
	}
	a.offerMove(p, "", nil, a.rebalance(append([]string{"--relieve", "80%"}, a.exclusions()...)...))
}

// offerMoreReplicas suggests a replication factor of three, or of min.insync.replicas plus one if that is higher. If a topic
// already has three or more replicas, it suggests lowering min.insync.replicas instead. It never suggests a minimum of 1, because
// a single failed disk could then lose acknowledged records.
func (a advisor) offerMoreReplicas(p *Problem) {
	byFactor := map[int][]string{}
	var raise, lower []string
	for _, topic := range p.Topics {
		first, _ := observed.SearchPartition(a.Partitions, observed.TopicPartition{Topic: topic})
		current, minISR := factor(&a.Partitions[first]), max(a.MinISR[topic], 1)
		switch target := max(min(3, len(a.running)), minISR+1, current); {
		case current >= 3 && minISR >= current:
			lower = append(lower, a.kafkaTool("kafka-configs.sh", "--alter", "--topic="+topic, "--add-config", fmt.Sprint("min.insync.replicas=", current-1)))
		case target <= len(a.running):
			byFactor[target] = append(byFactor[target], topic)
		}
	}
	for _, target := range slices.Sorted(maps.Keys(byFactor)) {
		for topics := range slices.Chunk(byFactor[target], maxTopics) {
			raise = append(raise, a.move("--topics", strings.Join(topics, ","), "--replication-factor", strconv.Itoa(target)))
		}
	}
	if len(lower) > 0 {
		p.Remedy += " With three or more replicas, you can lower the minimum instead."
	}
	switch {
	case len(raise) > 0:
		a.offerMove(p, "Without a KafkaTopic", nil, append(raise, lower...)...)
	case len(lower) > 0:
		p.Command = p.offer("Without a KafkaTopic", lower...)
	default:
		p.Remedy += " That needs more running brokers."
	}
}

// explainUncleanElection describes the options for offline partitions if the brokers that were last in the ISR never return.
func (a advisor) explainUncleanElection(p *Problem) {
	var elections, lost []string
	for _, topic := range p.Partitions {
		for _, id := range topic.IDs {
			q := observed.FindPartition(a.Partitions, observed.TopicPartition{Topic: topic.Topic, Partition: id})
			stale := brokerids.Without(q.Replicas, a.LastInSync(q))
			switch {
			case len(brokerids.Both(stale, a.running)) == 0:
				lost = append(lost, fmt.Sprintf("%s-%d", q.Topic, id))
			case len(elections) < maxCommands:
				elections = append(elections, a.kafkaTool("kafka-leader-election.sh", "--election-type", "unclean", "--topic="+q.Topic, fmt.Sprint("--partition=", id)))
			}
		}
	}
	if len(lost) > 0 {
		p.Remedy += " No other replica of " + words.List(lost, words.Few) + " is running: if those disks are lost, so are the records."
	}
	if len(elections) > 0 {
		p.LastResort = p.offer("If those brokers are gone for good, an unclean election lets a replica lead that is out of sync. "+
			"It loses every record that this replica lacks, even if the brokers return later", elections...)
	}
}

func (a advisor) exclusions() []string {
	var flags []string
	for _, entry := range a.opts.ExcludedTopics {
		flags = append(flags, "--exclude-topics="+entry)
	}
	return flags
}

// move returns a `sluice rebalance` command that copies replicas, and passes on the disk limit of the check.
func (a advisor) move(flags ...string) string {
	if a.DiskLimit > 0 {
		flags = append(flags, "--disk-limit", fmt.Sprintf("%.4g%%", 100*a.DiskLimit))
	}
	return a.rebalance(flags...)
}

func (a advisor) rebalance(flags ...string) string {
	return words.Command(slices.Concat(a.opts.Program, []string{"rebalance"}, a.opts.Connection, flags)...)
}

// kafkaTool returns a command line for one of Kafka's own tools, with the connection flags.
func (a advisor) kafkaTool(name string, flags ...string) string {
	connection := slices.Clone(a.opts.Connection)
	// This tool knows --command-config only from Kafka 4.2 on (KIP-1147).
	if i := slices.Index(connection, "--command-config"); i >= 0 && name == "kafka-leader-election.sh" {
		connection[i] = "--admin.config"
	}
	return words.Command(slices.Concat([]string{name}, connection, flags)...)
}
