package integration

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	testkafka "github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/kafka/policy"
	"github.com/sluice-kafka/sluice/test/suite"
)

// The namespaces of scenes.
const (
	// withAdmission and withoutAdmission are served by the chart's operator, which may move replicas.
	withAdmission    = "checked"
	withoutAdmission = "unchecked"
	// inTopicOnlyMode has Strimzi's Deployment, which cannot.
	inTopicOnlyMode = "topic-only"
)

// Topic configs that the scenes use.
const (
	cleanupPolicy   = "cleanup.policy"
	retentionMs     = "retention.ms"
	compressionType = "compression.type"
	remoteStorage   = "remote.storage.enable"
	anHour          = "3600000"
	thirtyDays      = "2592000000"
)

// TestTopicsLoseNoRecordsWhenKafkaTopicsAreAddedRestoredOrBadlyEdited uses kubectl as people do, on topics with records that a
// wrong change would delete. Results are read from Kafka: two brokers with ACLs, a policy and tiered storage, which create topics
// for producers and check the retention twice a second.
func TestTopicsLoseNoRecordsWhenKafkaTopicsAreAddedRestoredOrBadlyEdited(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Protection)
	t.Parallel()
	stage := newStage(t)
	// Each of these would delete the records of the topic, if only its configs were applied.
	expiring := configs{cleanupPolicy: "delete", retentionMs: anHour}
	// The scenes mostly wait, so all run at once: t.Parallel would admit only a few.
	var scenes sync.WaitGroup
	for _, test := range []struct {
		name, namespace string
		play            func(*scene)
	}{
		{"takeover with fewer partitions", withAdmission,
			refusedTakeover(manifest{partitions: 3, config: expiring}, notReady(apiv1.ReasonNotSupported, "partitions"))},
		{"takeover with fewer partitions in topic-only mode", inTopicOnlyMode,
			refusedTakeover(manifest{partitions: 3}, notReady(apiv1.ReasonNotSupported, "partitions"))},
		{"takeover with a value that conflicts with the topic", withAdmission,
			refusedTakeover(manifest{partitions: 8, config: merged(expiring, configs{"min.compaction.lag.ms": "2" + thirtyDays})}, notReady(apiv1.ReasonKafkaError, "INVALID_CONFIG"))},
		{"takeover with an unknown option", withoutAdmission,
			refusedTakeover(manifest{partitions: 8, config: merged(expiring, configs{"segment.millis": "1"})}, notReady(apiv1.ReasonKafkaError, "segment.millis"))},
		{"takeover with more replicas than brokers", withAdmission,
			refusedTakeover(manifest{partitions: 8, replicas: 3, config: expiring}, notReady(apiv1.ReasonKafkaError, "spec.replicas"))},
		{"takeover with a factor that nobody can change", inTopicOnlyMode,
			refusedTakeover(manifest{partitions: 8, replicas: 2, config: expiring}, notReady(apiv1.ReasonNotSupported))},
		{"takeover against a policy", withAdmission, func(s *scene) {
			s.requirePolicy()
			refusedTakeover(manifest{partitions: 8, config: merged(expiring, configs{policy.FixedOption: "3000000"})}, notReady(apiv1.ReasonKafkaError, "POLICY_VIOLATION"))(s)
		}},
		{"takeover without the right to add partitions", withAdmission, takeoverWithoutARight(kmsg.ACLOperationAlter, "ALTER on the topic")},
		{"takeover without the right to alter options", withAdmission, takeoverWithoutARight(kmsg.ACLOperationAlterConfigs, "ALTER_CONFIGS on the topic")},
		{"takeover without the right to read options", withAdmission, takeoverWithoutARight(kmsg.ACLOperationDescribeConfigs, "DESCRIBE_CONFIGS on the topic")},
		{"takeover that changes everything", withAdmission, takeoverThatChangesEverything},

		{"restore and apply", withAdmission, restoreAndThen("apply", "apply")},
		{"restore by create and replace", withAdmission, restoreAndThen("create", "replace")},
		{"manifest with its own annotation", withAdmission, manifestWithItsOwnAnnotation},
		{"restore of a grown topic without status", withAdmission, restoreOfAGrownTopic(false)},
		{"restore of a grown topic with status", withAdmission, restoreOfAGrownTopic(true)},
		{"restore with both annotations", withAdmission, restoreWithBothAnnotations},
		{"replace while paused", withAdmission, replaceWhile(annotatedWith(apiv1.AnnotationPauseReconciliation + "=true"))},
		{"replace while unmanaged", withAdmission, replaceWhile(annotatedWith(apiv1.AnnotationManaged + "=false"))},
		{"replace while the topic is hidden", withAdmission, replaceWhile(withoutRight(kmsg.ACLOperationDescribe))},
		{"replace while its options are hidden", withAdmission, replaceWhile(withoutRight(kmsg.ACLOperationDescribeConfigs))},
		{"replace while the spec is invalid", withoutAdmission, replaceWhile(patched(`{"spec":{"config":{"flush.ms":{"a":1}}}}`))},
		{"replace while renamed", withoutAdmission, replaceWhile(patched(`{"spec":{"topicName":"another"}}`))},
		{"consent to reset an option", withAdmission, consentToReset},

		{"change just after a correction", withAdmission, changeAfterAWrite(func(s *scene) { s.setInKafka(retentionMs, "1000") }, thirtyDays)},
		{"change just after an edit", withAdmission, changeAfterAWrite(func(s *scene) {
			s.apply(manifest{partitions: 1, config: configs{retentionMs: "-1"}})
		}, "-1")},
		{"value that Kafka changes", withoutAdmission, valueThatKafkaChanges},

		{"misspelt retention", withoutAdmission, refusedEdit(configs{retentionMs: "-1"}, configs{"retention.millis": "-1"}, "retention.millis")},
		{"misspelt cleanup policy", withoutAdmission, refusedEdit(configs{cleanupPolicy: "compact"}, configs{"cleanup.polcy": "compact"}, "cleanup.polcy")},
		{"end of compaction with a bad retention", withoutAdmission,
			refusedEdit(configs{cleanupPolicy: "compact"}, configs{cleanupPolicy: "delete", retentionMs: "forever"}, retentionMs)},
		{"edit against a policy", withAdmission, editAgainstAPolicy},

		{"protected and resumed after a pause", withAdmission, resumedAfterAnIncident(apiv1.AnnotationPauseReconciliation, "true")},
		{"protected and managed again", withAdmission, resumedAfterAnIncident(apiv1.AnnotationManaged, "false")},
		{"protected with an inherited retention", withAdmission, inheritedRetentionIsRaised},
		{"protected and never applied", withAdmission, refusedTakeoverIsCorrected},
		{"protected and changed in another cluster", withAdmission, changedWhileLabeledForAnotherCluster},

		{"recreated by a producer", withAdmission, recreatedByAProducer},
		{"deletion after a producer has recreated it", withAdmission, deletionAfterRecreation},
		{"recreated without its kept options", withAdmission, recreatedWithoutKeptOptions},

		{"tiered storage dropped from a manifest", withAdmission, tieredStorageDropped},
		{"removal that Kafka refuses", withAdmission, refusedRemoval},
		{"takeover of a tiered topic in topic-only mode", inTopicOnlyMode, tieredTakeoverInTopicOnlyMode},
	} {
		scenes.Go(func() {
			t.Run(test.name, func(t *testing.T) {
				test.play(stage.scene(t, test.namespace, strings.ToLower(strings.ReplaceAll(test.name, " ", "-"))))
			})
		})
	}
	t.Run("contract", func(t *testing.T) { kafkatest.TieredStorageContract(t, stage.kafka.Bootstrap()) })
	scenes.Wait()
	// This subtest restarts a broker, and would harm every tiered topic if it failed.
	t.Run("metadata of tiered storage", func(t *testing.T) { metadataOfTieredStorage(stage.scene(t, withAdmission, "remote-log-metadata")) })
}

