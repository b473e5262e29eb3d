package integration

import (
	"context"
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestRealKafkaBehavesLikeTheSimulatorDuringReassignments checks that real Kafka behaves as the simulator does in everything that
// the rebalance executor relies on.
func TestRealKafkaBehavesLikeTheSimulatorDuringReassignments(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Kafka)
	t.Parallel()
	for _, version := range kafka.SelectedVersions() {
		t.Run(version, func(t *testing.T) {
			cluster := kafkatest.Start(t, kafka.Options{
				Version: version, Brokers: 3, LogDirs: 3,
				Authorize: true, Users: map[string]string{"sluice": "sluice-secret"},
				Listeners: []kafka.Listener{{Name: "LOGIN", Mechanisms: []string{"PLAIN"}}},
				Config: map[string]string{
					"log.retention.check.interval.ms": "200", "log.initial.task.delay.ms": "0",
					// A broker notices a broken directory when it writes this file.
					"replica.high.watermark.checkpoint.interval.ms": "500",
				},
			})
			r := &moved{whole: t, cluster: cluster}
			var err error
			if r.Client, err = kafkaclient.New(kafkaclient.Config{BootstrapServers: cluster.Bootstrap(), Controllers: cluster.Controllers(), Timeout: kafkatest.Timeout}); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(r.Close)
			if r.raw, err = kgo.NewClient(kgo.SeedBrokers(cluster.Bootstrap()...), kgo.RecordPartitioner(kgo.ManualPartitioner())); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(r.raw.Close)
			movable := kafkatest.Movable{
				Mover: r.Client, Create: r.create, Stop: r.stop, Start: r.start, Go: func() {},
				Write: func(ctx context.Context, topic string) error {
					return r.raw.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: []byte("a")}).FirstErr()
				},
			}
			kafkatest.MoveContract(t, movable)
			r.nothingIsLeft(t)
			f := newFaults(t, r)
			t.Run("each refusal names the missing permission", f.missingPermissions)
			t.Run("ACLs say which topics can be hidden", f.hiddenPatterns)
			kafkatest.FaultContract(t, f.faulty(movable, version))
		})
	}
}

// nothingIsLeft fails the test if an empty topic config is left behind.
func (r *moved) nothingIsLeft(t *testing.T) {
	t.Helper()
	partitions, err := r.Partitions(t.Context())
	var names []string
	for _, p := range partitions {
		names = append(names, p.Topic)
	}
	configs, err2 := r.DescribeTopicConfigs(t.Context(), names)
	if err := errors.Join(err, err2); err != nil {
		t.Fatal(err)
	}
	for name, config := range configs {
		for option, entry := range config.Entries {
			if entry.Dynamic && entry.Value == "" {
				t.Errorf("%s of %s is set, to nothing", option, name)
			}
		}
	}
}
