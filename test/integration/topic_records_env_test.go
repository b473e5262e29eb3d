package integration

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	eventsv1 "k8s.io/api/events/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// scene is the story of one topic and its resource, beside others on the same operator.
type scene struct {
	*topicEnv
	// name is that of the resource, topicName that of the topic.
	name, topicName string
	// cluster is the value of the resource's label.
	cluster string
	// kubectl is the command with the flags that every call needs.
	kubectl []string
}

type configs = map[string]string

// manifest is what a user writes of the scene's resource; zero values are left out.
type manifest struct {
	partitions, replicas int
	config, annotations  configs
	finalizers           []string
}

func (s *scene) render(m manifest) []byte {
	s.Helper()
	metadata := map[string]any{"name": s.name, "labels": configs{apiv1.LabelCluster: s.cluster}}
	spec := map[string]any{}
	put := func(into map[string]any, field string, value any, given bool) {
		if given {
			into[field] = value
		}
	}
	put(metadata, "annotations", m.annotations, m.annotations != nil)
	put(metadata, "finalizers", m.finalizers, m.finalizers != nil)
	put(spec, "topicName", s.topicName, s.topicName != s.name)
	put(spec, "partitions", m.partitions, m.partitions > 0)
	put(spec, "replicas", m.replicas, m.replicas > 0)
	put(spec, "config", m.config, m.config != nil)
	return s.marshal(map[string]any{"apiVersion": apiv1.GroupVersion.String(), "kind": "KafkaTopic", "metadata": metadata, "spec": spec})
}

func (s *scene) marshal(object any) []byte {
	s.Helper()
	raw, err := yaml.Marshal(object)
	s.must(err)
	return raw
}

func (s *scene) must(errs ...error) {
	s.Helper()
	if err := errors.Join(errs...); err != nil {
		s.Fatal(err)
	}
}

// run runs kubectl in the scene's namespace, and returns its output.
func (s *scene) run(input []byte, args ...string) []byte {
	s.Helper()
	cmd := exec.CommandContext(s.Context(), s.kubectl[0], slices.Concat(s.kubectl[1:], []string{"--namespace", s.namespace}, args)...)
	var stderr bytes.Buffer
	cmd.Stdin, cmd.Stderr = bytes.NewReader(input), &stderr
	out, err := cmd.Output()
	if err != nil {
		s.Fatalf("kubectl %s: %v: %s", strings.Join(args, " "), err, &stderr)
	}
	return out
}

func (s *scene) apply(m manifest) {
	s.Helper()
	s.run(s.render(m), "apply", "-f", "-")
}

// remove deletes the resource, and waits until it is gone.
func (s *scene) remove() {
	s.Helper()
	s.run(nil, "delete", "kafkatopic", s.name, "--timeout", patience.String())
}

func (s *scene) resource() *apiv1.KafkaTopic {
	s.Helper()
	kt := &apiv1.KafkaTopic{}
	s.must(s.kube.Get(s.Context(), client.ObjectKey{Namespace: s.namespace, Name: s.name}, kt))
	return kt
}

// await waits until the status is of the latest spec, and passes all checks.
func (s *scene) await(checks ...statusCheck) *apiv1.KafkaTopic {
	s.Helper()
	var kt *apiv1.KafkaTopic
	s.until(func(context.Context) error {
		kt = s.resource()
		if kt.Status.ObservedGeneration != kt.Generation || len(kt.Status.Conditions) == 0 {
			return fmt.Errorf("the resource says nothing of generation %d: %+v", kt.Generation, kt.Status)
		}
		for _, check := range checks {
			if err := check(kt); err != nil {
				return fmt.Errorf("%w; the status is\n%s", err, s.marshal(kt.Status))
			}
		}
		return nil
	})
	return kt
}

type statusCheck func(*apiv1.KafkaTopic) error

func becomesReady(kt *apiv1.KafkaTopic) error {
	if !isReady(kt) || kt.Status.ReplicasChange != nil {
		return errors.New("the resource is not ready")
	}
	return nil
}

