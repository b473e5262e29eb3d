package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestRealStrimziPodsGetTemplatedVolumes has the list of volumes in the annotation, which no version of Strimzi reads, so
// every broker depends on Sluice's webhook. Each scene can also run alone.
func TestRealStrimziPodsGetTemplatedVolumes(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Strimzi)
	podsGetTemplatedVolumes(t, harness.EnvStrimzi)
}

// Most other tests with the real Strimzi wait for cordons, which the older one does not set.
func TestOlderStrimziPodsGetTemplatedVolumes(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.OlderStrimzi)
	podsGetTemplatedVolumes(t, harness.EnvOlderStrimzi)
}

func podsGetTemplatedVolumes(t *testing.T, variable string) {
	c, strimzi := startKubernetesForStrimziIn(t, variable)
	strimzi.install(t)
	c.install()
	strimzi.runClusterWithTemplatedVolumes()
	c.createTopic("orders", 6, 3)
	records := c.startLingeringLoad(time.Second, "orders")
	stopPolling := c.pollInSync("orders", 2)

	for _, scene := range []struct {
		name string
		play func(*beside)
	}{
		{"new pods get their volumes", func(b *beside) { b.brokersRead("old-key", 0, 1, 2) }},
		{"admission refuses mistakes", func(b *beside) { b.mistakesAreRefused(strimzi) }},
		{"a missing Secret stops only one broker", (*beside).missingSecretStopsOneBroker},
		{"a pod that is deleted while Sluice is down comes back", (*beside).podWaitsForTheWebhook},
		{"a scale-down drains", func(b *beside) { b.scaleDownDrainsLateTopic(strimzi) }},
		{"Connect workers get their volumes", func(b *beside) { b.connectWorkerGetsVolumes(strimzi) }},
		{"a changed list restarts one broker at a time", (*beside).changedVolumesRestartBrokers},
		{"a volume is removed while a restart is pending", (*beside).volumeIsRemovedBeforeRestart},
	} {
		c.scene(scene.name, func(c *cluster) {
			b := &beside{cluster: c, strimzi: strimzi, records: records, since: time.Now()}
			defer b.explainFailure()
			scene.play(b)
			b.noRecordIsLost()
		})
	}
	stopPolling()
	if r := records.stopAndVerify(); r.Refused > 0 {
		t.Errorf("%d records were refused, the last: %v", r.Refused, r.Refusal)
	}
}

// keyVolumes is a list with the volume api-key, from the Secrets with this prefix.
func keyVolumes(prefix string) string {
	return `[{name: api-key, secret: {secretName: "` + prefix + `-{nodeId}"}}]`
}

const keyMount = `{volumeMounts: [{name: api-key, mountPath: /mnt/api-key}]}`

// runClusterWithTemplatedVolumes has Strimzi run the controller 100 and the brokers 0 to 2.
func (s realStrimzi) runClusterWithTemplatedVolumes() {
	c := s.c
	c.t.Helper()
	create(c.t, c.client, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}})
	c.awaitAdmission()
	for id := range 4 {
		for _, prefix := range []string{"old-key", "new-key"} {
			secret := fmt.Sprintf("%s-%d", prefix, id)
			create(c.t, c.client, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: secret}, StringData: map[string]string{"name": secret}})
		}
	}
	k := &unstructured.Unstructured{}
	fromYAML(`
apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata: {name: `+name+`, namespace: `+namespace+`, annotations: {sluice.dev/rebalance: "true"}}
spec:
  kafka:
    listeners: [{name: plain, port: 9092, type: internal, tls: false}]
    config: {default.replication.factor: 3, min.insync.replicas: 2, offsets.topic.num.partitions: 1}
`, k)
	s.adapt(k)
	controllers := newPool("controllers", 1, apiv1.RoleController)
	controllers.SetAnnotations(map[string]string{apiv1.AnnotationNextNodeIDs: "[100]"})
	brokers := newPool("brokers", 3, apiv1.RoleBroker)
	brokers.SetAnnotations(map[string]string{apiv1.AnnotationPodTemplatedVolumes: keyVolumes("old-key")})
	spec := brokers.Object["spec"].(map[string]any)
	fromYAML("template: {kafkaContainer: "+keyMount+"}", &spec)
	create(c.t, c.client, controllers, brokers, k)
	c.await(slow, c.isReady)

	c.access = access{Reader: c.client, port: 9092}
	var err error
	if c.admin, err = kafkaclient.New(kafkaclient.Config{BootstrapServers: []string{bootstrap(9092)}}); err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(c.admin.Close)
	if c.raw, err = kgo.NewClient(c.options(kgo.MetadataMinAge(100 * time.Millisecond))...); err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(c.raw.Close)
	c.kadm = kadm.NewClient(c.raw)
}