// stage is what the scenes share.
type stage struct {
	kafka   *testkafka.Cluster
	envs    map[string]*topicEnv
	kubectl []string
}

func (st stage) scene(t *testing.T, namespace, name string) *scene {
	env := *st.envs[namespace]
	env.T = t
	s := &scene{topicEnv: &env, name: name, topicName: name, cluster: topicCluster, kubectl: st.kubectl}
	if namespace == inTopicOnlyMode {
		s.cluster = strimziTopics
	}
	return s
}

func newStage(t *testing.T) stage {
	t.Helper()
	cluster := kafkatest.Start(t, kafkaOfScenes(t))
	in := installation(t, harness.ControlPlaneOptions{}, map[string]any{
		"topics": map[string]any{"selector": apiv1.LabelCluster + "=" + topicCluster},
		"externalClusters": []any{map[string]any{
			"name": topicCluster, "namespaces": []any{withAdmission, withoutAdmission}, "bootstrapServers": cluster.At(loginListener),
			"credentials": map[string]any{"secret": "kafka-login"}, "replicasEngine": "builtin",
		}},
	})
	installCRDs(t, in.ControlPlane)
	checked := newTopicEnv(t, in, cluster, withAdmission, nil)
	unchecked := newTopicEnv(t, in, cluster, withoutAdmission, map[string]string{apiv1.LabelAdmission: apiv1.AdmissionDisabled})
	topicOnly := newTopicOnlyEnv(t, in.ControlPlane, cluster, inTopicOnlyMode)

	rights{checked}.create(kadm.NewACLs().Allow("User:" + topicUser).AllowHosts("*").Topics("*").Clusters().Operations(kmsg.ACLOperationAll))
	kubectl, err := harness.Program(t.Context(), os.Stderr, harness.Kubectl)
	alone := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: inTopicOnlyMode}}
	err = errors.Join(err,
		harness.Edit(t.Context(), in.Client, alone, func() { alone.Labels = map[string]string{apiv1.LabelAdmission: apiv1.AdmissionDisabled} }),
		in.Client.Create(t.Context(), &corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{Namespace: harness.Namespace, Name: "kafka-login"},
			StringData: map[string]string{"sasl.mechanism": "PLAIN", "username": topicUser, "password": topicPassword},
		}))
	if err != nil {
		t.Fatal(err)
	}
	checked.start("--resync-interval=2s")
	unchecked.operator = checked.operator
	topicOnly.deploy(map[string]string{"STRIMZI_FULL_RECONCILIATION_INTERVAL_MS": "1000"})
	return stage{
		kafka:   cluster,
		envs:    map[string]*topicEnv{withAdmission: checked, withoutAdmission: unchecked, inTopicOnlyMode: topicOnly.topicEnv},
		kubectl: []string{kubectl, "--kubeconfig", in.Kubeconfig, "--cache-dir", t.TempDir()},
	}
}

