package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/security"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/strimzi"
)

// strimziOperator is the real or the simulated Strimzi.
type strimziOperator interface {
	// adapt changes a Kafka, KafkaNodePool, KafkaUser or KafkaTopic before the scenarios create it.
	adapt(o *unstructured.Unstructured)
	// hold returns when the cluster operator has stopped making changes. It leaves Sluice, Kafka and the resources alone.
	hold(t *testing.T)
	// release lets it reconcile again.
	release(t *testing.T)
	// breakBroker stops broker 1 of createFailingCluster, and keeps it from starting until repairBroker is called.
	breakBroker(t *testing.T)
	repairBroker(t *testing.T)
	// restartSluice restarts Sluice's operator, which runs in pods beside the real Strimzi, and as a process beside the simulated one.
	restartSluice(t *testing.T)
}

// beside is a cluster that Strimzi runs. Its scenes act only as a user does, and ask Kafka for the result.
type beside struct {
	*cluster
	strimzi strimziOperator
	// records are written to the topic "orders" in all scenes.
	records load
	// since is the time from which the Events belong to the scene.
	since time.Time
}

// besideScene begins by scaling the cluster to what it needs, so that it can also run alone.
type besideScene struct {
	name string
	play func(*beside)
}

// Both topics have 20 partitions with three replicas, which three, four and five brokers can share evenly.
const besidePartitions = 20

// besideStrimzi plays all scenes on one cluster. Sluice and Strimzi have to run, and the namespace has to exist.
func besideStrimzi(c *cluster, operator strimziOperator, more ...besideScene) {
	b := &beside{cluster: c, strimzi: operator}
	b.crdsAllowWhatTheImitationAllows()
	b.createCluster()
	b.await(2*time.Minute, b.sluiceKnows(0, 1, 2))
	for _, scene := range append([]besideScene{
		{"new broker", (*beside).newBroker},
		{"cancel in the middle", (*beside).cancelInTheMiddle},
		{"cancel after the drain", (*beside).cancelAfterTheDrain},
		{"scale-down", (*beside).scaleDown},
		{"reused ID", (*beside).reusedID},
		{"full rebalance", (*beside).fullRebalance},
		{"second pool", (*beside).secondPool},
		{"pool deletion", (*beside).poolDeletion},
		{"no credentials", (*beside).noCredentials},
		{"demotion during a scaling", (*beside).demotionDuringScaling},
	}, more...) {
		b.play(scene.name, func(b *beside) {
			scene.play(b)
			b.noRecordIsLost()
		})
	}
	b.records.stopAndVerify()
	b.play("namespace deletion", (*beside).namespaceDeletion)
}

// play goes on after a scene that fails, because the cluster takes long to start.
func (b *beside) play(name string, play func(*beside)) {
	b.t.Run(name, func(t *testing.T) {
		c, in := *b.cluster, *b
		c.t, in.cluster, in.since = t, &c, time.Now()
		defer in.explainFailure()
		play(&in)
	})
}

// crdsAllowWhatTheImitationAllows checks that the CRDs allow the same values as the CRDs of the simulated Strimzi.
func (b *beside) crdsAllowWhatTheImitationAllows() {
	imitated, err := strimzi.AllCRDs()
	if err != nil {
		b.t.Fatal(err)
	}
	for _, crd := range imitated {
		served := &unstructured.Unstructured{}
		served.SetGroupVersionKind(crd.GroupVersionKind())
		if err := b.client.Get(b.t.Context(), client.ObjectKeyFromObject(crd), served); err != nil {
			b.t.Fatal(err)
		}
		if diff := cmp.Diff(strimzi.AllowedValues(crd), strimzi.AllowedValues(served)); diff != "" {
			b.t.Errorf("the values that %s allows (-imitated +served):\n%s", crd.GetName(), diff)
		}
	}
}

// besideManifests have a listener that does not fit the Secret of Sluice before the one that does.
const besideManifests = `
kind: Kafka
metadata:
  name: my-cluster
  annotations:
    sluice.dev/rebalance: "true"
    sluice.dev/topics-credentials: sluice
    # The brokers are on the disk of this machine, which may be rather full.
    sluice.dev/disk-limit: "99%"
spec:
  kafka:
    listeners:
    - {name: tls, port: 9093, type: internal, tls: true, authentication: {type: tls}}
    - {name: scram, port: 9094, type: internal, tls: true, authentication: {type: scram-sha-512}}
    authorization: {type: simple, superUsers: [admin]}
    config:
      default.replication.factor: 3
      min.insync.replicas: 2
      log.segment.delete.delay.ms: 1000
  entityOperator: {topicOperator: {}, userOperator: {}}
---
kind: KafkaUser
metadata: {name: admin}
spec: {authentication: {type: scram-sha-512}}
---
kind: KafkaTopic
metadata: {name: orders}
spec: {partitions: 20, replicas: 3}
`

func (b *beside) createCluster() {
	b.createClusterWith(b.userOfTheExample())
	b.await(time.Minute, b.sluiceMayDescribeGroups)
}

