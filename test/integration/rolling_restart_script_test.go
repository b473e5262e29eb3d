package integration

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/suite"
)

// This file uses none of the product's code.

const (
	// stopDelay is the time between the end of the restart command and SIGTERM. A gate would pass in that time.
	stopDelay = 4 * time.Second
	// longestElection is how long the quorum may be without a leader before it counts as lost.
	longestElection = 30 * time.Second
)

// rolledCluster is a cluster that examples/rolling-restart.sh restarts.
type rolledCluster struct {
	*gateCluster
	env []string
	// restartCommand only prints the node's ID to file descriptor 3, from which the test reads it.
	restartCommand string
}

func TestRollingRestartScriptTakesOneNodeDownAtATime(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Health, suite.Heavy)
	for name, combined := range map[string]bool{"combined controllers": true, "dedicated controllers": false} {
		t.Run(name, func(t *testing.T) {
			c := startRolledCluster(t, combined)
			for _, minISR := range []string{"1", "2"} {
				c.setConfig(kmsg.ConfigResourceTypeTopic, "orders", "min.insync.replicas", minISR)
				c.restartsAllNodes(minISR)
			}
			c.stopsAtLastingProblems()
		})
	}
}

func startRolledCluster(t *testing.T, combined bool) *rolledCluster {
	c := &rolledCluster{gateCluster: connectGateCluster(t, kafka.Options{
		Brokers: 4, Controllers: 3, Combined: combined, Config: map[string]string{"auto.leader.rebalance.enable": "false"},
		Listeners: []kafka.Listener{{Name: "LOGIN", Mechanisms: []string{"PLAIN"}}}, Users: map[string]string{gateReader: commandPassword},
	})}
	assignment := [][]int32{{0, 1, 2}, {1, 2, 0}, {2, 0, 1}} // broker 3 is empty, so no partition shows that it is down
	if combined {
		assignment = append(assignment, []int32{3, 0, 1}, []int32{2, 3, 0})
	}
	c.createAssigned("orders", assignment)
	binary, err := harness.Binary(t.Context())
	c.must(err)
	libs, err := kafka.Fetch(t.Context(), kafka.DefaultVersion, os.Stderr)
	c.must(err)
	dir := filepath.Join(t.TempDir(), "my tools")
	c.must(os.Mkdir(dir, 0o755))
	c.must(kafka.WriteTools(dir, libs))
	c.writeCredentials(dir)
	c.restartCommand = filepath.Join(dir, "restart")
	c.must(os.WriteFile(c.restartCommand, []byte("#!/bin/sh\necho $1 >&3\n"), 0o755))
	c.env = append(os.Environ(), "PATH="+filepath.Dir(binary)+":"+dir+":"+os.Getenv("PATH"), "TIMEOUT=300",
		"BOOTSTRAP="+strings.Join(c.At("LOGIN"), ","), "COMMAND_CONFIG="+filepath.Join(dir, gateReader))
	return c
}

func (c *rolledCluster) createAssigned(topic string, assignment [][]int32) {
	c.await("creating "+topic, func(ctx context.Context) error { return kafka.CreateAssigned(ctx, c.Bootstrap(), topic, assignment) })
	c.minISR[topic] = 1
	c.settle()
}

// runScript returns the script's output and exit code, and the nodes that it asked to restart. Each is stopped and handed to
// launch in the background, so that nothing but the script keeps two restarts apart.
func (c *rolledCluster) runScript(command string, launch func(int32) error, env ...string) (output string, code int, asked []int32) {
	cmd := exec.CommandContext(c.t.Context(), "../../examples/rolling-restart.sh", command)
	for _, id := range c.nodes {
		cmd.Args = append(cmd.Args, fmt.Sprint(id))
	}
	requests, writer, err := os.Pipe()
	c.must(err)
	var out bytes.Buffer
	cmd.Env, cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = slices.Concat(c.env, env), &out, &out, []*os.File{writer}
	began := time.Now()
	c.must(cmd.Start())
	c.must(writer.Close())
	var restarts sync.WaitGroup
	for lines := bufio.NewScanner(requests); lines.Scan(); {
		var id int32
		_, err := fmt.Sscan(lines.Text(), &id)
		c.must(err)
		asked = append(asked, id)
		restarts.Go(func() {
			<-time.After(stopDelay)
			if err := c.StopNode(c.t.Context(), id); err != nil {
				c.t.Error(err)
			} else if err := launch(id); err != nil {
				c.t.Error(err)
			}
		})
	}
	err = cmd.Wait()
	restarts.Wait()
	c.must(requests.Close())
	c.t.Logf("the script ended after %s with the error %v:\n%s", time.Since(began).Round(time.Second), err, &out)
	return out.String(), cmd.ProcessState.ExitCode(), asked
}

