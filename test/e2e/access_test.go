package e2e

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// bootstrap is the address of a listener.
func bootstrap(port int) string {
	return fmt.Sprintf("%s-kafka-bootstrap.%s.svc:%d", name, namespace, port)
}

// access is how clients connect to a listener. Certificates are read from the Secrets for each
// connection, as clients read them from their volumes.
type access struct {
	client.Reader
	port int
	// servers, if set, are used in place of the bootstrap Service and the port.
	servers []string
	tls     bool
	// certificate is the Secret with the client's certificate, if it has one.
	certificate types.NamespacedName
	// user and password for SCRAM-SHA-512, if set.
	user, password string
	// failed, if set, is called for each connection that failed.
	failed func(error)
}

// options returns the options of a client of the cluster, followed by the given options.
func (c *cluster) options(more ...kgo.Opt) []kgo.Opt { return c.access.options(more...) }

func (a access) options(more ...kgo.Opt) []kgo.Opt {
	if a.servers == nil {
		a.servers = []string{bootstrap(a.port)}
	}
	opts := []kgo.Opt{kgo.SeedBrokers(a.servers...), kgo.Dialer(a.dial)}
	if a.user != "" {
		opts = append(opts, kgo.SASL(scram.Auth{User: a.user, Pass: a.password}.AsSha512Mechanism()))
	}
	return append(opts, more...)
}

func (a access) dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := a.connect(ctx, network, address)
	if err != nil && a.failed != nil && ctx.Err() == nil {
		a.failed(err)
	}
	return conn, err
}

func (a access) connect(ctx context.Context, network, address string) (net.Conn, error) {
	if !a.tls {
		return (&net.Dialer{Timeout: 10 * time.Second}).DialContext(ctx, network, address)
	}
	config, err := a.tlsConfig(ctx)
	if err != nil {
		return nil, err
	}
	return (&tls.Dialer{NetDialer: &net.Dialer{Timeout: 10 * time.Second}, Config: config}).DialContext(ctx, network, address)
}

// tlsConfig trusts the published CAs of the cluster.
func (a access) tlsConfig(ctx context.Context) (*tls.Config, error) {
	// Closing a client while it connects would leave alarming errors in the log.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	published := &corev1.Secret{}
	if err := a.Get(ctx, types.NamespacedName{Namespace: namespace, Name: name + "-cluster-ca-cert"}, published); err != nil {
		return nil, err
	}
	config := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
	if !config.RootCAs.AppendCertsFromPEM(published.Data["ca.crt"]) {
		return nil, fmt.Errorf("no CA in Secret %s: it has %d entries", published.Name, len(published.Data))
	}
	if a.certificate.Name == "" {
		return config, nil
	}
	own := &corev1.Secret{}
	if err := a.Get(ctx, a.certificate, own); err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(own.Data[corev1.TLSCertKey], own.Data[corev1.TLSPrivateKeyKey])
	// Present the certificate even to servers that do not list its CA.
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair, nil }
	return config, err
}

// call sends a request to a node over a new connection, and returns the certificate that the node shows,
// if any, once it has answered.
func (a access) call(ctx context.Context, address string) (*x509.Certificate, error) {
	ctx, cancel := context.WithTimeout(ctx, 15*time.Second)
	defer cancel()
	conn, err := a.connect(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }()
	deadline, _ := ctx.Deadline()
	if err := conn.SetDeadline(deadline); err != nil {
		return nil, err
	}
	request := kmsg.NewPtrApiVersionsRequest()
	if _, err := conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, request, 1)); err != nil {
		return nil, err
	}
	var size uint32
	if err := binary.Read(conn, binary.BigEndian, &size); err != nil {
		return nil, fmt.Errorf("no answer: %w", err)
	}
	if _, err := io.CopyN(io.Discard, conn, int64(size)); err != nil {
		return nil, fmt.Errorf("no complete answer: %w", err)
	}
	if secured, ok := conn.(*tls.Conn); ok {
		return secured.ConnectionState().PeerCertificates[0], nil
	}
	return nil, nil
}