func withoutWarnings(kt *apiv1.KafkaTopic) error {
	if slices.ContainsFunc(kt.Status.Conditions, func(c apiv1.Condition) bool { return c.Type == apiv1.ConditionWarning }) {
		return errors.New("the resource has a warning")
	}
	return nil
}

func notReady(reason string, parts ...string) statusCheck {
	return condition(apiv1.ConditionReady, "False", reason, parts...)
}

func warning(reason string, parts ...string) statusCheck {
	return condition(apiv1.ConditionWarning, "True", reason, parts...)
}

func condition(kind, status, reason string, parts ...string) statusCheck {
	return func(kt *apiv1.KafkaTopic) error {
		for _, c := range kt.Status.Conditions {
			lacks := func(part string) bool { return !strings.Contains(c.Message, part) }
			if c.Type == kind && c.Status == status && c.Reason == reason && !slices.ContainsFunc(parts, lacks) {
				return nil
			}
		}
		return fmt.Errorf("no condition %s=%s has the reason %s and names %q", kind, status, reason, parts)
	}
}

func annotated(name, value string) statusCheck {
	return func(kt *apiv1.KafkaTopic) error {
		if got := kt.Annotations[name]; got != value {
			return fmt.Errorf("the annotation %s is %q, want %q", name, got, value)
		}
		return nil
	}
}

// events counts how often the resource had an Event with this reason.
func (s *scene) events(reason string) (n int32) {
	s.Helper()
	var events eventsv1.EventList
	s.must(s.kube.List(s.Context(), &events, client.InNamespace(s.namespace)))
	for _, event := range events.Items {
		switch {
		case event.Reason != reason || event.Regarding.Name != s.name:
		case event.Series != nil:
			n += event.Series.Count
		default:
			n++
		}
	}
	return n
}

// topicState is a topic as Kafka has it.
type topicState struct {
	id                   string
	partitions, replicas int
	// config has the configs that are set on the topic.
	config configs
	// records is the number of records that a consumer gets.
	records int
}

// given creates the topic directly in Kafka, with records that are 30 days old, and returns it with its ID. Kafka's default
// retention is 7 days.
func (s *scene) given(topic topicState) topicState {
	s.Helper()
	topic.id = s.createInKafka(s.topicName, topic)
	return s.fill(topic, topic.records, 30*day)
}

const day = 24 * time.Hour

// createInKafka returns the ID of the new topic, when all brokers show it.
func (s *scene) createInKafka(name string, topic topicState) string {
	s.Helper()
	options := map[string]*string{}
	for option, value := range topic.config {
		options[option] = &value
	}
	created, err := s.admin.CreateTopic(s.Context(), int32(topic.partitions), int16(topic.replicas), options, name)
	s.must(err)
	s.until(func(ctx context.Context) error {
		_, err := s.describe(ctx, name)
		return err
	})
	return base64.RawURLEncoding.EncodeToString(created.ID[:])
}

// caughtUp waits until the brokers show all changes so far. They read them in order, so that is when
// they show a new topic.
func (s *scene) caughtUp() {
	s.Helper()
	s.createInKafka("later-"+rand.Text(), topicState{partitions: 1, replicas: 1})
}

// created applies the manifest of a new topic, and returns the topic with records that are two days old.
func (s *scene) created(m manifest, records int) topicState {
	s.Helper()
	s.apply(m)
	topic := topicState{id: s.await(becomesReady).Status.TopicID, partitions: m.partitions, replicas: 1, config: m.config}
	s.awaitInKafka(topic)
	return s.fill(topic, records, 2*day)
}

// fill writes records to an empty topic, and reads them back.
func (s *scene) fill(topic topicState, records int, age time.Duration) topicState {
	s.Helper()
	s.produce(s.topicName, records, age)
	topic.records = records
	s.wantRecords(topic)
	return topic
}

