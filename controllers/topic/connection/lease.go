package connection

import (
	"errors"
	"sync"
)

var errClosed = errors.New("the topics of the Kafka cluster are no longer managed")

// clientLender has the current Kafka clients of a connection, and counts their borrowers. Each batch of KafkaTopics borrows the
// clients, so that a reconnect does not close them in the middle of the batch.
type clientLender struct {
	mu sync.Mutex
	// current has the clients to lend out, or is nil. The type Lease is unrelated to the Kubernetes Lease.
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
	lender    *clientLender
	borrowers int
	replaced  bool
}

// Lease lends out the current clients, which the caller must release. Without a connection, it returns clients whose calls all
// fail.
func (c *Connection) Lease() *Lease {
	l := &c.lender
	l.mu.Lock()
	defer l.mu.Unlock()
	lease := l.current
	if lease == nil {
		lease = &Lease{Clients: Clients{Admin: disconnectedAdmin{cause: l.disconnectCause}}, lender: l}
	}
	lease.borrowers++
	l.activeBorrowers++
	return lease
}

// Release ends the caller's use of the clients.
func (l *Lease) Release() {
	l.lender.mu.Lock()
	defer l.lender.mu.Unlock()
	l.borrowers--
	l.lender.activeBorrowers--
	l.closeIfReplacedAndUnused()
}

func (l *Lease) closeIfReplacedAndUnused() {
	if l.replaced && l.borrowers == 0 {
		l.Admin.Close()
	}
}

// Use replaces the clients. Batches in progress keep the previous clients.
func (c *Connection) Use(clients Clients) {
	c.lender.replaceClients(&Lease{Clients: clients, lender: &c.lender}, nil)
}

// Disconnect removes the clients, so that the calls of later batches fail with an error that names cause.
func (c *Connection) Disconnect(cause error) { c.lender.replaceClients(nil, cause) }

func (l *clientLender) replaceClients(next *Lease, cause error) {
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
	c.lender.mu.Lock()
	defer c.lender.mu.Unlock()
	return c.lender.current != nil
}

// hasBatchInProgress reports whether a batch has borrowed clients and not released them yet.
func (c *Connection) hasBatchInProgress() bool {
	c.lender.mu.Lock()
	defer c.lender.mu.Unlock()
	return c.lender.activeBorrowers > 0
}

// problemThatPreventsConnecting returns the cause of the disconnection if it is a BlockedError, such as a missing Secret.
func (c *Connection) problemThatPreventsConnecting() (*BlockedError, bool) {
	c.lender.mu.Lock()
	defer c.lender.mu.Unlock()
	return errors.AsType[*BlockedError](c.lender.disconnectCause)
}
