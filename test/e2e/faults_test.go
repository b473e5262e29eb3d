package e2e

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	coordinationv1 "k8s.io/api/coordination/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/gate"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestScaleDownSurvivesRestartsAndOtherFaults scales one cluster down again and again, each time with a different fault. Each
// scene starts with five brokers.
func TestScaleDownSurvivesRestartsAndOtherFaults(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Scaling)
	g := &gate.Gate{}
	c := startCluster(t, clusterOptions{brokers: 5, byHand: true, installed: func(c *cluster) { c.through(g) }})
	f := faults{gate: g}
	for _, s := range []struct {
		name string
		do   func(faults, *cluster)
	}{
		{"a cordoned broker restarts, and the removal is cancelled", faults.cordonedRestarts},
		{"another release of the operator takes over", faults.otherRelease},
		{"the API server restarts", faults.apiServerRestarts},
		{"a topic is created on a broker that is stopping", faults.topicSlips},
		{"a broker that is removed has been dead before", faults.deadGoes},
		{"a broker that stays has been dead before", faults.deadStays},
		{"the leader is paused in the middle of a removal", faults.leaderPaused},
	} {
		if !t.Run(s.name, func(t *testing.T) { s.do(f, c.in(t)) }) {
			t.Log("nothing is known of the cluster after that: what would come next is not tested")
			return
		}
	}
}

// faults has the scenes, in which the operator's writes pass through a gate.
type faults struct{ gate *gate.Gate }

// begin creates a topic on all brokers and writes to it. The returned function checks that no record was lost, and restores the
// cluster.
func (c *cluster) begin(topic string) (end func()) {
	c.t.Helper()
	c.createTopic(topic, 10, 3)
	load := c.startLoad(topic)
	return func() {
		c.t.Helper()
		load.stopAndVerify()
		if _, err := c.kadm.DeleteTopics(c.t.Context(), topic); err != nil {
			c.t.Fatal(err)
		}
		c.scale("brokers", 5)
		c.await(slow, c.registered(0, 1, 2, 3, 4))
		c.await(slow, c.isReady)
		c.await(slow, c.cordoned())
	}
}

// removal waits until only the given brokers remain of the five, the IDs of the others are free, and the cluster is ready.
func (c *cluster) removal(left ...int64) {
	c.t.Helper()
	c.await(slow, c.nodeIDsAre("brokers", left...))
	var ids []int32
	for _, id := range left {
		ids = append(ids, int32(id))
	}
	c.await(slow, c.registered(ids...))
	c.awaitFreeIDs(slices.DeleteFunc([]int32{0, 1, 2, 3, 4}, func(id int32) bool { return slices.Contains(ids, id) })...)
	c.await(slow, c.isReady)
}

// cordonedRestarts restarts a cordoned broker, which then has the cordon from its config file. Lifting that cordon takes an empty
// dynamic value, which is deleted once the broker has read its file again.
func (faults) cordonedRestarts(c *cluster) {
	end := c.begin("restarted")
	defer end()
	c.scale("brokers", 4)
	c.await(slow, c.cordoned(4))
	before, done := c.running(), c.tally()

	c.kill(4)
	c.await(slow, c.cordonIs(4, "*", observed.SourceBroker, observed.SourceStatic))
	c.await(slow, c.registered(0, 1, 2, 3, 4))
	c.takesNothing(4)
	c.awaitReconciliations(2)
	c.did(done, tally{})

	c.scale("brokers", 5)
	c.await(slow, c.cordoned())
	c.await(slow, c.cordonIs(4, "", observed.SourceBroker, observed.SourceStatic))
	c.createTopic("uncordoned", 10, 3)
	c.holdsSomeOf("uncordoned", 4)
	c.awaitReconciliations(2)
	c.did(done, tally{lifted: 1, alters: 1})

	c.kill(4)
	c.await(slow, c.registered(0, 1, 2, 3, 4))
	c.await(slow, c.cordonIs(4, ""))
	c.awaitReconciliations(2)
	c.did(done, tally{lifted: 2, alters: 2})
	delete(before, brokerPod(4).Name)
	c.notRestarted(before)
}

