package placement

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Mode selects the kind of operation that is planned.
type Mode string

// A mode that also exists in Strimzi's KafkaRebalance has the same name here.
const (
	// Full balances the whole cluster.
	Full Mode = "full"
	// AddBrokers moves replicas only to the brokers in Operation.Brokers, until these brokers are as full as the others.
	AddBrokers Mode = "add-brokers"
	// RemoveBrokers moves the replicas that are on the brokers in Operation.Brokers, and no others.
	RemoveBrokers Mode = "remove-brokers"
	// RelieveDisks frees space on full disks. It moves only as much as necessary for no disk to exceed the limit. Strimzi has no
	// such mode.
	RelieveDisks Mode = "relieve"
	// RemoveDisks empties log directories. Their replicas move to other log directories of the same broker.
	RemoveDisks Mode = "remove-disks"
	// MoveTopics moves all replicas of the topics in Scope.Topics to the brokers in Scope.Brokers, and spreads them there.
	// Strimzi has no such mode.
	MoveTopics Mode = "move-topics"
	// ChangeReplicationFactor changes the replication factors of the topics in Factors. Strimzi has no such mode.
	ChangeReplicationFactor Mode = "change-replicas"
	// BalanceLeaders balances the cluster by the order of replicas alone, which copies nothing.
	BalanceLeaders Mode = "leaders"
	// DemoteBrokers takes all leadership away from the brokers in Operation.Brokers. PromoteBrokers reverses that: it makes
	// the listed brokers lead as many partitions as the other brokers. Neither mode copies anything.
	DemoteBrokers  Mode = "demote-brokers"
	PromoteBrokers Mode = "promote-brokers"
	// UserAssignment labels a proposal whose target assignments the user supplied in a reassignment file in Kafka's format. Make
	// does not accept this mode.
	UserAssignment Mode = "assignment"
)

// OnlyReorders reports whether the mode changes leaders alone, and so copies nothing.
func (m Mode) OnlyReorders() bool {
	return m == BalanceLeaders || m == DemoteBrokers || m == PromoteBrokers
}

// Operation describes what a plan should achieve, and within which limits.
type Operation struct {
	Mode Mode `json:"mode"`
	// Brokers are the brokers to add, remove, demote or promote.
	Brokers []int32 `json:"brokers,omitempty"`
	// Disks are the log directories to empty, by broker.
	Disks map[int32][]string `json:"disks,omitempty"`
	// Factors are the desired replication factors by topic. Other topics stay as they are.
	Factors map[string]int16 `json:"factors,omitempty"`
	// ExcludedTopics keep their replicas, except those on a removed broker.
	ExcludedTopics []string `json:"excludedTopics,omitempty"`
	// DiskLimit is the fraction of a disk that may be used. Zero means DefaultDiskLimit.
	DiskLimit float64 `json:"diskLimit,omitempty"`
	// TargetDiskDeviation is the desired standard deviation of disk usage, as a fraction of the mean. Zero means
	// DefaultDeviation. A smaller value moves more bytes.
	TargetDiskDeviation float64 `json:"deviation,omitempty"`
	// Scope limits the topics that change, and the brokers that get replicas.
	Scope Scope `json:"scope,omitzero"`
}

// Broker is a registered broker. The models in test/bench/plan store it as JSON, under the names of its fields.
type Broker struct {
	ID   int32
	Rack string
	// Capacity is the size of its disks in bytes. If it is unknown, the broker gets no replicas.
	Capacity int64
	// Reassigned is the size in bytes of the broker's replicas that belong to partitions with a reassignment in progress. The
	// plan does not change those partitions, but they take up disk space.
	Reassigned int64
	// Other is the size in bytes of everything but replicas on the broker's disks: the metadata log, indexes, deleted files,
	// and the data of other programs or brokers. These bytes count toward the disk limit, but are ignored when the brokers
	// are balanced.
	Other int64
	// Sharing is a count: the number of log directories, of all brokers, that share this broker's disk. It is zero if no
	// other broker uses the disk. The directories split the free space below the disk limit equally: if 3 directories share
	// 30 GB, each may grow by 10 GB. If the disk is above the limit, they split the bytes that have to leave in the same way.
	Sharing int `json:",omitempty"`
	// LogDirs is set for a broker with several log directories. The broker's sizes are then the sums over them.
	LogDirs []LogDir `json:",omitempty"`
	// Cordoned and Fenced brokers get no replicas. Since 4.3.2, Kafka refuses an assignment that includes a cordoned
	// broker, so the partitions on such a broker stay unchanged unless the broker is being removed.
	Cordoned, Fenced bool
	// Excluded brokers get no replicas either. Unlike a cordon, an exclusion is unknown to Kafka, so the partitions on an
	// excluded broker can still be reassigned.
	Excluded bool
	// Why explains a cordon, an exclusion or an unknown capacity, such as "cordoned by annotation". Remedy tells the user
	// how to end that state. Both are used only in messages, and may be empty.
	Why, Remedy string
	// Demoted brokers keep their replicas, but do not become preferred leaders.
	Demoted bool `json:",omitempty"`
	// Unplanned is the broker's traffic from the partitions that are not passed to Make, such as those being reassigned.
	Unplanned Traffic `json:",omitzero"`
}

