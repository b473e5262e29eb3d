package brokerhosts

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/security"
	"github.com/sluice-kafka/sluice/internal/kafka/transport"
	testkafka "github.com/sluice-kafka/sluice/test/kafka"
)

// testCluster has the CA of a cluster.
type testCluster struct {
	t    *testing.T
	name string
	ca   *testkafka.Authority
}

func newTestCluster(t *testing.T, name string) testCluster {
	t.Helper()
	ca, err := testkafka.NewAuthority(name)
	if err != nil {
		t.Fatal(err)
	}
	return testCluster{t, name, ca}
}

// secret has a new certificate of the operator.
func (c testCluster) secret() *corev1.Secret {
	c.t.Helper()
	certificate, key, err := c.ca.Issue(testkafka.Subject{Name: "operator", NotAfter: time.Now().Add(time.Hour)})
	if err != nil {
		c.t.Fatal(err)
	}
	return &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: brokerpod.OperatorCertificate(c.name)},
		Data:       map[string][]byte{corev1.TLSCertKey: certificate, corev1.TLSPrivateKeyKey: key},
	}
}

func (c testCluster) trust() *corev1.ConfigMap {
	return &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: brokerpod.TrustConfigMapName(c.name)},
		Data:       map[string]string{brokerconfig.ClusterCAFile: string(c.ca.CA())},
	}
}

func (c testCluster) objects() []client.Object { return []client.Object{c.secret(), c.trust()} }

func TestLastValidCertificatesAreUsedUntilTheyExpire(t *testing.T) {
	type change = func(*corev1.Secret, *corev1.ConfigMap)
	large := strings.Repeat("#", maxCertificateBytes)
	for name, test := range map[string]struct {
		change change
		says   []string
	}{
		"no key": {func(s *corev1.Secret, _ *corev1.ConfigMap) { delete(s.Data, corev1.TLSPrivateKeyKey) }, []string{"Secret ns/k-cluster-operator-tls", "key", "cert-manager"}},
		"another key": {func(s *corev1.Secret, _ *corev1.ConfigMap) {
			s.Data[corev1.TLSPrivateKeyKey] = newTestCluster(t, "k").secret().Data[corev1.TLSPrivateKeyKey]
		}, []string{"not that of the certificate"}},
		"an empty Secret": {func(s *corev1.Secret, _ *corev1.ConfigMap) { s.Data = nil }, []string{"Secret ns/k-cluster-operator-tls", "certificate is not one"}},
		"a huge certificate": {func(s *corev1.Secret, _ *corev1.ConfigMap) {
			s.Data[corev1.TLSCertKey] = append(s.Data[corev1.TLSCertKey], large...)
		}, []string{"too large"}},
		"no Secret":    {func(s *corev1.Secret, _ *corev1.ConfigMap) { s.Name = "another" }, []string{"Secret ns/k-cluster-operator-tls", "not found"}},
		"an empty CA":  {func(_ *corev1.Secret, c *corev1.ConfigMap) { c.Data[brokerconfig.ClusterCAFile] = "\n" }, []string{"ConfigMap ns/k-kafka-tls", "the key cluster-ca.crt has no certificate"}},
		"a huge CA":    {func(_ *corev1.Secret, c *corev1.ConfigMap) { c.Data[brokerconfig.ClusterCAFile] += large }, []string{"ConfigMap ns/k-kafka-tls", "too large"}},
		"no ConfigMap": {func(_ *corev1.Secret, c *corev1.ConfigMap) { c.Name = "another" }, []string{"ConfigMap ns/k-kafka-tls", "not found"}},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := newTestCluster(t, "k")
			secret, trust := cluster.secret(), cluster.trust()
			c, now := &hostsOf(secret, trust).certificates, time.Now()
			c.now = func() time.Time { return now }
			first, err := c.currentTLSSettings(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			changedSecret, changedTrust := secret.DeepCopy(), trust.DeepCopy()
			test.change(changedSecret, changedTrust)
			c.apiReader = hostsOf(changedSecret, changedTrust).apiReader
			if kept, err := c.currentTLSSettings(t.Context()); err != nil || kept != first {
				t.Errorf("got %v, want the certificates from before", err)
			}
			now = now.Add(25 * time.Hour) // longer than the CA is valid
			_, err = c.currentTLSSettings(t.Context())
			for _, part := range test.says {
				if err == nil || !strings.Contains(err.Error(), part) {
					t.Errorf("%v\ndoes not say %q", err, part)
				}
			}
			c.apiReader = hostsOf(cluster.secret(), trust).apiReader
			if renewed, err := c.currentTLSSettings(t.Context()); err != nil || renewed == first {
				t.Errorf("got %v, want the renewed certificate", err)
			}
		})
	}
}