// otherRelease lets another release of the operator take over. No object that the operator creates may depend on its release.
func (faults) otherRelease(c *cluster) {
	end := c.begin("released")
	defer end()
	c.scale("brokers", 4)
	c.await(slow, c.cordoned(4))
	c.await(slow, c.warnsOf("ScaleDownPreventionCheck", "4"))
	before, leader, made := c.running(), c.leader(), c.made()

	const release = "v99.0.0-test"
	path := filepath.Join(c.plane.Dir, "sluice-"+release)
	if err := harness.Stamped(c.t.Context(), path, release); err != nil {
		c.t.Fatal(err)
	}
	if said, err := exec.CommandContext(c.t.Context(), path, "version").Output(); err != nil || !strings.Contains(string(said), release) {
		c.t.Fatalf("the other release says it is %q, %v", said, err)
	}
	if err := c.operator.Stop(); err != nil {
		c.t.Fatal(err)
	}
	first := c.chart.Executable
	defer func() { c.chart.Executable = first }()
	c.chart.Executable = path
	c.startOperator()
	c.await(slow, func(context.Context) error {
		if now := c.leader(); now == leader || now == "" {
			return fmt.Errorf("the leader is %q, as before", now)
		}
		return nil
	})
	c.awaitReconciliations(3)
	c.did(tally{}, tally{})
	if err := differences(made, c.made()); err != nil {
		c.t.Errorf("another release makes other things: %v", err)
	}

	c.drain(4)
	c.removal(0, 1, 2, 3)
	c.notRestarted(before)
	c.did(tally{}, tally{alters: 1, unregistered: 1})
}

// apiServerRestarts empties the brokers while the API server is down, so that no status can be written.
func (faults) apiServerRestarts(c *cluster) {
	end := c.begin("unserved")
	defer end()
	c.scale("brokers", 4)
	c.await(slow, c.cordoned(4))
	before := c.running()
	keeper := c.keepOperator()
	// The usual client asks the API server for the addresses of the brokers.
	direct, err := kafkaclient.New(kafkaclient.Config{BootstrapServers: []string{bootstrap(c.access.port)}})
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(direct.Close)
	c.admin = direct

	if err := c.plane.StopAPIServer(); err != nil {
		c.t.Fatal(err)
	}
	c.drain(4)
	if err := c.plane.StartAPIServer(); err != nil {
		c.t.Fatal(err)
	}
	c.removal(0, 1, 2, 3)
	c.await(slow, c.cordoned())
	c.notRestarted(before)
	keeper.stop()
}

// topicSlips places a replica on a broker just before it is stopped, after the operator has twice observed it to be empty.
func (f faults) topicSlips(c *cluster) {
	end := c.begin("emptied")
	defer end()
	const slipped = "slipped"
	before, done := c.running(), c.tally()
	var once sync.Once
	stops := "DELETE /api/v1/namespaces/" + namespace + "/pods/" + brokerPod(4).Name
	f.gate.SetJudge(func(w gate.Write) (gate.Fate, func()) {
		if w.What == stops {
			once.Do(func() {
				if err := c.placeOnCordoned(slipped, 4, 0, 1); err != nil {
					c.t.Error(err)
				}
			})
		}
		return gate.Pass, nil
	})
	defer f.gate.SetJudge(nil)

	c.scale("brokers", 4)
	c.await(slow, c.cordoned(4))
	c.drain(4)
	c.await(slow, c.hasReasonsInOrder("BrokerRemoved", "BrokerRestored"))
	c.await(slow, c.registered(0, 1, 2, 3, 4))
	c.await(slow, c.warnsOf("ScaleDownPreventionCheck", "1 replica"))
	c.hasNodeIDs("brokers", 0, 1, 2, 3, 4)
	c.takesNothing(4)
	c.holdsSomeOf(slipped, 4)
	load := c.startLoad(slipped)
	c.did(done, tally{set: 1, alters: 1})

	c.drain(4)
	c.removal(0, 1, 2, 3)
	load.stopAndVerify()
	delete(before, brokerPod(4).Name)
	c.notRestarted(before)
	c.did(done, tally{set: 1, alters: 2, unregistered: 1})
}

// deadGoes removes two brokers, one of which is down. That broker can be neither cordoned nor queried, so it counts as empty only
// after it has appeared empty for a long time.
func (faults) deadGoes(c *cluster) {
	end := c.begin("orphaned")
	defer end()
	before, done := c.running(), c.tally()
	if err := c.nodes.Hold(c.t.Context(), brokerPod(4)); err != nil {
		c.t.Fatal(err)
	}
	c.await(slow, c.registeredOf([]int32{0, 1, 2, 3, 4}, 4))
	c.scale("brokers", 3)
	c.await(slow, c.cordoned(3))
	c.await(slow, c.warnsOf("ScaleDownPreventionCheck", "4"))
	c.createTopic("unheld", 6, 3)
	c.holdsNothingOf("unheld", 3, 4)
	c.awaitReconciliations(2)
	c.did(done, tally{set: 1, alters: 1})

	held := time.Now()
	c.drain(3, 4)
	c.await(slow, c.nodeIDsAre("brokers", 0, 1, 2))
	if took := time.Since(held); took < 30*time.Second {
		c.t.Errorf("the brokers went %s after they held replicas; with one down it takes 30 s", took)
	}
	c.removal(0, 1, 2)
	for _, id := range []int32{3, 4} {
		delete(before, brokerPod(id).Name)
	}
	c.notRestarted(before)
	// The configs of each broker are cleared before it is unregistered.
	c.did(done, tally{set: 1, alters: 3, unregistered: 2})
	if err := c.nodes.Release(c.t.Context(), brokerPod(4)); err != nil {
		c.t.Fatal(err)
	}
}

