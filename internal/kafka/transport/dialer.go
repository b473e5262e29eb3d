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

// Dialer opens the TCP and TLS connections of a Kafka client.
type Dialer struct {
	// hosts, if set, are the only hosts that the dialer connects to.
	hosts Hosts
	// timeout applies separately to dialing and to the TLS handshake.
	timeout time.Duration
	// tls has the client's TLS settings, or is nil if the client does not use TLS. The result of hosts.Lookup can override them
	// for a connection.
	tls *security.TLS
	// lastParsedTLS has the parsed settings of the most recent TLS connection, or nil if there are none yet.
	lastParsedTLS atomic.Pointer[parsedTLS]
}

// NewDialer returns a dialer that uses TLS if tls is set or a host requires it. If hosts is set, the dialer connects only to
// those hosts. The timeout applies separately to dialing and to the TLS handshake.
func NewDialer(tls *security.TLS, hosts Hosts, timeout time.Duration) (*Dialer, error) {
	d := &Dialer{hosts: hosts, timeout: timeout, tls: tls}
	if tls == nil {
		return d, nil
	}
	if _, err := d.parseTLSCached(tls); err != nil {
		return nil, err
	}
	return d, nil
}

// TLS returns the TLS settings that the dialer used most recently, or nil if it has not used any.
func (d *Dialer) TLS() *security.TLS {
	if cached := d.lastParsedTLS.Load(); cached != nil {
		return cached.settings
	}
	return nil
}

// parseTLSCached parses TLS settings, or reuses the previous result if the settings are unchanged.
func (d *Dialer) parseTLSCached(settings *security.TLS) (*parsedTLS, error) {
	if cached := d.lastParsedTLS.Load(); cached != nil && cached.settings == settings {
		return cached, nil
	}
	parsed, err := parseTLS(settings)
	if err != nil {
		return nil, fmt.Errorf("TLS: %w", err)
	}
	d.lastParsedTLS.Store(parsed)
	return parsed, nil
}

// Dial connects to a host:port.
func (d *Dialer) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := d.dialTCP(ctx, network, address)
	if err != nil {
		return nil, err
	}
	if conn.tls == nil {
		return d.limitResponseSize(&plainConn{Conn: conn, address: conn.address}), nil
	}
	encryptedConn, err := d.handshakeTLS(ctx, conn, conn.tls, conn.address, conn.host)
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	return d.limitResponseSize(encryptedConn), nil
}

// tcpConn is a connection before its TLS handshake. tls is nil if it needs no handshake.
type tcpConn struct {
	net.Conn
	host, address string
	tls           *security.TLS
}

func (d *Dialer) dialTCP(ctx context.Context, network, address string) (*tcpConn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, fmt.Errorf("%q is not host:port: %w", address, err)
	}
	dialAddress, remote, settings := address, net.Addr(nil), d.tls
	dial := func(ctx context.Context) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, dialAddress)
	}
	if d.hosts != nil {
		target, err := d.hosts.Lookup(ctx, host, port)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrUnreachable, &AddressError{Address: address, Reason: err})
		}
		address = net.JoinHostPort(host, target.Port)
		dialAddress, remote, settings = net.JoinHostPort(target.IP, target.Port), hostAddr(address), cmp.Or(target.TLS, d.tls)
		if target.Tunnel != nil {
			dial = target.Tunnel.Dial
		}
	}
	ctx, cancel := context.WithTimeout(ctx, d.timeout)
	defer cancel()
	conn, err := dial(ctx)
	if err != nil {
		return nil, withStableAddress(err, remote)
	}
	return &tcpConn{Conn: stableErrorConn{Conn: conn, remote: remote}, host: host, address: address, tls: settings}, nil
}

// handshakeTLS makes the TLS handshake on a connection to a host.
func (d *Dialer) handshakeTLS(ctx context.Context, conn net.Conn, settings *security.TLS, address, host string) (net.Conn, error) {
	parsed, err := d.parseTLSCached(settings)
	if err != nil {
		return nil, err
	}
	encryptedConn := tls.Client(conn, parsed.configFor(host))
	handshakeCtx, cancel := context.WithTimeout(ctx, d.timeout)
	defer cancel()
	if err := encryptedConn.HandshakeContext(handshakeCtx); err != nil {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		return nil, parsed.classifyHandshakeError(address, d.timeout, err)
	}
	return tlsConn{Conn: encryptedConn, parsedTLS: parsed, address: address}, nil
}

// limitResponseSize limits the size of the responses on a connection if the dialer is restricted to certain hosts. That
// restriction is set for Kafka clusters that the operator's users control, whose brokers are not trusted.
func (d *Dialer) limitResponseSize(conn net.Conn) net.Conn {
	if d.hosts == nil {
		return conn
	}
	return &sizeLimitedConn{Conn: conn}
}

// stableErrorConn removes the local address from errors. The local port differs for each connection, so the status of a
// resource that quotes the error would otherwise change with every attempt.
type stableErrorConn struct {
	net.Conn
	// remote, if set, is the broker's host name and port. Errors show it instead of the IP address, which changes whenever the
	// pod is recreated.
	remote net.Addr
}

// hostAddr is a net.Addr with a host name, in the form host:port.
type hostAddr string

// Network implements net.Addr.
func (hostAddr) Network() string { return "tcp" }

// String implements net.Addr.
func (a hostAddr) String() string { return string(a) }

// Read implements net.Conn.
func (c stableErrorConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	return n, withStableAddress(err, c.remote)
}

// Write implements net.Conn.
func (c stableErrorConn) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	return n, withStableAddress(err, c.remote)
}

// withStableAddress removes the local address from a network error, and replaces the remote address if remote is set.
// Modifying err in place is safe, because package net creates a new net.OpError for each failed Dial, Read or Write.
func withStableAddress(err error, remote net.Addr) error {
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
// bytes, because a response begins with its length, and this length would be 336 MiB.
type plainConn struct {
	net.Conn
	address           string
	checkedFirstBytes bool
}

// Read implements net.Conn.
func (c *plainConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if !c.checkedFirstBytes && n > 0 {
		c.checkedFirstBytes = true
		if n > 1 && p[0] == 21 && p[1] == 3 {
			return 0, fmt.Errorf("%w: %s uses TLS: connect with encryption, or to the listener without it", ErrTLS, c.address)
		}
	}
	return n, err
}
