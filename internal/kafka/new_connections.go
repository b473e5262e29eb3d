package kafka

import (
	"context"
	"crypto/x509"
	"errors"
	"maps"
	"net"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/kafka/transport"
)

// This file finds out what a new client would meet. Its connections are closed at once, and their failures neither affect the
// client's open connections nor reach Config.OnFailure.

// TryNewConnection returns the error that a new client would get from the bootstrap servers.
func (c *Client) TryNewConnection(ctx context.Context) error {
	return c.tryAnyOf(ctx, c.clusterLabel(), c.servers.Load().brokers...)
}

// TryNewConnections returns the result of a new connection to each running broker. It leaves out a broker whose address
// Config.Hosts cannot supply, because that says nothing about the broker.
func (c *Client) TryNewConnections(ctx context.Context) (map[int32]error, error) {
	brokers, err := c.advertisedBrokers(ctx)
	results := observed.MapConcurrently(slices.Collect(maps.Keys(brokers)), func(id int32) error {
		return c.tryAnyOf(ctx, "broker "+strconv.Itoa(int(id)), joinAddress(brokers[id].Host, brokers[id].Port))
	})
	maps.DeleteFunc(results, func(_ int32, err error) bool { return errors.As(err, new(*transport.AddressError)) })
	return results, err
}

// tryAnyOf connects and authenticates to one address after another, until that works or is refused.
func (c *Client) tryAnyOf(ctx context.Context, label string, addresses ...string) error {
	ctx, cancel := c.withCallTimeout(ctx)
	defer cancel()
	client, err := kgo.NewClient(append(slices.Clip(c.kgoOptions), kgo.SeedBrokers(addresses...))...)
	if err != nil {
		return err
	}
	defer client.Close()
	for i, seeds := 0, client.SeedBrokers(); i < max(singleBrokerAttempts, len(seeds)) && !IsRefusal(err); i++ {
		_, attemptErr := seeds[i%len(seeds)].Request(ctx, newBrokerListRequest())
		if err = c.classifyError(ctx, attemptErr, err); err == nil {
			return nil
		}
	}
	if errors.Is(err, ErrAuthentication) && c.saslMechanism != nil {
		c.saslMechanism.Refused()
	}
	return &requestError{api: kmsg.Metadata.Name(), target: label, cause: err}
}

// Certificates reads the certificates of each running broker, from the client's own listener if that uses TLS, and from the
// listeners at otherPorts.
func (c *Client) Certificates(ctx context.Context, otherPorts []int32) (observed.Certificates, error) {
	usesTLS := c.dialer.TLS() != nil
	if !usesTLS && len(otherPorts) == 0 {
		return nil, nil
	}
	brokers, err := c.advertisedBrokers(ctx)
	var listeners []observed.Listener
	for id, b := range brokers {
		if usesTLS && !slices.Contains(otherPorts, b.Port) {
			listeners = append(listeners, observed.Listener{Broker: id, Port: b.Port})
		}
		for _, port := range otherPorts {
			listeners = append(listeners, observed.Listener{Broker: id, Port: port})
		}
	}
	ctx, cancel := c.withCallTimeout(ctx)
	defer cancel()
	found := observed.MapConcurrently(listeners, func(l observed.Listener) *x509.Certificate {
		// A NetworkPolicy may keep Sluice from another listener, which is no fault of that listener.
		certificate, _ := c.dialer.LimitingCertificate(ctx, joinAddress(brokers[l.Broker].Host, l.Port))
		return certificate
	})
	maps.DeleteFunc(found, func(_ observed.Listener, c *x509.Certificate) bool { return c == nil })
	return found, err
}

// UnreachableAddresses returns the advertised addresses, sorted, if a bootstrap server answers and none of them does.
func (c *Client) UnreachableAddresses(ctx context.Context) (addresses []string) {
	brokers, _ := c.advertisedBrokers(ctx)
	for _, b := range brokers {
		if addresses = append(addresses, joinAddress(b.Host, b.Port)); slices.Contains(c.servers.Load().brokers, joinAddress(b.Host, b.Port)) {
			return nil
		}
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	observed.MapConcurrently(addresses, func(address string) error {
		conn, err := (&net.Dialer{Timeout: c.timeout / 6}).DialContext(ctx, "tcp", address)
		if err != nil {
			return err
		}
		cancel()
		return conn.Close()
	})
	if slices.Sort(addresses); errors.Is(ctx.Err(), context.Canceled) {
		return nil
	}
	return addresses
}

func (c *Client) advertisedBrokers(ctx context.Context) (map[int32]kmsg.MetadataResponseBroker, error) {
	ctx, cancel := c.withCallTimeout(ctx)
	defer cancel()
	resp, err := readFromAnyBroker(ctx, c, func(ctx context.Context, requestor sender) (*kmsg.MetadataResponse, error) {
		requestor.skipMetrics = true
		return newBrokerListRequest().RequestWith(ctx, requestor)
	})
	if err != nil {
		return nil, err
	}
	brokers := map[int32]kmsg.MetadataResponseBroker{}
	for _, b := range resp.Brokers {
		brokers[b.NodeID] = b
	}
	return brokers, nil
}

func joinAddress(host string, port int32) string {
	return net.JoinHostPort(host, strconv.Itoa(int(port)))
}
