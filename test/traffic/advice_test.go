package traffic_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/sluice-kafka/sluice/internal/cli/top"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/suite"
)

// onCall pastes what `sluice top` prints into a shell that has sluice and Kafka's tools.
type onCall struct {
	incident
	path string
}

// TestSluiceTopGivesAdviceThatWorksOnRealBrokers stages the verdicts, follows their advice, and sees what
// changes.
func TestSluiceTopGivesAdviceThatWorksOnRealBrokers(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Traffic)
	c := onCall{incident: connectIncidents(t, kafka.Options{Brokers: 3, Racks: []string{"a", "b", "c"}, Config: map[string]string{
		"replica.selector.class":           "org.apache.kafka.common.replica.RackAwareReplicaSelector",
		"group.initial.rebalance.delay.ms": "0", "auto.leader.rebalance.enable": "false", "offsets.topic.num.partitions": "3",
	}})}
	tools := t.TempDir()
	libs, err := kafka.Fetch(t.Context(), kafka.DefaultVersion, t.Output())
	bin, err2 := filepath.Abs("../../bin")
	c.check(errors.Join(err, err2, kafka.WriteTools(tools, libs)))
	c.check(os.WriteFile(filepath.Join(tools, "kafka-transactions.sh"),
		fmt.Appendf(nil, "#!/bin/sh\nexec java -Xmx256m -cp '%s/*' org.apache.kafka.tools.TransactionsCommand \"$@\"\n", libs), 0o755))
	c.path = strings.Join([]string{bin, tools, os.Getenv("PATH")}, string(os.PathListSeparator))
	for _, scene := range []struct {
		name string
		play func(onCall)
	}{
		{"other leaders", func(c onCall) {
			c.busyTopic("led", 6, []int32{0, 1, 2})
			c.apply(c.verdict(top.Uneven, "--leaders-only"))
		}},
		{"a broker without replicas", func(c onCall) {
			c.busyTopic("loop", 6, []int32{0, 1})
			c.verdict(top.Uneven, "--traffic --dry-run")
			c.sluice("rebalance --traffic --window 10s --leaders-only --yes")
			c.apply(c.verdict(top.Uneven, "--traffic --dry-run"))
		}},
		{"preferred leaders that do not lead", func(c onCall) {
			c.busyTopic("restarted", 6, []int32{0, 1, 2})
			_, err := c.client.Reassign(c.Context(), map[string]map[int32][]int32{"restarted": {0: {1, 0, 2}, 1: {1, 0, 2}, 2: {2, 0, 1}, 3: {2, 0, 1}}})
			c.check(err)
			c.apply(c.verdict(top.Uneven, "--leaders-only"))
		}},
		{"a forgotten demotion", func(c onCall) {
			c.busyTopic("popular", 6, []int32{0, 1, 2})
			for n := range 6 {
				c.consume(fmt.Sprint("fan-", n), "popular")
			}
			c.sluice("rebalance --demote-brokers 2 --yes")
			c.sluice("rebalance --traffic --window 10s --leaders-only --yes")
			c.prints(c.sluice("top --window 5s"), `^2 \(demoted\) `)
			c.apply(c.verdict(top.DemotedBroker, "--promote-brokers=2"))
		}},
		{"a backlog", func(c onCall) {
			c.topic("archive", 100, 1)
			c.replay("backfill", "archive", 1000)
			c.prints(c.paste(c.verdict(top.ConsumerBacklog, "member backfill-1@127.0.0.1").Command), `^backfill +archive .* backfill-1`)
		}},
		{"a paused member", func(c onCall) {
			c.topic("jobs", 20, 0)
			c.write("jobs", 0, 100)
			c.check(c.admin.CommitAllOffsets(c.Context(), "paused", kadm.Offsets{"jobs": {0: {Topic: "jobs", LeaderEpoch: -1}}}))
			c.replay("paused", "jobs", 0)
			c.prints(c.paste(c.verdict(top.StalledGroup, "member paused-1@127.0.0.1").Command), `^paused +jobs +0 +0 .* paused-1`)
		}},
		{"an open transaction", onCall.blockAndRelease},
		{"a hot partition", func(c onCall) {
			c.topic("keyed", 0, 0)
			var added atomic.Int32
			kafkatest.Produce(c.T, c.cluster.Bootstrap(), func() (all []*kgo.Record) {
				for key := range int32(30) {
					all = append(all, records("keyed", key%(1+added.Load()), 1)...)
				}
				return all
			}, kgo.MetadataMaxAge(time.Second))
			c.verdict(top.HotPartition, "Add partitions")
			c.paste("kafka-topics.sh --alter --topic keyed --partitions 3 --replica-assignment 0,1,2 --bootstrap-server " + c.cluster.Bootstrap()[0])
			added.Store(2)
			c.verdict(top.Even, "")
		}},
		{"consumers in one rack", func(c onCall) {
			c.busyTopic("prices", 6, []int32{0, 1, 2})
			c.sluice("rebalance --topics prices --leaders-only --yes")
			read := func(racks, reason string) {
				c.Run(racks, func(t *testing.T) {
					in := c
					in.T = t
					for n, rack := range racks {
						in.consume(fmt.Sprint(racks, n), "prices", kgo.Rack(string(rack)))
					}
					in.verdict(reason, "")
				})
			}
			read("ccc", top.FollowerReads)
			read("abc", top.Even)
		}},
		{"a broker that stops and returns", func(c onCall) {
			const mayFail = " || test $? = 1"
			c.topic("missed", 0, 0, 2)
			c.throttle("missed", 0)
			c.check(c.cluster.StopNode(c.Context(), 2))
			c.prints(c.paste(c.verdict(top.BrokerUnavailable, "Broker 2").Command+mayFail), `missed`)
			c.fill("missed", 150)
			c.check(c.cluster.StartNode(c.Context(), 2))
			c.prints(c.paste(c.verdict(top.ReplicaBacklog, "").Command+mayFail), `missed`)
		}},
	} {
		t.Run(scene.name, func(t *testing.T) {
			in := c
			in.T = t
			scene.play(in)
		})
	}
}

