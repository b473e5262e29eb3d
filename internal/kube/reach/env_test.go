package reach

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clocktesting "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	testkafka "github.com/sluice-kafka/sluice/test/kafka"
)

const (
	bootstrapHost = "shop-kafka-bootstrap.team.svc"
	brokerHost    = "shop-brokers-0.shop-kafka-brokers.team.svc"
	strimziSecret = "shop-cluster-ca-cert"
)

var shop = types.NamespacedName{Namespace: "team", Name: "shop"}

// env has a Kafka that Strimzi runs, with an embedded broker behind a listener with TLS and SCRAM.
type env struct {
	t     *testing.T
	store client.WithWatch
	clock *clocktesting.FakeClock
	pool  *Pool
	port  uint16

	mu sync.Mutex
	// ca has signed the certificate in serverTLS.
	ca          string
	authority   *testkafka.Authority
	serverTLS   *tls.Config
	connections []net.Conn
	// requests are the operator's requests to the API server, and apiErr fails them.
	requests []string
	apiErr   error
	// mayReadCASecret is the answer to the operator's access review.
	mayReadCASecret bool
}

// trackingListener records the connections that it accepts.
type trackingListener struct {
	net.Listener
	env *env
}

// Addr is the address that the broker advertises.
func (l trackingListener) Addr() net.Addr { return advertised{l.Listener.Addr()} }

type advertised struct{ net.Addr }

func (a advertised) String() string {
	return strings.Replace(a.Addr.String(), "127.0.0.1", brokerHost, 1)
}

func (l trackingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	l.env.mu.Lock()
	defer l.env.mu.Unlock()
	l.env.connections = append(l.env.connections, conn)
	return tls.Server(conn, l.env.serverTLS), nil
}

func newEnv(t *testing.T) *env {
	t.Helper()
	e := &env{t: t, clock: clocktesting.NewFakeClock(time.Now())}
	e.replaceCA()
	broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.EnableSASL(), kfake.Superuser("SCRAM-SHA-512", "sluice", "right"),
		kfake.ListenFn(func(network, address string) (net.Listener, error) {
			l, err := new(net.ListenConfig).Listen(t.Context(), network, address)
			return trackingListener{l, e}, err
		}))
	e.must(err)
	t.Cleanup(broker.Close)
	e.port = netip.MustParseAddrPort(strings.Replace(broker.ListenAddrs()[0], brokerHost, "127.0.0.1", 1)).Port()
	resource := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{
		Namespace: shop.Namespace, Name: shop.Name, UID: "first", Annotations: map[string]string{apiv1.AnnotationTopicsCredentials: "login"},
	}}
	resource.Spec.Kafka.Listeners = []apiv1.KafkaListener{{Name: "scram", Port: int64(e.port), Type: apiv1.ListenerInternal, TLS: true,
		Authentication: &apiextensionsv1.JSON{Raw: []byte(`{"type":"scram-sha-512"}`)}}}
	resource.Status.ClusterID = "id"
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: shop.Namespace, Name: "shop-brokers-0",
			Labels: map[string]string{apiv1.LabelCluster: shop.Name, apiv1.LabelComponentType: apiv1.ComponentKafka}},
		Status: corev1.PodStatus{Phase: corev1.PodRunning, PodIP: "127.0.0.1"},
	}
	scheme := runtime.NewScheme()
	e.must(corev1.AddToScheme(scheme))
	e.must(apiv1.AddToScheme(scheme))
	e.store = fake.NewClientBuilder().WithScheme(scheme).WithObjects(resource, pod).
		WithIndex(pod, "metadata.name", func(o client.Object) []string { return []string{o.GetName()} }).Build()
	e.setPassword("right")
	e.reconcileStatus()
	e.restart()
	t.Cleanup(func() { e.clock.Step(idleLifetime) })
	return e
}

func (e *env) must(err error) {
	e.t.Helper()
	if err != nil {
		e.t.Fatal(err)
	}
}

