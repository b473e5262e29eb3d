package integration

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/test/harness"
	testkafka "github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/sequences"
)

// searchStage has the parts that the scenarios of a search use one after the other.
type searchStage struct {
	*topicEnv
	client *kafka.Client
	// jars is the folder of the real Topic Operator; empty for the model.
	jars string
	// brokerConfigs are the dynamic defaults of the brokers.
	brokerConfigs sequences.Fields
	nudges        int
}

func newSearchStage(t *testing.T, jars string) *searchStage {
	t.Helper()
	kafkatest.Require(t)
	config, err := testkafka.TieredStorage(t.Context(), testkafka.DefaultVersion, t.TempDir(), os.Stderr)
	if err != nil {
		t.Fatal(err)
	}
	maps.Copy(config, configs{"log.retention.check.interval.ms": "500", "log.initial.task.delay.ms": "0", "log.cleaner.backoff.ms": "500"})
	cluster := kafkatest.Start(t, testkafka.Options{Config: config, Heap: "512m"})
	cp := controlPlane(t, harness.ControlPlaneOptions{})
	installPodSets(t, cp)
	installCRDs(t, cp)
	in, err := cp.InstallChart(t.Context(), os.Stderr, nil)
	if err != nil {
		t.Fatal(err)
	}
	s := &searchStage{topicEnv: newTopicEnv(t, in, cluster, "search", nil), jars: jars}
	quiet := rest.CopyConfig(in.Config)
	quiet.QPS, quiet.WarningHandler = -1, rest.NoWarnings{}
	s.kube, err = client.NewWithWatch(quiet, client.Options{Scheme: harness.Scheme()})
	s.must(err)
	s.client, err = kafka.New(kafka.Config{BootstrapServers: cluster.BootstrapServers, Timeout: kafkatest.Timeout})
	s.must(err)
	t.Cleanup(s.client.Close)
	return s
}

func (s *searchStage) must(errs ...error) {
	s.Helper()
	if err := errors.Join(errs...); err != nil {
		s.Fatal(err)
	}
}

// realWorld implements sequences.World.
type realWorld struct {
	*searchStage
	ns      string
	topics  []string
	admits  bool
	running sequences.Operator
	model   *sequences.StrimziModel
	strimzi *exec.Cmd
	// values are those of the chart. controls reports that they enable the topic controller, and not only the webhooks.
	values   map[string]any
	controls bool
}

func (s *searchStage) newWorld(name string, scenario sequences.Scenario) *realWorld {
	w := &realWorld{searchStage: s, ns: name, topics: scenario.Topics(name), values: map[string]any{}}
	if scenario.Operator == sequences.External { // Sluice refuses to serve the same brokers under two names
		w.values["externalClusters"] = []any{map[string]any{"name": sequences.ExternalCluster, "namespaces": []any{name}, "bootstrapServers": s.kafka.Bootstrap()}}
	}
	namespace(s.T, s.kube, name, map[string]string{apiv1.LabelAdmission: apiv1.AdmissionDisabled})
	set := &unstructured.Unstructured{}
	set.SetKind(apiv1.KindStrimziPodSet)
	set.SetAPIVersion(apiv1.GroupStrimziPodSet + "/v1")
	set.SetNamespace(name)
	set.SetName(sequences.Cluster + "-brokers")
	set.SetLabels(map[string]string{apiv1.LabelCluster: sequences.Cluster, apiv1.LabelKind: apiv1.KindKafka})
	s.must(s.kube.Create(s.Context(), set), harness.CreateBrokerPod(s.Context(), s.kube, name, sequences.Cluster))
	s.Cleanup(w.stopStrimzi)
	return w
}

func (w *realWorld) Client() client.Client  { return w.kube }
func (w *realWorld) Namespace() string      { return w.ns }
func (w *realWorld) Kafka() sequences.Admin { return readYourWrites{w.client, w} }

