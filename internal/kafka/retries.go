package kafka

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

const (
	// attempts is how often a request is sent while brokers cannot be reached. With the backoff, all attempts together take
	// about a second: enough to try another broker or to reconnect, and short enough to report a dead cluster long before the
	// timeout.
	attempts = 5
	// anyAttempts is the maximum for a request that any broker can answer: the known brokers are tried in turn, to find a
	// running broker even if many are down.
	anyAttempts = 15
	// oneAttempts is the number of attempts for a request that only one broker can answer: enough to replace a broken
	// connection.
	oneAttempts  = 3
	firstBackoff = 100 * time.Millisecond
	lastBackoff  = 400 * time.Millisecond
)

// sender is a kmsg.Requestor that retries requests, reports them and classifies errors.
type sender struct {
	c  *Client
	to kmsg.Requestor
	// attempts is how often it tries.
	attempts int
	// target describes the receiver in errors.
	target string
	// quiet requests are not reported to Config.Observe.
	quiet bool
}

// Request implements kmsg.Requestor.
func (s sender) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	api := kmsg.NameForKey(req.Key())
	var last error
	for i := range s.attempts {
		if i > 0 && !pause(ctx, min(firstBackoff<<(i-1), lastBackoff)) {
			last = endCause(ctx, last)
			break
		}
		start := time.Now()
		resp, err := s.ask(ctx, req)
		err = s.c.asUnsupported(ctx, req, s.c.classify(ctx, err, last))
		if !s.quiet {
			s.c.observe(api, time.Since(start), err)
		}
		if err == nil {
			return resp, nil
		}
		last = err
		s.c.refresh(err)
		// A caller that pinned the request to a broker can pick another broker, so a timeout is not retried.
		if _, chosen := observed.Source(ctx); isPermanent(err) || chosen && errors.Is(err, ErrTimeout) {
			break
		}
	}
	return nil, &requestError{api: api, target: s.target, cause: last}
}

// refresh renews the cached state that may have made a request fail: the list of brokers or the credentials.
func (c *Client) refresh(err error) {
	switch {
	case errors.Is(err, ErrUnreachable), errors.Is(err, ErrTimeout):
		// The brokers may have changed since the last request.
		c.kgo.ForceMetadataRefresh()
	case errors.Is(err, ErrAuthentication) && c.login != nil:
		c.login.Refused()
	}
}

// isPermanent reports whether another attempt would end in the same way.
func isPermanent(err error) bool {
	_, answered := errors.AsType[*Error](err)
	return answered || errors.Is(err, ErrAuthentication) || errors.Is(err, ErrClosed) || errors.Is(err, ErrUnsupportedVersion)
}

// asUnsupported replaces an unclassified error with ErrUnsupportedVersion if the broker does not support the request. franz-go
// refuses to send such a request but does not export that error, so asUnsupported asks a broker for its API versions.
func (c *Client) asUnsupported(ctx context.Context, req kmsg.Request, err error) error {
	if err == nil || isPermanent(err) || IsRetriable(err) || errors.Is(err, ErrForeignAddress) {
		return err
	}
	offered, unknown := apiVersions().RequestWith(ctx, c.toAny().to)
	if unknown != nil || offered.ErrorCode != 0 || slices.ContainsFunc(offered.ApiKeys, func(k kmsg.ApiVersionsResponseApiKey) bool {
		return k.ApiKey == req.Key() && k.MinVersion <= req.MaxVersion()
	}) {
		return err
	}
	// The user may have given the address of a controller instead of a broker. Only a controller's listener offers the
	// request BrokerHeartbeat.
	if _, isController := newestVersions(offered)[kmsg.BrokerHeartbeat]; isController {
		return c.controllerPortError()
	}
	return fmt.Errorf("%w: the broker does not offer this request", ErrUnsupportedVersion)
}

func (c *Client) controllerPortError() error {
	return explainedError{cause: ErrUnsupportedVersion, message: fmt.Sprintf(
		"a controller answers at %s: give the address of a broker's listener as the bootstrap server", strings.Join(c.servers.Load().brokers, ","))}
}

// ask sends the request once, without retries. If Config.Hosts is set, the cluster is not trusted, so ask also refuses a
// response with an implausible number of replicas.
func (s sender) ask(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	resp, err := s.to.Request(ctx, req)
	if err == nil && s.c.ownHosts != nil {
		err = checkReplicas(resp)
	}
	return resp, err
}

