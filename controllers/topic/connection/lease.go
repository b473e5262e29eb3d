package connection

import (
	"errors"
	"sync"
)

var errClosed = errors.New("the topics of the Kafka cluster are no longer managed")

// leases has the current clients of a connection, and counts their users. Each batch of KafkaTopics borrows the clients as a
// Lease, so that a reconnect does not close them in the middle of the batch.
type leases struct {
	mu      sync.Mutex
	current *Lease
	// why is the reason why there are no clients.
	why error
	// users counts the batches in progress, including batches that still use replaced clients.
	users int
}

// Lease is a set of clients that batches have borrowed. After a reconnect has replaced the clients, they are closed when their
// last user releases them.
type Lease struct {
	Clients
	of       *leases
	users    int
	replaced bool
}

// Lease lends out the current clients, which the caller must release. Without a connection, it returns clients whose calls all
// fail.
func (c *Connection) Lease() *Lease {
	l := &c.leases
	l.mu.Lock()
	defer l.mu.Unlock()
	lease := l.current
	if lease == nil {
		lease = &Lease{Clients: Clients{Admin: notConnected{why: l.why}}, of: l}
	}
	lease.users++
	l.users++
	return lease
}

// Release ends the caller's use of the clients.
func (l *Lease) Release() {
	l.of.mu.Lock()
	defer l.of.mu.Unlock()
	l.users--
	l.of.users--
	l.closeUnused()
}

func (l *Lease) closeUnused() {
	if l.replaced && l.users == 0 {
		l.Admin.Close()
	}
}

// Use replaces the clients. Batches in progress keep the previous clients.
func (c *Connection) Use(clients Clients) {
	c.leases.set(&Lease{Clients: clients, of: &c.leases}, nil)
}

// Disconnect removes the clients, so that the calls of later batches fail. why is the cause that their errors name.
func (c *Connection) Disconnect(why error) { c.leases.set(nil, why) }

func (l *leases) set(next *Lease, why error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if old := l.current; old != nil {
		old.replaced = true
		old.closeUnused()
	}
	l.current, l.why = next, why
}

// Connected reports whether the connection has clients. It does not check that Kafka is reachable.
func (c *Connection) Connected() bool {
	c.leases.mu.Lock()
	defer c.leases.mu.Unlock()
	return c.leases.current != nil
}

// busy reports whether a batch is in progress.
func (c *Connection) busy() bool {
	c.leases.mu.Lock()
	defer c.leases.mu.Unlock()
	return c.leases.users > 0
}

// disconnectedBy returns the cause of the disconnection if it is a BlockedError, such as a missing Secret.
func (c *Connection) disconnectedBy() (*BlockedError, bool) {
	c.leases.mu.Lock()
	defer c.leases.mu.Unlock()
	return errors.AsType[*BlockedError](c.leases.why)
}
