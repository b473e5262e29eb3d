// Package placement decides which replicas move to which brokers. It is pure and
// deterministic: the same input yields the same plan.
package placement

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Mode is what a plan is for.
type Mode string

// Modes, named as in Strimzi's KafkaRebalance.
const (
	// Full balances the whole cluster.
	Full Mode = "full"
	// AddBrokers moves replicas only to the brokers of the operation, until these hold
	// their share.
	AddBrokers Mode = "add-brokers"
	// RemoveBrokers moves the replicas on the brokers of the operation, and no others.
	RemoveBrokers Mode = "remove-brokers"
	// Relieve moves only as much as necessary for no disk to exceed the limit. Strimzi has no
	// such mode.
	Relieve Mode = "relieve"
	// RemoveDisks empties log directories: their replicas move to others of the same
	// broker.
	RemoveDisks Mode = "remove-disks"
	// MoveTopics moves all replicas of the topics of the Scope to its brokers, and spreads them there.
	// Strimzi has no such mode.
	MoveTopics Mode = "move-topics"
	// ChangeReplicas gives topics other replication factors. Strimzi has no such mode: it
	// is what a KafkaTopic asks for.
	ChangeReplicas Mode = "change-replicas"
	// Leaders balances the cluster by the order of replicas alone, which copies nothing.
	Leaders Mode = "leaders"
	// DemoteBrokers hands all leadership of the brokers of the operation to other replicas, and
	// PromoteBrokers gives them their share of it again. Neither copies anything.
	DemoteBrokers  Mode = "demote-brokers"
	PromoteBrokers Mode = "promote-brokers"
	// Assigned is never planned: a file in Kafka's format has the lists of replicas.
	Assigned Mode = "assignment"
)

// OnlyReorders reports whether the mode changes leaders alone, and so copies nothing.
func (m Mode) OnlyReorders() bool { return m == Leaders || m == DemoteBrokers || m == PromoteBrokers }

// Operation is what to do.
type Operation struct {
	Mode Mode `json:"mode"`
	// Brokers that are added, removed, demoted or promoted.
	Brokers []int32 `json:"brokers,omitempty"`
	// Disks are the log directories to empty, by broker.
	Disks map[int32][]string `json:"disks,omitempty"`
	// Factors are the desired replication factors by topic. Other topics stay as they are.
	Factors map[string]int16 `json:"factors,omitempty"`
	// ExcludedTopics keep their replicas, except those on a removed broker.
	ExcludedTopics []string `json:"excludedTopics,omitempty"`
	// DiskLimit is the share of a disk that may be used; DefaultDiskLimit if zero.
	DiskLimit float64 `json:"diskLimit,omitempty"`
	// Deviation is the desired standard deviation of how full the disks are, as a share
	// of the mean; DefaultDeviation if zero. A smaller one moves more bytes.
	Deviation float64 `json:"deviation,omitempty"`
	// Scope limits the topics that change, and the brokers that get replicas.
	Scope Scope `json:"scope,omitzero"`
}

// Broker is a registered broker.
type Broker struct {
	ID   int32
	Rack string
	// Capacity of its disks in bytes. Without it the broker gets no replicas.
	Capacity int64
	// Reassigned are the bytes on its disks of partitions that are not planned, as they are
	// being reassigned.
	Reassigned int64
	// Other are the bytes on its disks that are not of its partitions: the metadata log,
	// indexes, deleted files, and whatever else shares the disks, other brokers included.
	// They only count for the limit: a broker does not get fewer replicas because of them.
	Other int64
	// Sharing is how many log directories, including those of other brokers, are on its disk:
	// each gets an equal part of the free space, or frees an equal part of the excess.
	Sharing int `json:",omitempty"`
	// LogDirs of a broker that has several; its own numbers of bytes are their sums.
	LogDirs []LogDir `json:",omitempty"`
	// Cordoned and Fenced brokers get no replicas. From Kafka 4.3.2 on a list of replicas
	// that names a cordoned broker is refused, so partitions with a replica on one stay
	// as they are, unless that broker is being removed.
	Cordoned, Fenced bool
	// Excluded brokers get no replicas either, but Kafka does not know that: their partitions
	// may change.
	Excluded bool
	// Why it is Cordoned or Excluded, or its Capacity is not known, such as "cordoned by
	// annotation", and the Remedy, such as "remove the annotation". Both may be empty.
	Why, Remedy string
	// Demoted brokers keep their replicas, but become no preferred leaders.
	Demoted bool `json:",omitempty"`
	// Unplanned is its traffic of partitions that are not planned.
	Unplanned Traffic `json:",omitzero"`
}