// readYourWrites returns from a change when the broker shows it.
type readYourWrites struct {
	*kafka.Client
	world *realWorld
}

func (r readYourWrites) AlterTopicConfigs(ctx context.Context, changes []kafka.TopicConfigChange) (map[string]error, error) {
	defer r.world.awaitBroker()
	return r.Client.AlterTopicConfigs(ctx, changes)
}

func (r readYourWrites) CreateTopics(ctx context.Context, topics []kafka.NewTopic) (map[string]kafka.CreatedTopic, error) {
	defer r.world.awaitBroker()
	return r.Client.CreateTopics(ctx, topics)
}

func (r readYourWrites) DeleteTopics(ctx context.Context, topics []kafka.TopicDeletion) (map[string]error, error) {
	defer r.world.awaitBroker()
	return r.Client.DeleteTopics(ctx, topics)
}

// awaitBroker waits until the broker shows all changes so far, which it reads in order.
func (w *realWorld) awaitBroker() {
	w.nudges++
	w.alterBrokers([]kadm.AlterConfig{{Name: "max.connections", Value: new(fmt.Sprint(100_000 + w.nudges))}})
	eventually(w.T, func() error {
		shown, err := w.client.BrokerOptions(w.Context(), []string{"max.connections"})
		if err == nil && shown["max.connections"] != fmt.Sprint(100_000+w.nudges) {
			return errors.New("the broker is behind")
		}
		return err
	})
}

func (w *realWorld) alterBrokers(changes []kadm.AlterConfig) {
	answers, err := w.admin.AlterBrokerConfigs(w.Context(), changes)
	w.must(err)
	w.must(answers[0].Err)
}

func (w *realWorld) Publish(brokerConfigs sequences.Fields) {
	var changes []kadm.AlterConfig
	for name := range w.brokerConfigs {
		if _, stays := brokerConfigs[name]; !stays {
			changes = append(changes, kadm.AlterConfig{Name: name, Op: kadm.DeleteConfig})
		}
	}
	for name, value := range brokerConfigs {
		changes = append(changes, kadm.AlterConfig{Name: name, Value: &value})
	}
	w.brokerConfigs = brokerConfigs
	w.alterBrokers(changes)
	w.awaitBroker()
	k := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: w.ns, Name: sequences.Cluster}}
	w.must(client.IgnoreNotFound(w.kube.Get(w.Context(), client.ObjectKeyFromObject(k), k)))
	w.must(client.IgnoreNotFound(harness.EditStatus(w.Context(), w.kube, k, func() {
		k.Status.Listeners = []apiv1.ListenerStatus{{Name: "plain", BootstrapServers: strings.Join(w.kafka.BootstrapServers, ",")}}
		sequences.MarkReady(k)
	})))
}

func (w *realWorld) Run(operator sequences.Operator, restart bool) {
	if controls := operator != ""; w.operator == nil || controls != w.controls || restart && operator != sequences.Strimzi {
		if w.operator != nil {
			w.kill()
		}
		if controls != w.controls {
			w.values["controllers"] = map[bool][]any{true: {"topic"}, false: {}}[controls]
			w.must(w.installed.Upgrade(w.Context(), os.Stderr, w.values))
		}
		w.start("--resync-interval=1h", "--max-batch-linger=10ms")
		w.controls = controls
	}
	wasStrimzi := w.running == sequences.Strimzi
	if w.running = operator; restart || operator != sequences.Strimzi {
		w.stopStrimzi()
	}
	if w.controls {
		w.awaitSluice() // so that the two operators never work at the same time
	}
	if operator == sequences.Strimzi && (restart || !wasStrimzi) {
		w.startStrimzi()
	}
}

