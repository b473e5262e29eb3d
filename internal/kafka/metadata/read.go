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
	// maxFailedBrokers is how many brokers askFirst tries before it gives up.
	maxFailedBrokers = 2
)

// Read reads the metadata from one broker that is caught up with the controllers' metadata log. It fails only if no broker
// answers. If all is well it makes three calls.
func Read(ctx context.Context, kafka Kafka) (*View, error) { return read(ctx, kafka, false) }

// ReadConfirmed is a stricter Read, for deciding whether a node can be stopped. It also compares the metadata with that of a
// second broker, if one answers. That reveals a broker that fetches the metadata log without applying it, and any stale broker
// of a cluster that does not answer DescribeQuorum. A node counts as caught up only if it has fetched the log after the call
// began, which takes about a second.
func ReadConfirmed(ctx context.Context, kafka Kafka) (*View, error) { return read(ctx, kafka, true) }

func read(ctx context.Context, kafka Kafka, confirm bool) (*View, error) {
	registration, err := kafka.DescribeCluster(ctx)
	if err != nil {
		return nil, err
	}
	v := &View{Registration: registration, Quorum: readQuorum(ctx, kafka)}
	if confirm || len(v.current()) == 0 {
		v.awaitSignsOfLife(ctx, kafka)
	}
	if errors.Is(v.Quorum.Err(), observed.ErrNoActiveController) {
		// Before blaming the controllers, check that the brokers still answer. They may have stopped meanwhile, or the
		// caller's deadline may have passed.
		if _, err := kafka.DescribeCluster(ctx); err != nil {
			return nil, err
		}
		v.Partitions = observed.Unknown[[]observed.Partition](v.Quorum.Err())
		return v, nil
	}
	others := v.readFromFirst(ctx, kafka, v.current())
	if confirm && v.source != nil {
		v.compare(ctx, kafka, others)
	}
	return v, nil
}

// readQuorum reads the state of the quorum. If that fails, it calls Partitions, which also needs the active controller. If
// Partitions fails too, the result is ErrNoActiveController. Otherwise the quorum is read once more.
func readQuorum(ctx context.Context, kafka Kafka) observed.Value[observed.Quorum] {
	quorum, err := kafka.Quorum(ctx)
	if err == nil || errors.Is(err, observed.ErrQuorumHidden) {
		return observed.From(quorum, err)
	}
	probe, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	if _, err := kafka.Partitions(probe); err != nil && !errors.Is(err, observed.ErrAuthorization) {
		return observed.Unknown[observed.Quorum](observed.ErrNoActiveController)
	}
	return observed.From(kafka.Quorum(ctx))
}

// readFromFirst takes the metadata from the first of the brokers that answers, and returns the brokers that it has not asked.
func (v *View) readFromFirst(ctx context.Context, kafka Kafka, brokers []int32) []int32 {
	// Any broker may have supplied the list of brokers, so the list can be reused only if every broker is caught up.
	var registration *observed.Registration
	if v.Quorum.Known() && len(brokers) == len(v.Registration.Brokers) {
		registration = &v.Registration
	}
	a, others := askFirst(ctx, kafka, brokers, registration)
	if a != nil {
		v.take(a)
		return others
	}
	// The advertised addresses may be out of reach, while a bootstrap server answers. That server can be any broker, even a
	// fenced one.
	v.Partitions = observed.From(kafka.Partitions(ctx))
	if quorum, known := v.Quorum.Get(); known && slices.ContainsFunc(v.Registration.Brokers, func(b observed.Broker) bool { return quorum.IsBehind(b.ID) }) {
		v.Stale = fmt.Errorf("%w: no broker that is caught up with the controllers answers", observed.ErrStaleMetadata)
	}
	return nil
}

// answer is the metadata of one broker.
type answer struct {
	broker       int32
	registration observed.Registration
	partitions   []observed.Partition
}

// take makes one broker's answer the content of the view.
func (v *View) take(a *answer) {
	v.source = new(a.broker)
	v.Registration = a.registration
	v.Partitions = observed.Known(a.partitions)
}

// askFirst asks the brokers one after another, and returns the first answer and the brokers that it has not asked. It returns
// nil if none of those that it tried has answered. If registration is nil, the list of brokers is read from the same broker.
func askFirst(ctx context.Context, kafka Kafka, brokers []int32, registration *observed.Registration) (*answer, []int32) {
	for i, id := range brokers[:min(len(brokers), maxFailedBrokers)] {
		if a, err := ask(ctx, kafka, id, registration); err == nil {
			return a, brokers[i+1:]
		}
	}
	return nil, nil
}

func ask(ctx context.Context, kafka Kafka, broker int32, registration *observed.Registration) (*answer, error) {
	ctx = observed.WithSource(ctx, broker)
	if registration == nil {
		probe, cancel := context.WithTimeout(ctx, probeTimeout)
		defer cancel()
		own, err := kafka.DescribeCluster(probe)
		if err != nil {
			return nil, err
		}
		registration = &own
	}
	partitions, err := kafka.Partitions(ctx)
	return &answer{broker, *registration, partitions}, err
}

func pause(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
