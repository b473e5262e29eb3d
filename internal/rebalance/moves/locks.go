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

// ErrBusy means that an operation that reassigns partitions has to wait for another such operation.
var ErrBusy = errors.New("waiting")

// Holder identifies an operation to Locks, both while it asks for the lock of a cluster and while it holds that lock. Name
// must be unique, and appears in the messages of the operations that wait for this holder.
type Holder struct {
	Mover Mover
	Name  string
}

// InMode returns a copy of h with the kind of operation that fits the mode of its plan. A rebalance whose mode only reorders
// replicas, and so copies no data, becomes a RequestedLeaderRebalance, which has its own priorities.
func (h Holder) InMode(mode placement.Mode) Holder {
	if mode.OnlyReorders() && !h.Mover.OnlyChangesLeaders() {
		h.Mover = RequestedLeaderRebalance
	}
	return h
}

// Busy returns the error for an operation that has to wait for h. The error wraps ErrBusy, and names h.
func (h Holder) Busy() error {
	if h.Mover.OnlyChangesLeaders() {
		return fmt.Errorf("%w for %s, which changes leaders in this Kafka cluster", ErrBusy, h.Name)
	}
	return fmt.Errorf("%w for %s, which moves replicas of this Kafka cluster", ErrBusy, h.Name)
}

// Locks decide which operations of this process may work on a Kafka cluster at the same time, by the table in priorities.go.
// Clusters are identified by Kafka's cluster ID. The zero value is ready for use.
type Locks struct {
	mu       sync.Mutex
	clusters map[string]*clusterLock
}

type clusterLock struct {
	// holders has an entry for each operation that is admitted to the cluster.
	holders []admittedHolder
	// lastRefused is the name of the last holder that Lock has turned away.
	lastRefused string
	// turnMutex is a mutex that can be waited for with a context. The channel has an element while a holder is between
	// reading partitions and reassigning them: see BeginTurn.
	turnMutex chan struct{}
}

type admittedHolder struct {
	Holder
	// interruptedBy is the operation for which the holder has to stop, if any.
	interruptedBy Holder
}

// Lock admits an operation to a cluster, or returns the operation that it has to wait for. Lock does not block, and a holder
// may call it again.
//
// A caller that has the priority to interrupt another operation still has to wait: that operation learns from InterruptedBy
// that it has to stop and release the lock.
func (l *Locks) Lock(cluster string, h Holder) (blocker Holder, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.clusters == nil {
		l.clusters = map[string]*clusterLock{}
	}
	c := l.clusters[cluster]
	if c == nil {
		c = &clusterLock{turnMutex: make(chan struct{}, 1)}
		l.clusters[cluster] = c
	}
	ownIndex := c.index(h.Name)
	if ownIndex >= 0 && c.holders[ownIndex].Holder == h {
		return Holder{}, true
	}
	for i := range c.holders {
		other := &c.holders[i]
		priority := h.Mover.PriorityOver(other.Mover)
		if i == ownIndex || priority == RunsBeside {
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
	if ownIndex >= 0 {
		c.holders[ownIndex].Holder = h
	} else {
		c.holders = append(c.holders, admittedHolder{Holder: h})
	}
	return Holder{}, true
}

// index returns the position of a holder in c.holders. It returns -1 if there is no such holder, or if c is nil.
func (c *clusterLock) index(name string) int {
	if c == nil {
		return -1
	}
	return slices.IndexFunc(c.holders, func(l admittedHolder) bool { return l.Name == name })
}

// InterruptedBy returns the operation for which a holder has to stop and release its lock, if there is one.
func (l *Locks) InterruptedBy(cluster, name string) (other Holder, interrupted bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.clusters[cluster]
	if i := c.index(name); i >= 0 {
		other = c.holders[i].interruptedBy
	}
	return other, other != Holder{}
}

// Release releases the lock of a cluster, if the holder with this name has it.
func (l *Locks) Release(cluster, name string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.clusters[cluster]
	if i := c.index(name); i >= 0 {
		c.holders = slices.Delete(c.holders, i, i+1)
		if len(c.holders) == 0 {
			delete(l.clusters, cluster)
		}
	}
}

// BeginTurn blocks until no other holder of the cluster is in a turn, which is one round of reading partitions and then
// reassigning them. The caller must call endTurn after its own round.
//
// Turns must not overlap, because Kafka has no conditional reassignment: a change of leaders would overwrite a reassignment
// that another holder had started between the read and the write.
func (l *Locks) BeginTurn(ctx context.Context, cluster string) (endTurn func(), err error) {
	l.mu.Lock()
	c := l.clusters[cluster]
	l.mu.Unlock()
	if c == nil {
		return nil, fmt.Errorf("cluster %s is not locked", cluster)
	}
	select {
	case c.turnMutex <- struct{}{}:
		return func() { <-c.turnMutex }, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("waiting for another operation to finish its calls to Kafka: %w", ctx.Err())
	}
}

// Acquire calls Lock with the priority of a KafkaRebalance. It is for programs that embed the controllers, which cannot
// import the type Mover. It returns the name of the lock's holder, and whether that holder is the caller.
func (l *Locks) Acquire(cluster, name string) (current string, ok bool) {
	blocker, ok := l.Lock(cluster, Holder{Mover: KafkaRebalance, Name: name})
	return cmp.Or(blocker.Name, name), ok
}

// Waiting returns the name of the last operation that was refused the lock of a cluster, or "" if there is none. Like Acquire,
// it is for programs that embed the controllers.
func (l *Locks) Waiting(cluster string) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if c := l.clusters[cluster]; c != nil {
		return c.lastRefused
	}
	return ""
}

// IsLocked reports whether an operation of this process is working on a cluster.
func (l *Locks) IsLocked(cluster string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.clusters[cluster]
	return c != nil && len(c.holders) > 0
}