func (b *beside) createClusterWith(users ...*unstructured.Unstructured) {
	defer b.explainFailure()
	objects, err := harness.DecodeYAML(strings.NewReader(besideManifests))
	if err != nil {
		b.t.Fatal(err)
	}
	controllers := newPool("controllers", 1, apiv1.RoleController)
	controllers.SetAnnotations(map[string]string{apiv1.AnnotationNextNodeIDs: "[1000]"})
	b.apply(slices.Concat([]*unstructured.Unstructured{controllers, newPool("brokers", 3, apiv1.RoleBroker)}, users, objects)...)
	b.await(6*time.Minute, b.isReady)
	b.mustKubectl("wait", "--for=condition=Ready", "--timeout=10m", "kafkausers,kafkatopics", "--all")
	b.connectAsAdmin()
	// Strimzi's topic operator does not know this topic, so its copies stay throttled.
	b.createTopic("bulk", besidePartitions, 3)
	b.fill("bulk", besidePartitions, 1_000_000)
	b.records = b.startLingeringLoad(time.Second, "orders")
}

// userOfTheExample has the ACLs that the example gives to Sluice.
func (b *beside) userOfTheExample() *unstructured.Unstructured {
	text, err := os.ReadFile(filepath.Join(repositoryRoot(b.t), "examples", "beside-strimzi.yaml"))
	if err != nil {
		b.t.Fatal(err)
	}
	objects, err := harness.DecodeYAML(strings.NewReader(string(text)))
	i := slices.IndexFunc(objects, func(o *unstructured.Unstructured) bool { return o.GetKind() == "KafkaUser" })
	if i < 0 {
		b.t.Fatalf("the example has no KafkaUser: %v", err)
	}
	return objects[i]
}

// sluiceMayDescribeGroups checks that Kafka has the ACL without which Sluice cannot measure the traffic of consumers.
func (b *beside) sluiceMayDescribeGroups(ctx context.Context) error {
	filter := kadm.NewACLs().Allow("User:sluice").AllowHosts().Groups("*").Operations(kadm.OpDescribe).ResourcePatternType(kadm.ACLPatternLiteral)
	results, err := b.kadm.DescribeACLs(ctx, filter)
	if err == nil && (len(results) != 1 || len(results[0].Described) == 0) {
		err = fmt.Errorf("the user of the example may not describe all groups: %+v", results)
	}
	return err
}

// apply creates resources of the cluster.
func (b *beside) apply(objects ...*unstructured.Unstructured) {
	b.t.Helper()
	for _, o := range objects {
		o.SetAPIVersion(apiv1.GroupVersion.String())
		o.SetNamespace(namespace)
		if o.GetKind() != apiv1.KindKafka {
			o.SetLabels(map[string]string{apiv1.LabelCluster: name})
		}
		b.strimzi.adapt(o)
		create(b.t, b.client, o)
	}
}

// connectAsAdmin connects to the listener with SCRAM, with what Strimzi has published.
func (b *beside) connectAsAdmin() {
	k, err := b.get(b.t.Context())
	secret := &corev1.Secret{}
	if err := errors.Join(err, b.client.Get(b.t.Context(), client.ObjectKey{Namespace: namespace, Name: "admin"}, secret)); err != nil {
		b.t.Fatal(err)
	}
	listener := k.Status.Listeners[slices.IndexFunc(k.Status.Listeners, func(l apiv1.ListenerStatus) bool { return l.Name == "scram" })]
	b.access = access{
		Reader: b.client, servers: strings.Split(listener.BootstrapServers, ","), tls: true, user: "admin", password: string(secret.Data["password"]),
	}
	b.admin, err = kafkaclient.New(kafkaclient.Config{BootstrapServers: b.access.servers, Timeout: kafkatest.Timeout, Security: security.Config{
		TLS:  &security.TLS{CA: []byte(strings.Join(listener.Certificates, "\n"))},
		SASL: &security.SASL{Mechanism: security.MechanismScramSHA512, Username: b.access.user, Password: security.Secret(b.access.password)},
	}})
	if err != nil {
		b.t.Fatal(err)
	}
	b.t.Cleanup(b.admin.Close)
	if b.raw, err = kgo.NewClient(b.options(kgo.MetadataMinAge(100 * time.Millisecond))...); err != nil {
		b.t.Fatal(err)
	}
	b.t.Cleanup(b.raw.Close)
	b.kadm = kadm.NewClient(b.raw)
	// A broker learns of a new user a moment after the controller.
	b.await(time.Minute, b.cordoned())
}

// kubectl runs in the namespace of the cluster, and logs and returns the output.
func (b *beside) kubectl(args ...string) (string, error) {
	b.t.Helper()
	out, err := kubectl(b.t, b.plane, append([]string{"--namespace", namespace}, args...)...).CombinedOutput()
	b.t.Logf("$ kubectl %s\n%s", strings.Join(args, " "), out)
	if err != nil {
		err = fmt.Errorf("kubectl %s: %w", args[0], err)
	}
	return string(out), err
}

func (b *beside) mustKubectl(args ...string) string {
	b.t.Helper()
	out, err := b.kubectl(args...)
	if err != nil {
		b.t.Fatal(err)
	}
	return out
}