func (w *realWorld) startStrimzi() {
	if w.jars == "" {
		w.model = &sequences.StrimziModel{Client: w.kube, Kafka: w.Kafka(), Namespace: w.ns}
		return
	}
	java := "java"
	if home := os.Getenv("JAVA_HOME"); home != "" {
		java = filepath.Join(home, "bin", "java")
	}
	log, err := os.OpenFile(filepath.Join(w.ArtifactDir(), "topic-operator.log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	w.must(err)
	w.strimzi = exec.CommandContext(w.Context(), java, "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
		"-cp", filepath.Join(w.jars, "*"), "io.strimzi.operator.topic.Main")
	w.strimzi.Stdout, w.strimzi.Stderr = log, log
	w.strimzi.Env = []string{
		"KUBERNETES_MASTER=" + w.installed.Config.Host, "KUBERNETES_AUTH_TOKEN=" + w.strimziToken(), "KUBERNETES_AUTH_TRYKUBECONFIG=false",
		"KUBERNETES_CERTS_CA_DATA=" + base64.StdEncoding.EncodeToString(w.installed.Config.CAData),
		"STRIMZI_NAMESPACE=" + w.ns, "STRIMZI_RESOURCE_LABELS=" + apiv1.LabelCluster + "=" + sequences.Cluster,
		"STRIMZI_KAFKA_BOOTSTRAP_SERVERS=" + w.kafka.BootstrapServers[0], "STRIMZI_FULL_RECONCILIATION_INTERVAL_MS=3600000", "STRIMZI_MAX_BATCH_LINGER_MS=20",
	}
	w.must(w.strimzi.Start(), log.Close())
}

// strimziToken is that of a service account which may do everything in the namespace.
func (w *realWorld) strimziToken() string {
	meta := metav1.ObjectMeta{Namespace: w.ns, Name: "topic-operator"}
	account, request := &corev1.ServiceAccount{ObjectMeta: meta}, &authenticationv1.TokenRequest{}
	w.must(client.IgnoreAlreadyExists(w.kube.Create(w.Context(), account)), client.IgnoreAlreadyExists(w.kube.Create(w.Context(), &rbacv1.RoleBinding{
		ObjectMeta: meta, RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: "cluster-admin"},
		Subjects: []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: w.ns, Name: meta.Name}},
	})), w.kube.SubResource("token").Create(w.Context(), account, request))
	return request.Status.Token
}

func (w *realWorld) stopStrimzi() {
	if w.strimzi != nil {
		_ = w.strimzi.Process.Kill()
		_ = w.strimzi.Wait() // it reports the signal
	}
	w.strimzi, w.model = nil, nil
}

// Settle repeats a reconciliation of all resources until one changes nothing.
func (w *realWorld) Settle(func()) {
	for before, after := "", w.snapshot(); before != after; before, after = after, w.snapshot() {
		switch {
		case w.model != nil:
			_, err := w.model.ReconcileAll(w.Context())
			w.must(err)
		case w.strimzi != nil:
			w.awaitMarker(sequences.Cluster)
			for _, t := range w.resources() { // in place of the periodic reconciliation
				w.must(client.IgnoreNotFound(w.nudge(&t, `{"metadata":{"annotations":{"example.com/nudge":"%d"}}}`)))
			}
			w.awaitMarker(sequences.Cluster)
		case w.running == sequences.Sluice:
			w.awaitMarker(sequences.Cluster)
		case w.running == sequences.External:
			w.awaitMarker(sequences.ExternalCluster)
		}
		if w.controls {
			w.awaitSluice()
		}
		w.awaitBroker()
	}
	w.awaitAdmission()
	// Strimzi cannot order two resources that were created within one second.
	if newest := slices.MaxFunc(append(w.resources(), apiv1.KafkaTopic{}), func(a, b apiv1.KafkaTopic) int {
		return a.CreationTimestamp.Compare(b.CreationTimestamp.Time)
	}); !newest.CreationTimestamp.IsZero() {
		<-time.After(time.Until(newest.CreationTimestamp.Add(time.Second)))
	}
}

func (w *realWorld) nudge(t *apiv1.KafkaTopic, patch string) error {
	w.nudges++
	return w.kube.Patch(w.Context(), t, client.RawPatch(types.MergePatchType, fmt.Appendf(nil, patch, 1_000_000+w.nudges)))
}