// LogDir is one of several log directories of a broker.
type LogDir struct {
	Path string
	// Capacity of its disk in bytes. Without it the directory gets no replicas.
	Capacity int64
	// Reassigned and Other are the bytes on its disk, as for a Broker.
	Reassigned, Other int64
	// Sharing is how many log directories are on its disk, as for a Broker.
	Sharing int `json:",omitempty"`
	// Cordoned and Offline directories get no replicas.
	Cordoned, Offline bool
}

// Partition of a topic. Those with a reassignment in flight are best left out.
type Partition struct {
	Topic string
	ID    int32
	// Replicas in order: the first one is the preferred leader.
	Replicas []int32
	// Bytes of one replica.
	Bytes int64
	// BytesIn from producers and BytesOut to consumers, in bytes a second; zero if they were not measured.
	BytesIn, BytesOut float64 `json:",omitempty"`
	// LogDirs are the paths where the replicas are, in the order of Replicas: empty where
	// that is not known, and nil if none of the brokers has several.
	LogDirs []string `json:",omitempty"`
	// Leader and InSync replicas decide which ones a lower replication factor removes, and which can
	// take over as leaders. Leader is -1 without one.
	Leader int32
	InSync []int32 `json:",omitempty"`
}

// Assignment is the new list of replicas of a partition, the preferred leader first.
type Assignment struct {
	Topic     string
	Partition int32
	Replicas  []int32
	// LogDirs are where replicas go, by broker, if the broker has several log directories:
	// those that are added, and those that move within their broker. Replicas are as they
	// were if only log directories change.
	LogDirs map[int32]string
}

// LeftOut is a partition that cannot be changed as requested, and Why.
type LeftOut struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Why       string `json:"why"`
}

// Unmet is a broker for which the operation does not reach its goal, and Why.
type Unmet struct {
	Broker int32  `json:"broker"`
	Why    string `json:"why"`
}