// deadStays checks that a remaining broker that is down does not delay the work on other brokers.
func (faults) deadStays(c *cluster) {
	end := c.begin("limping")
	defer end()
	before, done := c.running(), c.tally()
	if err := c.nodes.Hold(c.t.Context(), brokerPod(0)); err != nil {
		c.t.Fatal(err)
	}
	c.await(slow, c.registeredOf([]int32{0, 1, 2, 3, 4}, 0))
	c.scale("brokers", 4)
	c.await(slow, c.cordoned(4))
	c.drain(4)
	c.await(slow, c.nodeIDsAre("brokers", 0, 1, 2, 3))
	c.await(slow, c.registeredOf([]int32{0, 1, 2, 3}, 0))
	c.did(done, tally{set: 1, alters: 2, unregistered: 1})
	if err := c.nodes.Release(c.t.Context(), brokerPod(0)); err != nil {
		c.t.Fatal(err)
	}
	c.removal(0, 1, 2, 3)
	delete(before, brokerPod(0).Name)
	c.notRestarted(before)
	c.did(done, tally{set: 1, alters: 2, unregistered: 1})
}

// leaderPaused pauses the leading operator while its deletion of a broker's pod is in flight. Another replica finishes the
// removal, and the broker has been added again by the time the deletion arrives.
func (f faults) leaderPaused(c *cluster) {
	end := c.begin("paused")
	defer end()
	if err := c.operator.Stop(); err != nil {
		c.t.Fatal(err)
	}
	// The replica that keeps running serves the webhooks.
	port, err := harness.FreePort()
	if err != nil {
		c.t.Fatal(err)
	}
	paused, err := c.chart.StartOperator(c.t.Context(), append(slices.Clone(c.args), fmt.Sprintf("--webhook-port=%d", port))...)
	if err != nil {
		c.t.Fatal(err)
	}
	defer paused.Kill()
	c.await(slow, func(context.Context) error {
		if c.leader() == "" {
			return errors.New("nobody leads")
		}
		return nil
	})
	leader := c.leader()
	c.chart.APIServer = nil // only the first one goes through the gate
	c.startOperator()

	before := c.running()
	held, release := make(chan struct{}), make(chan struct{})
	var once, free sync.Once
	defer free.Do(func() { close(release) })
	stops := "DELETE /api/v1/namespaces/" + namespace + "/pods/" + brokerPod(4).Name
	f.gate.SetJudge(func(w gate.Write) (gate.Fate, func()) {
		if w.What != stops {
			return gate.Pass, nil
		}
		once.Do(func() {
			if err := paused.Signal(syscall.SIGSTOP); err != nil {
				c.t.Error(err)
			}
			close(held)
		})
		<-release
		return gate.Mute, nil // it arrives, whoever waits for the answer
	})
	defer f.gate.SetJudge(nil)
	c.scale("brokers", 4)
	c.await(slow, c.cordoned(4))
	c.drain(4)
	select {
	case <-held:
	case <-time.After(patience * slow):
		c.t.Fatal("the leader never deleted the pod")
	}
	c.removal(0, 1, 2, 3)
	if now := c.leader(); now == leader {
		c.t.Errorf("%s leads still", now)
	}
	c.notRestarted(before)
	c.did(tally{}, tally{alters: 1, unregistered: 1})

	c.scale("brokers", 5)
	c.removal(0, 1, 2, 3, 4)
	before = c.running()
	if err := paused.Signal(syscall.SIGCONT); err != nil {
		c.t.Fatal(err)
	}
	free.Do(func() { close(release) })
	select {
	case <-paused.Ended():
	case <-time.After(patience * slow):
		c.t.Error("the old leader goes on")
	}
	c.awaitReconciliations(3)
	c.removal(0, 1, 2, 3, 4)
	c.notRestarted(before)
	c.did(tally{}, tally{alters: 1, unregistered: 1})
}

