package moves

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// ErrBusy means that a mover has to wait for another one.
var ErrBusy = errors.New("waiting")

// Holder is a mover with the name that it has in the messages of others. The name identifies it.
type Holder struct {
	Mover Mover
	Name  string
}

// InMode returns the holder of a plan in some mode: a rebalance that only changes leaders has other priorities.
func (h Holder) InMode(mode placement.Mode) Holder {
	if mode.OnlyReorders() && !h.Mover.OnlyChangesLeaders() {
		h.Mover = LeaderRebalance
	}
	return h
}

// Busy returns the ErrBusy of a mover that waits for this one.
func (h Holder) Busy() error {
	if h.Mover.OnlyChangesLeaders() {
		return fmt.Errorf("%w for %s, which changes leaders in this Kafka cluster", ErrBusy, h.Name)
	}
	return fmt.Errorf("%w for %s, which moves replicas of this Kafka cluster", ErrBusy, h.Name)
}

// Locks enforce the priorities among the movers of this process, by Kafka's cluster ID. The zero value is ready for use.
type Locks struct {
	mu       sync.Mutex
	clusters map[string]*clusterLock
}

type clusterLock struct {
	leases      []lease
	lastRefused string
	// turn has an element while a holder is between reading partitions and reassigning them.
	turn chan struct{}
}

type lease struct {
	Holder
	// interruptedBy is the mover for which the holder has to stop, if any.
	interruptedBy Holder
}

// Lock admits a mover to a cluster, or returns the mover that it has to wait for. It does not block, and a holder
// may call it again. Movers that the caller interrupts learn of that from InterruptedBy.
func (l *Locks) Lock(cluster string, h Holder) (blocker Holder, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.clusters == nil {
		l.clusters = map[string]*clusterLock{}
	}
	c := l.clusters[cluster]
	if c == nil {
		c = &clusterLock{turn: make(chan struct{}, 1)}
		l.clusters[cluster] = c
	}
	own := c.index(h.Name)
	if own >= 0 && c.leases[own].Holder == h {
		return Holder{}, true
	}
	for i := range c.leases {
		other := &c.leases[i]
		priority := h.Mover.PriorityOver(other.Mover)
		if i == own || priority == RunsBeside {
			continue
		}
		if priority == Interrupts {
			other.interruptedBy = h
		}
		blocker = other.Holder
	}
	if blocker != (Holder{}) {
		c.lastRefused = h.Name
		return blocker, false
	}
	if own >= 0 {
		c.leases[own].Holder = h
	} else {
		c.leases = append(c.leases, lease{Holder: h})
	}
	return Holder{}, true
}

// index returns -1 if there is no such holder, or c is nil.
func (c *clusterLock) index(name string) int {
	if c == nil {
		return -1
	}
	return slices.IndexFunc(c.leases, func(l lease) bool { return l.Name == name })
}

// InterruptedBy returns the mover for which a holder has to stop and release its lock, if there is one.
func (l *Locks) InterruptedBy(cluster, name string) (other Holder, interrupted bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.clusters[cluster]
	if i := c.index(name); i >= 0 {
		other = c.leases[i].interruptedBy
	}
	return other, other != Holder{}
}

// Release releases the lock of a cluster, if the holder with this name has it.
func (l *Locks) Release(cluster, name string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.clusters[cluster]
	if i := c.index(name); i >= 0 {
		c.leases = slices.Delete(c.leases, i, i+1)
		if len(c.leases) == 0 {
			delete(l.clusters, cluster)
		}
	}
}

// BeginTurn makes the holders of a cluster take turns. Kafka has no conditional reassignment, so a change of leaders
// would replace a reassignment that another holder had started between its read and its write.
func (l *Locks) BeginTurn(ctx context.Context, cluster string) (endTurn func(), err error) {
	l.mu.Lock()
	c := l.clusters[cluster]
	l.mu.Unlock()
	if c == nil {
		return nil, fmt.Errorf("cluster %s is not locked", cluster)
	}
	select {
	case c.turn <- struct{}{}:
		return func() { <-c.turn }, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("waiting for the requests of another mover to Kafka: %w", ctx.Err())
	}
}

// Acquire is Lock with the priority of a KafkaRebalance, for programs that embed the controllers and cannot name a
// Mover. It returns who holds the lock, and whether that is the caller.
func (l *Locks) Acquire(cluster, name string) (current string, ok bool) {
	blocker, ok := l.Lock(cluster, Holder{Mover: KafkaRebalance, Name: name})
	return cmp.Or(blocker.Name, name), ok
}

// Waiting returns the last mover that was refused the lock of a cluster, for such programs; empty if there is none.
func (l *Locks) Waiting(cluster string) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if c := l.clusters[cluster]; c != nil {
		return c.lastRefused
	}
	return ""
}

// IsLocked reports whether a mover of this process is working on a cluster.
func (l *Locks) IsLocked(cluster string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.clusters[cluster]
	return c != nil && len(c.leases) > 0
}
