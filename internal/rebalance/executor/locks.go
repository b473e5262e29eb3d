package executor

import (
	"sync"
)

// Locks make sure that only one rebalance of this process moves replicas of a Kafka cluster at a time. The
// zero value is ready for use.
type Locks struct {
	mu      sync.Mutex
	holders map[string]string
	// waiting has, by cluster, the last one that was refused the lock.
	waiting map[string]string
}

// Acquire takes the lock of a cluster for a holder, which may hold it already. It returns
// who holds the lock, and whether that is the caller.
func (l *Locks) Acquire(cluster, holder string) (current string, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.holders == nil {
		l.holders, l.waiting = map[string]string{}, map[string]string{}
	}
	if current, held := l.holders[cluster]; held {
		if current != holder {
			l.waiting[cluster] = holder
		}
		return current, current == holder
	}
	l.holders[cluster] = holder
	return holder, true
}

// Waiting returns the last one that was refused the lock of a cluster since it was acquired; empty if there
// is none. A holder that can continue later may release the lock for it.
func (l *Locks) Waiting(cluster string) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.waiting[cluster]
}

// Release releases the lock of a cluster, if the holder has it.
func (l *Locks) Release(cluster, holder string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.holders[cluster] == holder {
		delete(l.holders, cluster)
		delete(l.waiting, cluster)
	}
}
