package transport

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
	"github.com/sluice-kafka/sluice/internal/tlskeys"
	testkafka "github.com/sluice-kafka/sluice/test/kafka"
)

func newAuthority(t *testing.T, name string) *testkafka.Authority {
	t.Helper()
	ca, err := testkafka.NewAuthority(name)
	if err != nil {
		t.Fatal(err)
	}
	return ca
}

// handshake connects to a server on loopback under a host name, and returns what the server observed.
func handshake(t *testing.T, settings *security.TLS, host string, server *tls.Config) (tls.ConnectionState, error) {
	t.Helper()
	e, err := parseTLS(settings)
	if err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = listener.Close() }()
	observed := make(chan tls.ConnectionState, 1)
	go func() {
		defer close(observed)
		if conn, err := listener.Accept(); err == nil {
			secured := tls.Server(conn, server)
			_ = secured.HandshakeContext(t.Context()) // the state shows it
			observed <- secured.ConnectionState()
			_ = conn.Close()
		}
	}()
	conn, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	if err := tls.Client(conn, e.configFor(host)).HandshakeContext(t.Context()); err != nil {
		return tls.ConnectionState{}, err
	}
	return <-observed, nil
}

func TestHostNameIsMatchedAgainstTheCommonNameAsInJava(t *testing.T) {
	ca, other := newAuthority(t, "ca"), newAuthority(t, "other")
	for name, c := range map[string]struct {
		subject testkafka.Subject
		host    string
		// strict turns MatchCommonName off, and stranger uses a certificate from another CA.
		strict, stranger bool
		wantErr          string
	}{
		"no alternative names":    {subject: testkafka.Subject{Name: "broker"}, host: "broker"},
		"only an address":         {subject: testkafka.Subject{Name: "*.kafka", Hosts: []string{"127.0.0.1"}}, host: "broker.kafka"},
		"that address":            {subject: testkafka.Subject{Name: "broker", Hosts: []string{"127.0.0.1"}}, host: "127.0.0.1"},
		"another name":            {subject: testkafka.Subject{Name: "other"}, host: "broker", wantErr: "not broker"},
		"an alternative name":     {subject: testkafka.Subject{Name: "broker", Hosts: []string{"other"}}, host: "broker", wantErr: "not broker"},
		"an address as its name":  {subject: testkafka.Subject{Name: "127.0.0.1"}, host: "127.0.0.1", wantErr: "IP SANs"},
		"another CA":              {subject: testkafka.Subject{Name: "broker"}, host: "broker", stranger: true, wantErr: "unknown authority"},
		"the settings of Secrets": {subject: testkafka.Subject{Name: "broker"}, host: "broker", strict: true, wantErr: "Common Name"},
	} {
		server, err := map[bool]*testkafka.Authority{false: ca, true: other}[c.stranger].Server(c.subject)
		if err != nil {
			t.Fatal(err)
		}
		_, err = handshake(t, &security.TLS{CA: ca.CA(), MatchCommonName: !c.strict}, c.host, server)
		if (err != nil) != (c.wantErr != "") || err != nil && !strings.Contains(err.Error(), c.wantErr) {
			t.Errorf("%s: got %v, want %q", name, err, c.wantErr)
		}
	}
}

func TestCommonNameCannotBypassTheNameConstraintsOfACA(t *testing.T) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	end := time.Now().Add(24 * time.Hour)
	ca := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "ca"}, NotAfter: end, IsCA: true, BasicConstraintsValid: true, PermittedDNSDomains: []string{"other"}}
	sign := func(template *x509.Certificate) []byte {
		der, err := x509.CreateCertificate(rand.Reader, template, ca, key.Public(), key)
		if err != nil {
			t.Fatal(err)
		}
		return der
	}
	own := sign(&x509.Certificate{SerialNumber: big.NewInt(2), Subject: pkix.Name{CommonName: "broker"}, NotAfter: end})
	server := &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{own}, PrivateKey: key}}}
	_, err = handshake(t, &security.TLS{CA: tlskeys.CertificatePEM(sign(ca)), MatchCommonName: true}, "broker", server)
	if err == nil || !strings.Contains(err.Error(), "Common Name") {
		t.Errorf("got %v", err)
	}
}

func TestClientSendsTheCertificateWhoseCATheBrokerAccepts(t *testing.T) {
	ca := newAuthority(t, "ca")
	settings, accepted := settingsOf(t, newAuthority(t, "other"), "stranger"), settingsOf(t, ca, "me")
	settings.CA, settings.OtherKeys = ca.CA(), []security.ClientKey{{Certificate: accepted.Certificate, Key: accepted.Key}}
	state, err := handshake(t, settings, "broker", serverOf(t, ca))
	if err != nil || !state.HandshakeComplete || state.PeerCertificates[0].Subject.CommonName != "me" {
		t.Errorf("complete: %t, %v", state.HandshakeComplete, err)
	}
}

func TestHandshakeUsesOnlyTheConfiguredTLSVersionsAndCipherSuites(t *testing.T) {
	ca := newAuthority(t, "ca")
	server, settings := serverOf(t, ca), settingsOf(t, ca, "me")
	server.MaxVersion = tls.VersionTLS12
	settings.CipherSuites = []uint16{tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384}
	if state, err := handshake(t, settings, "broker", server); err != nil || state.CipherSuite != settings.CipherSuites[0] {
		t.Errorf("got %s, %v", tls.CipherSuiteName(state.CipherSuite), err)
	}
	settings.OnlyTLS13 = true
	if _, err := handshake(t, settings, "broker", server); err == nil {
		t.Error("TLS 1.2 is used")
	}
}