// marker returns a resource that no sequence touches. An operator handles it after the changes that came before.
func (w *realWorld) marker(cluster string) *apiv1.KafkaTopic {
	t := &apiv1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{
		Namespace: w.ns, Name: "zz-" + w.ns + "-" + cluster, Labels: map[string]string{apiv1.LabelCluster: cluster},
	}}
	w.must(client.IgnoreAlreadyExists(w.kube.Create(w.Context(), t.DeepCopy())))
	return t
}

func (w *realWorld) awaitMarker(cluster string) {
	t := w.marker(cluster)
	w.must(w.nudge(t, `{"spec":{"config":{"max.message.bytes":"%d"}}}`))
	eventually(w.T, func() error {
		if err := w.kube.Get(w.Context(), client.ObjectKeyFromObject(t), t); err != nil || isReady(t) && t.Status.ObservedGeneration == t.Generation {
			return err
		}
		return fmt.Errorf("%s has not reconciled the marker: %+v", w.running, t.Status)
	})
}

// awaitAdmission waits until the cache of the webhooks has all changes of topics so far, which it reads in order.
func (w *realWorld) awaitAdmission() {
	if !w.admits {
		return
	}
	t := w.marker("admission")
	w.must(w.nudge(t, `{"spec":{"topicName":"marker-%d"}}`))
	t.Name, t.ResourceVersion = "duplicate", ""
	eventually(w.T, func() error {
		if err := w.kube.Create(w.Context(), t.DeepCopy(), client.DryRunAll); !rule.IsRefusal(err) {
			return errors.Join(errors.New("admission does not know the marker yet"), err)
		}
		return nil
	})
}

// awaitSluice waits until Sluice serves the Kafka exactly if it should, and has compared all topics once more.
func (w *realWorld) awaitSluice() {
	method := http.MethodPost
	eventually(w.T, func() error {
		raw, err := w.operator.Ask(w.Context(), method, "/debug/resync")
		var queues []struct {
			Cluster                    string
			Waiting, Delayed, InFlight int
		}
		if err := errors.Join(err, json.Unmarshal(raw, &queues)); err != nil {
			return err
		}
		serves, busy := false, 0
		for _, q := range queues {
			serves, busy = serves || q.Cluster == w.ns+"/"+sequences.Cluster, busy+q.Waiting+q.Delayed+q.InFlight
		}
		if method = http.MethodGet; busy > 0 || serves != (w.running == sequences.Sluice) {
			return fmt.Errorf("Sluice is not at rest while %s should work: %s", w.running, raw)
		}
		return nil
	})
}

// resources returns those of the sequences.
func (w *realWorld) resources() []apiv1.KafkaTopic {
	var list apiv1.KafkaTopicList
	w.must(w.kube.List(w.Context(), &list, client.InNamespace(w.ns)))
	return slices.DeleteFunc(list.Items, func(t apiv1.KafkaTopic) bool { return !strings.HasPrefix(t.Name, w.ns) })
}

func (w *realWorld) snapshot() string {
	states, err := sequences.Describe(w.Context(), w.client, w.topics)
	w.must(err)
	text := fmt.Sprint(states)
	for _, t := range w.resources() {
		text += fmt.Sprint(t.Name, t.Finalizers, t.Status.ObservedGeneration, t.Status.TopicName)
		for _, c := range t.Status.Conditions {
			text += c.Type + c.Status + c.Reason
		}
	}
	return text
}

// recordsPerTopic have the same key, so that both retention and compaction delete them.
const recordsPerTopic = 50

func (w *realWorld) Begin() {
	w.admits = true
	w.fill(w.topics)
	w.labelAdmission("enabled")
	w.awaitAdmission()
}

