package integration

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	testkafka "github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/suite"
)

// clustersEnv is an operator without a table of clusters.
type clustersEnv struct {
	*topicEnv
	// servers of Kafkas, as the test set them.
	servers map[string][]string
}

// TestTopicsAreReconciledAsClustersAreAddedAndRemoved lets one operator serve the clusters that Kafka resources describe, and
// changes these resources in every way while it runs. At the nightly level, it also waits for the operator's periodic
// checks.
func TestTopicsAreReconciledAsClustersAreAddedAndRemoved(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Topics)
	t.Parallel()
	const ns, login = "clusters", "LOGIN"
	kafkas := map[string]*testkafka.Cluster{
		"one": kafkatest.Start(t, testkafka.Options{}),
		"two": kafkatest.Start(t, testkafka.Options{
			Listeners: []testkafka.Listener{{Name: login, Mechanisms: []string{"PLAIN"}}},
			Users:     map[string]string{"first": "first-secret", "second": "second-secret"},
		}),
	}
	cp := controlPlane(t, harness.ControlPlaneOptions{})
	installPodSets(t, cp)
	in, err := cp.InstallChart(t.Context(), os.Stderr, nil)
	if err != nil {
		t.Fatal(err)
	}
	e := &clustersEnv{topicEnv: newTopicEnv(t, in, kafkas["one"], ns, nil), servers: map[string][]string{}}
	// A Role needs its namespace.
	err = in.Upgrade(t.Context(), os.Stderr, map[string]any{"topics": map[string]any{
		"workers":     4,
		"credentials": map[string]any{"secrets": []any{map[string]any{"namespace": ns, "name": "login"}}},
	}})
	if err != nil {
		t.Fatal(err)
	}
	e.start(passing, "--resync-interval=2s")

	e.createOf("one", 0, 20)
	e.createKafka("one", kafkas["one"].Bootstrap(), nil)
	t.Run("a Kafka is annotated when its topics are there", func(t *testing.T) {
		e := e.in(t)
		e.annotate("one", map[string]any{apiv1.AnnotationSluiceTopics: "true"})
		e.waitOf("one", 20, isReady)
	})
	e.createKafka("two", kafkas["two"].Bootstrap(), map[string]string{apiv1.AnnotationSluiceTopics: "true"})
	e.createOf("two", 0, 20)
	e.waitOf("two", 20, isReady)
	t.Run("a dead cluster does not slow down the other", func(t *testing.T) {
		broker := kafkas["two"].Brokers()[0]
		oneOfTwoDies(e.in(t),
			func() error { return kafkas["two"].KillNode(broker) },
			func(ctx context.Context) error { return kafkas["two"].StartNode(ctx, broker) })
	})
	t.Run("Strimzi takes over and gives back", func(t *testing.T) { strimziTakesOver(e.in(t)) })
	t.Run("credentials are read again", func(t *testing.T) { credentialsChange(e.in(t), kafkas["two"].At(login)) })
	t.Run("a Kafka leads to the cluster of somebody else", func(t *testing.T) { anotherIsNamed(e.in(t)) })
	t.Run("an annotation is taken off and put back", func(t *testing.T) { annotationGoes(e.in(t)) })
}

func (e *clustersEnv) in(t *testing.T) *clustersEnv {
	inner := *e.topicEnv
	inner.T = t
	return &clustersEnv{topicEnv: &inner, servers: e.servers}
}

// createKafka creates a Kafka that another operator runs.
func (e *clustersEnv) createKafka(name string, bootstrap []string, annotations map[string]string) {
	e.Helper()
	e.servers[name] = bootstrap
	if err := harness.CreateBrokerPod(e.Context(), e.kube, e.namespace, name); err != nil {
		e.Fatal(err)
	}
	k := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: e.namespace, Name: name, Annotations: annotations}}
	k.Spec.Kafka.Listeners = []apiv1.KafkaListener{{Name: "plain", Port: 9092, Type: apiv1.ListenerInternal}}
	if err := e.kube.Create(e.Context(), k); err != nil {
		e.Fatal(err)
	}
	e.setListener(name, "plain", bootstrap)
}