func (c *rolledCluster) restartsAllNodes(minISR string) {
	ctx, stop := context.WithCancel(c.t.Context())
	var background sync.WaitGroup
	var acknowledged map[string]bool
	var seenAway []int32
	background.Go(func() { acknowledged = c.produce(ctx, minISR) })
	background.Go(func() { seenAway = c.observe(ctx) })
	_, code, asked := c.runScript(c.restartCommand, c.LaunchNode)
	stop()
	background.Wait()
	if code != 0 || !slices.Equal(asked, c.nodes) || !slices.Equal(seenAway, c.nodes) || len(acknowledged) == 0 {
		c.t.Fatalf("exit code %d after restarting %v, of which the observer saw %v, with %d records", code, asked, seenAway, len(acknowledged))
	}
	for _, p := range c.settle().partitions {
		if p.leader != p.replicas[0] {
			c.t.Errorf("%s with the replicas %v is led by broker %d", p.name(), p.replicas, p.leader)
		}
	}
	c.t.Logf("with min.insync.replicas=%s, %d records were acknowledged", minISR, len(acknowledged))
	consumer, err := kgo.NewClient(kgo.SeedBrokers(c.Bootstrap()...), kgo.ConsumeTopics("orders"))
	c.must(err)
	defer consumer.Close()
	c.await("reading the records back", func(ctx context.Context) error {
		if consumer.PollFetches(ctx).EachRecord(func(r *kgo.Record) { delete(acknowledged, string(r.Key)) }); len(acknowledged) > 0 {
			return fmt.Errorf("%d are missing", len(acknowledged))
		}
		return nil
	})
}

func (c *rolledCluster) stopsAtLastingProblems() {
	expect := func(command string, wantAsked []int32, reason string, env ...string) {
		c.t.Helper()
		output, code, asked := c.runScript(command, func(int32) error { return nil }, env...)
		if code != 1 || !slices.Equal(asked, wantAsked) || !says(output, reason) {
			c.t.Fatalf("exit code %d after restarting %v; want 1 after %v, because of %q", code, asked, wantAsked, reason)
		}
	}
	expect("false", nil, "false failed")
	expect("true", nil, "of waiting until it has stopped", "TIMEOUT=10")
	c.createAssigned("scratch", [][]int32{{2}})
	expect(c.restartCommand, nil, "Only one replica: topic scratch")
	expect(c.restartCommand, []int32{0}, "Down, with replicas assigned: broker 0", "EXCLUDE_TOPICS=scr.*", "TIMEOUT=45")
}

// produce writes with acks=all, and returns the keys of the acknowledged records.
func (c *rolledCluster) produce(ctx context.Context, prefix string) map[string]bool {
	producer, err := kgo.NewClient(kgo.SeedBrokers(c.Bootstrap()...), kgo.RequiredAcks(kgo.AllISRAcks()),
		kgo.RecordDeliveryTimeout(2*time.Minute), kgo.MetadataMinAge(250*time.Millisecond))
	if err != nil {
		c.t.Error(err)
		return nil
	}
	defer producer.Close()
	acknowledged := map[string]bool{}
	for tick := time.Tick(50 * time.Millisecond); ctx.Err() == nil; <-tick {
		key := fmt.Sprint(prefix, "-", len(acknowledged))
		if err := producer.ProduceSync(c.t.Context(), &kgo.Record{Topic: "orders", Key: []byte(key), Value: make([]byte, gateBatch)}).FirstErr(); err != nil {
			c.t.Errorf("a write failed: %v", err)
			break
		}
		acknowledged[key] = true
	}
	return acknowledged
}

// observe fails the test if two nodes are away at the same time, or if the quorum is lost. It returns the nodes that it saw away.
func (c *rolledCluster) observe(ctx context.Context) []int32 {
	seen, lastLed := map[int32]string{}, time.Now()
	for tick := time.Tick(200 * time.Millisecond); ctx.Err() == nil; <-tick {
		away := c.nodesAway(ctx)
		if c.hasLeader(ctx) {
			lastLed = time.Now()
		}
		if maps.Copy(seen, away); len(away) > 1 || time.Since(lastLed) > longestElection {
			c.t.Errorf("these nodes are away: %v; a controller last led %s ago", away, time.Since(lastLed))
			break
		}
	}
	return slices.Sorted(maps.Keys(seen))
}

// nodesAway returns the nodes that have a closed port, are fenced, or are missing from an ISR, with the evidence.
func (c *rolledCluster) nodesAway(ctx context.Context) map[int32]string {
	away := map[int32]string{}
	addresses := slices.Concat(c.Bootstrap(), c.Controllers())
	for i, id := range slices.Concat(c.Brokers(), c.ControllerIDs()) {
		if connection, err := net.Dial("tcp", addresses[i]); err != nil {
			away[id] = err.Error()
		} else {
			_ = connection.Close()
		}
	}
	for _, source := range c.Brokers() {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		unfenced, partitions, err := c.metadata(ctx, source)
		if cancel(); err != nil {
			continue
		}
		for _, id := range c.Brokers() {
			lags := func(p gatePartition) bool { return slices.Contains(p.replicas, id) && !slices.Contains(p.isr, id) }
			if !slices.Contains(unfenced, id) || slices.ContainsFunc(partitions, lags) {
				away[id] = fmt.Sprint("fenced or out of sync, says broker ", source)
			}
		}
		break
	}
	return away
}

// hasLeader reports whether a controller leads. A leader resigns within seconds if no majority fetches from it.
func (c *rolledCluster) hasLeader(ctx context.Context) bool {
	return slices.ContainsFunc(c.ControllerIDs(), func(id int32) bool {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		resp, err := quorumRequest().RequestWith(ctx, c.controllers[id].SeedBrokers()[0])
		return err == nil && resp.ErrorCode == 0 && resp.Topics[0].Partitions[0].ErrorCode == 0
	})
}
