package reach

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/kube/brokerhosts"
	testkafka "github.com/sluice-kafka/sluice/test/kafka"
)

// connected borrows a client that is connected to the broker's advertised address.
func (e *env) connected() *Client {
	e.t.Helper()
	for range 2 {
		e.must(e.call())
	}
	c, err := e.pool.ThroughListener(e.t.Context(), shop)
	e.must(err)
	e.t.Cleanup(c.discard)
	return c
}

// expireIssuer gives the broker a chain whose intermediate CA has expired. As in Kafka, open connections stay.
func (e *env) expireIssuer() {
	e.t.Helper()
	issuer, err := e.authority.Intermediate(testkafka.Subject{Name: "issuer", NotAfter: time.Now().Add(-time.Minute)})
	e.must(err)
	config, err := issuer.Server(testkafka.Subject{Name: "broker", Hosts: []string{bootstrapHost, brokerHost}})
	e.must(err)
	e.mu.Lock()
	defer e.mu.Unlock()
	e.serverTLS = config
}

func TestExpiredChainIsNoticedWithOneRequestAndTheOpenConnectionsStay(t *testing.T) {
	e := newEnv(t)
	c := e.connected()
	e.expireIssuer()
	e.takeRequests()
	ctx := brokerhosts.WithSharedLookups(t.Context())
	results, err := c.TryNewConnections(ctx)
	e.must(err)
	if !errors.Is(results[0], kafka.ErrTLS) || !strings.Contains(results[0].Error(), `"CN=issuer" expired`) {
		t.Errorf("new connections: %v", results)
	}
	certificates, err := c.Certificates(ctx, nil)
	e.must(err)
	if got := certificates[observed.Listener{Port: int32(e.port)}]; got == nil || got.Subject.CommonName != "issuer" {
		t.Errorf("certificates: %v", certificates)
	}
	if requests := e.takeRequests(); len(requests) != 1 {
		t.Errorf("requests %q", requests)
	}
	c.Close()
	e.must(e.call())
}

func TestFailingAPIServerIsNotTakenForABrokerThatRefusesConnections(t *testing.T) {
	e := newEnv(t)
	c := e.connected()
	e.mu.Lock()
	e.apiErr = errors.New("connection refused")
	e.mu.Unlock()
	if results, err := c.TryNewConnections(t.Context()); err != nil || len(results) > 0 {
		t.Errorf("got %v, %v", results, err)
	}
}

func TestBorrowerKeepsItsClientUnlessAnotherOneIsNeededAndAccepted(t *testing.T) {
	changeRoute := func(e *env) { e.ca += "\n"; e.reconcileStatus() }
	for name, tc := range map[string]struct {
		change                  func(*env)
		hasFailed, keeps, warns bool
	}{
		"nothing has changed":                  {change: func(*env) {}, keeps: true},
		"a request has failed":                 {change: func(*env) {}, hasFailed: true},
		"the certificate has expired":          {change: (*env).expireIssuer, keeps: true},
		"a request has failed after that":      {change: (*env).expireIssuer, hasFailed: true, keeps: true, warns: true},
		"the route has changed":                {change: changeRoute},
		"the route has changed and is refused": {change: func(e *env) { changeRoute(e); e.expireIssuer() }, keeps: true, warns: true},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			c := e.connected()
			c.hasFailed.Store(tc.hasFailed)
			tc.change(e)
			if keeps, err := c.IsBetterThan(t.Context(), e.borrow()); keeps != tc.keeps || (err != nil) != tc.warns {
				t.Errorf("keeps it: %t, %v", keeps, err)
			}
		})
	}
}
