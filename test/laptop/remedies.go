package laptop

import (
	"context"
	"crypto/rand"
	"errors"
	"regexp"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/sluice-kafka/sluice/internal/cli/check"
	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
)

// RunsPrintedKafkaTools pastes the suggested commands that run Kafka's own tools in a broker's pod. It needs kubectl among the
// programs, and gives the user the additional permissions for `kubectl exec`.
func (l *Laptop) RunsPrintedKafkaTools(t *testing.T) {
	t.Helper()
	l.allowExec(t)
	t.Run("a printed command lowers the minimum ISR", l.lowersMinISR)
	t.Run("a printed command cancels a reassignment", l.cancelsReassignment)
	l.hasNoCredentialsOnDisk(t)
}

func (l *Laptop) lowersMinISR(t *testing.T) {
	const topic = "strict"
	s := l.newScenario(t, topic)
	s.createTopic(t, 1, 3, map[string]*string{"min.insync.replicas": new("3")})
	var report check.Result
	l.Run(t, "check", DiskLimit, "-o", "json").Decode(t, &report)
	i := slices.IndexFunc(report.Risks, func(p check.Problem) bool { return p.Kind == health.NoSpareReplica })
	if i < 0 || report.Risks[i].Command == "" {
		t.Fatalf("no command is suggested for %s", health.NoSpareReplica)
	}
	l.paste(t, report.Risks[i].Command).ExitsWith(t, 0)
	await(t, func(ctx context.Context) error {
		described, err := kadm.NewClient(s.client).DescribeTopicConfigs(ctx, topic)
		isLowered := func(c kadm.Config) bool { return c.Key == "min.insync.replicas" && c.MaybeValue() == "2" }
		if err == nil && !slices.ContainsFunc(described[0].Configs, isLowered) {
			err = errors.New("min.insync.replicas is not 2")
		}
		return err
	})
}

var cancelCommand = regexp.MustCompile(`(?m)^ +kubectl .* --cancel.*$`)

// cancelsReassignment starts a copy with a tiny throttle, as another tool might have.
func (l *Laptop) cancelsReassignment(t *testing.T) {
	const topic = "abandoned"
	s := l.newScenario(t, topic)
	admin := kadm.NewClient(s.client)
	s.createTopic(t, 1, 2, map[string]*string{"min.insync.replicas": new("1"), "leader.replication.throttled.replicas": new("*")})
	value := make([]byte, 500_000)
	_, _ = rand.Read(value) // it never fails
	for range 32 {
		must(t, s.client.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Value: value}).FirstErr())
	}
	alterRate := func(op kadm.IncrementalOp) {
		rate := kadm.AlterConfig{Op: op, Name: "leader.replication.throttled.rate", Value: new("10")}
		answers, err := admin.AlterBrokerConfigs(t.Context(), []kadm.AlterConfig{rate}, s.brokers...)
		must(t, err)
		for _, answer := range answers {
			must(t, answer.Err)
		}
	}
	alterRate(kadm.SetConfig)
	defer func() {
		_, err := admin.DeleteTopic(t.Context(), topic)
		must(t, err)
		alterRate(kadm.DeleteConfig)
	}()
	answer, err := admin.AlterPartitionAssignments(t.Context(), kadm.AlterPartitionAssignmentsReq{topic: {0: s.brokers}})
	must(t, errors.Join(err, answer.Error()))
	hasReplicas := func(n int) func(context.Context) error {
		return func(ctx context.Context) error {
			return kafkatest.EveryBrokerShows(ctx, s.client, func(p observed.Partition) bool { return p.Topic != topic || len(p.Replicas) == n })
		}
	}
	await(t, hasReplicas(len(s.brokers)))

	refusal := l.Run(t, "rebalance", DiskLimit, "--yes").ExitsWith(t, 2)
	command := cancelCommand.FindString(refusal.Stderr)
	if command == "" {
		t.Fatal("the refusal has no command that cancels the reassignment")
	}
	l.paste(t, command).ExitsWith(t, 0)
	await(t, hasReplicas(2))
}

// RemovesRatesAsAdvised pastes the command with --stop that a rebalance has printed, and then the commands that this prints.
func (l *Laptop) RemovesRatesAsAdvised(t *testing.T, advice string) {
	t.Helper()
	l.allowExec(t)
	found := l.paste(t, regexp.MustCompile(`(?m)^ +sluice .* --stop$`).FindString(advice)).ExitsWith(t, 2)
	for _, command := range regexp.MustCompile(`(?m)^ .*kafka-configs\.sh .*$`).FindAllString(found.Stderr, -1) {
		l.paste(t, command).ExitsWith(t, 0)
	}
}