// pause waits for d, and reports whether the context is still alive afterwards.
func pause(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-timer.C:
		return true
	}
}

// toCluster returns a sender that lets franz-go choose the brokers, and split the request among them.
func (c *Client) toCluster() sender {
	return sender{c: c, to: c.kgo, attempts: attempts, target: c.where()}
}

// toController returns a sender for requests that the active controller handles. franz-go sends them to the broker that the
// cluster reports as controller, and may keep doing so for seconds after that broker has died. If that broker cannot be
// reached, the sender asks the other brokers, which forward the request.
func (c *Client) toController() sender {
	s := c.toAny()
	s.to = &controllerFirst{c: c, anyBroker: s.to}
	return s
}

// controllerFirst sends a request to the broker that is reported as controller, and after a failure sends the remaining
// attempts to any broker.
type controllerFirst struct {
	anyBroker kmsg.Requestor
	c         *Client
	// unreachable reports that the controller cannot be reached.
	unreachable bool
}

// Request implements kmsg.Requestor.
func (f *controllerFirst) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	if f.unreachable {
		return f.anyBroker.Request(ctx, req)
	}
	resp, err := f.c.kgo.Request(ctx, req)
	// ErrForeignAddress means that the cluster advertises the controller at a host that Config.Hosts does not allow. Brokers
	// that advertise such a host are not trusted to forward a write, so that error causes no fallback to them.
	f.unreachable = err != nil && !errors.Is(err, ErrForeignAddress)
	return resp, err
}

// toAny returns a sender for requests that any broker can answer, or forward to the active controller (KIP-590).
func (c *Client) toAny() sender { return c.through(&anyBroker{c: c, first: c.turn.Add(1)}) }

// through returns a sender that makes one attempt for each known broker, but at least attempts and at most anyAttempts.
func (c *Client) through(brokers *anyBroker) sender {
	known := len(c.kgo.DiscoveredBrokers()) + len(c.kgo.SeedBrokers())
	return sender{c: c, to: brokers, attempts: min(max(attempts, known), anyAttempts), target: c.where()}
}

// anyBroker sends each attempt of a request to the next broker: first to the brokers from the cluster's latest metadata, and
// then to the bootstrap servers. It addresses the brokers directly instead of calling kgo.Client.Request, which would cache
// each Metadata response. That cache can hold up to ten thousand topics, and this package never reads it.
type anyBroker struct {
	c *Client
	// first is the position in the list of brokers at which this request starts. step advances with each attempt.
	first, step uint64
}

// Request implements kmsg.Requestor.
func (a *anyBroker) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	if id, chosen := observed.Source(ctx); chosen {
		if err := a.c.discover(ctx, id); err != nil {
			return nil, err
		}
		return oneBroker{c: a.c, id: id}.Request(ctx, req)
	}
	brokers, seeds := a.c.kgo.DiscoveredBrokers(), a.c.kgo.SeedBrokers()
	n := a.step % uint64(len(brokers)+len(seeds))
	a.step++
	if n < uint64(len(brokers)) {
		return brokers[(a.first+n)%uint64(len(brokers))].Request(ctx, req)
	}
	return seeds[(a.first+n)%uint64(len(seeds))].Request(ctx, req)
}

// askOne makes a request that only one broker can answer. A dead or hanging broker must not delay the work on others: it
// counts as unreachable after a fraction of a call's timeout, and is not even dialed if the cluster does not list it.
func (c *Client) askOne(ctx context.Context, broker int32, ask func(context.Context, sender) error) error {
	ctx, cancel := c.bound(ctx)
	defer cancel()
	if err := c.discover(ctx, broker); err != nil {
		return err
	}
	ctx, cancel = context.WithTimeoutCause(ctx, c.timeout/6, expired{is: ErrUnreachable, after: c.timeout / 6})
	defer cancel()
	return ask(ctx, sender{
		c:        c,
		to:       oneBroker{c: c, id: broker},
		attempts: oneAttempts,
		target:   fmt.Sprintf("broker %d of %s", broker, c.where()),
	})
}

// oneBroker is a broker by its ID.
type oneBroker struct {
	c  *Client
	id int32
}