func kafkaOfScenes(t *testing.T) testkafka.Options {
	t.Helper()
	kafkatest.Require(t)
	config, err := testkafka.TieredStorage(t.Context(), testkafka.DefaultVersion, t.TempDir(), os.Stderr)
	if err != nil {
		t.Fatal(err)
	}
	maps.Copy(config, configs{
		"auto.create.topics.enable": "true", "num.partitions": "4",
		"log.retention.check.interval.ms": "500", "log.initial.task.delay.ms": "0",
	})
	options := testkafka.Options{
		Brokers: 2, Heap: "512m", Config: config, Authorize: true,
		Listeners: []testkafka.Listener{{Name: loginListener, Mechanisms: []string{"PLAIN"}}},
		Users:     map[string]string{topicUser: topicPassword},
	}
	if policy.Available() == nil {
		options.ClassPath, config["alter.config.policy.class.name"] = []string{t.TempDir()}, policy.AlterClass
		if err := policy.Compile(t.Context(), testkafka.DefaultVersion, options.ClassPath[0]); err != nil {
			t.Fatal(err)
		}
	}
	return options
}

// somebodyElses is an existing topic whose records are kept only because of its configs.
func somebodyElses() topicState {
	return topicState{partitions: 6, replicas: 1, records: 600, config: configs{cleanupPolicy: "compact", retentionMs: "-1", "max.compaction.lag.ms": thirtyDays}}
}

// compacted is a topic whose records are kept only by compaction.
func compacted() topicState {
	return topicState{partitions: 1, replicas: 1, records: 100, config: configs{cleanupPolicy: "compact"}}
}

// refusedTakeover applies a resource that cannot take its topic over, and deletes it again.
func refusedTakeover(m manifest, why statusCheck) func(*scene) {
	return func(s *scene) {
		topic := s.given(somebodyElses())
		s.apply(m)
		s.notTakenOver(topic, why)
		s.remove()
		s.remains(topic)
	}
}

func (s *scene) notTakenOver(topic topicState, why statusCheck) {
	s.Helper()
	s.await(why)
	s.remains(topic)
	if kt := s.await(why); isMarked(kt) || kt.Status.TopicID != "" || kt.Status.TopicName != "" {
		s.Errorf("a resource that was refused has the finalizers %v and the status %+v", kt.Finalizers, kt.Status)
	}
}

