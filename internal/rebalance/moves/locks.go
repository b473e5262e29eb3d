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
	// parent and owner are set in the result of For. parent has the state.
	parent *Locks
	owner  string
}

// For returns the locks for an owner that is known to have brokers of its own, such as a Kafka resource. Two such owners never
// block each other, even if they report the same cluster ID, as they do after a backup was restored into a second namespace.
// Operations that use l itself block, and wait for, all operations with their cluster ID.
func (l *Locks) For(owner string) *Locks { return &Locks{parent: cmp.Or(l.parent, l), owner: owner} }

// lockState locks the mutex of the Locks that has the state, and returns that Locks.
func (l *Locks) lockState() *Locks {
	state := cmp.Or(l.parent, l)
	state.mu.Lock()
	return state
}

// mayShareBrokersWith reports whether the operations of l and those of another owner with the same cluster ID may work on the
// same cluster.
func (l *Locks) mayShareBrokersWith(owner string) bool {
	return l.owner == "" || owner == "" || l.owner == owner
}

type clusterLock struct {
	// holders has an entry for each operation that is admitted to the cluster.
	holders []admittedHolder
	// lastRefused is the name of the last holder that Lock has turned away.
	lastRefused string
	// turns has a channel for each owner with a holder that is between reading partitions and reassigning them: see BeginTurn.
	// The channel is closed when the turn ends.
	turns map[string]chan struct{}
}

type admittedHolder struct {
	Holder
	owner string
	// interruptedBy is the operation for which the holder has to stop, if any.
	interruptedBy Holder
}

// Lock admits an operation to a cluster, or returns the operation that it has to wait for. Lock does not block, and a holder
// may call it again.
//
// A caller that has the priority to interrupt another operation still has to wait: that operation learns from InterruptedBy
// that it has to stop and release the lock.
func (l *Locks) Lock(cluster string, h Holder) (blocker Holder, ok bool) {
	state := l.lockState()
	defer state.mu.Unlock()
	if state.clusters == nil {
		state.clusters = map[string]*clusterLock{}
	}
	c := state.clusters[cluster]
	if c == nil {
		c = &clusterLock{turns: map[string]chan struct{}{}}
		state.clusters[cluster] = c
	}
	ownIndex := c.index(h.Name)
	if ownIndex >= 0 && c.holders[ownIndex].Holder == h {
		return Holder{}, true
	}
	for i := range c.holders {
		other := &c.holders[i]
		priority := h.Mover.PriorityOver(other.Mover)
		if i == ownIndex || priority == RunsBeside || !l.mayShareBrokersWith(other.owner) {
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
		c.holders = append(c.holders, admittedHolder{Holder: h, owner: l.owner})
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
	state := l.lockState()
	defer state.mu.Unlock()
	c := state.clusters[cluster]
	if i := c.index(name); i >= 0 {
		other = c.holders[i].interruptedBy
	}
	return other, other != Holder{}
}

// Release releases the lock of a cluster, if the holder with this name has it.
func (l *Locks) Release(cluster, name string) {
	state := l.lockState()
	defer state.mu.Unlock()
	c := state.clusters[cluster]
	if i := c.index(name); i >= 0 {
		c.holders = slices.Delete(c.holders, i, i+1)
		if len(c.holders) == 0 {
			delete(state.clusters, cluster)
		}
	}
}

// BeginTurn blocks until no other holder of the cluster is in a turn, which is one round of reading partitions and then
// reassigning them. The caller must call endTurn after its own round.
//
// Turns must not overlap, because Kafka has no conditional reassignment: a change of leaders would overwrite a reassignment
// that another holder had started between the read and the write.
func (l *Locks) BeginTurn(ctx context.Context, cluster string) (endTurn func(), err error) {
	for {
		endTurn, otherTurn, err := l.tryTurn(cluster)
		if otherTurn == nil {
			return endTurn, err
		}
		select {
		case <-otherTurn:
		case <-ctx.Done():
			return nil, fmt.Errorf("waiting for another operation to finish its calls to Kafka: %w", ctx.Err())
		}
	}
}

// tryTurn begins a turn, or returns the channel of a turn that has to end first.
func (l *Locks) tryTurn(cluster string) (endTurn func(), otherTurn <-chan struct{}, err error) {
	state := l.lockState()
	defer state.mu.Unlock()
	c := state.clusters[cluster]
	if c == nil {
		return nil, nil, fmt.Errorf("cluster %s is not locked", cluster)
	}
	for owner, turn := range c.turns {
		if l.mayShareBrokersWith(owner) {
			return nil, turn, nil
		}
	}
	c.turns[l.owner] = make(chan struct{})
	return func() {
		defer l.lockState().mu.Unlock()
		close(c.turns[l.owner])
		delete(c.turns, l.owner)
	}, nil, nil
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
	state := l.lockState()
	defer state.mu.Unlock()
	if c := state.clusters[cluster]; c != nil {
		return c.lastRefused
	}
	return ""
}

// IsLocked reports whether an operation of this process is working on a cluster.
func (l *Locks) IsLocked(cluster string) bool {
	state := l.lockState()
	defer state.mu.Unlock()
	c := state.clusters[cluster]
	return c != nil && slices.ContainsFunc(c.holders, func(h admittedHolder) bool { return l.mayShareBrokersWith(h.owner) })
}
