package rolling

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// checkBroker returns a Wait if restarting a broker would take partitions below min.insync.replicas, or if that cannot be
// determined.
func (c *cluster) checkBroker(n Node) *Wait {
	s := c.impacts[n.ID]
	switch {
	case !c.in.Partitions.Known():
		return c.unobservedWait(n, "the partitions", c.in.Partitions.Err())
	case s.needed.count > 0:
		return partitionsWait(n, s.needed)
	case s.unknown.count > 0:
		return c.minimumWait(n, s.unknown)
	}
	return nil
}

func partitionsWait(n Node, needed sample) *Wait {
	return &Wait{n.ID, CausePartitions, fmt.Sprintf("without node %d %s would have too few replicas in sync for min.insync.replicas; "+
		"bring their other replicas back in sync, or, %s", n.ID, needed.text(), manualRestartAdvice(n.Pod))}
}

func (c *cluster) minimumWait(n Node, unknown sample) *Wait {
	reason := "their topics are new"
	if err := c.in.MinInSync.Err(); err != nil {
		reason = err.Error()
	}
	return &Wait{n.ID, CauseUnobserved, fmt.Sprintf("node %d is in sync for %s whose min.insync.replicas could not be read (%s)", n.ID, unknown.text(), reason)}
}

// Topics returns the sorted topics whose min.insync.replicas the caller has to read before it calls Next. These are the
// topics with an in-sync replica on a broker that is due for a restart and waits for nothing else.
func Topics(in Input) []string {
	c := newCluster(in)
	nodes := map[int32]bool{}
	// As in Next, turn is the first healthy node in the restart order. Nodes of a later rank than turn are not considered
	// yet.
	var turn *Node
	for _, n := range c.candidates() {
		if turn != nil && c.rank(*turn) != c.rank(n) {
			break
		}
		if turn == nil && c.rank(n) > rankBehind {
			turn = &n
		}
		if c.asBroker(n) == up && c.checkOrder(n) == nil {
			nodes[n.ID] = true
		}
	}
	partitions, _ := in.Partitions.Get()
	topics := map[string]bool{}
	for _, p := range partitions {
		if slices.ContainsFunc(p.InSync, func(id int32) bool { return nodes[id] }) {
			topics[p.Topic] = true
		}
	}
	return slices.Sorted(maps.Keys(topics))
}

// maxSampleNames is how many partitions a message names.
const maxSampleNames = 3

// sample counts partitions, and keeps the names of the first few for a message.
type sample struct {
	count int
	names []string
}

func (s *sample) add(p observed.Partition) {
	s.count++
	if len(s.names) < maxSampleNames {
		s.names = append(s.names, fmt.Sprintf("%s-%d", p.Topic, p.ID))
	}
}

// text formats the sample for a message, as in "2 partitions (orders-0, orders-1)".
func (s sample) text() string {
	text := words.Count(s.count, "partition") + " (" + strings.Join(s.names, ", ")
	if s.count > len(s.names) {
		text += ", …"
	}
	return text + ")"
}

// impact is what the restart of one node means for the partitions.
type impact struct {
	inLiveISR   bool   // the node is in the ISR of a partition that has a leader
	behind      sample // partitions whose replica on the node is out of sync
	needed      sample // partitions that would fall below min.insync.replicas until other replicas catch up
	unknown     sample // partitions with the node in their ISR, whose min.insync.replicas is not known
	unavoidable sample // partitions that fall below min.insync.replicas however long the restart waits
}

// impacts computes the impact of each node's restart, in a single pass over the partitions.
func (in Input) impacts() map[int32]*impact {
	of := make(map[int32]*impact, len(in.Nodes))
	for _, n := range in.Nodes {
		of[n.ID] = &impact{}
	}
	partitions, _ := in.Partitions.Get()
	minimums, _ := in.MinInSync.Get()
	for _, p := range partitions {
		minimum, known := minimums[p.Topic]
		known = known || in.evicting && isFullyInSync(p)
		for _, id := range p.Replicas {
			s := of[id]
			if s == nil {
				continue
			}
			if !slices.Contains(p.InSync, id) {
				if health.Lags(&p, id) {
					s.behind.add(p)
				}
				continue
			}
			s.inLiveISR = s.inLiveISR || p.Leader >= 0
			s.countWithout(id, p, minimum, known)
		}
	}
	return of
}

// countWithout adds a partition to i.unknown, i.needed, i.unavoidable or none of them, depending on what happens when broker
// leaves its ISR. If min.insync.replicas requires all replicas, any restart blocks writes, no matter how long it waits. In
// that case the restart waits only until all replicas are in sync, so that the other replicas keep serving reads.
func (i *impact) countWithout(broker int32, p observed.Partition, minimum int, known bool) {
	switch {
	case !known:
		i.unknown.add(p)
	case health.AvailabilityWithout(&p, minimum, broker) == health.Writable:
	case !isFullyInSync(p):
		i.needed.add(p)
	default:
		i.unavoidable.add(p)
	}
}
