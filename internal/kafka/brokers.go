package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/kafka/transport"
)

// firstVersionWithFencedBrokers is the first version of DescribeCluster that shows fenced brokers
// (KIP-1073, Kafka 4.0).
const firstVersionWithFencedBrokers = 2

// DescribeCluster returns all registered brokers, including fenced ones, with one DescribeCluster request. Any broker answers
// from what it knows of the metadata log, so a change shows with a delay. ErrUnsupportedVersion means that the answering
// broker is too old to list fenced brokers. Config.AllowKafka3 accepts such a broker, and the error then means that it is too
// old for Sluice to move replicas safely.
func (c *Client) DescribeCluster(ctx context.Context) (observed.Registration, error) {
	op := operation{verb: "describe", needs: "DESCRIBE on the cluster"}
	ctx, cancel := c.bound(ctx)
	defer cancel()
	resp, err := fromAny(ctx, c, func(ctx context.Context, to sender) (*kmsg.DescribeClusterResponse, error) {
		req := kmsg.NewPtrDescribeClusterRequest()
		req.IncludeFencedBrokers = true
		return req.RequestWith(ctx, to)
	})
	if err == nil && resp.ErrorCode == kerr.MismatchedEndpointType.Code {
		return observed.Registration{}, c.controllerPortError()
	}
	if err == nil {
		err = c.checkListing(ctx, resp)
	} else if c.allowKafka3 && errors.Is(err, ErrUnsupportedVersion) {
		err = fmt.Errorf("%w; %s", err, upgradeToMove)
	}
	if err != nil {
		return observed.Registration{}, fmt.Errorf("describe the cluster: %w", err)
	}
	if err := op.errorOf("the cluster", answer{code: resp.ErrorCode, message: resp.ErrorMessage}); err != nil {
		return observed.Registration{}, err
	}
	check := c.addressCheck(ctx)
	r := observed.Registration{ClusterID: resp.ClusterID, Brokers: make([]observed.Broker, len(resp.Brokers)), OnlyRunning: resp.Version < firstVersionWithFencedBrokers}
	for i := range resp.Brokers {
		b := &resp.Brokers[i]
		if err := check(b.NodeID, b.Host, b.Port); err != nil {
			return observed.Registration{}, err
		}
		r.Brokers[i] = observed.Broker{ID: b.NodeID, Fenced: b.IsFenced}
		if b.Rack != nil {
			r.Brokers[i].Rack = *b.Rack
		}
	}
	slices.SortFunc(r.Brokers, func(a, b observed.Broker) int { return cmp.Compare(a.ID, b.ID) })
	return r, nil
}

// checkListing returns an error if the list of brokers in a response cannot be relied on: if it is implausibly long, if it
// comes from an unsupported Kafka version, or if it is empty because the broker has just started.
func (c *Client) checkListing(ctx context.Context, resp *kmsg.DescribeClusterResponse) error {
	if c.ownHosts != nil && len(resp.Brokers) > transport.MaxBrokers {
		return fmt.Errorf("%w: a broker lists more than %d brokers", ErrNotAnswered, transport.MaxBrokers)
	}
	if resp.Version >= firstVersionWithFencedBrokers {
		return nil
	}
	// The client negotiates the version of the request, and with an older version the response silently omits fenced brokers.
	if err := c.acceptKafka3(ctx, resp.Version); err != nil {
		return err
	}
	if resp.ErrorCode == 0 && len(resp.Brokers) == 0 {
		return errNotStarted
	}
	return nil
}

// UnregisterBroker unregisters a broker with one UnregisterBroker request. It is no error if the broker is not registered. The
// broker's dynamic configs are kept, and cannot be cleared until the ID is registered again: see ClearBrokerConfig.
func (c *Client) UnregisterBroker(ctx context.Context, broker int32) error {
	op := operation{verb: "unregister", needs: "ALTER on the cluster"}
	ctx, cancel := c.bound(ctx)
	defer cancel()
	req := kmsg.NewPtrUnregisterBrokerRequest()
	req.BrokerID = broker
	resp, err := req.RequestWith(ctx, c.toAny())
	if err != nil {
		return fmt.Errorf("unregister broker %d: %w", broker, err)
	}
	err = op.errorOf(fmt.Sprintf("broker %d", broker), answer{code: resp.ErrorCode, message: resp.ErrorMessage, throttleMillis: resp.ThrottleMillis})
	if errors.Is(err, ErrBrokerNotRegistered) {
		return nil
	}
	return err
}

// ClusterID reads Kafka's own ID of the cluster with one Metadata request for no topic, which needs no permission (KIP-78;
// KafkaApis.handleTopicMetadataRequest). ErrNotAnswered means that the brokers report no ID. The request is not reported to
// Config.Observe: it is rare, and those metrics are meant to measure the work on topics.
//
// It fails with ErrForeignAddress if a broker advertises a host that Config.Hosts does not allow.
func (c *Client) ClusterID(ctx context.Context) (string, error) {
	ctx, cancel := c.bound(ctx)
	defer cancel()
	to := c.toAny()
	to.quiet = true
	resp, err := brokersOnly().RequestWith(ctx, to)
	if err != nil {
		return "", fmt.Errorf("read the cluster's ID: %w", err)
	}
	if resp.ClusterID == nil || *resp.ClusterID == "" {
		return "", fmt.Errorf("read the cluster's ID: %w: ask brokers of Kafka 0.10.1 or newer", ErrNotAnswered)
	}
	check := c.addressCheck(ctx)
	for _, b := range resp.Brokers {
		if err := check(b.NodeID, b.Host, b.Port); err != nil {
			return "", err
		}
	}
	return *resp.ClusterID, nil
}

// addressCheck returns a function that fails for a broker whose host Config.Hosts does not allow. The client would never
// connect to that broker, so the check gives the caller an error that says why. Each host is looked up only once.
func (c *Client) addressCheck(ctx context.Context) func(broker int32, host string, port int32) error {
	checked := map[string]struct{}{}
	return func(broker int32, host string, port int32) error {
		if c.ownHosts == nil {
			return nil
		}
		name := host
		if ip, err := netip.ParseAddr(host); err == nil {
			name = ip.String() // an IPv6 address can be written in many ways
		}
		if _, done := checked[name]; done {
			return nil
		}
		if err := c.ownHosts.Check(ctx, host); err != nil {
			return fmt.Errorf("read where broker %d is: %w", broker, &transport.AddressError{Address: net.JoinHostPort(host, strconv.Itoa(int(port))), Reason: err})
		}
		checked[name] = struct{}{}
		return nil
	}
}