// blockAndRelease follows the steps of the guide from the verdict to the end of the transaction.
func (c onCall) blockAndRelease() {
	c.topic("payments", 0, 0, 1)
	c.write("payments", 0, 150)
	c.consume("ledger", "payments", kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	c.consume("audit", "payments")
	producer, err := kgo.NewClient(kgo.SeedBrokers(c.cluster.Bootstrap()...), kgo.TransactionalID("checkout"), kgo.TransactionTimeout(15*time.Minute))
	c.check(err)
	defer producer.Close()
	c.check(producer.BeginTransaction())
	c.check(producer.ProduceSync(c.Context(), records("payments", 0, 1)...).FirstErr())
	kafkatest.Eventually(c.T, func(ctx context.Context) error {
		lags, err := c.admin.Lag(ctx, "ledger")
		if lag := lags["ledger"].Lag.Total(); lag < 1000 {
			return errors.Join(err, fmt.Errorf("the lag is %d", lag))
		}
		return nil
	})
	producers := c.paste(c.verdict(top.OpenTransaction, "Group ledger is blocked").Command)
	id := c.prints(producers, `^(\d+)\s.*\s\d+\s*$`)[1] // the others have None as their CurrentTransactionStartOffset
	tool := "kafka-transactions.sh --bootstrap-server " + c.cluster.Bootstrap()[0]
	name := c.prints(c.paste(tool+" list"), `^(\S+)\s+\d+\s+`+id+`\s+Ongoing`)[1]
	c.paste(tool + " forceTerminateTransaction --transactionalId " + name)
	kafkatest.Eventually(c.T, func(ctx context.Context) error {
		lags, err := c.admin.Lag(ctx, "ledger")
		if lag := lags["ledger"].Lag.Total(); err != nil || lag >= 1000 {
			return errors.Join(err, fmt.Errorf("the lag is %d", lag))
		}
		return nil
	})
	c.verdict(top.HotPartition, "payments-0")
}

// busyTopic writes 100 kB/s to each of its partitions, until the scene ends.
func (c onCall) busyTopic(name string, partitions int, replicas []int32) {
	c.check(kafka.CreateAssigned(c.Context(), c.cluster.Bootstrap(), name, slices.Repeat([][]int32{replicas}, partitions)))
	c.Cleanup(func() {
		_, err := c.admin.DeleteTopic(context.WithoutCancel(c.Context()), name)
		c.check(err)
	})
	for id := range int32(partitions) {
		c.write(name, id, 100)
	}
}

func (c onCall) paste(command string) string {
	c.Helper()
	ctx, cancel := context.WithTimeout(c.Context(), 10*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-c", command)
	cmd.Dir, cmd.Env, cmd.Stderr = c.TempDir(), append(os.Environ(), "PATH="+c.path), c.Output()
	c.Log("$", command)
	out, err := cmd.Output()
	if !json.Valid(out) {
		c.Logf("\n%s", out)
	}
	c.check(err)
	return string(out)
}

func (c onCall) sluice(args string) string {
	c.Helper()
	return c.paste("sluice " + args + " --bootstrap-server " + c.cluster.Bootstrap()[0])
}

func (c onCall) prints(out, pattern string) []string {
	c.Helper()
	match := regexp.MustCompile("(?m)" + pattern).FindStringSubmatch(out)
	if match == nil {
		c.Fatalf("the output lacks %s", pattern)
	}
	return match
}

// verdict requires a reason, and a text in the message or the command.
func (c onCall) verdict(reason, text string) top.Verdict {
	c.Helper()
	var report top.Report
	c.check(json.Unmarshal([]byte(c.sluice("top --window 12s -o json")), &report))
	v := report.Verdict
	if c.Log(v.Message); v.Reason != reason || !strings.Contains(v.Message+v.Command, text) {
		c.Fatalf("want %s with %q, got %+v", reason, text, report)
	}
	return v
}

// apply runs a suggested preview for real, with a shorter window, and requires even traffic afterward.
func (c onCall) apply(v top.Verdict) {
	c.Helper()
	c.paste(strings.Replace(v.Command, "--dry-run", "--yes --window 10s", 1))
	c.verdict(top.Even, "")
}
