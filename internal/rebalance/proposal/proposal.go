// Package proposal has the proposal of a rebalance: it is shown, approved, stored and then executed
// unchanged.
package proposal

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Proposal is a plan with all that is needed to execute it, also by another process.
type Proposal struct {
	// MadeAt is when the cluster was observed.
	MadeAt time.Time `json:"madeAt"`
	// ClusterID is Kafka's own ID of the cluster.
	ClusterID string `json:"clusterID"`
	// Operation that was planned.
	Operation placement.Operation `json:"operation"`
	// Steps, sorted by topic and partition: at most one for each partition.
	Steps []Step `json:"steps"`
	// LeftOut and Unmet say what the plan does not reach, and why.
	LeftOut []placement.LeftOut `json:"leftOut,omitempty"`
	Unmet   []placement.Unmet   `json:"unmet,omitempty"`
	// Brokers before and after, sorted by ID.
	Brokers []Broker `json:"brokers"`
	// Throttles as they were set before the rebalance, which restores them.
	Throttles Throttles `json:"throttles"`
	// Traffic is nil for a plan without it.
	Traffic *Traffic `json:"traffic,omitempty"`
}

// Step changes the replicas of one partition, or the log directories that they are in.
type Step struct {
	Topic string `json:"topic"`
	// TopicID keeps the step from being applied to another topic of the same name.
	TopicID   string `json:"topicID"`
	Partition int32  `json:"partition"`
	// From are the observed replicas in order, To the planned ones. They are equal if only log
	// directories change, or only the preferred leader is elected.
	From []int32 `json:"from"`
	To   []int32 `json:"to"`
	// Bytes of one replica.
	Bytes int64 `json:"bytes"`
	// LogDirs are where replicas go, by broker, where the broker has several: those that
	// are added, and those that move within their broker.
	LogDirs map[int32]string `json:"logDirs,omitempty"`
}

// Broker is what a broker holds before and after the rebalance.
type Broker struct {
	ID   int32  `json:"id"`
	Rack string `json:"rack,omitempty"`
	// Capacity of its disks in bytes; zero where it is not known, or other brokers are on the
	// same disk.
	Capacity int64 `json:"capacity,omitempty"`
	Before   Load  `json:"before"`
	After    Load  `json:"after"`
	// Incoming are the bytes that are copied to it, Outgoing those that are copied from
	// partitions that it leads. The larger of the two is what its network has to carry.
	Incoming int64 `json:"incoming"`
	Outgoing int64 `json:"outgoing"`
	// Closed is why it gets no replicas; empty if it can.
	Closed string `json:"closed,omitempty"`
	// Demoted reports that it is demoted afterwards.
	Demoted bool `json:"demoted,omitempty"`
}

// Load of a broker.
type Load struct {
	// Bytes on its disks, those that are not of partitions included; without a Capacity only
	// those of its partitions.
	Bytes    int64 `json:"bytes"`
	Replicas int64 `json:"replicas"`
	// Leaders are the partitions that the broker leads.
	Leaders int64 `json:"leaders"`
	// Traffic is zero in a plan without it.
	Traffic placement.Traffic `json:"traffic,omitzero"`
}

// Throttles that were set by somebody else.
type Throttles struct {
	// Rates by broker.
	Rates map[int32]observed.ThrottleRates `json:"rates,omitempty"`
	// Replicas by topic.
	Replicas map[string]observed.ThrottledReplicas `json:"replicas,omitempty"`
}

// Unread are the brokers that did not answer when the cluster was observed. Their throttles are not known:
// only the brokers themselves report them.
func (p *Proposal) Unread() []int32 {
	var out []int32
	for i := range p.Brokers {
		if _, known := p.Throttles.Rates[p.Brokers[i].ID]; !known && p.Brokers[i].Capacity == 0 {
			out = append(out, p.Brokers[i].ID)
		}
	}
	return out
}

// Bytes that are copied between brokers.
func (p *Proposal) Bytes() int64 {
	var sum int64
	for i := range p.Brokers {
		sum += p.Brokers[i].Incoming
	}
	return sum
}

// Busiest is how many bytes the busiest broker copies: the rebalance takes at least the time for these bytes
// at a broker's bandwidth.
func (p *Proposal) Busiest() int64 {
	var most int64
	for i := range p.Brokers {
		most = max(most, p.Brokers[i].Incoming, p.Brokers[i].Outgoing)
	}
	return most
}

func (p *Proposal) removes(broker int32) bool {
	return p.Operation.Mode == placement.RemoveBrokers && slices.Contains(p.Operation.Brokers, broker)
}

