package connection

import (
	"errors"
	"sync"
)

var errClosed = errors.New("the topics of the Kafka cluster are no longer managed")

// leases has the clients in use. Batches share them, and they are replaced only between batches.
type leases struct {
	mu      sync.Mutex
	current *Lease
	// why is the reason why there are no clients.
	why error
	// users counts the batches in progress, including batches that still use replaced clients.
	users int
}

// Lease lends clients to a batch. Clients that were replaced are closed after their last
// batch.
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

// Use makes all new batches use other clients.
func (c *Connection) Use(clients Clients) {
	c.leases.set(&Lease{Clients: clients, of: &c.leases}, nil)
}

// Disconnect makes all new calls fail.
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

// disconnectedBy returns the blocker that caused the cluster to be disconnected, if one
// did.
func (c *Connection) disconnectedBy() (*BlockedError, bool) {
	c.leases.mu.Lock()
	defer c.leases.mu.Unlock()
	return errors.AsType[*BlockedError](c.leases.why)
}