func (e *clustersEnv) annotate(name string, annotations map[string]any) {
	e.Helper()
	e.merge(name, map[string]any{"metadata": map[string]any{"annotations": annotations}})
}

// merge patches a Kafka; nil removes a field.
func (e *clustersEnv) merge(name string, fields map[string]any) {
	e.Helper()
	k := &unstructured.Unstructured{Object: fields}
	raw, err := k.MarshalJSON()
	if err == nil {
		t := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: e.namespace, Name: name}}
		err = e.kube.Patch(e.Context(), t, client.RawPatch(types.MergePatchType, raw))
	}
	if err != nil {
		e.Fatal(err)
	}
}

// of returns a topic of the given cluster.
func (e *clustersEnv) of(cluster string, i int) *apiv1.KafkaTopic {
	return &apiv1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{
		Namespace: e.namespace, Name: fmt.Sprintf("%s-%03d", cluster, i), Labels: map[string]string{apiv1.LabelCluster: cluster},
	}}
}

func (e *clustersEnv) createOf(cluster string, from, to int) {
	e.Helper()
	e.each(to-from, func(ctx context.Context, i int) error { return e.kube.Create(ctx, e.of(cluster, from+i)) })
}

// waitOf waits until a cluster has n topics, all as they should be.
func (e *clustersEnv) waitOf(cluster string, n int, good func(*apiv1.KafkaTopic) bool) {
	e.Helper()
	var bad []apiv1.KafkaTopic
	there := 0
	e.eventually(func(context.Context) (bool, error) {
		bad, there = nil, 0
		for _, kt := range e.list() {
			if kt.Labels[apiv1.LabelCluster] != cluster {
				continue
			}
			there++
			if !good(&kt) {
				bad = append(bad, kt)
			}
		}
		return there == n && len(bad) == 0, nil
	})
	if there != n || len(bad) > 0 {
		e.Fatalf("%d topics of %s, want %d; %d are not as they should be: %+v", there, cluster, n, len(bad), bad[:min(1, len(bad))])
	}
}

// measured sums a metric of a cluster; there reports whether it has any.
func (e *clustersEnv) measured(cluster, family string, labels ...string) (sum float64, there bool) {
	e.Helper()
	m := e.metrics()
	for _, s := range m.Metrics[family].GetMetric() {
		for _, l := range s.Label {
			there = there || l.GetName() == "cluster" && l.GetValue() == e.namespace+"/"+cluster
		}
	}
	return m.Sum(family, append(labels, "cluster="+e.namespace+"/"+cluster)...), there
}

func (e *clustersEnv) waitMeasured(cluster, family string, holds func(float64, bool) bool) {
	e.Helper()
	var last float64
	var there bool
	e.eventually(func(context.Context) (bool, error) {
		last, there = e.measured(cluster, family)
		return holds(last, there), nil
	})
	if !holds(last, there) {
		e.Fatalf("%s of %s is %v (there: %v)", family, cluster, last, there)
	}
}

// waitEvent waits until a Kafka has an Event, and returns it.
func (e *clustersEnv) waitEvent(kafka, reason string) string {
	e.Helper()
	note, said := "", []string(nil)
	e.eventually(func(ctx context.Context) (bool, error) {
		var list eventsv1.EventList
		if err := e.kube.List(ctx, &list, client.InNamespace(e.namespace)); err != nil {
			return false, err
		}
		said = nil
		for _, event := range list.Items {
			if event.Regarding.Kind == apiv1.KindKafka && event.Regarding.Name == kafka {
				said = append(said, event.Reason)
				if event.Reason == reason {
					note = event.Note
				}
			}
		}
		return note != "", nil
	})
	if note == "" {
		e.Fatalf("no Event %s of %s, but %q", reason, kafka, said)
	}
	return note
}