// LogDir is one of several log directories of a broker.
type LogDir struct {
	Path string
	// Capacity is the size of its disk in bytes. If it is unknown, the directory gets no replicas.
	Capacity int64
	// Reassigned and Other are sizes in bytes: of the replicas that are being reassigned, and of all data but replicas. See
	// Broker.
	Reassigned, Other int64
	// Sharing is the number of log directories that share this directory's disk. See Broker.
	Sharing int `json:",omitempty"`
	// Cordoned and Offline directories get no replicas.
	Cordoned, Offline bool
}

// Partition is a partition with its current assignment. Callers should leave out partitions that are being
// reassigned, and count them in Broker.Reassigned and Broker.Unplanned.
type Partition struct {
	Topic string
	ID    int32
	// Replicas is the assignment, with the preferred leader first.
	Replicas []int32
	// Bytes is the size of one replica.
	Bytes int64
	// BytesIn is the traffic from producers and BytesOut the traffic to consumers, in bytes per second. Both are zero if
	// traffic was not measured.
	BytesIn, BytesOut float64 `json:",omitempty"`
	// LogDirs holds the path of each replica's log directory, in the order of Replicas. A path is empty if it is unknown.
	// LogDirs is nil if no broker has several log directories.
	LogDirs []string `json:",omitempty"`
	// Leader is the current leader, or -1, and InSync is the ISR. The planner uses them to choose the replicas to remove when
	// the replication factor is lowered, and to find replicas that can take over as leader.
	Leader int32
	InSync []int32 `json:",omitempty"`
}

// Assignment is the target assignment of a partition, with the preferred leader first.
type Assignment struct {
	Topic     string
	Partition int32
	Replicas  []int32
	// LogDirs holds the target log directory of each replica that is added or that moves within its broker, by broker
	// ID. It covers only brokers with several log directories.
	LogDirs map[int32]string
}

// LeftOut is a partition for which the plan does not achieve all that the operation asks, with the reason.
type LeftOut struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Why       string `json:"why"`
}

// UnmetGoal is a broker for which the plan does not achieve what the operation asks, with the reason. An example is a broker
// whose disk stays above the limit.
type UnmetGoal struct {
	Broker int32  `json:"broker"`
	Why    string `json:"why"`
}

// Plan lists the partitions that change and the partitions that cannot change as requested, both sorted by topic
// and partition. A partition that moves but cannot be spread over more racks is in both lists.
type Plan struct {
	Assignments []Assignment
	// LeftOut are the partitions that cannot change as requested. Some of their replicas may still move.
	LeftOut []LeftOut
	// Unmet are brokers whose disks stay above the limit, and added brokers that cannot be filled, sorted by ID.
	Unmet []UnmetGoal
	// Hot are the partitions that are too busy for any broker, the busiest first.
	Hot []HotPartition
}

// Make plans an operation. It only fails if the input is inconsistent.
func Make(brokers []Broker, partitions []Partition, op Operation) (Plan, error) {
	p, err := newPlanner(brokers, partitions, op)
	if err != nil {
		return Plan{}, err
	}
	p.run()
	return p.result(), nil
}

// validateAndDefault rejects an inconsistent operation and fills in the defaults.
func (op *Operation) validateAndDefault() error {
	if err := cmp.Or(op.checkMode(), op.checkScope()); err != nil {
		return err
	}
	if op.DiskLimit < 0 || op.DiskLimit > 1 {
		return errors.New("the disk limit is a share of the disk; use a number from 0 to 1")
	}
	if op.TargetDiskDeviation < 0 {
		return errors.New("the desired deviation is negative; use a positive share of the mean, such as 0.04")
	}
	op.DiskLimit = cmp.Or(op.DiskLimit, DefaultDiskLimit)
	op.TargetDiskDeviation = cmp.Or(op.TargetDiskDeviation, DefaultDeviation)
	return nil
}

