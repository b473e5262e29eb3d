package integration

import (
	"context"
	"errors"
	"fmt"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

var protectedTopic = configs{apiv1.AnnotationDeletionPolicy: apiv1.DeletionPolicyProtect}

// resumedAfterAnIncident raises the retention in Kafka while an annotation keeps Sluice from reverting it.
func resumedAfterAnIncident(annotation, value string) func(*scene) {
	return func(s *scene) {
		topic := s.created(manifest{partitions: 1, config: configs{retentionMs: "604800000"}, annotations: protectedTopic}, 0)
		s.run(nil, "annotate", "kafkatopic", s.name, annotation+"="+value)
		s.await(func(kt *apiv1.KafkaTopic) error {
			if isReady(kt) {
				return errors.New("the resource is still ready")
			}
			return nil
		})
		s.setInKafka(retentionMs, "-1")
		topic = topic.with(configs{retentionMs: "-1"})
		s.awaitInKafka(topic)
		topic = s.fill(topic, 100, 30*day)

		s.run(nil, "annotate", "kafkatopic", s.name, annotation+"-")
		s.await(notReady(apiv1.ReasonConfigHeldBack, retentionMs))
		s.remains(topic)

		s.run(nil, "annotate", "kafkatopic", s.name, apiv1.AnnotationDeletionPolicy+"-")
		s.await(becomesReady)
		s.awaitEvent("ConfigDeletesRecords")
		s.expired()
		topic.records = 0
		s.wantRecords(topic)
		s.remove()
		s.awaitEvent("TopicDeleted")
	}
}

func (s *scene) awaitEvent(reason string) {
	s.Helper()
	s.until(func(context.Context) error {
		if s.events(reason) == 0 {
			return fmt.Errorf("the resource has no Event %s", reason)
		}
		return nil
	})
}

// unprotect lets the test remove the resource when it ends.
func (s *scene) unprotect() {
	s.Helper()
	s.run(nil, "annotate", "kafkatopic", s.name, apiv1.AnnotationDeletionPolicy+"-")
}

func inheritedRetentionIsRaised(s *scene) {
	topic := s.created(manifest{partitions: 1, annotations: protectedTopic}, 100)
	raised := configs{retentionMs: thirtyDays, cleanupPolicy: "delete"}
	s.apply(manifest{partitions: 1, config: raised, annotations: protectedTopic})
	s.await(becomesReady)
	s.remains(topic.with(raised))

	// Admission does not know the default of an external cluster, so the controller decides.
	s.apply(manifest{partitions: 1, annotations: protectedTopic})
	s.await(notReady(apiv1.ReasonConfigHeldBack, "30 days to 7 days"))
	s.remains(topic.with(configs{retentionMs: thirtyDays}))
	s.unprotect()
}

func refusedTakeoverIsCorrected(s *scene) {
	topic := s.given(topicState{partitions: 1, replicas: 1, records: 100, config: configs{retentionMs: "-1"}})
	s.apply(manifest{config: configs{cleanupPolicy: "compact", retentionMs: "-1"}, annotations: protectedTopic})
	s.notTakenOver(topic, notReady(apiv1.ReasonInvalidConfig, cleanupPolicy))
	s.apply(manifest{config: configs{cleanupPolicy: "delete", retentionMs: "-1"}, annotations: protectedTopic})
	s.takenOver(topic)
	s.remains(topic.with(configs{cleanupPolicy: "delete"}))
	s.unprotect()
}

// changedWhileLabeledForAnotherCluster is how a tenant could leave the scope of a policy that requires protection.
func changedWhileLabeledForAnotherCluster(s *scene) {
	topic := s.created(manifest{partitions: 1, config: configs{retentionMs: "-1"}, annotations: protectedTopic}, 100)
	s.run(nil, "label", "kafkatopic", s.name, apiv1.LabelCluster+"=elsewhere", "--overwrite")
	s.unprotect()
	s.run(nil, "patch", "kafkatopic", s.name, "--type=merge", "-p", `{"spec":{"config":{"retention.ms":"1000"}}}`)
	s.apply(manifest{partitions: 1, config: configs{retentionMs: "1000"}, annotations: protectedTopic})
	s.await(notReady(apiv1.ReasonConfigHeldBack, retentionMs))
	s.remains(topic)
	s.unprotect()
}
