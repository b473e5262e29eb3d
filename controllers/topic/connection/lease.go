package connection

import (
	"errors"
	"sync"
)

var errClosed = errors.New("the topics of the Kafka cluster are no longer managed")

// leaseTracker has the current Kafka clients of a connection, and counts their borrowers. Each batch of KafkaTopics borrows the
// clients as a Lease, so that a reconnect does not close them in the middle of the batch.
type leaseTracker struct {
	mu      sync.Mutex
	current *Lease
	// disconnectCause is the reason why there are no clients.
	disconnectCause error
	// activeBorrowers counts the batches in progress, including batches that still use replaced clients.
	activeBorrowers int
}

// Lease is a set of Kafka clients that batches have borrowed; it is unrelated to the Kubernetes Lease. After a reconnect has
// replaced the clients, they are closed when their last borrower releases them.
type Lease struct {
	Clients
	tracker   *leaseTracker
	borrowers int
	replaced  bool
}

// Lease lends out the current clients, which the caller must release. Without a connection, it returns clients whose calls all
// fail.
func (c *Connection) Lease() *Lease {
	l := &c.leases
	l.mu.Lock()
	defer l.mu.Unlock()
	lease := l.current
	if lease == nil {
		lease = &Lease{Clients: Clients{Admin: disconnectedAdmin{cause: l.disconnectCause}}, tracker: l}
	}
	lease.borrowers++
	l.activeBorrowers++
	return lease
}

// Release ends the caller's use of the clients.
func (l *Lease) Release() {
	l.tracker.mu.Lock()
	defer l.tracker.mu.Unlock()
	l.borrowers--
	l.tracker.activeBorrowers--
	l.closeIfReplacedAndUnused()
}

func (l *Lease) closeIfReplacedAndUnused() {
	if l.replaced && l.borrowers == 0 {
		l.Admin.Close()
	}
}

// Use replaces the clients. Batches in progress keep the previous clients.
func (c *Connection) Use(clients Clients) {
	c.leases.replaceClients(&Lease{Clients: clients, tracker: &c.leases}, nil)
}

// Disconnect removes the clients, so that the calls of later batches fail with an error that names cause.
func (c *Connection) Disconnect(cause error) { c.leases.replaceClients(nil, cause) }

func (l *leaseTracker) replaceClients(next *Lease, cause error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if old := l.current; old != nil {
		old.replaced = true
		old.closeIfReplacedAndUnused()
	}
	l.current, l.disconnectCause = next, cause
}

// Connected reports whether the connection has clients. It does not check that Kafka is reachable.
func (c *Connection) Connected() bool {
	c.leases.mu.Lock()
	defer c.leases.mu.Unlock()
	return c.leases.current != nil
}

// hasActiveLeases reports whether a batch is in progress.
func (c *Connection) hasActiveLeases() bool {
	c.leases.mu.Lock()
	defer c.leases.mu.Unlock()
	return c.leases.activeBorrowers > 0
}

// disconnectBlocker returns the cause of the disconnection if it is a BlockedError, such as a missing Secret.
func (c *Connection) disconnectBlocker() (*BlockedError, bool) {
	c.leases.mu.Lock()
	defer c.leases.mu.Unlock()
	return errors.AsType[*BlockedError](c.leases.disconnectCause)
}