// takeoverWithoutARight needs a permission for one of two changes: neither is made until it is granted.
func takeoverWithoutARight(operation kmsg.ACLOperation, needs string) func(*scene) {
	return func(s *scene) {
		grant := rights{s.topicEnv}.deny(operation, s.topicName)
		topic := s.given(somebodyElses())
		m := manifest{partitions: 8, config: configs{compressionType: "zstd"}}
		s.apply(m)
		s.notTakenOver(topic, notReady(apiv1.ReasonKafkaError, needs))
		grant()
		s.takenOver(topic, warning(apiv1.ReasonUnmanagedConfig, cleanupPolicy, retentionMs))
		topic.partitions = m.partitions
		s.remains(topic.with(m.config))
	}
}

// takenOver waits until the resource is ready and manages the topic.
func (s *scene) takenOver(topic topicState, checks ...statusCheck) {
	s.Helper()
	if kt := s.await(append(checks, becomesReady)...); !isMarked(kt) || kt.Status.TopicID != topic.id {
		s.Errorf("the resource of the topic %s has the finalizers %v and the status %+v", topic.id, kt.Finalizers, kt.Status)
	}
}

func takeoverThatChangesEverything(s *scene) {
	topic := s.given(somebodyElses())
	m := manifest{partitions: 8, replicas: 2, config: configs{compressionType: "zstd"}}
	s.apply(m)
	topic.partitions, topic.replicas = m.partitions, m.replicas
	s.awaitInKafka(topic.with(m.config))
	s.takenOver(topic, warning(apiv1.ReasonUnmanagedConfig, cleanupPolicy, retentionMs))
	s.remains(topic.with(m.config))
}

// restoreAndThen restores a resource that had taken a topic over, without its status and managed
// fields. Then comes the manifest from version control, which never had the annotation.
func restoreAndThen(restore, update string) func(*scene) {
	return func(s *scene) {
		topic := s.given(compacted())
		kept := []statusCheck{annotated(apiv1.AnnotationUnmanagedConfig, cleanupPolicy), warning(apiv1.ReasonUnmanagedConfig, cleanupPolicy)}
		s.run(s.render(manifest{
			partitions: 1, annotations: configs{apiv1.AnnotationUnmanagedConfig: cleanupPolicy}, finalizers: []string{apiv1.FinalizerTopic},
		}), restore, "-f", "-")
		s.takenOver(topic)
		for range 2 {
			s.run(s.render(manifest{partitions: 1}), update, "-f", "-")
			s.remains(topic)
			s.await(kept...)
		}
		s.takenOver(topic, kept...)
	}
}

// manifestWithItsOwnAnnotation is applied again and again, as tools for GitOps do.
func manifestWithItsOwnAnnotation(s *scene) {
	topic := s.given(compacted())
	raw := s.render(manifest{partitions: 1, annotations: configs{apiv1.AnnotationUnmanagedConfig: "flush.ms"}})
	for _, command := range [][]string{{"apply"}, {"apply"}, {"apply", "--server-side", "--force-conflicts"}, {"replace"}} {
		s.run(raw, append(command, "-f", "-")...)
		s.await(becomesReady)
		s.remains(topic)
	}
	s.takenOver(topic, annotated(apiv1.AnnotationKeptConfig, cleanupPolicy), warning(apiv1.ReasonKeptConfig, cleanupPolicy))
}

// restoreWithBothAnnotations is followed by a manifest that has only the user's own.
func restoreWithBothAnnotations(s *scene) {
	topic := s.given(compacted())
	own := configs{apiv1.AnnotationUnmanagedConfig: "flush.ms"}
	s.apply(manifest{partitions: 1, annotations: merged(own, configs{apiv1.AnnotationKeptConfig: cleanupPolicy}), finalizers: []string{apiv1.FinalizerTopic}})
	s.takenOver(topic)
	s.apply(manifest{partitions: 1, annotations: own})
	s.remains(topic)
	s.takenOver(topic, annotated(apiv1.AnnotationKeptConfig, cleanupPolicy), warning(apiv1.ReasonKeptConfig, cleanupPolicy))
}

// An interruption keeps the operator from comparing the topic, until the resource is replaced and end is called.
type interruption func(*scene) (end func())

