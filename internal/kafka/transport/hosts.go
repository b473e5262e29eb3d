package transport

import (
	"context"
	"errors"
	"net"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

// Hosts decides which hosts belong to one Kafka cluster, and how to reach them. It keeps a client from connecting to any other
// address that a broker advertises. Implementations must be safe for concurrent use.
type Hosts interface {
	// Check returns ErrForeignAddress for a host that does not belong to the cluster. For a host of the cluster it succeeds,
	// even if the broker on that host is down.
	Check(ctx context.Context, host string) error
	// Lookup returns how to connect to a port of a host. It is called for each new connection, and fails for the same hosts
	// as Check. It also fails if no broker is running at the host.
	Lookup(ctx context.Context, host, port string) (Host, error)
}

// Host has the address and the TLS settings for one connection to a broker.
type Host struct {
	// IP and Port are the address to dial. The port may differ from the requested port.
	IP, Port string
	// TLS, if set, replaces the client's own settings for this connection. Return the same pointer while the settings are
	// unchanged, because the dialer parses the certificates again whenever the pointer changes.
	TLS *security.TLS
	// Tunnel, if set, opens the connection, and IP is not used.
	Tunnel interface {
		Dial(ctx context.Context) (net.Conn, error)
	}
}

// AddressError is the error for a broker address that the client did not connect to.
type AddressError struct {
	// Address is host:port.
	Address string
	// Reason says why. It wraps ErrForeignAddress if the host does not belong to the cluster.
	Reason error
}

// Error begins with the address.
func (e *AddressError) Error() string { return e.Address + ": " + e.Reason.Error() }

// Unwrap gives the reason, which may be ErrForeignAddress.
func (e *AddressError) Unwrap() error { return e.Reason }

// TunnelError says why a tunnel to a broker has failed. It matches ErrUnreachable.
type TunnelError struct {
	Message string
	Cause   error
}

func (e *TunnelError) Error() string { return e.Message }

// Is stands in for Unwrap, with which a network error on the way to the tunnel would be taken for an error of the broker.
func (e *TunnelError) Is(target error) bool {
	return target == ErrUnreachable || errors.Is(e.Cause, target)
}
