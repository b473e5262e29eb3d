package transport

import (
	"context"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

// Hosts are the hosts of one Kafka cluster. It is used concurrently.
type Hosts interface {
	// Check returns ErrForeignAddress for a host that does not belong to the cluster.
	// It is no error if its broker is down.
	Check(ctx context.Context, host string) error
	// Lookup returns how to connect to a port of a host. It is called for each new connection,
	// and fails like Check, and if no broker runs there.
	Lookup(ctx context.Context, host, port string) (Host, error)
}

// Host is how to connect to a port of a broker.
type Host struct {
	// IP and Port are the address to dial. The port may differ from the requested port.
	IP, Port string
	// TLS, if set, replaces the client's own settings for this connection. The certificates are
	// parsed again if the pointer is not that of the previous connection.
	TLS *security.TLS
}

// AddressError is the error for a broker address that the client did not connect to.
type AddressError struct {
	// Address is host:port.
	Address string
	// Reason may be ErrForeignAddress.
	Reason error
}

// Error begins with the address.
func (e *AddressError) Error() string { return e.Address + ": " + e.Reason.Error() }

// Unwrap gives the reason, which may be ErrForeignAddress.
func (e *AddressError) Unwrap() error { return e.Reason }