// mountedKey returns the name of the Secret that the process of a ready pod sees in /mnt/api-key.
func (b *beside) mountedKey(pod *corev1.Pod) (string, error) {
	if !isReady(pod) || pod.DeletionTimestamp != nil {
		return "", fmt.Errorf("pod %s is not ready: %+v", pod.Name, pod.Status.ContainerStatuses)
	}
	raw, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(process(b.t, pod)), "root/mnt/api-key/name"))
	return string(raw), err
}

func (b *beside) podReads(pod, secret string) func(context.Context) error {
	return func(ctx context.Context) error {
		p := &corev1.Pod{}
		if err := b.client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: pod}, p); err != nil {
			return err
		}
		got, err := b.mountedKey(p)
		if err == nil && got != secret {
			err = fmt.Errorf("pod %s reads the Secret %s, want %s", pod, got, secret)
		}
		return err
	}
}

func (b *beside) brokersRead(prefix string, brokers ...int32) {
	b.t.Helper()
	for _, id := range brokers {
		if err := b.podReads(podOf("brokers", id), fmt.Sprintf("%s-%d", prefix, id))(b.t.Context()); err != nil {
			b.t.Error(err)
		}
	}
}

// restartedAre waits until the pods of these brokers, and no others, have restarted one after the other.
func (b *beside) restartedAre(r *restarts, brokers ...int32) {
	b.t.Helper()
	var want []string
	for _, id := range brokers {
		want = append(want, podOf("brokers", id))
	}
	if got := b.oneByOne(r, len(want), 4*time.Minute); !slices.Equal(got, want) {
		b.t.Errorf("restarted were %v, want %v", got, want)
	}
}

// poolHasEvent waits for an Event of this scene on the pool of the brokers.
func (b *beside) poolHasEvent(reason, text string) func(context.Context) error {
	return func(ctx context.Context) error {
		list := &eventsv1.EventList{}
		if err := b.client.List(ctx, list, client.InNamespace(namespace)); err != nil {
			return err
		}
		var notes []string
		for _, e := range list.Items {
			if e.Regarding.Kind != apiv1.KindKafkaNodePool || e.Regarding.Name != "brokers" || e.EventTime.Time.Before(b.since) {
				continue
			}
			if e.Reason == reason && strings.Contains(e.Note, text) {
				b.t.Logf("%s: %s", e.Reason, e.Note)
				return nil
			}
			notes = append(notes, e.Reason+": "+e.Note)
		}
		return fmt.Errorf("no Event %s with %q in %q", reason, text, notes)
	}
}

func (b *beside) changedVolumesRestartBrokers() {
	r := b.watchRestarts()
	b.annotatePool("brokers", apiv1.AnnotationPodTemplatedVolumes, keyVolumes("new-key"))
	b.restartedAre(r, 0, 1, 2)
	b.brokersRead("new-key", 0, 1, 2)
	b.await(time.Minute, b.poolHasEvent("VolumesRestart", "Asked Strimzi to restart pod "+podOf("brokers", 2)))
}

