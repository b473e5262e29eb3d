package integration

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/operator/options"
	"github.com/sluice-kafka/sluice/test/gate"
	"github.com/sluice-kafka/sluice/test/harness"
	testkafka "github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/suite"
)

func TestTopicChangesCompleteDespiteACrashOrBrokerRestarts(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Topics)
	t.Parallel()
	runTopicTests(t, testkafka.Options{Brokers: 3}, []topicTest{
		{name: "copied", run: factorsChangeDespiteACrash},
		{name: "rolling", run: topicsWhileBrokersAreRestarted},
	})
}

// factorsChangeDespiteACrash kills the operator while it copies
// replicas. The next one continues, keeps the throttles that others had set, and leaves
// none of its own. Before that, the answer is lost when the first plan is stored, so the
// operator has to replace that plan.
func factorsChangeDespiteACrash(e *topicEnv) {
	t, r := e.T, startMovedOn(e.T, e.kafka)
	const partitions, raised, lowered = 6, 0, 1
	table := e.engineTable()
	var lost atomic.Bool
	e.intercept(harness.Namespace, func(w gate.Write) (gate.Fate, func()) {
		if strings.HasSuffix(w.What, "/configmaps") && !lost.Swap(true) {
			return gate.Mute, nil
		}
		return gate.Pass, nil
	}, func() { e.start(table, withLease) })
	e.create(raised, apiv1.KafkaTopicSpec{Partitions: ptr.To[int64](partitions), Replicas: ptr.To[int64](1)})
	e.create(lowered, apiv1.KafkaTopicSpec{Partitions: ptr.To[int64](1), Replicas: ptr.To[int64](3)})
	e.until(func(context.Context) error { return errors.Join(e.ready(raised), e.ready(lowered)) })
	r.fill(t, e.inKafka(raised), partitions, 24<<20)
	before := observed.ThrottleRates{Leader: ptr.To[int64](123_456_789)}
	if err := r.SetThrottleRates(t.Context(), 1, before); err != nil {
		t.Fatal(err)
	}

	e.change(lowered, `{"spec":{"replicas":2}}`)
	e.change(raised, `{"spec":{"replicas":3}}`)
	e.until(func(ctx context.Context) error {
		moving, err := r.Reassignments(ctx, []string{e.inKafka(raised)})
		if err == nil && (len(moving) == 0 || e.records() == 0) {
			err = errors.New("nothing is being copied")
		}
		return err
	})
	e.kill()
	if !lost.Load() {
		t.Error("no answer was lost")
	}
	if e.records() == 0 {
		t.Error("what is being copied is not stored")
	}
	e.start(table, withLease)
	e.until(func(context.Context) error {
		for i, factor := range map[int]int{raised: 3, lowered: 2} {
			for _, p := range e.details()[e.inKafka(i)].Partitions {
				if len(p.Replicas) != factor {
					return fmt.Errorf("topic %d has replicas on %v, want %d; it says %+v", i, p.Replicas, factor, e.get(i).Status.ReplicasChange)
				}
			}
			if change := e.get(i).Status.ReplicasChange; change != nil {
				return fmt.Errorf("topic %d says %+v", i, change)
			}
		}
		if n := e.records(); n > 0 {
			return fmt.Errorf("%d ConfigMaps say that something is being copied", n)
		}
		return nil
	})
	if got, err := r.ThrottleRates(t.Context(), 1); err != nil || got.Leader == nil || *got.Leader != *before.Leader || got.Follower != nil {
		t.Errorf("broker 1 is throttled by %+v, %v; it was by %+v", got, err, before)
	}
	if err := r.SetThrottleRates(t.Context(), 1, observed.ThrottleRates{}); err != nil {
		t.Fatal(err)
	}
	r.notThrottled(t)
}

// engineTable writes a table of clusters in which Sluice moves replicas.
func (e *topicEnv) engineTable() string {
	e.Helper()
	table, err := yaml.Marshal([]options.ExternalCluster{{
		Name: topicCluster, Namespaces: []string{e.namespace}, BootstrapServers: e.kafka.Bootstrap(), ReplicasEngine: "builtin",
	}})
	if err != nil {
		e.Fatal(err)
	}
	return e.writeTable(table)
}

// records counts the ConfigMaps that say what is being copied.
func (e *topicEnv) records() (n int) {
	e.Helper()
	var all corev1.ConfigMapList
	if err := e.kube.List(e.Context(), &all, client.InNamespace(harness.Namespace)); err != nil {
		e.Fatal(err)
	}
	for _, cm := range all.Items {
		if cm.BinaryData["copying"] != nil {
			n++
		}
	}
	return n
}