func TestErrorSuggestsHelmValuesWhenTheOperatorCannotReadItsClientCertificate(t *testing.T) {
	h := hostsOf(newTestCluster(t, "k").objects()...)
	h.certificates.apiReader = interceptor.NewClient(h.apiReader.(client.WithWatch), interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, k client.ObjectKey, o client.Object, opts ...client.GetOption) error {
			if _, ok := o.(*corev1.Secret); ok {
				return apierrors.NewForbidden(corev1.Resource("secrets"), k.Name, errors.New("not allowed"))
			}
			return c.Get(ctx, k, o, opts...)
		},
	})
	if _, err := h.certificates.currentTLSSettings(t.Context()); err == nil || !strings.Contains(err.Error(), "controllers") || strings.Contains(err.Error(), "cert-manager") {
		t.Errorf("got %v, want the chart's value that gives the permission", err)
	}
}

func TestCertificatesAreParsedAgainOnlyIfTheyChanged(t *testing.T) {
	cluster := newTestCluster(t, "k")
	secret, trust := cluster.secret(), cluster.trust()
	h := hostsOf(secret, trust)
	read := func() *security.TLS {
		t.Helper()
		settings, err := h.certificates.currentTLSSettings(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return settings
	}
	first := read()
	if read() != first {
		t.Error("the same certificates are taken for new ones")
	}
	secret.Data = cluster.secret().Data
	if err := h.apiReader.(client.Client).Update(t.Context(), secret); err != nil {
		t.Fatal(err)
	}
	second := read()
	trust.Data[brokerconfig.ClusterCAFile] += string(newTestCluster(t, "new").ca.CA())
	if err := h.apiReader.(client.Client).Update(t.Context(), trust); err != nil {
		t.Fatal(err)
	}
	third := read()
	if second == first || third == second || string(third.CA) != trust.Data[brokerconfig.ClusterCAFile] || string(third.Certificate) != string(secret.Data[corev1.TLSCertKey]) {
		t.Error("old certificates are used")
	}
}

func TestTLSHandshakeFailsWithABrokerOfAnotherCluster(t *testing.T) {
	own, other := newTestCluster(t, "k"), newTestCluster(t, "k")
	settings, err := hostsOf(own.objects()...).certificates.currentTLSSettings(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct {
		cluster testCluster
		host    string
		want    error
	}{
		"a broker of the cluster":                {own, "127.0.0.1", nil},
		"another pod of the cluster":             {own, "127.0.0.2", kafka.ErrTLS},
		"a broker of a cluster of the same name": {other, "127.0.0.1", kafka.ErrTLS},
	} {
		t.Run(name, func(t *testing.T) {
			address, shown := serveTLS(t, test.cluster, test.host)
			dialer, err := transport.NewDialer(settings, nil, 10*time.Second)
			if err != nil {
				t.Fatal(err)
			}
			conn, err := dialer.Dial(t.Context(), "tcp", address)
			if !errors.Is(err, test.want) {
				t.Errorf("got %v, want %v", err, test.want)
			}
			if err == nil {
				defer func() { _ = conn.Close() }()
			}
			if got := <-shown; (got > 0) != (test.want == nil) {
				t.Errorf("the operator showed %d certificates", got)
			}
		})
	}
}

// serveTLS makes one handshake with a certificate for a host, and returns how many certificates the client
// showed.
func serveTLS(t *testing.T, cluster testCluster, host string) (address string, shown <-chan int) {
	t.Helper()
	config, err := cluster.ca.Server(testkafka.Subject{Name: "node", Hosts: []string{host}})
	if err != nil {
		t.Fatal(err)
	}
	config.ClientAuth = tls.RequireAndVerifyClientCert
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	count := make(chan int, 1)
	go func() {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		defer func() { _ = conn.Close() }()
		server := tls.Server(conn, config)
		_ = server.Handshake()
		count <- len(server.ConnectionState().PeerCertificates)
	}()
	return listener.Addr().String(), count
}