// Request implements kmsg.Requestor.
func (o oneBroker) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	resp, err := o.c.kgo.Broker(int(o.id)).Request(ctx, req)
	if err != nil && !o.c.discovered(o.id) {
		// The broker has left the cluster's metadata since discover found it. franz-go has no distinct error for that case.
		err = fmt.Errorf("%w: %w", errNotListed, err)
	}
	return resp, err
}

// errNotListed means that the cluster does not list a broker.
var errNotListed = fmt.Errorf("%w: the cluster does not list it: it is fenced or not registered", ErrUnreachable)

// discover makes sure that franz-go knows a broker. Otherwise franz-go would look for it
// within the short timeout of askOne, and might ask a dead broker first.
func (c *Client) discover(ctx context.Context, broker int32) error {
	if c.discovered(broker) {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, c.timeout/4, expired{is: ErrUnreachable, after: c.timeout / 4})
	defer cancel()
	// Only one goroutine asks for the brokers at a time, and all waiting goroutines check for their broker after each response.
	// With a plain mutex, they would queue behind a goroutine that asks again for an unlisted broker, and whose request may
	// hang.
	for {
		c.discoveryMu.Lock()
		known, other := c.discovered(broker), c.discovery
		if !known && other == nil {
			c.discovery = make(chan struct{})
		}
		c.discoveryMu.Unlock()
		switch {
		case known:
			return nil
		case other == nil:
			return c.askForBrokers(ctx, broker)
		}
		select {
		case <-other:
		case <-ctx.Done():
			return fmt.Errorf("finding broker %d of %s: %w", broker, c.where(), endCause(ctx, nil))
		}
	}
}

// askForBrokers fetches the list of brokers for discover, and then wakes the goroutines that wait on c.discovery.
func (c *Client) askForBrokers(ctx context.Context, broker int32) error {
	defer func() {
		c.discoveryMu.Lock()
		defer c.discoveryMu.Unlock()
		close(c.discovery)
		c.discovery = nil
	}()
	if err := c.listBrokers(ctx); err != nil {
		return fmt.Errorf("finding broker %d: %w", broker, err)
	}
	if !c.discovered(broker) {
		return fmt.Errorf("finding broker %d of %s: %w", broker, c.where(), errNotListed)
	}
	return nil
}

// listBrokers lets franz-go learn the addresses of the brokers. It asks another broker for each attempt.
func (c *Client) listBrokers(ctx context.Context) error {
	s := c.toCluster()
	s.quiet = true
	_, err := observed.FirstAnswer(ctx, patience, maxWaiting, func(ctx context.Context, _ int) (kmsg.Response, error) {
		return s.Request(ctx, brokersOnly())
	})
	return err
}

// brokersOnly asks for the brokers and the cluster's ID, but for no topics: null would mean
// all topics, and an empty list means none (version 1 and newer).
func brokersOnly() *kmsg.MetadataRequest {
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{}
	return req
}

// discovered reports whether franz-go knows a broker. It compares values because a kgo.Broker does not expose its ID.
func (c *Client) discovered(broker int32) bool {
	target := c.kgo.Broker(int(broker))
	return slices.ContainsFunc(c.kgo.DiscoveredBrokers(), func(b *kgo.Broker) bool { return *b == *target })
}

// maxReplicas is the most replicas that a partition may have in a response if Config.Hosts is set. Comparing lists of replicas
// takes quadratic time, so an untrusted broker could otherwise stall the operator.
const maxReplicas = 200

// checkReplicas refuses an answer in which a partition has too many replicas.
func checkReplicas(resp kmsg.Response) error {
	most := 0
	switch resp := resp.(type) {
	case *topicsAnswer:
		most = resp.mostReplicas
	case *kmsg.MetadataResponse:
		for i := range resp.Topics {
			for j := range resp.Topics[i].Partitions {
				p := &resp.Topics[i].Partitions[j]
				most = max(most, len(p.Replicas), len(p.ISR))
			}
		}
	case *kmsg.ListPartitionReassignmentsResponse:
		for i := range resp.Topics {
			for j := range resp.Topics[i].Partitions {
				p := &resp.Topics[i].Partitions[j]
				most = max(most, len(p.Replicas), len(p.AddingReplicas), len(p.RemovingReplicas))
			}
		}
	}
	if most > maxReplicas {
		return fmt.Errorf("%w: a partition has %d replicas, more than %d", ErrNotAnswered, most, maxReplicas)
	}
	return nil
}