// oneOfTwoDies stops one of two clusters, and counts the operator's work for the surviving cluster.
func oneOfTwoDies(e *clustersEnv, kill func() error, start func(context.Context) error) {
	if err := kill(); err != nil {
		e.Fatal(err)
	}
	e.waitMeasured("two", "sluice_topic_cluster_reachable", func(v float64, there bool) bool { return there && v == 0 })
	e.createOf("two", 20, 25)
	answered, _ := e.measured("two", metricAdminCalls, "result=successful")
	batches, _ := e.measured("one", metricBatches)
	for i := range 5 {
		e.createOf("one", 20+i, 21+i)
		e.waitOf("one", 21+i, isReady)
	}
	// Five batches that create, and five reconciliations after them.
	e.waitMeasured("one", metricBatches, func(v float64, _ bool) bool { return v >= batches+10 })
	if up, _ := e.measured("one", "sluice_topic_cluster_reachable"); up != 1 {
		e.Error("the living one counts as unreachable")
	}
	if now, _ := e.measured("two", metricAdminCalls, "result=successful"); now != answered {
		e.Fatal("the dead one answers: the test tries nothing")
	}
	for _, kt := range e.list() {
		if kt.Labels[apiv1.LabelCluster] == "two" && kt.Status.ObservedGeneration != 0 && !isReady(&kt) {
			e.Errorf("a topic of the dead one is marked for a passing fault: %+v", kt.Status)
		}
	}
	if err := start(e.Context()); err != nil {
		e.Fatal(err)
	}
	e.waitOf("two", 25, isReady)
}

func strimziTakesOver(e *clustersEnv) {
	set := &unstructured.Unstructured{}
	set.SetAPIVersion(apiv1.GroupStrimziPodSet + "/v1")
	set.SetKind(apiv1.KindStrimziPodSet)
	set.SetNamespace(e.namespace)
	set.SetName("one-brokers")
	set.SetLabels(map[string]string{apiv1.LabelCluster: "one", apiv1.LabelKind: apiv1.KindKafka})
	if err := e.kube.Create(e.Context(), set); err != nil {
		e.Fatal(err)
	}
	e.merge("one", map[string]any{"spec": map[string]any{"entityOperator": map[string]any{"topicOperator": map[string]any{}}}})
	if note := e.waitEvent("one", "TopicsLeftToStrimzi"); !strings.Contains(note, "one-brokers") {
		e.Errorf("it says %q", note)
	}
	e.waitMeasured("one", metricBatches, func(_ float64, there bool) bool { return !there })
	e.createOf("one", 25, 26)
	if suite.Reaches(suite.Nightly) {
		// The operator notices this at its next search for pod sets.
		if err := e.kube.Delete(e.Context(), set); err != nil {
			e.Fatal(err)
		}
	} else {
		e.merge("one", map[string]any{"spec": map[string]any{"entityOperator": nil}})
	}
	e.waitOf("one", 26, isReady)
}

func credentialsChange(e *clustersEnv, servers []string) {
	secret := &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: e.namespace, Name: "login"},
		Data:       map[string][]byte{"sasl.mechanism": []byte("PLAIN")},
	}
	e.merge("two", map[string]any{"spec": map[string]any{"kafka": map[string]any{"listeners": []any{
		map[string]any{"name": "login", "port": int64(9095), "type": "internal", "tls": false, "authentication": map[string]any{"type": "custom"}},
	}}}})
	e.setListener("two", "login", servers)
	// A password is sent in plain text only if the user asks for it.
	e.annotate("two", map[string]any{apiv1.AnnotationTopicsCredentials: "login"})
	if note := e.waitEvent("two", "TopicsListenerMissing"); !strings.Contains(note, "tls: true") {
		e.Errorf("it says %q", note)
	}
	e.annotate("two", map[string]any{apiv1.AnnotationTopicsListener: "login"})
	if note := e.waitEvent("two", "TopicsCredentialsMissing"); !strings.Contains(note, e.namespace+"/login") {
		e.Errorf("it says %q", note)
	}
	steps := []struct{ user, password string }{{"first", "wrong"}, {"first", "first-secret"}, {"second", "second-secret"}}
	if !suite.Reaches(suite.Nightly) {
		steps = steps[:2] // a Secret that did work is read again after a minute
	}
	for _, step := range steps {
		secret.Data["username"], secret.Data["password"] = []byte(step.user), []byte(step.password)
		if step.password == "wrong" {
			if err := e.kube.Create(e.Context(), secret); err != nil {
				e.Fatal(err)
			}
			continue
		}
		before := e.connections()
		if err := e.kube.Update(e.Context(), secret); err != nil {
			e.Fatal(err)
		}
		e.eventually(func(context.Context) (bool, error) { return e.connections() > before, nil })
		if e.connections() <= before {
			e.Fatalf("there is no new connection as %s", step.user)
		}
	}
	e.createOf("two", 25, 26)
	e.waitOf("two", 26, isReady)
	raw, err := os.ReadFile(e.operator.Log)
	if err != nil {
		e.Fatal(err)
	}
	for _, word := range []string{"first-secret", "second-secret"} {
		if strings.Contains(string(raw), word) {
			e.Errorf("the log contains the password %s", word)
		}
	}
}