// restart replaces the operator by one that remembers nothing.
func (e *env) restart() {
	record := func(verb string, o runtime.Object, name string) error {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.requests = append(e.requests, fmt.Sprintf("%s %T %s", verb, o, name))
		return e.apiErr
	}
	api := interceptor.NewClient(e.store, interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
			if key.Name == strimziSecret && !e.mayReadCASecret {
				e.t.Error("Strimzi's Secret is read without permission")
			}
			if err := record("get", o, key.Name); err != nil {
				return err
			}
			return c.Get(ctx, key, o, opts...)
		},
		List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, opts ...client.ListOption) error {
			if err := record("list", list, ""); err != nil {
				return err
			}
			return c.List(ctx, list, opts...)
		},
		Create: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.CreateOption) error {
			if review, ok := o.(*authorizationv1.SelfSubjectAccessReview); ok {
				review.Status.Allowed = e.mayReadCASecret
				return nil
			}
			return c.Create(ctx, o, opts...)
		},
	})
	e.pool = &Pool{Finder: NewFinder(api, api, true), Cached: e.store, Clock: e.clock,
		Observer: func(string, string) func(string, time.Duration, error) { return func(string, time.Duration, error) {} }}
}

// replaceCA restarts the broker with a certificate from a new CA.
func (e *env) replaceCA() {
	e.t.Helper()
	authority, err := testkafka.NewAuthority("cluster-ca")
	e.must(err)
	config, err := authority.Server(testkafka.Subject{Name: "broker", Hosts: []string{bootstrapHost, brokerHost}})
	e.must(err)
	e.mu.Lock()
	e.authority, e.ca, e.serverTLS = authority, string(authority.CA()), config
	e.mu.Unlock()
	e.dropConnections()
}

func (e *env) dropConnections() {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, conn := range e.connections {
		_ = conn.Close()
	}
}

func (e *env) takeRequests() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	taken := e.requests
	e.requests = nil
	return taken
}

func (e *env) setSecret(name string, data map[string]string) {
	e.t.Helper()
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: shop.Namespace, Name: name}, Data: map[string][]byte{}}
	for key, value := range data {
		secret.Data[key] = []byte(value)
	}
	e.must(client.IgnoreNotFound(e.store.Delete(e.t.Context(), secret)))
	e.must(e.store.Create(e.t.Context(), secret))
}

func (e *env) setPassword(password string) {
	e.t.Helper()
	e.setSecret("login", map[string]string{"sasl.mechanism": "SCRAM-SHA-512", "username": "sluice", "password": password})
}

func (e *env) editKafka(change func(*apiv1.Kafka)) {
	e.t.Helper()
	k := &apiv1.Kafka{}
	e.must(e.store.Get(e.t.Context(), shop, k))
	change(k)
	e.must(e.store.Update(e.t.Context(), k))
}

// reconcileStatus writes the status of a successful reconciliation, and failStatus that of a failed one.
func (e *env) reconcileStatus() {
	e.t.Helper()
	e.editKafka(func(k *apiv1.Kafka) {
		k.Status.Listeners = []apiv1.ListenerStatus{{Name: "scram", BootstrapServers: fmt.Sprint(bootstrapHost, ":", e.port), Certificates: []string{e.ca}}}
	})
}

func (e *env) failStatus() {
	e.t.Helper()
	e.editKafka(func(k *apiv1.Kafka) { k.Status.Listeners = nil })
}

// call borrows a client for one call.
func (e *env) call() error {
	c, err := e.pool.ThroughListener(e.t.Context(), shop)
	if err != nil {
		return err
	}
	defer c.Close()
	_, err = c.ClusterID(e.t.Context())
	return err
}

// borrow returns the client that the next borrower gets.
func (e *env) borrow() *Client {
	e.t.Helper()
	c, err := e.pool.ThroughListener(e.t.Context(), shop)
	e.must(err)
	c.Close()
	return c
}
