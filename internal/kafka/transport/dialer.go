package transport

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

// Dialer makes the connections of a client.
type Dialer struct {
	// hosts, if set, are the only hosts that the dialer connects to.
	hosts Hosts
	// timeout applies separately to dialing and to the TLS handshake.
	timeout time.Duration
	// tls has the client's own settings; nil if it does not use TLS.
	tls *security.TLS
	// latest has the parsed settings of the most recent TLS connection, or nil if there are none yet.
	latest atomic.Pointer[encryption]
}

// NewDialer returns a dialer that uses TLS if tls is set or a host requires it. If hosts is set, the dialer connects only to
// those hosts. The timeout applies separately to dialing and to the TLS handshake.
func NewDialer(tls *security.TLS, hosts Hosts, timeout time.Duration) (*Dialer, error) {
	d := &Dialer{hosts: hosts, timeout: timeout, tls: tls}
	if tls == nil {
		return d, nil
	}
	if _, err := d.encryption(tls); err != nil {
		return nil, err
	}
	return d, nil
}

// TLS returns the settings of the latest connection with TLS; nil if there was none.
func (d *Dialer) TLS() *security.TLS {
	if latest := d.latest.Load(); latest != nil {
		return latest.settings
	}
	return nil
}

// encryption parses TLS settings, or reuses the previous result if the settings are unchanged.
func (d *Dialer) encryption(settings *security.TLS) (*encryption, error) {
	if latest := d.latest.Load(); latest != nil && latest.settings == settings {
		return latest, nil
	}
	parsed, err := newEncryption(settings)
	if err != nil {
		return nil, fmt.Errorf("TLS: %w", err)
	}
	d.latest.Store(parsed)
	return parsed, nil
}

// Dial connects to a host:port.
func (d *Dialer) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, fmt.Errorf("%q is not host:port: %w", address, err)
	}
	at, remote, settings := address, net.Addr(nil), d.tls
	if d.hosts != nil {
		found, err := d.hosts.Lookup(ctx, host, port)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrUnreachable, &AddressError{Address: address, Reason: err})
		}
		address = net.JoinHostPort(host, found.Port)
		at, remote, settings = net.JoinHostPort(found.IP, found.Port), hostAddr(address), cmp.Or(found.TLS, d.tls)
	}
	conn, err := (&net.Dialer{Timeout: d.timeout}).DialContext(ctx, network, at)
	if err != nil {
		return nil, withAddress(err, remote)
	}
	conn = stableErrorConn{Conn: conn, remote: remote}
	if settings == nil {
		return d.bounded(&plainConn{Conn: conn, address: address}), nil
	}
	secured, err := d.encrypt(ctx, conn, settings, address, host)
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	return d.bounded(secured), nil
}

// encrypt makes the TLS handshake on a connection to a host.
func (d *Dialer) encrypt(ctx context.Context, conn net.Conn, settings *security.TLS, address, host string) (net.Conn, error) {
	e, err := d.encryption(settings)
	if err != nil {
		return nil, err
	}
	secured := tls.Client(conn, e.configFor(host))
	within, cancel := context.WithTimeout(ctx, d.timeout)
	defer cancel()
	if err := secured.HandshakeContext(within); err != nil {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		return nil, e.handshakeError(address, d.timeout, err)
	}
	return tlsConn{Conn: secured, encryption: e, address: address}, nil
}

// bounded limits the size of the responses on a connection if the dialer is restricted to certain hosts. That restriction is
// set for clusters that a tenant controls, whose brokers are not trusted.
func (d *Dialer) bounded(conn net.Conn) net.Conn {
	if d.hosts == nil {
		return conn
	}
	return &boundedConn{Conn: conn}
}

// stableErrorConn removes the local address from errors. The local port differs for each connection, so the status of a
// resource that quotes the error would otherwise change with every attempt.
type stableErrorConn struct {
	net.Conn
	// remote, if set, replaces the remote IP address in errors, which changes with every pod.
	remote net.Addr
}

// hostAddr is a host:port as an address.
type hostAddr string

// Network implements net.Addr.
func (hostAddr) Network() string { return "tcp" }

// String implements net.Addr.
func (a hostAddr) String() string { return string(a) }

// Read implements net.Conn.
func (c stableErrorConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	return n, withAddress(err, c.remote)
}

// Write implements net.Conn.
func (c stableErrorConn) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	return n, withAddress(err, c.remote)
}

// withAddress removes the local address from a network error, and replaces the remote address if remote is set. Modifying err in
// place is safe, because each call creates a new error.
func withAddress(err error, remote net.Addr) error {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		op.Source = nil
		if remote != nil {
			op.Addr = remote
		}
	}
	return err
}

// plainConn is an unencrypted connection that detects whether the server expects TLS. Such a server answers with a TLS alert,
// which begins with the type 21 and the major version 3 (RFC 8446, section 5.1). No real Kafka response begins with these
// bytes: as a length, they would mean 336 MiB.
type plainConn struct {
	net.Conn
	address string
	read    bool
}

// Read implements net.Conn.
func (c *plainConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if !c.read && n > 0 {
		c.read = true
		if n > 1 && p[0] == 21 && p[1] == 3 {
			return 0, fmt.Errorf("%w: %s uses TLS: connect with encryption, or to the listener without it", ErrTLS, c.address)
		}
	}
	return n, err
}