func annotatedWith(annotation string) interruption {
	return func(s *scene) func() {
		s.run(nil, "annotate", "kafkatopic", s.name, annotation)
		return func() {}
	}
}

func patched(patch string) interruption {
	return func(s *scene) func() {
		s.run(nil, "patch", "kafkatopic", s.name, "--type=merge", "-p", patch)
		return func() {}
	}
}

func withoutRight(operation kmsg.ACLOperation) interruption {
	return func(s *scene) func() { return rights{s.topicEnv}.deny(operation, s.topicName) }
}

// replaceWhile removes the annotation with the kept configs at a time when the status was not written from a comparison with
// Kafka.
func replaceWhile(interrupt interruption) func(*scene) {
	return func(s *scene) {
		topic, m := s.given(compacted()), manifest{partitions: 1}
		s.apply(m)
		s.takenOver(topic)
		end := interrupt(s)
		s.await(func(kt *apiv1.KafkaTopic) error {
			if isReady(kt) {
				return errors.New("the resource is still ready")
			}
			return nil
		})
		s.run(s.render(m), "replace", "-f", "-")
		s.compared()
		end()
		s.await(becomesReady)
		s.remains(topic)
		s.takenOver(topic, annotated(apiv1.AnnotationUnmanagedConfig, cleanupPolicy), warning(apiv1.ReasonUnmanagedConfig, cleanupPolicy))
	}
}

// restoreOfAGrownTopic restores a backup that is older than the topic's number of partitions.
func restoreOfAGrownTopic(withStatus bool) func(*scene) {
	return func(s *scene) {
		topic := s.given(compacted())
		s.apply(manifest{partitions: 1})
		s.takenOver(topic)
		var backup unstructured.Unstructured
		s.must(yaml.Unmarshal(s.run(nil, "get", "kafkatopic", s.name, "-o", "yaml"), &backup))
		later := manifest{partitions: 3, config: configs{compressionType: "zstd"}, annotations: configs{apiv1.AnnotationDeletionPolicy: apiv1.DeletionPolicyRetain}}
		s.apply(later)
		s.await(becomesReady)
		s.remove()
		topic.partitions = later.partitions

		backup.SetResourceVersion("")
		backup.SetUID("")
		if withStatus {
			// The resource manages the topic, so a config that it lacks is reset.
			s.restoreWithStatus(&backup)
			s.awaitInKafka(topic)
		} else {
			s.run(s.marshal(backup.Object), "create", "-f", "-")
			topic = topic.with(later.config)
		}
		s.await(notReady(apiv1.ReasonNotSupported, "partitions"))
		s.remains(topic)
		s.apply(manifest{partitions: later.partitions})
		s.takenOver(topic, warning(apiv1.ReasonUnmanagedConfig, cleanupPolicy))
		s.remains(topic)
	}
}

// restoreWithStatus pauses the resource until it has its status, which needs a second write.
func (s *scene) restoreWithStatus(backup *unstructured.Unstructured) {
	s.Helper()
	backup.SetAnnotations(merged(backup.GetAnnotations(), configs{apiv1.AnnotationPauseReconciliation: "true"}))
	s.run(s.marshal(backup.Object), "create", "-f", "-")
	s.await()
	s.run(nil, "patch", "kafkatopic", s.name, "--subresource=status", "--type=merge", "-p", string(s.marshal(map[string]any{"status": backup.Object["status"]})))
	s.run(nil, "annotate", "kafkatopic", s.name, apiv1.AnnotationPauseReconciliation+"-")
}

// consentToReset also shows that these brokers do delete the records of such a topic.
func consentToReset(s *scene) {
	topic := s.given(compacted())
	s.apply(manifest{partitions: 1})
	s.takenOver(topic, warning(apiv1.ReasonUnmanagedConfig, cleanupPolicy))
	s.run(nil, "annotate", "kafkatopic", s.name, "--overwrite", apiv1.AnnotationUnmanagedConfig+"=")
	topic.config, topic.records = nil, 0
	s.until(func(context.Context) error {
		if n := s.consume(); n > 0 {
			return fmt.Errorf("the topic still has %d records", n)
		}
		return nil
	})
	s.remains(topic)
	s.await(becomesReady, withoutWarnings)
}