// produce spreads records of 1 KiB over all partitions. Their keys differ, so compaction keeps them.
func (s *scene) produce(name string, n int, age time.Duration, opts ...kgo.Opt) {
	s.Helper()
	producer := s.connect(append(opts, kgo.RecordPartitioner(kgo.RoundRobinPartitioner()), kgo.ProducerBatchMaxBytes(128<<10))...)
	defer producer.Close()
	records := make([]*kgo.Record, n)
	for i := range records {
		records[i] = &kgo.Record{Topic: name, Key: []byte(rand.Text()), Value: make([]byte, 1<<10), Timestamp: time.Now().Add(-age)}
	}
	ctx, cancel := context.WithTimeout(s.Context(), patience)
	defer cancel()
	s.must(producer.ProduceSync(ctx, records...).FirstErr())
}

func (s *scene) connect(opts ...kgo.Opt) *kgo.Client {
	s.Helper()
	c, err := kgo.NewClient(append(opts, kgo.SeedBrokers(s.kafka.BootstrapServers...), kgo.MetadataMinAge(100*time.Millisecond),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.UnknownTopicRetries(-1))...)
	s.must(err)
	return c
}

// describe returns a topic without its records, if all brokers agree on it.
func (s *scene) describe(ctx context.Context, name string) (topic topicState, err error) {
	raw := s.connect()
	defer raw.Close()
	for i, seed := range raw.SeedBrokers() {
		seen, err := describeAt(ctx, seed, name)
		if err != nil {
			return topicState{}, err
		}
		if i > 0 && !seen.sameSettings(topic) {
			return topicState{}, fmt.Errorf("one broker shows %+v, another %+v", topic, seen)
		}
		topic = seen
	}
	return topic, nil
}

func describeAt(ctx context.Context, broker kmsg.Requestor, name string) (topicState, error) {
	metadata, err := (&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &name}}}).RequestWith(ctx, broker)
	if err != nil {
		return topicState{}, err
	}
	options, err := (&kmsg.DescribeConfigsRequest{
		Resources: []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name}},
	}).RequestWith(ctx, broker)
	if err != nil {
		return topicState{}, err
	}
	t, o := metadata.Topics[0], options.Resources[0]
	if t.ErrorCode != 0 || o.ErrorCode != 0 {
		return topicState{}, fmt.Errorf("describing %s: the error codes are %d and %d", name, t.ErrorCode, o.ErrorCode)
	}
	topic := topicState{id: base64.RawURLEncoding.EncodeToString(t.TopicID[:]), partitions: len(t.Partitions), replicas: len(t.Partitions[0].Replicas), config: configs{}}
	for _, p := range t.Partitions {
		if len(p.Replicas) != topic.replicas {
			return topicState{}, fmt.Errorf("%s has partitions with %d and with %d replicas", name, topic.replicas, len(p.Replicas))
		}
	}
	for _, c := range o.Configs {
		if c.Source == kmsg.ConfigSourceDynamicTopicConfig {
			topic.config[c.Name] = *c.Value
		}
	}
	return topic, nil
}

func (t topicState) sameSettings(other topicState) bool {
	return t.id == other.id && t.partitions == other.partitions && t.replicas == other.replicas && maps.Equal(t.config, other.config)
}

// with returns the topic with more configs set.
func (t topicState) with(options configs) topicState {
	t.config = merged(t.config, options)
	return t
}

func merged(a, b configs) configs {
	all := configs{}
	maps.Copy(all, a)
	maps.Copy(all, b)
	return all
}

// settings waits until the brokers agree on the topic, and returns its settings.
func (s *scene) settings() (topic topicState) {
	s.Helper()
	s.until(func(ctx context.Context) (err error) {
		topic, err = s.describe(ctx, s.topicName)
		return err
	})
	return topic
}

// awaitInKafka waits until the topic has these settings.
func (s *scene) awaitInKafka(want topicState) {
	s.Helper()
	s.until(func(ctx context.Context) error {
		got, err := s.describe(ctx, s.topicName)
		if got.records = want.records; err == nil && !got.sameSettings(want) {
			return fmt.Errorf("the brokers show %+v, want %+v; the status is\n%s", got, want, s.marshal(s.resource().Status))
		}
		return err
	})
}

