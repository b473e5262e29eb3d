package reach

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka"
)

const (
	// CallTimeout bounds a call to a broker. It is short because reading a cluster's state waits for every broker, including
	// a broker that hangs.
	CallTimeout = 10 * time.Second
	// idleLifetime is how long a client is kept unused. It is longer than the longest pause between two health checks.
	idleLifetime = 3 * time.Minute
	// routeLifetime is how long a working client is lent before its route is found again, so that changed Secrets are noticed.
	routeLifetime = 2 * time.Minute
)

// Pool lends the clients of Kafka resources, and keeps them connected between uses. A client has one borrower at a time, so
// that a slow request never delays another borrower's. A client whose request has failed is not lent again: the next borrower
// gets a new one, with the current address, CA and credentials.
type Pool struct {
	Finder *Finder
	// Cached reads the Kafkas.
	Cached client.Reader
	// Observer returns kafka.Config.Observe for the clients of a Kafka.
	Observer func(namespace, name string) func(api string, d time.Duration, err error)
	Clock    clock.WithDelayedExecution

	mu sync.Mutex
	// idle has the clients that nobody has borrowed, with the most recently used one last.
	idle map[types.NamespacedName][]*Client
}

// Client is a borrowed client.
type Client struct {
	*kafka.Client
	pool      *Pool
	name      types.NamespacedName
	hasFailed atomic.Bool
	// route and controllers are where the client connects. The route was last found at foundAt, from settings.
	route       Route
	controllers []string
	settings    Settings
	foundAt     time.Time
	// expiry closes the client while it is idle.
	expiry clock.Timer
}

// ThroughListener lends a client that connects to one of a Kafka's listeners. An error may be a BlockedError.
func (p *Pool) ThroughListener(ctx context.Context, name types.NamespacedName) (*Client, error) {
	resource := &apiv1.Kafka{}
	if err := p.Cached.Get(ctx, name, resource); err != nil {
		return nil, fmt.Errorf("reading Kafka %s: %w", name, err)
	}
	settings := SettingsOf(resource)
	kept := p.takeIdle(name)
	isUnchanged := kept != nil && reflect.DeepEqual(kept.settings, settings)
	if isUnchanged && p.Clock.Since(kept.foundAt) < routeLifetime {
		return kept, nil
	}
	route, err := p.Finder.Find(ctx, settings)
	if _, isBlocked := errors.AsType[*BlockedError](err); err != nil && !isBlocked && isUnchanged {
		return kept, nil // a failing API server is no reason to give up a working client
	}
	if err != nil {
		kept.discard()
		return nil, err
	}
	lent, err := p.reuseOrCreate(kept, name, route, nil)
	if err == nil {
		lent.settings, lent.foundAt = settings, p.Clock.Now()
	}
	return lent, err
}

// ThroughNodes lends a client that connects to the nodes of a cluster that Sluice runs, at the addresses from
// brokerhosts.Servers. It needs no credentials, because the operator's certificate is read for each connection.
func (p *Pool) ThroughNodes(name types.NamespacedName, brokers, controllers []string) (*Client, error) {
	return p.reuseOrCreate(p.takeIdle(name), name, Route{BootstrapServers: brokers}, controllers)
}

// reuseOrCreate returns kept, which may be nil, if it takes the route. Otherwise it replaces kept with a new client.
func (p *Pool) reuseOrCreate(kept *Client, name types.NamespacedName, route Route, controllers []string) (*Client, error) {
	if kept != nil && kept.takes(route, controllers) {
		return kept, nil
	}
	kept.discard()
	c := &Client{pool: p, name: name, route: route, controllers: controllers}
	config := route.Config(p.Finder.live, name)
	config.Controllers, config.Timeout, config.Observe = controllers, CallTimeout, p.Observer(name.Namespace, name.Name)
	config.OnFailure = func(err error) {
		c.hasFailed.Store(true)
		p.Finder.NoteFailure(name, err)
	}
	var err error
	if c.Client, err = kafka.New(config); err != nil {
		return nil, err
	}
	return c, nil
}

// takeIdle removes an idle client of a Kafka from the pool, and returns it. It returns nil if there is none.
func (p *Pool) takeIdle(name types.NamespacedName) *Client {
	p.mu.Lock()
	defer p.mu.Unlock()
	idle := p.idle[name]
	if len(idle) == 0 {
		return nil
	}
	c := idle[len(idle)-1]
	c.expiry.Stop()
	p.removeIdle(c)
	return c
}

// removeIdle reports whether a client was idle. The caller holds p.mu.
func (p *Pool) removeIdle(c *Client) bool {
	i := slices.Index(p.idle[c.name], c)
	if i < 0 {
		return false
	}
	if p.idle[c.name] = slices.Delete(p.idle[c.name], i, i+1); len(p.idle[c.name]) == 0 {
		delete(p.idle, c.name)
	}
	return true
}

func (c *Client) takes(route Route, controllers []string) bool {
	return reflect.DeepEqual(c.route, route) && slices.Equal(c.controllers, controllers)
}

// TryNewConnections is that of kafka.Client. After a refusal, the next borrower finds the route again, because the credentials
// or the CA may have been replaced. The open connections are kept unless that route differs.
func (c *Client) TryNewConnections(ctx context.Context) (map[int32]error, error) {
	results, err := c.Client.TryNewConnections(ctx)
	for _, result := range results {
		c.noteRefusal(result)
	}
	return results, err
}

// noteRefusal reports whether a new connection was refused, and then marks the route as outdated.
func (c *Client) noteRefusal(err error) bool {
	if !kafka.IsRefusal(err) {
		return false
	}
	c.foundAt = time.Time{}
	c.pool.Finder.NoteFailure(c.name, err)
	return true
}

// IsBetterThan reports whether a borrower should keep c instead of changing to next. That is so if c works and next takes the
// same route, or if Kafka refuses new connections of next. In the second case, it also returns the refusal.
func (c *Client) IsBetterThan(ctx context.Context, next *Client) (bool, error) {
	if !c.hasFailed.Load() && c.takes(next.route, next.controllers) {
		return true, nil
	}
	ctx, cancel := context.WithTimeout(ctx, CallTimeout/4) // a broker that hangs must not hold up the borrower
	defer cancel()
	if err := next.TryNewConnection(ctx); next.noteRefusal(err) {
		return true, kafka.Explain(err)
	}
	return false, nil
}

// Close gives the client back. The borrower must not use it afterward.
func (c *Client) Close() {
	if c.hasFailed.Load() {
		c.discard()
		return
	}
	p := c.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.idle == nil {
		p.idle = map[types.NamespacedName][]*Client{}
	}
	p.idle[c.name] = append(p.idle[c.name], c)
	c.expiry = p.Clock.AfterFunc(idleLifetime, c.discardIfIdle)
}

func (c *Client) discardIfIdle() {
	c.pool.mu.Lock()
	isIdle := c.pool.removeIdle(c)
	c.pool.mu.Unlock()
	if isIdle {
		c.discard()
	}
}

// discard closes the connections of a client, which may be nil.
func (c *Client) discard() {
	if c != nil {
		c.Client.Close()
	}
}