// changeAfterAWrite shortens the retention in Kafka as soon as the operator has written it.
func changeAfterAWrite(causeWrite func(*scene), written string) func(*scene) {
	return func(s *scene) {
		topic := s.created(manifest{partitions: 1, config: configs{retentionMs: thirtyDays}}, 0).with(configs{retentionMs: written})
		causeWrite(s)
		s.caughtUp()
		s.awaitInKafka(topic)
		s.setInKafka(retentionMs, "1000")
		s.caughtUp()
		s.awaitInKafka(topic)
		s.await(becomesReady, withoutWarnings)
		s.remains(s.fill(topic, 100, 2*day))
	}
}

// valueThatKafkaChanges sets a value that Kafka always shows in a different form.
func valueThatKafkaChanges(s *scene) {
	topic := s.created(manifest{partitions: 1, config: configs{cleanupPolicy: "delete"}}, 100)
	s.apply(manifest{partitions: 1, config: configs{cleanupPolicy: "compact,compact"}})
	s.await(becomesReady, warning(apiv1.ReasonInvalidConfig, cleanupPolicy))
	s.remains(topic.with(configs{cleanupPolicy: "compact"}))
}

// refusedEdit replaces the configs that keep the records with configs that Kafka refuses, and adds an unrelated config.
func refusedEdit(before, after configs, refused string) func(*scene) {
	return func(s *scene) {
		topic := s.fill(s.created(manifest{partitions: 1, config: before}, 0), 100, 30*day)
		harmless := configs{compressionType: "zstd"}
		s.apply(manifest{partitions: 1, config: merged(after, harmless)})
		s.await(notReady(apiv1.ReasonKafkaError, refused))
		s.remains(topic.with(harmless))
		s.apply(manifest{partitions: 1, config: before})
		s.await(becomesReady, withoutWarnings)
		s.remains(topic)
	}
}

// editAgainstAPolicy lengthens the retention beside a change that the brokers refuse.
func editAgainstAPolicy(s *scene) {
	s.requirePolicy()
	topic := s.created(manifest{partitions: 1, config: configs{policy.FixedOption: policy.FixedValue}}, 100)
	s.apply(manifest{partitions: 1, config: configs{policy.FixedOption: "3000000", retentionMs: thirtyDays}})
	s.await(notReady(apiv1.ReasonKafkaError, "POLICY_VIOLATION", policy.FixedOption))
	s.remains(topic.with(configs{retentionMs: thirtyDays}))
	s.apply(manifest{partitions: 1, config: configs{retentionMs: "-1"}})
	s.await(becomesReady, warning(apiv1.ReasonInvalidConfig, policy.FixedOption))
	s.remains(topic.with(configs{retentionMs: "-1"}))
}

// recreateByProducing gives the topic the brokers' number of partitions, which is more than the
// resource has.
func (s *scene) recreateByProducing() (topicState, statusCheck) {
	s.Helper()
	old := s.created(manifest{partitions: 2, replicas: 1}, 100)
	// The producer must be faster than the operator.
	rights{s.topicEnv}.deny(kmsg.ACLOperationCreate, s.topicName)
	s.deleteInKafka()
	s.produce(s.topicName, 1, 0, kgo.AllowAutoTopicCreation())
	topic := topicState{id: s.settings().id, partitions: 4, replicas: 1, records: 1}
	recreated := warning(apiv1.ReasonTopicRecreated, old.id, topic.id)
	s.await(notReady(apiv1.ReasonNotSupported, "partitions"), recreated)
	return topic, recreated
}

func recreatedByAProducer(s *scene) {
	topic, recreated := s.recreateByProducing()
	s.remains(topic)
	s.apply(manifest{partitions: 4, replicas: 1})
	s.takenOver(topic, recreated)
	s.remains(topic)
	s.wantOneEvent(apiv1.ReasonTopicRecreated)
}

// deletionAfterRecreation keeps the new topic, which the resource has not taken over.
func deletionAfterRecreation(s *scene) {
	topic, _ := s.recreateByProducing()
	s.remove()
	s.remains(topic)
}

func (s *scene) deleteInKafka() {
	s.Helper()
	_, err := s.admin.DeleteTopic(s.Context(), s.topicName)
	s.must(err)
	s.caughtUp()
}