func (w *realWorld) labelAdmission(value string) {
	ns := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: w.ns}}
	w.must(harness.Edit(w.Context(), w.kube, ns, func() { ns.Labels = map[string]string{apiv1.LabelAdmission: value} }))
}

// fill writes old records, and then a new one, which closes their segment.
func (w *realWorld) fill(topics []string) {
	producer, err := kgo.NewClient(kgo.SeedBrokers(w.kafka.BootstrapServers...))
	w.must(err)
	defer producer.Close()
	var old, last []*kgo.Record
	for _, topic := range topics {
		for range recordsPerTopic - 1 {
			old = append(old, &kgo.Record{Topic: topic, Key: []byte("key"), Value: []byte("value"), Timestamp: time.Now().Add(-sequences.RecordAge * day)})
		}
		last = append(last, &kgo.Record{Topic: topic, Key: []byte("key"), Value: []byte("value")})
	}
	w.must(producer.ProduceSync(w.Context(), old...).FirstErr(), producer.ProduceSync(w.Context(), last...).FirstErr())
}

// countRecords first waits until the broker has cleaned up topics that keep no old records, in each way that it can.
func (w *realWorld) countRecords() map[string]int {
	var controls []string
	for i, config := range []configs{
		{cleanupPolicy: "delete", retentionMs: anHour},
		{cleanupPolicy: "compact", "min.compaction.lag.ms": "0"},
		{cleanupPolicy: "delete", retentionMs: anHour, remoteStorage: "true"},
	} {
		controls = append(controls, fmt.Sprint("control-", w.ns, "-", i))
		created, err := w.Kafka().CreateTopics(w.Context(), []kafka.NewTopic{{Name: controls[i], Partitions: 1, ReplicationFactor: 1, Config: config}})
		w.must(err, created[controls[i]].Err)
	}
	w.fill(controls)
	for _, control := range controls {
		eventually(w.T, func() error {
			if n := w.count(control); n == recordsPerTopic {
				return fmt.Errorf("%s still has all its records", control)
			}
			return nil
		})
	}
	counts := map[string]int{}
	for _, topic := range w.topics {
		counts[topic] = w.count(topic)
	}
	return counts
}

// count consumes a topic up to its end. A topic that does not exist has no records.
func (w *realWorld) count(topic string) (n int) {
	consumer, err := kgo.NewClient(kgo.SeedBrokers(w.kafka.BootstrapServers...), kgo.ConsumeTopics(topic), kgo.FetchMaxWait(time.Second))
	w.must(err)
	defer consumer.Close()
	admin, next := kadm.NewClient(consumer), int64(0)
	eventually(w.T, func() error {
		starts, startErr := admin.ListStartOffsets(w.Context(), topic)
		ends, endErr := admin.ListEndOffsets(w.Context(), topic)
		if err := errors.Join(startErr, endErr); err != nil || max(next, starts[topic][0].Offset) >= ends[topic][0].Offset {
			return err
		}
		ctx, cancel := context.WithTimeout(w.Context(), 2*time.Second)
		defer cancel()
		consumer.PollFetches(ctx).EachRecord(func(r *kgo.Record) { n, next = n+1, r.Offset+1 })
		return fmt.Errorf("%d records of %s were read", n, topic)
	})
	return n
}

// clear removes the objects of a scenario, so that the next operator does not work on them.
func (w *realWorld) clear() {
	w.stopStrimzi()
	w.kill()
	w.labelAdmission(apiv1.AdmissionDisabled)
	eventually(w.T, func() error {
		var list apiv1.KafkaTopicList
		err := errors.Join(w.kube.DeleteAllOf(w.Context(), &apiv1.Kafka{}, client.InNamespace(w.ns)), w.kube.List(w.Context(), &list, client.InNamespace(w.ns)))
		for _, t := range list.Items {
			err = errors.Join(err, w.kube.Patch(w.Context(), &t, client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"finalizers":null}}`))),
				client.IgnoreNotFound(w.kube.Delete(w.Context(), &t)))
		}
		return err
	})
}