func (b *beside) mistakesAreRefused(s realStrimzi) {
	pods := b.running()
	patch := func(kind, name, body string) outcome {
		asJSON, err := yaml.YAMLToJSON([]byte(body))
		if err != nil {
			b.t.Fatal(err)
		}
		return b.kubectlWith(nil, "patch", kind, name, "--type=merge", "--patch", string(asJSON))
	}
	list := func(value string) string {
		return `{metadata: {annotations: {` + apiv1.AnnotationPodTemplatedVolumes + `: ` + value + `}}}`
	}
	for _, mistake := range []struct{ rule, poolPatch string }{
		{"join-mount-of-no-volume", list("null")},
		{"templated-volumes-unreadable", list(`"api-key"`)},
		{"templated-volume-placeholder", list(`'[{name: api-key, secret: {secretName: "key-{id}"}}]'`)},
		{"volume-name-reserved", list(`'[{name: api-key, secret: {secretName: a}}, {name: strimzi-tmp, secret: {secretName: b}}]'`)},
		{"mount-path", `{spec: {template: {kafkaContainer: {volumeMounts: [{name: api-key, mountPath: /opt/kafka/libs}]}}}}`},
	} {
		b.isRefusedBy(patch("kafkanodepool", "brokers", mistake.poolPatch), mistake.rule)
	}
	b.isRefusedBy(patch("kafka", name, `{spec: {kafka: {config: {cordoned.log.dirs: "*"}}}}`), "kafka-cordoned-log-dirs")
	b.isRefusedBy(b.kubectlWith(nil, "delete", "kafkanodepool", "brokers"), "pool-deletion-replicas")

	// Helm, Argo CD and Flux do not ask for strict validation, so the API server drops a field that the CRD lacks.
	withField := b.kubectlWith(nil, "create", "--dry-run=server", "--validate=false", "-f", filepath.Join(repositoryRoot(b.t), "examples", "templated-volumes.yaml"))
	if s.isBefore12() {
		b.isRefusedBy(withField, "mount-of-no-volume")
		if !strings.Contains(withField.output, apiv1.AnnotationPodTemplatedVolumes) {
			b.t.Error("the refusal does not name the annotation, although these CRDs drop the field")
		}
	} else {
		b.succeeds(withField)
	}
	b.succeeds(b.kubectlWith(nil, "create", "--dry-run=server", "-f", filepath.Join(repositoryRoot(b.t), "examples", "templated-volumes-annotation.yaml")))
	b.notRestarted(pods)
}

// missingSecretStopsOneBroker corrects the list while Strimzi still waits for the pod that cannot start.
func (b *beside) missingSecretStopsOneBroker() {
	r := b.watchRestarts()
	b.annotatePool("brokers", apiv1.AnnotationPodTemplatedVolumes, keyVolumes("no-key"))
	b.await(3*time.Minute, func(ctx context.Context) error {
		pods, err := b.pods(ctx)
		if pod := pods[podOf("brokers", 0)]; pod == nil || !slices.ContainsFunc(pod.Status.ContainerStatuses, func(s corev1.ContainerStatus) bool {
			return s.State.Waiting != nil && strings.Contains(s.State.Waiting.Message, "no-key-0")
		}) {
			return errors.Join(err, errors.New("broker 0 does not wait for its Secret"))
		}
		return nil
	})
	b.noRecordIsLost()

	b.annotatePool("brokers", apiv1.AnnotationPodTemplatedVolumes, keyVolumes("old-key"))
	b.await(time.Minute, b.poolHasEvent("VolumesRestart", "Deleted pod "+podOf("brokers", 0)))
	b.restartedAre(r, 0)
	b.brokersRead("old-key", 0, 1, 2)
}

// podWaitsForTheWebhook needs Sluice's reminder, because Strimzi would try again only after five minutes.
func (b *beside) podWaitsForTheWebhook() {
	b.await(time.Minute, b.inSync)
	r := b.watchRestarts()
	term := openTerminal(b.t, *b.cluster)
	term.mustRun(`
		kubectl scale deployment sluice -n sluice --replicas=0
		kubectl wait pods -n sluice -l app.kubernetes.io/name=sluice --for=delete --timeout=5m
		kubectl delete pod my-cluster-brokers-1 -n kafka`)
	b.await(time.Minute, func(ctx context.Context) error {
		set := &unstructured.Unstructured{}
		set.SetKind(apiv1.KindStrimziPodSet)
		set.SetAPIVersion(apiv1.GroupStrimziPodSet + "/v1")
		err := b.client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name + "-brokers"}, set)
		if status := fmt.Sprint(set.Object["status"]); err == nil && !strings.Contains(status, "pods.sluice.dev") {
			err = fmt.Errorf("the status of the pod set does not name the webhook: %s", status)
		}
		return err
	})
	term.mustRun(`kubectl scale deployment sluice -n sluice --replicas=1`)
	b.await(time.Minute, func(ctx context.Context) error {
		return b.client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: podOf("brokers", 1)}, &corev1.Pod{})
	})
	b.restartedAre(r, 1)
	b.brokersRead("old-key", 1)
}