func (op *Operation) checkMode() error {
	switch op.Mode {
	case Full, RelieveDisks, MoveTopics, BalanceLeaders:
		if len(op.Brokers) > 0 {
			return fmt.Errorf("mode %s applies to all brokers; remove the list of brokers", op.Mode)
		}
	case AddBrokers, RemoveBrokers, DemoteBrokers, PromoteBrokers:
		if len(op.Brokers) == 0 {
			return fmt.Errorf("mode %s needs brokers; name at least one", op.Mode)
		}
	case RemoveDisks:
		if len(op.Disks) == 0 {
			return fmt.Errorf("mode %s needs log directories; name at least one", op.Mode)
		}
	case ChangeReplicationFactor:
		if len(op.Factors) == 0 {
			return fmt.Errorf("mode %s needs replication factors; name at least one topic", op.Mode)
		}
	default:
		return fmt.Errorf("mode %q is unknown; use a mode such as %s, %s or %s", op.Mode, Full, AddBrokers, RemoveBrokers)
	}
	return nil
}

// run computes the target assignments for the operation.
func (p *planner) run() {
	if p.balancesTraffic() {
		p.balanceTraffic()
	} else {
		p.planWithoutTraffic()
	}
	if p.op.Mode.OnlyReorders() || p.hasDemoted && p.op.Mode != ChangeReplicationFactor {
		p.orderFollowers()
	}
}

func (p *planner) planWithoutTraffic() {
	switch p.op.Mode {
	case RemoveDisks:
		p.emptyDisks()
	case ChangeReplicationFactor:
		p.changeReplicas()
	case RemoveBrokers:
		p.placeAndChooseLeaders(p.emptyLeavingBrokers)
	case RelieveDisks:
		p.placeAndChooseLeaders(p.relieveWithFewestBytes)
	case DemoteBrokers:
		p.markDemotedLeaders()
		p.replaceLeaders()
	case BalanceLeaders, PromoteBrokers:
		for range maxRounds {
			if changed, _ := p.chooseLeaders(); !changed {
				break
			}
		}
	default:
		p.balance()
	}
}

// placeAndChooseLeaders alternates between placeReplicas and choosing leaders. It repeats both because choosing leaders may
// move a replica to reduce leader skew, which can make room for replicas that did not fit before.
func (p *planner) placeAndChooseLeaders(placeReplicas func()) {
	for range maxRounds {
		placeReplicas()
		if _, moved := p.chooseLeaders(); !moved {
			return
		}
		p.rechooseLogDirs()
	}
}

// result builds the plan from the differences between the current and the target assignments.
func (p *planner) result() Plan {
	var changed []*partition
	var out Plan
	for i := range p.partitions {
		if part := &p.partitions[i]; p.isChanged(part) || p.leftOutReason(part) != "" {
			changed = append(changed, part)
		}
	}
	slices.SortFunc(changed, func(a, b *partition) int {
		return cmp.Or(int(a.topic-b.topic), cmp.Compare(a.current.ID, b.current.ID))
	})
	for _, part := range changed {
		if why := p.leftOutReason(part); why != "" {
			out.LeftOut = append(out.LeftOut, LeftOut{Topic: part.current.Topic, Partition: part.current.ID, Why: why})
		}
		if p.isChanged(part) {
			replicas := make([]int32, len(part.target))
			for i, b := range part.target {
				replicas[i] = p.brokers[b].ID
			}
			out.Assignments = append(out.Assignments, Assignment{
				Topic: part.current.Topic, Partition: part.current.ID, Replicas: replicas, LogDirs: p.changedDirs(part),
			})
		}
	}
	out.Unmet = p.findBrokerProblems()
	out.Hot = p.hotPartitions()
	return out
}

// isChanged reports whether the plan changes a partition's replicas, their order, or their log directories.
func (p *planner) isChanged(part *partition) bool {
	if !part.everModifiedByPlanner {
		return p.changedDirs(part) != nil
	}
	if len(part.target) != len(part.current.Replicas) {
		return true
	}
	for i, b := range part.target {
		if p.brokers[b].ID != part.current.Replicas[i] {
			return true
		}
	}
	return p.changedDirs(part) != nil
}

// ParsePercent converts a percentage, such as "85%", to the fraction that an Operation takes, such as 0.85.
func ParsePercent(text string) (float64, error) {
	number, isPercent := strings.CutSuffix(strings.TrimSpace(text), "%")
	percent, err := strconv.ParseFloat(number, 64)
	if err != nil || !isPercent || !(percent > 0 && percent <= 100) { // The negation also rejects NaN.
		return 0, fmt.Errorf("%.20q is not a percentage: use one from 0%% to 100%%, such as 85%%", text)
	}
	return percent / 100, nil
}