// Make plans an operation on an observed cluster. It is pure: the same input yields
// the same proposal. It fails only where the input contradicts itself.
func Make(s *Snapshot, op placement.Operation) (*Proposal, error) {
	includes, err := op.Scope.TopicFilter()
	if err != nil {
		return nil, err
	}
	out := &Proposal{MadeAt: s.At, ClusterID: s.ClusterID, Operation: op, Throttles: throttlesBefore(s, op)}
	partitions := make([]placement.Partition, 0, len(s.Partitions))
	disks := newDisks(s)
	for i := range s.Partitions {
		p := &s.Partitions[i]
		if why := p.fixed(op); why != "" {
			if p.isMissedBy(op, includes) {
				out.LeftOut = append(out.LeftOut, placement.LeftOut{Topic: p.Topic, Partition: p.ID, Why: why})
			}
			continue
		}
		partitions = append(partitions, placement.Partition{
			Topic: p.Topic, ID: p.ID, Replicas: p.Replicas, Bytes: max(0, p.Bytes), Leader: p.Leader, InSync: p.inSync(), LogDirs: disks.of(p),
			BytesIn: p.BytesIn, BytesOut: p.BytesOut,
		})
	}
	made, err := placement.Make(planBrokers(s, disks, op), partitions, op)
	if err != nil {
		return nil, err
	}
	if op.Mode == placement.PromoteBrokers {
		made.Assignments, out.LeftOut = completePromotion(s, op, includes, made.Assignments, loadsOf(s, disks, op))
	}
	out.LeftOut = append(out.LeftOut, made.LeftOut...)
	slices.SortStableFunc(out.LeftOut, func(a, b placement.LeftOut) int {
		return cmp.Or(strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	out.Unmet = made.Unmet
	loads := loadsOf(s, disks, op)
	out.Steps = steps(s, op, includes, made.Assignments, loads)
	out.Brokers = loads.sorted()
	out.closeBarred()
	out.setTraffic(s.measured(), made.Hot)
	return out, nil
}

// barred is why a broker that is out of scope gets no replicas.
const barred = "it is excluded"

func (p *Proposal) closeBarred() {
	for i := range p.Brokers {
		if b := &p.Brokers[i]; p.Operation.Scope.Bars(b.ID) && !p.removes(b.ID) {
			b.Closed = cmp.Or(b.Closed, barred)
		}
	}
}

// steps are the planned changes and elections, which it also applies to the loads.
func steps(s *Snapshot, op placement.Operation, includes func(string) bool, planned []placement.Assignment, loads loads) []Step {
	out := make([]Step, 0, len(planned))
	mayLead := eligibleLeaders(s, op)
	for i := range s.Partitions {
		p := &s.Partitions[i]
		step := Step{Topic: p.Topic, TopicID: p.TopicID, Partition: p.ID, From: p.Replicas, To: p.Replicas, Bytes: max(0, p.Bytes)}
		switch {
		// Both are sorted.
		case len(planned) > 0 && planned[0].Topic == p.Topic && planned[0].Partition == p.ID:
			step.To = planned[0].Replicas
			step.LogDirs = planned[0].LogDirs
			planned = planned[1:]
		case !p.needsElection(op, includes, mayLead):
			continue
		}
		loads.apply(&step, p)
		out = append(out, step)
	}
	return out
}

// throttlesBefore are the throttles to restore. What is set for a new broker was left by one
// that had its ID: Kafka keeps the options of brokers that were removed, and one that is
// stopped as soon as it is empty still has the throttle of its own removal.
func throttlesBefore(s *Snapshot, op placement.Operation) Throttles {
	if op.Mode != placement.AddBrokers {
		return s.Throttles
	}
	out := s.Throttles
	out.Rates = maps.Clone(out.Rates)
	for _, id := range op.Brokers {
		if _, set := out.Rates[id]; set {
			out.Rates[id] = observed.ThrottleRates{}
		}
	}
	return out
}

// isMissedBy reports whether an operation is incomplete without a partition that cannot be planned.
func (p *PartitionSnapshot) isMissedBy(op placement.Operation, includes func(topic string) bool) bool {
	switch op.Mode {
	case placement.DemoteBrokers:
		return slices.ContainsFunc(op.Brokers, func(id int32) bool { return p.Leader == id || slices.Index(p.Replicas, id) == 0 })
	case placement.PromoteBrokers:
		return false // That depends on the other partitions, so completePromotion decides it.
	default:
		return p.concerns(op, includes)
	}
}

// concerns reports whether an operation asks for a change of the partition.
func (p *PartitionSnapshot) concerns(op placement.Operation, includes func(topic string) bool) bool {
	switch op.Mode {
	case placement.RemoveBrokers, placement.DemoteBrokers:
		return slices.ContainsFunc(p.Replicas, func(id int32) bool { return slices.Contains(op.Brokers, id) })
	case placement.RemoveDisks:
		return slices.ContainsFunc(p.Replicas, func(id int32) bool { return len(op.Disks[id]) > 0 })
	case placement.MoveTopics:
		return includes(p.Topic) && slices.ContainsFunc(p.Replicas, op.Scope.Bars)
	case placement.ChangeReplicas:
		// A reassignment in flight may lead to the factor already.
		factor, asked := op.Factors[p.Topic]
		return asked && len(p.Replicas)-len(p.Removing) != int(factor)
	default:
		return includes(p.Topic) && !slices.Contains(op.ExcludedTopics, p.Topic)
	}
}

func (p *PartitionSnapshot) inSync() []int32 {
	if len(p.OutOfSync) == 0 {
		return p.Replicas
	}
	return brokerids.Without(p.Replicas, p.OutOfSync)
}

// fixed is why a partition cannot be planned; empty where it can.
func (p *PartitionSnapshot) fixed(op placement.Operation) string {
	switch {
	case p.Reassigning():
		return "it is being reassigned already: " + p.reassignment() + "; wait until that is done, then plan again"
	// A replication factor can be lowered whatever the size, and what is raised is read from
	// a leader that has to run for it.
	case p.Bytes < 0 && op.Mode != placement.ChangeReplicas && !op.Mode.OnlyReorders():
		return fmt.Sprintf("its size is not known: none of its replicas could be read on %s; start one of them", words.Brokers(p.Replicas, words.All))
	}
	return ""
}

func (p *PartitionSnapshot) reassignment() string {
	var changes []string
	if len(p.Adding) > 0 {
		changes = append(changes, "to "+words.Brokers(p.Adding, words.All))
	}
	if len(p.Removing) > 0 {
		changes = append(changes, "off "+words.Brokers(p.Removing, words.All))
	}
	return strings.Join(changes, ", ")
}