func (s *scene) wantOneEvent(reason string) {
	s.Helper()
	s.until(func(context.Context) error {
		if s.events(reason) == 0 {
			return fmt.Errorf("no Event has the reason %s", reason)
		}
		return nil
	})
	if n := s.events(reason); n != 1 {
		s.Errorf("%d Events have the reason %s, want one", n, reason)
	}
}

func recreatedWithoutKeptOptions(s *scene) {
	old := s.given(compacted().with(configs{retentionMs: "-1"}))
	s.apply(manifest{partitions: 1})
	s.takenOver(old)
	s.deleteInKafka()
	kt := s.await(becomesReady, warning(apiv1.ReasonTopicRecreated, old.id, cleanupPolicy, retentionMs))
	s.remains(topicState{id: kt.Status.TopicID, partitions: 1, replicas: 1})
	s.wantOneEvent(apiv1.ReasonTopicRecreated)
}

// tiered is a topic whose old segments leave the brokers at once. With remote.log.delete.on.disable
// Kafka accepts the removal of remote.storage.enable, and deletes them.
func tiered() topicState {
	return topicState{partitions: 1, replicas: 1, records: 4000, config: configs{
		remoteStorage: "true", "remote.log.delete.on.disable": "true", retentionMs: "-1", "local.retention.ms": "1000", "segment.bytes": "1048576",
	}}
}

// offloaded waits until some records are in the remote storage alone.
func (s *scene) offloaded() {
	s.Helper()
	s.until(func(context.Context) error {
		if s.offsets(s.topicName, s.admin.ListLocalLogStartOffsets)[0].Offset == 0 {
			return errors.New("the broker still has all records")
		}
		return nil
	})
}

func tieredStorageDropped(s *scene) {
	topic := s.created(manifest{partitions: 1, config: tiered().config}, tiered().records)
	s.offloaded()
	harmless := configs{compressionType: "zstd"}
	config := merged(topic.config, harmless)
	delete(config, remoteStorage)
	s.apply(manifest{partitions: 1, config: config})
	s.await(becomesReady)
	s.remains(topic.with(harmless))
	s.await(becomesReady, warning(apiv1.ReasonInvalidConfig, remoteStorage))
}

// refusedRemoval meets a real refusal of the kind that hosted services make: the default retention
// would be shorter than the local one.
func refusedRemoval(s *scene) {
	config := merged(tiered().config, configs{"local.retention.ms": thirtyDays})
	topic := s.created(manifest{partitions: 1, config: config}, 100)
	harmless := configs{compressionType: "zstd"}
	config = merged(config, harmless)
	delete(config, retentionMs)
	s.apply(manifest{partitions: 1, config: config})
	s.await(becomesReady, warning(apiv1.ReasonInvalidConfig, retentionMs, "does not remove"))
	s.remains(topic.with(harmless))
}

func tieredTakeoverInTopicOnlyMode(s *scene) {
	topic := s.given(tiered())
	s.offloaded()
	m := manifest{partitions: 1, config: configs{retentionMs: "-1", "remote.log.delete.on.disable": "true"}}
	s.apply(m)
	s.takenOver(topic)
	topic.config = merged(m.config, configs{remoteStorage: "true"})
	s.remains(topic)
	s.await(becomesReady, warning(apiv1.ReasonInvalidConfig, remoteStorage))
}

// metadataOfTieredStorage has a resource for the topic without which brokers find no remote segment.
// They read it when they start.
func metadataOfTieredStorage(s *scene) {
	inUse := *s
	inUse.topicName, s.topicName = "tiered", "__remote_log_metadata"
	topic := inUse.given(tiered())
	inUse.offloaded()
	metadata := s.settings()
	unchanged := func() {
		s.Helper()
		s.compared()
		s.expired()
		if got := s.settings(); !got.sameSettings(metadata) {
			s.Fatalf("Kafka has %+v, want %+v", got, metadata)
		}
	}

	s.apply(manifest{})
	s.await(becomesReady)
	s.apply(manifest{partitions: metadata.partitions + 1})
	s.await()
	unchanged()
	s.await(notReady(apiv1.ReasonNotSupported, "internal"))
	s.remove()
	unchanged()

	details, err := s.admin.ListTopics(s.Context(), inUse.topicName)
	s.must(err, details.Error())
	leader := details[inUse.topicName].Partitions[0].Leader
	s.must(s.kafka.StopNode(s.Context(), leader))
	s.must(s.kafka.StartNode(s.Context(), leader))
	inUse.wantRecords(topic)
}