// connections counts the reconnections to the second cluster.
func (e *clustersEnv) connections() int {
	raw, err := os.ReadFile(e.operator.Log)
	if err != nil {
		e.Fatal(err)
	}
	n := 0
	for line := range strings.Lines(string(raw)) {
		if strings.Contains(line, "Connected to Kafka") && strings.Contains(line, e.namespace+"/two") && strings.Contains(line, `"reconnected":true`) {
			n++
		}
	}
	return n
}

// anotherIsNamed makes a Kafka's status point at the brokers of another cluster.
func anotherIsNamed(e *clustersEnv) {
	one := strings.Replace(e.servers["one"][0], "127.0.0.1", "localhost", 1)
	e.createOf("three", 0, 1)
	e.createKafka("three", []string{one}, map[string]string{apiv1.AnnotationSluiceTopics: "true"})
	if note := e.waitEvent("three", "TopicsAddressForeign"); !strings.Contains(note, one) {
		e.Errorf("%q does not name %s", note, one)
	}
	e.waitOf("three", 1, func(kt *apiv1.KafkaTopic) bool { return !isReady(kt) })
	if all, err := e.admin.ListTopics(e.Context()); err != nil || all.Has("three-000") {
		e.Errorf("its topic is in the other cluster (%v)", err)
	}
	// The operator connects to the address of the cluster's own pod as soon as the status has that address.
	e.setListener("three", "plain", e.servers["two"])
	e.waitOf("three", 1, isReady)
	if err := e.kube.Delete(e.Context(), &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: e.namespace, Name: "three"}}); err != nil {
		e.Fatal(err)
	}
	e.waitMeasured("three", metricBatches, func(_ float64, there bool) bool { return !there })
}

// setListener sets the address of a Kafka's only listener in its status.
func (e *clustersEnv) setListener(kafka, listener string, servers []string) {
	e.Helper()
	k := &apiv1.Kafka{}
	if err := e.kube.Get(e.Context(), client.ObjectKey{Namespace: e.namespace, Name: kafka}, k); err != nil {
		e.Fatal(err)
	}
	listeners := []apiv1.ListenerStatus{{Name: listener, BootstrapServers: strings.Join(servers, ",")}}
	if err := harness.EditStatus(e.Context(), e.kube, k, func() { k.Status.Listeners = listeners }); err != nil {
		e.Fatal(err)
	}
}

func annotationGoes(e *clustersEnv) {
	e.annotate("one", map[string]any{apiv1.AnnotationSluiceTopics: nil})
	e.waitOf("one", 26, func(kt *apiv1.KafkaTopic) bool { return len(kt.Finalizers) == 0 })
	e.waitMeasured("one", "sluice_topic_cluster_reachable", func(_ float64, there bool) bool { return !there })
	if err := e.kube.Delete(e.Context(), e.of("one", 0)); err != nil {
		e.Fatal(err)
	}
	e.waitOf("one", 25, func(*apiv1.KafkaTopic) bool { return true })
	e.annotate("one", map[string]any{apiv1.AnnotationSluiceTopics: "true"})
	e.waitOf("one", 25, isReady)
	all, err := e.admin.ListTopics(e.Context())
	if err != nil {
		e.Fatal(err)
	}
	for i := range 26 {
		if !all.Has(e.of("one", i).Name) {
			e.Errorf("the topic %s is gone from Kafka", e.of("one", i).Name)
		}
	}
}