// made returns a snapshot of the Kubernetes objects that the operator has created.
func (c *cluster) made() map[string]string {
	c.t.Helper()
	all, err := c.snapshot(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	maps.DeleteFunc(all, func(name, _ string) bool { return strings.HasPrefix(name, "Kafka") })
	return all
}

// leader is who holds the lease.
func (c *cluster) leader() string {
	c.t.Helper()
	lease := &coordinationv1.Lease{}
	if err := c.client.Get(c.t.Context(), types.NamespacedName{Namespace: harness.Namespace, Name: "sluice-leader"}, lease); err != nil {
		c.t.Fatal(err)
	}
	if lease.Spec.HolderIdentity == nil {
		return ""
	}
	return *lease.Spec.HolderIdentity
}

// kill ends a broker's process, which is started again.
func (c *cluster) kill(broker int32) {
	c.t.Helper()
	if err := c.nodes.Kill(c.t.Context(), brokerPod(broker)); err != nil {
		c.t.Fatal(err)
	}
}

// cordonIs waits until a broker has this cordon value in effect, and has values from exactly these sources, dynamic or static.
func (c *cluster) cordonIs(broker int32, value string, sources ...observed.ConfigSource) func(context.Context) error {
	return func(ctx context.Context) error {
		entry, err := c.cordonConfig(ctx, broker)
		if err != nil {
			return err
		}
		var got []observed.ConfigSource
		for _, s := range entry.Synonyms {
			if s.Source != observed.SourceKafkaDefault {
				got = append(got, s.Source)
			}
		}
		if entry.Value != value || !slices.Equal(got, sources) {
			return fmt.Errorf("broker %d has %s=%q from %v, want %q from %v", broker, cordonOption, entry.Value, entry.Synonyms, value, sources)
		}
		return nil
	}
}

// takesNothing fails if new replicas are placed on a broker. After a restart this is
// the only sign of a cordon: see observed.Cluster.Cordoned.
func (c *cluster) takesNothing(broker int32) {
	c.t.Helper()
	topic := fmt.Sprintf("probe-%d", time.Now().UnixNano())
	c.createTopic(topic, 12, 1)
	c.holdsNothingOf(topic, broker)
	if _, err := c.kadm.DeleteTopics(c.t.Context(), topic); err != nil {
		c.t.Fatal(err)
	}
}

// registeredOf waits until the given brokers are registered, and the given subset of them is fenced.
func (c *cluster) registeredOf(want []int32, fenced ...int32) func(context.Context) error {
	return func(ctx context.Context) error {
		r, err := c.admin.DescribeCluster(ctx)
		if err != nil {
			return err
		}
		var all, down []int32
		for _, b := range r.Brokers {
			all = append(all, b.ID)
			if b.Fenced {
				down = append(down, b.ID)
			}
		}
		if !slices.Equal(all, want) || !slices.Equal(down, fenced) {
			return fmt.Errorf("registered are %v, of them fenced %v; want %v and %v", all, down, want, fenced)
		}
		return nil
	}
}

// placeOnCordoned is place with a first broker that is cordoned. Kafka refuses that, so the cordon is
// removed for a moment.
func (c *cluster) placeOnCordoned(topic string, brokers ...int32) error {
	ctx := c.t.Context()
	cordon := func(dirs string) error {
		return c.admin.AlterBrokerConfig(ctx, brokers[0], []kafkaclient.ConfigOp{{Name: cordonOption, Value: dirs}})
	}
	if err := cordon(""); err != nil {
		return err
	}
	// The controller learns of the change with the next heartbeat of the broker.
	var refused error
	err := wait.PollUntilContextTimeout(ctx, 200*time.Millisecond, time.Minute, true, func(context.Context) (bool, error) {
		refused = c.place(topic, brokers...)
		return refused == nil, nil
	})
	return errors.Join(err, refused, cordon("*"))
}

// place creates a topic of one partition on these brokers.
func (c *cluster) place(topic string, brokers ...int32) error {
	t := kmsg.NewCreateTopicsRequestTopic()
	t.Topic, t.NumPartitions, t.ReplicationFactor = topic, -1, -1
	t.ReplicaAssignment = []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Partition: 0, Replicas: brokers}}
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Topics, req.TimeoutMillis = append(req.Topics, t), 10_000
	answer, err := req.RequestWith(c.t.Context(), c.raw)
	if err != nil {
		return fmt.Errorf("placing topic %s: %w", topic, err)
	}
	if r := answer.Topics[0]; r.ErrorCode != 0 {
		return fmt.Errorf("placing topic %s on %v: error %d", topic, brokers, r.ErrorCode)
	}
	return nil
}