// setInKafka sets a config behind the operator's back.
func (s *scene) setInKafka(option, value string) {
	s.Helper()
	answers, err := s.admin.AlterTopicConfigs(s.Context(), []kadm.AlterConfig{{Name: option, Value: &value}}, s.topicName)
	s.must(err)
	s.must(answers[0].Err)
}

// offsets returns those that list finds, by partition.
func (s *scene) offsets(name string, list func(context.Context, ...string) (kadm.ListedOffsets, error)) map[int32]kadm.ListedOffset {
	s.Helper()
	var listed kadm.ListedOffsets
	s.until(func(ctx context.Context) (err error) {
		if listed, err = list(ctx, name); err == nil && len(listed[name]) == 0 {
			return fmt.Errorf("%s has no partitions", name)
		}
		return errors.Join(err, listed.Error())
	})
	return listed[name]
}

// consume counts the records that a new consumer gets.
func (s *scene) consume() (n int) {
	s.Helper()
	consumer := s.connect(kgo.ConsumeTopics(s.topicName), kgo.FetchMaxWait(time.Second))
	defer consumer.Close()
	admin := kadm.NewClient(consumer) // it has no metadata of an earlier topic with this name
	s.until(func(ctx context.Context) error {
		starts, ends := s.offsets(s.topicName, admin.ListStartOffsets), s.offsets(s.topicName, admin.ListEndOffsets)
		kept := 0
		for partition, end := range ends {
			kept += int(end.Offset - starts[partition].Offset)
		}
		if n < kept {
			// Records may be deleted meanwhile, so the offsets are read again.
			poll, cancel := context.WithTimeout(ctx, 2*time.Second)
			defer cancel()
			n += consumer.PollFetches(poll).NumRecords()
		}
		if n < kept {
			return fmt.Errorf("%d of %d records were read", n, kept)
		}
		return nil
	})
	return n
}

func (s *scene) wantRecords(want topicState) {
	s.Helper()
	if got := s.consume(); got != want.records {
		s.Errorf("the topic has %d records, want %d", got, want.records)
	}
}

// remains fails the test unless the topic is as given, with all of its records, after the operator has
// compared it once more and each broker has deleted what has expired.
func (s *scene) remains(want topicState) {
	s.Helper()
	s.compared()
	s.expired()
	got := s.settings()
	if got.records = s.consume(); !got.sameSettings(want) || got.records != want.records {
		s.Fatalf("Kafka has %+v, want %+v", got, want)
	}
}

// compared waits until the operator has reconciled every topic again.
func (s *scene) compared() {
	s.Helper()
	if s.cluster == strimziTopics {
		// This operator has no debug endpoint. Its few topics are compared in one batch, which may already have begun.
		before := s.metrics().Sum(metricBatches)
		s.until(func(context.Context) error {
			if now := s.metrics().Sum(metricBatches); now < before+2 {
				return fmt.Errorf("%v batches since", now-before)
			}
			return nil
		})
		return
	}
	_, err := s.operator.Ask(s.Context(), http.MethodPost, "/debug/resync")
	s.must(err)
	s.until(func(context.Context) error {
		if !s.idle() {
			return errors.New("the operator has topics to reconcile")
		}
		return nil
	})
}

// expired waits until each broker has deleted old records of a topic that is created for this purpose.
// By then it has read all earlier changes, and checked the retention of its other topics.
func (s *scene) expired() {
	s.Helper()
	name, brokers := "expiring-"+rand.Text(), len(s.kafka.BootstrapServers)
	s.createInKafka(name, topicState{partitions: brokers, replicas: 1})
	s.produce(name, brokers, 30*day)
	s.until(func(context.Context) error {
		for partition, start := range s.offsets(name, s.admin.ListStartOffsets) {
			if start.Offset == 0 {
				return fmt.Errorf("%s-%d still has its record", name, partition)
			}
		}
		return nil
	})
}
