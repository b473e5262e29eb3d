package kafka

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kfake"
)

// Embedded is a fake Kafka that runs in this process. It stores topics and their configs and answers as Kafka does, but it
// accepts configs that Kafka refuses, returns values without normalizing them, and enforces no limits.
type Embedded struct {
	// Fake injects faults.
	Fake *kfake.Cluster
}

// StartEmbedded starts an embedded Kafka of that many brokers on loopback,
// with ports that the kernel chooses.
func StartEmbedded(brokers int) (*Embedded, error) {
	fake, err := kfake.NewCluster(
		kfake.NumBrokers(brokers),
		// Kafka's own default of num.partitions.
		kfake.DefaultNumPartitions(1),
	)
	if err != nil {
		return nil, fmt.Errorf("starting the embedded kafka: %w", err)
	}
	return &Embedded{Fake: fake}, nil
}

// Bootstrap implements Kafka.
func (e *Embedded) Bootstrap() []string { return e.Fake.ListenAddrs() }

// Stop implements Kafka.
func (e *Embedded) Stop(context.Context) error {
	e.Fake.Close()
	return nil
}

// String implements Kafka.
func (e *Embedded) String() string { return "embedded Kafka (kfake, in this process)" }
