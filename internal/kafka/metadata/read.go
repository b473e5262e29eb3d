package metadata

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

const (
	// secondReadingDelay is the pause before metadata is read again. It is longer than a healthy broker takes to learn of a
	// change.
	secondReadingDelay = time.Second
	// probeTimeout bounds a request that only finds out whether a broker or a controller answers.
	probeTimeout = 5 * time.Second
	// quickAnswer is the longest response time at which the probe for the active controller is sure to fit into probeTimeout. The
	// probe sends two requests, and each takes eight round trips on a new connection with TLS and SCRAM.
	quickAnswer = probeTimeout / 16
	// maxFailedBrokers is how many brokers readFirstReachableBroker tries before it gives up.
	maxFailedBrokers = 2
)

var errSlowBrokers = errors.New("the brokers answer too slowly to tell whether a controller is active")

// Read reads the metadata from one broker that is caught up with the controllers' metadata log. It fails only if no broker
// answers. Normally it makes three calls: DescribeCluster, Quorum and Partitions.
func Read(ctx context.Context, kafka Kafka) (*View, error) { return read(ctx, kafka, false) }

// ReadConfirmed is a stricter Read, for deciding whether a node can be stopped. It adds two checks:
//   - A node counts as caught up only if it has fetched the metadata log after the call began. Waiting for these fetches
//     takes about a second.
//   - The metadata is compared with that of a second broker, if a second broker answers. This reveals a broker that fetches
//     the metadata log without applying it. It also reveals a stale broker in a cluster that does not answer DescribeQuorum.
func ReadConfirmed(ctx context.Context, kafka Kafka) (*View, error) { return read(ctx, kafka, true) }

func read(ctx context.Context, kafka Kafka, confirm bool) (*View, error) {
	registration, err := kafka.DescribeCluster(ctx)
	if err != nil {
		return nil, err
	}
	v := &View{Registration: registration, Quorum: readQuorum(ctx, kafka)}
	if confirm || len(v.caughtUpBrokers()) == 0 {
		// Wait until each node has either fetched the metadata log again, which proves that it is alive, or counts as behind.
		v.awaitNewMetadataFetches(ctx, kafka)
	}
	if errors.Is(v.Quorum.Err(), observed.ErrNoActiveController) {
		// Without an active controller, a broker holds the requests that it has to forward, and answers other requests as
		// quickly as ever. Only that difference is evidence against the controllers: a timeout can also mean that the brokers
		// are slow or have stopped meanwhile, or that the caller's deadline has passed.
		began := time.Now()
		if _, err := kafka.DescribeCluster(ctx); err != nil {
			return nil, err
		}
		if time.Since(began) < quickAnswer || isAnyBrokerQuick(ctx, kafka, registration.Brokers) {
			v.Partitions = observed.Unknown[[]observed.Partition](v.Quorum.Err())
			return v, nil
		}
		v.Quorum = observed.Unknown[observed.Quorum](errSlowBrokers)
	}
	untriedBrokers := v.fillFromCaughtUpBroker(ctx, kafka, v.caughtUpBrokers())
	if confirm && v.sourceBroker != nil {
		v.compareWithSecondBroker(ctx, kafka, untriedBrokers)
	}
	return v, nil
}

// readQuorum reads the state of the quorum. ErrQuorumHidden is an expected error: the cluster uses ZooKeeper, or refuses
// DescribeQuorum, as hosted services do. After any other error, it checks whether any controller is active by calling
// Partitions, which also needs the active controller. If Partitions fails too, the result is ErrNoActiveController, which
// read still has to confirm. Otherwise the quorum is read once more.
func readQuorum(ctx context.Context, kafka Kafka) observed.Value[observed.Quorum] {
	quorum, err := kafka.Quorum(ctx)
	if err == nil || errors.Is(err, observed.ErrQuorumHidden) {
		return observed.From(quorum, err)
	}
	probeCtx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	switch _, err := kafka.Partitions(probeCtx); {
	case errors.Is(err, observed.ErrTunnelBroken) && probeCtx.Err() == nil: // no broker has held the request
		return observed.Unknown[observed.Quorum](err)
	case err != nil && !errors.Is(err, observed.ErrAuthorization):
		return observed.Unknown[observed.Quorum](observed.ErrNoActiveController)
	}
	return observed.From(kafka.Quorum(ctx))
}

