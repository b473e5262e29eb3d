package kafka

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
	"github.com/sluice-kafka/sluice/internal/kafka/transport"
)

// defaultTimeout bounds one call, including its retries and all of its requests.
const defaultTimeout = 30 * time.Second

// Config of a Client.
type Config struct {
	// BootstrapServers are host:port pairs, at least one.
	BootstrapServers []string
	// Controllers are host:port pairs of the controllers' own listeners; only
	// ClearBrokerConfig needs them.
	Controllers []string
	// Hosts, if set, restricts the client to the hosts that belong to the cluster, whatever addresses the brokers advertise.
	// Hosts then resolves the names instead of DNS. It may also supply TLS settings that replace those of Security, and that
	// can change while the client is in use.
	Hosts transport.Hosts
	// Security of the connections.
	Security security.Config
	// ClientID names the client to Kafka, in its logs and quotas; "sluice" if
	// empty.
	ClientID string
	// AllowKafka3 accepts clusters that do not list stopped brokers, or that use ZooKeeper. A caller that sets it must check
	// observed.Registration.OnlyRunning.
	AllowKafka3 bool
	// Timeout bounds each call; 30 s if zero.
	Timeout time.Duration
	// Observe, if set, is called after each request with the name of its API in Kafka's protocol. That includes retries and
	// each request of a call that was split. It excludes the requests that find brokers or negotiate versions, and the extra
	// attempts that are started while a slow read is still waiting. Observe is called concurrently.
	Observe func(api string, d time.Duration, err error)
}

// Client makes batch calls to one Kafka cluster. It can be used concurrently.
type Client struct {
	kgo *kgo.Client
	// options are the franz-go client options, without the bootstrap servers.
	options []kgo.Opt
	servers atomic.Pointer[servers]
	// setting is locked while SetServers replaces the servers.
	setting sync.Mutex
	timeout time.Duration
	// allowKafka3 is Config.AllowKafka3.
	allowKafka3 bool
	// security has the security settings without their secrets, for use in error messages.
	security security.Config
	dialer   *transport.Dialer
	// login is the SASL mechanism, or nil without SASL.
	login transport.Mechanism
	// ownHosts is Config.Hosts.
	ownHosts transport.Hosts
	observe  func(api string, d time.Duration, err error)
	// turn counts the requests that any broker can answer, so that each starts with a different broker.
	turn atomic.Uint64
	// sampleTurn varies which items of a batch are retried individually after Kafka has refused the whole batch; see
	// batchRun.samples.
	sampleTurn atomic.Uint64
	// discovery is non-nil while a request for the list of brokers is in flight, and is closed when that request ends.
	discovery   chan struct{}
	discoveryMu sync.Mutex
}

// servers are the addresses of a cluster.
type servers struct {
	brokers, controllers []string
}

// New returns a client. It does not connect before the first call.
func New(cfg Config) (*Client, error) {
	at := &servers{brokers: slices.Clone(cfg.BootstrapServers), controllers: slices.Clone(cfg.Controllers)}
	if err := at.check(); err != nil {
		return nil, fmt.Errorf("creating a kafka client: %w", err)
	}
	c := &Client{
		timeout:  cmp.Or(cfg.Timeout, defaultTimeout),
		security: cfg.Security.WithoutSecrets(),
		observe:  cfg.Observe,

		allowKafka3: cfg.AllowKafka3,
	}
	c.servers.Store(at)
	if c.observe == nil {
		c.observe = func(string, time.Duration, error) {}
	}
	c.options = []kgo.Opt{
		kgo.ClientID(cmp.Or(cfg.ClientID, "sluice")),
		// This package does its own retries, so that it can count and limit the requests.
		kgo.RequestRetries(0),
		kgo.RetryTimeout(c.timeout),
		// franz-go waits for the request's own timeout (requestMillis) plus this overhead. The sum is less than the call's
		// timeout, which distinguishes a frozen broker from a slow controller, and leaves time to try another broker.
		kgo.RequestTimeoutOverhead(c.timeout / 3),
		// Client telemetry (KIP-714) would send additional requests.
		kgo.DisableClientMetrics(),
	}
	if err := c.secure(cfg.Security, cfg.Hosts); err != nil {
		return nil, fmt.Errorf("creating a kafka client for %s: %w", c.where(), err)
	}
	client, err := kgo.NewClient(append(slices.Clip(c.options), kgo.SeedBrokers(at.brokers...))...)
	if err != nil {
		return nil, fmt.Errorf("creating a kafka client for %s: %w", c.where(), err)
	}
	c.kgo = client
	return c, nil
}

// check refuses missing and invalid addresses.
func (s *servers) check() error {
	if len(s.brokers) == 0 {
		return errors.New("no bootstrap servers: give at least one as host:port")
	}
	for _, server := range slices.Concat(s.brokers, s.controllers) {
		_, port, err := net.SplitHostPort(server)
		if err != nil {
			return fmt.Errorf("%q is not host:port: %w", server, err)
		}
		if _, err := strconv.ParseUint(port, 10, 16); err != nil {
			return fmt.Errorf("%q has no port number: %w", server, err)
		}
	}
	return nil
}

// SetServers replaces the bootstrap servers and the controllers, for a cluster that
// is scaled. Calls in progress may lose their connection, and retry. It fails,
// without effect, if no broker is given or an address is not host:port.
func (c *Client) SetServers(brokers, controllers []string) error {
	at := &servers{brokers: slices.Clone(brokers), controllers: slices.Clone(controllers)}
	if err := at.check(); err != nil {
		return fmt.Errorf("changing the servers of a kafka client: %w", err)
	}
	c.setting.Lock()
	defer c.setting.Unlock()
	// Setting the same seeds again would close their connections.
	if !slices.Equal(c.servers.Load().brokers, at.brokers) {
		if err := c.kgo.UpdateSeedBrokers(at.brokers...); err != nil {
			return fmt.Errorf("changing the servers of a kafka client: %w", err)
		}
	}
	c.servers.Store(at)
	return nil
}

// where describes the cluster in errors.
func (c *Client) where() string {
	return "the cluster at " + strings.Join(c.servers.Load().brokers, ",")
}

// Close ends all calls with ErrClosed.
func (c *Client) Close() { c.kgo.Close() }

// requestMillis is how long the controller may work on a write before it
// answers REQUEST_TIMED_OUT.
func (c *Client) requestMillis() int32 { return int32((c.timeout / 2).Milliseconds()) }

// secure adds franz-go's options for TLS and SASL.
func (c *Client) secure(s security.Config, hosts transport.Hosts) error {
	// A connection that hangs must leave time for another broker.
	timeout := c.timeout / 6
	dialer, err := transport.NewDialer(s.TLS, hosts, timeout)
	if err != nil {
		return err
	}
	c.dialer, c.ownHosts = dialer, hosts
	c.options = append(c.options, kgo.Dialer(dialer.Dial))
	if s.SASL == nil {
		return nil
	}
	if c.login, err = transport.Login(*s.SASL, timeout); err != nil {
		return fmt.Errorf("SASL: %w", err)
	}
	c.options = append(c.options, kgo.SASL(c.login))
	return nil
}
