package transport

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
	testkafka "github.com/sluice-kafka/sluice/test/kafka"
)

// changingHosts are all on loopback, and use the current settings.
type changingHosts struct{ settings *security.TLS }

func (*changingHosts) Check(context.Context, string) error { return nil }

func (h *changingHosts) Lookup(_ context.Context, _, port string) (Host, error) {
	return Host{IP: "127.0.0.1", Port: port, TLS: h.settings}, nil
}

func settingsOf(t *testing.T, ca *testkafka.Authority, name string) *security.TLS {
	t.Helper()
	certificate, key, err := ca.Issue(testkafka.Subject{Name: name})
	if err != nil {
		t.Fatal(err)
	}
	return &security.TLS{CA: ca.CA(), Certificate: certificate, Key: security.Secret(key)}
}

// serverOf is the TLS configuration of a broker that requires client certificates.
func serverOf(t *testing.T, ca *testkafka.Authority) *tls.Config {
	t.Helper()
	config, err := ca.Server(testkafka.Subject{Name: "broker", Hosts: []string{"broker"}})
	if err != nil {
		t.Fatal(err)
	}
	config.ClientAuth = tls.RequireAndVerifyClientCert
	return config
}

// startGreeter answers each connection with the name in the client's certificate, or with "plain" while
// there is no configuration.
func startGreeter(t *testing.T) (config *atomic.Pointer[tls.Config], port string) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	config = &atomic.Pointer[tls.Config]{}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			greet(conn, config.Load())
		}
	}()
	_, port, _ = net.SplitHostPort(listener.Addr().String())
	return config, port
}

func greet(conn net.Conn, config *tls.Config) {
	defer func() { _ = conn.Close() }()
	name := "plain"
	if config != nil {
		secured := tls.Server(conn, config)
		if secured.Handshake() != nil {
			return
		}
		conn, name = secured, secured.ConnectionState().PeerCertificates[0].Subject.CommonName
	}
	_, _ = conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(name))), name...))
}

func TestEachConnectionUsesTheCurrentTLSSettings(t *testing.T) {
	old, renewed := newCA(t, "old"), newCA(t, "new")
	server, port := startGreeter(t)
	hosts := &changingHosts{}
	d, err := NewDialer(nil, hosts, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		name     string
		server   *tls.Config
		settings *security.TLS
		want     string
	}{
		{"a plain connection", nil, nil, "plain"},
		{"the move to TLS", serverOf(t, old), settingsOf(t, old, "operator"), "operator"},
		{"a renewed certificate", serverOf(t, old), settingsOf(t, old, "operator-2"), "operator-2"},
		{"a replaced CA", serverOf(t, renewed), settingsOf(t, renewed, "operator-3"), "operator-3"},
	} {
		server.Store(step.server)
		hosts.settings = step.settings
		var parsed *parsedTLS
		for range 2 {
			conn, err := d.Dial(t.Context(), "tcp", "broker:"+port)
			if err != nil {
				t.Fatalf("%s: %v", step.name, err)
			}
			if got := greeting(t, conn); got != step.want {
				t.Errorf("%s: the broker sees %q, want %q", step.name, got, step.want)
			}
			if d.TLS() != step.settings {
				t.Errorf("%s: errors would describe other settings", step.name)
			}
			if parsed != nil && d.lastParsedTLS.Load() != parsed {
				t.Errorf("%s: the same certificates were parsed twice", step.name)
			}
			parsed = d.lastParsedTLS.Load()
		}
	}
}

func newCA(t *testing.T, name string) *testkafka.Authority {
	t.Helper()
	ca, err := testkafka.NewAuthority(name)
	if err != nil {
		t.Fatal(err)
	}
	return ca
}

func greeting(t *testing.T, conn net.Conn) string {
	t.Helper()
	defer func() { _ = conn.Close() }()
	r := bufio.NewReader(conn)
	var size [4]byte
	if _, err := io.ReadFull(r, size[:]); err != nil {
		t.Fatal(err)
	}
	name := make([]byte, binary.BigEndian.Uint32(size[:]))
	if _, err := io.ReadFull(r, name); err != nil {
		t.Fatal(err)
	}
	return string(name)
}

func TestErrorNamesTheClientCertificateThatTheBrokerRefused(t *testing.T) {
	own, other := newCA(t, "own"), newCA(t, "other")
	server, port := startGreeter(t)
	server.Store(serverOf(t, own))
	settings := settingsOf(t, other, "operator")
	settings.CA = own.CA()
	d, err := NewDialer(nil, &changingHosts{settings}, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	conn, err := d.Dial(t.Context(), "tcp", "broker:"+port)
	if err == nil {
		defer func() { _ = conn.Close() }()
		// With TLS 1.3 a refusal comes with the first answer.
		_, err = conn.Read(make([]byte, 1))
	}
	if !errors.Is(err, ErrTLS) {
		t.Errorf("got %v, want %v", err, ErrTLS)
	}
	for _, part := range []string{"broker:" + port, "CN=operator", "CN=other", "valid until"} {
		if err == nil || !strings.Contains(err.Error(), part) {
			t.Errorf("%v\ndoes not say %q", err, part)
		}
	}
}