// isAnyBrokerQuick reports whether a broker answers within quickAnswer. It asks all brokers, because the nodes that the quorum
// has lost may be frozen brokers. It asks twice, because the first request may have to open a connection.
func isAnyBrokerQuick(ctx context.Context, kafka Kafka, brokers []observed.Broker) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	isQuick := observed.MapConcurrently(brokers, func(b observed.Broker) bool {
		for range 2 {
			began := time.Now()
			if _, err := kafka.DescribeCluster(observed.WithPinnedBroker(ctx, b.ID)); err == nil && time.Since(began) < quickAnswer {
				cancel() // the other brokers need not answer
				return true
			}
		}
		return false
	})
	return slices.ContainsFunc(brokers, func(b observed.Broker) bool { return isQuick[b] })
}

// fillFromCaughtUpBroker fills the view with the metadata of the first broker that answers. brokers are the IDs of the
// caught-up brokers. It returns the IDs that it has not tried.
func (v *View) fillFromCaughtUpBroker(ctx context.Context, kafka Kafka, brokers []int32) []int32 {
	// v.Registration came from an arbitrary broker, so it can be reused only if every broker is caught up. Otherwise it is
	// read again, from the broker that also supplies the partitions.
	var registration *observed.Registration
	if v.Quorum.Known() && len(brokers) == len(v.Registration.Brokers) {
		registration = &v.Registration
	}
	reported, untriedBrokers := readFirstReachableBroker(ctx, kafka, brokers, registration)
	if reported != nil {
		v.setMetadata(reported)
		return untriedBrokers
	}
	// No caught-up broker answered. Their advertised addresses may be unreachable while a bootstrap server still answers, so
	// ask any broker. That broker could be behind or even fenced, so the result counts as stale if any broker is behind.
	v.Partitions = observed.From(kafka.Partitions(ctx))
	if quorum, known := v.Quorum.Get(); known && slices.ContainsFunc(v.Registration.Brokers, func(b observed.Broker) bool { return quorum.IsBehind(b.ID) }) {
		v.Stale = fmt.Errorf("%w: no broker that is caught up with the controllers answers", observed.ErrStaleMetadata)
	}
	return nil
}

// brokerMetadata is the cluster's metadata as one broker reports it.
type brokerMetadata struct {
	broker       int32
	registration observed.Registration
	partitions   []observed.Partition
}

// setMetadata fills the view with the metadata that one broker has reported.
func (v *View) setMetadata(reported *brokerMetadata) {
	v.sourceBroker = new(reported.broker)
	v.Registration = reported.registration
	v.Partitions = observed.Known(reported.partitions)
}

// readFirstReachableBroker tries the brokers one after another, and returns the metadata of the first broker that answers,
// and the brokers that it has not tried. It returns nil once maxFailedBrokers brokers, or all brokers, have failed.
func readFirstReachableBroker(
	ctx context.Context, kafka Kafka, brokers []int32, registration *observed.Registration,
) (*brokerMetadata, []int32) {
	for i, id := range brokers[:min(len(brokers), maxFailedBrokers)] {
		if reported, err := readBrokerMetadata(ctx, kafka, id, registration); err == nil {
			return reported, brokers[i+1:]
		}
	}
	return nil, nil
}

// readBrokerMetadata reads the partitions from one broker. If registration is nil, it also reads the list of brokers from
// that broker.
func readBrokerMetadata(
	ctx context.Context, kafka Kafka, broker int32, registration *observed.Registration,
) (*brokerMetadata, error) {
	ctx = observed.WithPinnedBroker(ctx, broker)
	if registration == nil {
		probeCtx, cancel := context.WithTimeout(ctx, probeTimeout)
		defer cancel()
		fromBroker, err := kafka.DescribeCluster(probeCtx)
		if err != nil {
			return nil, err
		}
		registration = &fromBroker
	}
	partitions, err := kafka.Partitions(ctx)
	return &brokerMetadata{broker, *registration, partitions}, err
}

func pause(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