// scaleDownDrainsLateTopic creates a topic after the broker is empty and before Strimzi removes the broker. Strimzi cordons
// only from version 1.2, so with an older one the broker gets replicas again.
func (b *beside) scaleDownDrainsLateTopic(s realStrimzi) {
	b.await(2*time.Minute, b.sluiceKnows(0, 1, 2))
	b.scale("brokers", 4)
	b.await(5*time.Minute, b.sluiceKnows(0, 1, 2, 3))
	b.await(2*time.Minute, b.isReady)
	b.brokersRead("old-key", 3)
	b.holdsSomeOf("orders", 3)

	pods := b.running()
	b.annotateKafka(apiv1.AnnotationPauseRebalance, "true")
	b.await(time.Minute, b.stateIs("Paused"))
	b.scale("brokers", 3)
	b.await(2*time.Minute, b.warns("ScaleDownPreventionCheck"))
	if s.isBefore12() {
		b.await(time.Minute, b.cordoned())
	} else {
		b.await(time.Minute, b.cordoned(3))
	}
	s.hold(b.t)
	b.annotateKafka(apiv1.AnnotationPauseRebalance, nil)
	b.await(3*time.Minute, b.hasTold(emptyingFinished))
	b.holdsNothingOf("orders", 3)

	created, err := b.kadm.CreateTopic(b.t.Context(), 4, 3, nil, "late")
	if err != nil {
		b.t.Fatal(err)
	}
	b.await(time.Minute, func(ctx context.Context) error {
		held, err := b.holdings(ctx, created.Topic)
		if err == nil && (len(held) == 0 || held[3] > 0 != s.isBefore12()) {
			err = fmt.Errorf("the replicas of the new topic by broker are %v", held)
		}
		return err
	})
	s.release(b.t)
	b.settlesWith(0, 1, 2)
	b.await(2*time.Minute, b.podsAre(podOf("brokers", 0), podOf("brokers", 1), podOf("brokers", 2), podOf("controllers", 100)))
	b.notRestarted(pods)
}

func (b *beside) connectWorkerGetsVolumes(s realStrimzi) {
	connect := &unstructured.Unstructured{}
	fromYAML(`
apiVersion: kafka.strimzi.io/v1
kind: KafkaConnect
metadata: {name: workers, namespace: `+namespace+`}
spec:
  version: `+s.kafkaVersion+`
  replicas: 1
  bootstrapServers: `+bootstrap(9092)+`
  groupId: workers
  configStorageTopic: workers-configs
  offsetStorageTopic: workers-offsets
  statusStorageTopic: workers-status
  config: {offset.storage.partitions: 1, status.storage.partitions: 1, plugin.discovery: service_load}
  jvmOptions: {"-Xms": 128m, "-Xmx": 256m}
  readinessProbe: {initialDelaySeconds: 5, periodSeconds: 3, timeoutSeconds: 120}
  livenessProbe: {initialDelaySeconds: 86400}
  template: {connectContainer: `+keyMount+`}
`, connect)
	connect.SetAnnotations(map[string]string{apiv1.AnnotationPodTemplatedVolumes: keyVolumes("old-key")})
	create(b.t, b.client, connect)
	b.await(3*time.Minute, b.podReads("workers-connect-0", "old-key-0"))
	b.annotateObject(connect, apiv1.AnnotationPodTemplatedVolumes, keyVolumes("new-key"))
	b.await(3*time.Minute, b.podReads("workers-connect-0", "new-key-0"))
	b.mustKubectl("delete", "kafkaconnect", "workers")
}

// volumeIsRemovedBeforeRestart has Strimzi restart the marked pod before it updates the pod set (manualRollingUpdate in its
// KafkaReconciler), so the new pod still has the mount of the volume that was removed.
func (b *beside) volumeIsRemovedBeforeRestart() {
	b.strimzi.hold(b.t)
	r := b.watchRestarts()
	b.annotatePool("brokers", apiv1.AnnotationPodTemplatedVolumes, keyVolumes("no-key"))
	b.await(time.Minute, b.poolHasEvent("VolumesRestart", "Asked Strimzi to restart pod "+podOf("brokers", 0)))
	b.patchPool("brokers", map[string]any{
		"metadata": map[string]any{"annotations": map[string]any{apiv1.AnnotationPodTemplatedVolumes: nil}},
		"spec":     map[string]any{"template": nil},
	})
	b.strimzi.release(b.t)
	order := b.oneByOne(r, 4, 4*time.Minute)
	b.t.Logf("restarted were %v", order)
	for _, pod := range b.mustPods() {
		if key, err := b.mountedKey(pod); !errors.Is(err, os.ErrNotExist) {
			b.t.Errorf("pod %s reads the Secret %q (%v), want no such file", pod.Name, key, err)
		}
	}
}