// Plan has the partitions that change and those that cannot change as they should, both
// sorted by topic and partition. One that moves, but cannot be spread over more racks,
// is in both.
type Plan struct {
	Assignments []Assignment
	LeftOut     []LeftOut
	// Unmet are brokers whose disks stay above the limit, and added ones that can get no
	// replicas, sorted by ID.
	Unmet []Unmet
	// Hot are the partitions that are too busy for any broker, the busiest first.
	Hot []Hot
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

// check also fills in the defaults.
func (op *Operation) check() error {
	if err := cmp.Or(op.checkMode(), op.checkScope()); err != nil {
		return err
	}
	if op.DiskLimit < 0 || op.DiskLimit > 1 {
		return errors.New("the disk limit is a share of the disk; use a number from 0 to 1")
	}
	if op.Deviation < 0 {
		return errors.New("the desired deviation is negative; use a positive share of the mean, such as 0.04")
	}
	op.DiskLimit = cmp.Or(op.DiskLimit, DefaultDiskLimit)
	op.Deviation = cmp.Or(op.Deviation, DefaultDeviation)
	return nil
}

func (op *Operation) checkMode() error {
	switch op.Mode {
	case Full, Relieve, MoveTopics, Leaders:
		if len(op.Brokers) > 0 {
			return fmt.Errorf("mode %s is for all brokers; name none", op.Mode)
		}
	case AddBrokers, RemoveBrokers, DemoteBrokers, PromoteBrokers:
		if len(op.Brokers) == 0 {
			return fmt.Errorf("mode %s needs brokers; name at least one", op.Mode)
		}
	case RemoveDisks:
		if len(op.Disks) == 0 {
			return fmt.Errorf("mode %s needs log directories; name at least one", op.Mode)
		}
	case ChangeReplicas:
		if len(op.Factors) == 0 {
			return fmt.Errorf("mode %s needs replication factors; name at least one topic", op.Mode)
		}
	default:
		return fmt.Errorf("mode %q is unknown; use %s, %s, %s, %s or %s", op.Mode, Full, Relieve, AddBrokers, RemoveBrokers, RemoveDisks)
	}
	return nil
}

func (p *planner) run() {
	if p.weighsTraffic() {
		p.balanceTraffic()
	} else {
		p.planBySize()
	}
	if p.op.Mode.OnlyReorders() || p.demoted && p.op.Mode != ChangeReplicas {
		p.orderFollowers()
	}
}

func (p *planner) planBySize() {
	switch p.op.Mode {
	case RemoveDisks:
		p.emptyDisks()
	case ChangeReplicas:
		p.changeReplicas()
	case RemoveBrokers:
		p.placeWith(p.drain)
	case Relieve:
		p.placeWith(p.relieveWithLeast)
	case DemoteBrokers:
		p.oust()
		p.replaceLeaders()
	case Leaders, PromoteBrokers:
		for range maxRounds {
			if changed, _ := p.chooseLeaders(); !changed {
				break
			}
		}
	default:
		p.balance()
	}
}

// placeWith places replicas and chooses leaders. Where replicas move for the leaders' sake, that
// may make room for others.
func (p *planner) placeWith(place func()) {
	for range maxRounds {
		place()
		if _, moved := p.chooseLeaders(); !moved {
			return
		}
		p.arrange()
	}
}

// result compares the lists with those of the input.
func (p *planner) result() Plan {
	var changed []*partition
	var out Plan
	for i := range p.parts {
		if part := &p.parts[i]; p.changed(part) || p.blocker(part) != "" {
			changed = append(changed, part)
		}
	}
	slices.SortFunc(changed, func(a, b *partition) int {
		return cmp.Or(int(a.topic-b.topic), cmp.Compare(a.in.ID, b.in.ID))
	})
	for _, part := range changed {
		if why := p.blocker(part); why != "" {
			out.LeftOut = append(out.LeftOut, LeftOut{Topic: part.in.Topic, Partition: part.in.ID, Why: why})
		}
		if p.changed(part) {
			replicas := make([]int32, len(part.now))
			for i, b := range part.now {
				replicas[i] = p.brokers[b].ID
			}
			out.Assignments = append(out.Assignments, Assignment{
				Topic: part.in.Topic, Partition: part.in.ID, Replicas: replicas, LogDirs: p.newDirs(part),
			})
		}
	}
	out.Unmet = p.unmet()
	out.Hot = p.hot()
	return out
}

func (p *planner) changed(part *partition) bool {
	if !part.touched {
		return p.newDirs(part) != nil
	}
	if len(part.now) != len(part.in.Replicas) {
		return true
	}
	for i, b := range part.now {
		if p.brokers[b].ID != part.in.Replicas[i] {
			return true
		}
	}
	return p.newDirs(part) != nil
}

// ParseShare parses a percentage, such as "85%", for an Operation.
func ParseShare(text string) (float64, error) {
	number, isPercent := strings.CutSuffix(strings.TrimSpace(text), "%")
	percent, err := strconv.ParseFloat(number, 64)
	if err != nil || !isPercent || !(percent > 0 && percent <= 100) { // not a number is neither
		return 0, fmt.Errorf("%.20q is not a percentage: use one from 0%% to 100%%, such as 85%%", text)
	}
	return percent / 100, nil
}
