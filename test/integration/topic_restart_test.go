package integration

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/suite"
)

// topicsThroughARestart restarts the broker gracefully in the middle of a thousand topics, as an upgrade would.
func topicsThroughARestart(e *topicEnv) {
	const n = 600
	e.start(passing, "--max-batch-size=50")
	wrong := e.watchWrong()
	broker := e.kafka.Brokers()[0]
	e.createThrough(n, func() {
		if err := e.kafka.StopNode(e.Context(), broker); err != nil {
			e.Fatal(err)
		}
	})
	ready := e.count(isReady)
	if err := e.kafka.StartNode(e.Context(), broker); err != nil {
		e.Fatal(err)
	}
	back := time.Now()
	e.waitTopics(n, isReady)
	e.Logf("%d of %d topics were ready when the broker came back; all were %s later", ready, n, time.Since(back).Round(100*time.Millisecond))
	e.waitInKafka(n)
	wrong()
}

// restartBroker restarts the only broker, with other configs.
func (e *topicEnv) restartBroker(config map[string]string) {
	e.Helper()
	broker := e.kafka.Brokers()[0]
	if err := errors.Join(
		e.kafka.Configure(config), e.kafka.StopNode(e.Context(), broker), e.kafka.StartNode(e.Context(), broker),
	); err != nil {
		e.Fatal(err)
	}
}

// topicsThatKafkaKeeps deletes resources while the brokers do not allow topics to be
// deleted: the operator reports it, other topics are not delayed, and the deletion
// succeeds once the brokers allow it.
func topicsThatKafkaKeeps(e *topicEnv) {
	const kept, retained, other = 0, 1, 2
	const option, autoCreate = "delete.topic.enable", "auto.create.topics.enable"
	e.restartBroker(map[string]string{option: "false", autoCreate: "true"})
	// The brokers' configs are checked when the operator starts.
	e.start("--resync-interval=3s", e.table(e.kafka.Bootstrap()...))
	e.hasEvent("TopicsCreatedByClients", autoCreate+"=false")
	e.create(kept, apiv1.KafkaTopicSpec{})
	e.create(retained, apiv1.KafkaTopicSpec{})
	e.until(func(context.Context) error { return errors.Join(e.ready(kept), e.ready(retained)) })
	id := e.id(kept)
	e.delete(kept, retained)
	e.create(other, apiv1.KafkaTopicSpec{})
	e.until(func(context.Context) error {
		errs := []error{e.ready(other)}
		for _, i := range []int{kept, retained} {
			kt := e.get(i)
			if kt == nil || len(kt.Status.Conditions) == 0 {
				return fmt.Errorf("topic %d says nothing: %+v", i, kt)
			}
			c := kt.Status.Conditions[0]
			for _, part := range []string{"TOPIC_DELETION_DISABLED (73)", option + "=true", apiv1.AnnotationDeletionPolicy} {
				if c.Status != "False" || c.Reason != apiv1.ReasonKafkaError || !strings.Contains(c.Message, part) {
					errs = append(errs, fmt.Errorf("topic %d says %+v, which lacks %q", i, c, part))
				}
			}
		}
		return errors.Join(errs...)
	})
	before := e.settled()
	e.batches(2)
	if got := e.settled().callsOf("DeleteTopics", before); got != 0 {
		e.Errorf("%v more tries to delete within seconds, want one in ten minutes", got)
	}
	if got := e.id(kept); got != id {
		e.Errorf("the topic was %s and is %q", id, got)
	}
	// The other solution that the message offers.
	e.annotate(retained, apiv1.AnnotationDeletionPolicy, `"`+apiv1.DeletionPolicyRetain+`"`)
	e.waitTopics(2, func(*apiv1.KafkaTopic) bool { return true })
	e.restartBroker(map[string]string{option: "true", autoCreate: "false"})
	e.annotate(kept, "example.com/try", `"again"`) // sooner than in ten minutes
	e.waitTopics(1, isReady)
	e.waitInKafka(2)
	if e.id(kept) != "" || e.id(retained) == "" {
		e.Errorf("of the deleted topics Kafka has %q, which should be gone, and %q, which should stay", e.id(kept), e.id(retained))
	}
}

// topicsWhileBrokersAreRestarted restarts three brokers in turn while topics are made that ask for all of them, as an upgrade of
// the cluster would. A brief absence of a broker must not put any topic into
// an error state, even though Kafka refuses the replication factor meanwhile.
func topicsWhileBrokersAreRestarted(e *topicEnv) {
	suite.Scene(e.T, suite.Nightly)
	e.start()
	wrong := e.watchWrong()
	brokers := e.kafka.Brokers()
	restarted := make(chan error, 1)
	go func() {
		for _, broker := range brokers {
			if err := errors.Join(e.kafka.StopNode(e.Context(), broker), e.kafka.StartNode(e.Context(), broker)); err != nil {
				restarted <- err
				return
			}
		}
		restarted <- nil
	}()
	n, over := 0, false
	for !over {
		select {
		case err := <-restarted:
			if err != nil {
				e.Fatal(err)
			}
			over = true
		case <-time.After(100 * time.Millisecond):
		}
		e.create(n, apiv1.KafkaTopicSpec{Partitions: number(int64(1)), Replicas: number(int64(3))})
		n++
	}
	e.waitTopics(n, isReady)
	e.waitInKafka(n)
	for name, detail := range e.details() {
		if got := len(detail.Partitions[0].Replicas); got != 3 {
			e.Errorf("%s has %d replicas, want 3", name, got)
		}
	}
	wrong()
	e.Logf("%d topics while %d brokers were restarted: %s", n, len(brokers), e.settled().calls(reading{}))
}
