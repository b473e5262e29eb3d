package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/suite"
)

// strimziClone is a clone of Strimzi's repository, whose Cruise Control examples the test applies in place of its own.
var strimziClone = os.Getenv("STRIMZI")

// The topic of the examples. Its 30 replicas can be spread evenly over three and over five brokers.
const (
	exampleTopic      = "orders"
	examplePartitions = 15
	examplePool       = "broker"
)

// TestCruiseControlExamplesFromStrimziWorkWithBothRebalanceEngines applies resources that were written for Strimzi with Cruise
// Control, and checks in Kafka what they did: first with the builtin engine, then with the stub of Cruise Control.
func TestCruiseControlExamplesFromStrimziWorkWithBothRebalanceEngines(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Rebalance)
	// Strimzi's examples have a listener with TLS.
	c := startCluster(t, clusterOptions{example: exampleFile(t, "kafka-cruise-control"), encrypted: strimziClone != ""})
	topic := kafkaTopicOf(exampleTopic, examplePartitions)
	*topic.Spec.Replicas = 2
	create(t, c.client, topic)
	c.await(time.Minute, c.topicsAreManaged)
	c.fill(exampleTopic, examplePartitions, 500_000)
	before, records := c.running(), c.exampleRecords()

	c.scene("full", (*cluster).fullExample)
	c.scene("with goals", (*cluster).goalsExample)
	c.scene("remove-disks", (*cluster).removeDisksExample)
	c.scene("auto-rebalancing fills new brokers", func(c *cluster) {
		c.applyExample("kafka-cruise-control-auto-rebalancing")
		c.scaleWithTemplate(5, apiv1.ModeAddBrokers)
		c.await(3*time.Minute, c.haveTheirShare(3, 4))
	})
	c.scene("remove-brokers", func(c *cluster) {
		c.runExample("kafka-rebalance-remove-brokers", apiv1.EngineBuiltin)
		c.holdsNothingOf("", 3, 4)
	})
	c.scene("add-brokers", func(c *cluster) {
		c.runExample("kafka-rebalance-add-brokers", apiv1.EngineBuiltin)
		c.await(time.Minute, c.haveTheirShare(3, 4))
	})
	c.scene("auto-rebalancing empties removed brokers", func(c *cluster) {
		factors := c.factors()
		c.scaleWithTemplate(3, apiv1.ModeRemoveBrokers)
		c.areRemoved(3, 4)
		c.holdsNothingOf("", 3, 4)
		c.isSettled(factors)
	})

	cc := c.selectCruiseControl()
	c.scene("Cruise Control gets the goals", cc.goals)
	c.scene("Cruise Control fills a new broker", cc.scaleUp)
	c.scene("a scale-down waits for Cruise Control", cc.scaleDown)
	c.scene("a replication factor waits for Cruise Control", cc.replicationFactor)

	c.notRestarted(before)
	if now := c.exampleRecords(); now != records || now == 0 {
		t.Errorf("the topic has %d records, and had %d", now, records)
	}
}

// ownExamples have the names of the files in Strimzi's examples/cruise-control, and use the same features.
func ownExamples() map[string]string {
	document := func(kind, metadata, spec string) string {
		return fmt.Sprintf("---\napiVersion: kafka.strimzi.io/v1\nkind: %s\nmetadata: {%s}\nspec: {%s}\n", kind, metadata, spec)
	}
	const label = ", labels: {strimzi.io/cluster: " + name + "}"
	pool := func(role string, replicas int) string {
		return document(apiv1.KindKafkaNodePool, "name: "+role+label,
			fmt.Sprintf("replicas: %d, roles: [%s], storage: {type: jbod, volumes: [{id: 0, type: ephemeral}]}", replicas, role))
	}
	cluster := func(cruiseControl string) string {
		return pool(apiv1.RoleController, 1) + pool(apiv1.RoleBroker, 3) + document(apiv1.KindKafka, "name: "+name,
			"kafka: {listeners: [{name: plain, port: 9092, type: internal, tls: false}]}, entityOperator: {topicOperator: {}}, cruiseControl: {"+cruiseControl+"}")
	}
	template := func(name string) string {
		return document(apiv1.KindKafkaRebalance, "name: "+name+`, annotations: {strimzi.io/rebalance-template: "true"}`, "")
	}
	rebalance := func(spec string) string { return document(apiv1.KindKafkaRebalance, "name: my-rebalance"+label, spec) }
	return map[string]string{
		"kafka-cruise-control":            cluster(""),
		"kafka-cruise-control-with-goals": cluster("config: {hard.goals: com.linkedin.kafka.cruisecontrol.analyzer.goals.RackAwareGoal}"),
		"kafka-cruise-control-auto-rebalancing": template("up") + template("down") +
			cluster("autoRebalance: [{mode: add-brokers, template: {name: up}}, {mode: remove-brokers, template: {name: down}}]"),
		"kafka-rebalance-full":           rebalance(""),
		"kafka-rebalance-with-goals":     rebalance("goals: [RackAwareGoal, ReplicaDistributionGoal], skipHardGoalCheck: true"),
		"kafka-rebalance-add-brokers":    rebalance("mode: add-brokers, brokers: [3, 4]"),
		"kafka-rebalance-remove-brokers": rebalance("mode: remove-brokers, brokers: [3, 4]"),
		"kafka-rebalance-remove-disks":   rebalance("mode: remove-disks, moveReplicasOffVolumes: [{brokerId: 0, volumeIds: [1]}]"),
	}
}

func readExample(t *testing.T, example string) []byte {
	t.Helper()
	own := ownExamples()
	if strimziClone == "" {
		return []byte(own[example])
	}
	dir := filepath.Join(strimziClone, "examples", "cruise-control")
	if files, _ := filepath.Glob(filepath.Join(dir, "*.yaml")); len(files) != len(own) {
		t.Fatalf("%s has the examples %v, but the test applies %v", dir, files, slices.Sorted(maps.Keys(own)))
	}
	text, err := os.ReadFile(filepath.Join(dir, example+".yaml"))
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// exampleFile returns the path of an adapted copy of an example.
func exampleFile(t *testing.T, example string) string {
	t.Helper()
	objects, err := harness.DecodeYAML(bytes.NewReader(readExample(t, example)))
	if err != nil {
		t.Fatal(err)
	}
	for _, o := range objects {
		adaptExample(o)
	}
	text, err := json.Marshal(map[string]any{"apiVersion": "v1", "kind": "List", "items": objects})
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), example+".json")
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// adaptExample makes all changes to the examples. Only sluice.dev/managed is needed because of Sluice.
func adaptExample(o *unstructured.Unstructured) {
	o.SetNamespace(namespace)
	spec := o.Object["spec"].(map[string]any)
	switch o.GetKind() {
	case apiv1.KindKafka:
		// The disk of this machine may be rather full.
		o.SetAnnotations(map[string]string{apiv1.AnnotationSluiceManaged: "true", apiv1.AnnotationDiskLimit: "99%"})
		// The nodes have only this image.
		spec["kafka"].(map[string]any)["version"] = kafka.DefaultVersion
	case apiv1.KindKafkaNodePool:
		// Up to eight JVMs share this machine.
		spec["jvmOptions"] = newPool("", 0).Object["spec"].(map[string]any)["jvmOptions"]
		if o.GetName() == examplePool {
			// The example of remove-disks empties volume 1, which no example of a cluster has.
			storage := spec["storage"].(map[string]any)
			storage["volumes"] = append(storage["volumes"].([]any), map[string]any{"id": 1, "type": apiv1.StorageEphemeral})
		} else {
			// The examples of rebalances name the brokers 3 and 4, whose IDs controllers would get.
			o.SetAnnotations(map[string]string{apiv1.AnnotationNextNodeIDs: "[100-102]"})
		}
	}
}

func (c *cluster) applyExample(example string) {
	c.t.Helper()
	out, err := kubectl(c.t, c.plane, "apply", "-f", exampleFile(c.t, example)).CombinedOutput()
	if err != nil {
		c.t.Fatalf("applying %s: %v\n%s", example, err, out)
	}
	c.t.Logf("%s:\n%s", example, out)
	c.await(time.Minute, c.isReady)
}

func exampleRebalance() *apiv1.KafkaRebalance {
	return &apiv1.KafkaRebalance{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "my-rebalance"}}
}

// runExample applies, approves and deletes a KafkaRebalance, and returns it as it was proposed.
func (c *cluster) runExample(example, engine string) *apiv1.KafkaRebalance {
	c.t.Helper()
	held, factors, r := c.mustHold(""), c.factors(), exampleRebalance()
	c.applyExample(example)
	c.await(time.Minute, c.rebalanceIs(r, apiv1.RebalanceProposalReady))
	proposed := r.DeepCopy()
	var result struct{ Engine string }
	if err := json.Unmarshal(r.Status.OptimizationResult.Raw, &result); err != nil || result.Engine != engine {
		c.t.Errorf("want the engine %s in %s: %v", engine, r.Status.OptimizationResult.Raw, err)
	}
	c.holdsExactly(held)
	c.annotateObject(r, apiv1.AnnotationRebalance, apiv1.RebalanceApprove)
	c.await(3*time.Minute, c.rebalanceIs(r, apiv1.RebalanceReady))
	c.deleteAndWait(r)
	c.isSettled(factors)
	c.t.Logf("replicas by broker: %v, before: %v", c.mustHold(""), held)
	return proposed
}

func (c *cluster) holdsExactly(want map[int32]int) {
	c.t.Helper()
	if now := c.mustHold(""); !maps.Equal(now, want) {
		c.t.Fatalf("replicas by broker: %v, want %v", now, want)
	}
}

// unbalance leaves broker 2 without replicas.
func (c *cluster) unbalance() {
	c.t.Helper()
	c.putOn(exampleTopic, slices.Repeat([][]int32{{0, 1}}, examplePartitions)...)
}

func (c *cluster) fullExample() {
	c.unbalance()
	c.runExample("kafka-rebalance-full", apiv1.EngineBuiltin)
	c.await(time.Minute, c.haveTheirShare(0, 1, 2))
}

// goalsExample is balanced without the goals, and says so.
func (c *cluster) goalsExample() {
	c.applyExample("kafka-cruise-control-with-goals")
	c.unbalance()
	if r := c.runExample("kafka-rebalance-with-goals", apiv1.EngineBuiltin); !hasReason(r.Status.Conditions, "IgnoredFields") {
		c.t.Errorf("nothing says that the goals are ignored: %+v", r.Status.Conditions)
	}
	c.await(time.Minute, c.haveTheirShare(0, 1, 2))
}

func hasReason(conditions []apiv1.Condition, reason string) bool {
	return slices.ContainsFunc(conditions, func(c apiv1.Condition) bool { return c.Reason == reason })
}

func (c *cluster) removeDisksExample() {
	onVolume := func() (replicas int) {
		dirs, err := c.kadm.DescribeBrokerLogDirs(c.t.Context(), 0, nil)
		if err != nil {
			c.t.Fatal(err)
		}
		dirs.EachPartition(func(p kadm.DescribedLogDirPartition) {
			if strings.Contains(p.Dir, "/data-1/") {
				replicas++
			}
		})
		return replicas
	}
	held, before := c.mustHold(""), onVolume()
	c.runExample("kafka-rebalance-remove-disks", apiv1.EngineBuiltin)
	if now := onVolume(); before == 0 || now > 0 {
		c.t.Errorf("volume 1 of broker 0 has %d replicas and had %d, want none and some", now, before)
	}
	c.holdsExactly(held)
}

// scaleWithTemplate scales the brokers, and waits for a KafkaRebalance from the template of a mode. The templates are empty, so
// it first sets a throttle by which to recognize the right template.
func (c *cluster) scaleWithTemplate(brokers int, mode string) (throttle int64) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), 3*time.Minute*patience)
	defer cancel()
	k, err := c.get(ctx)
	if err != nil {
		c.t.Fatal(err)
	}
	throttle = int64(brokers) * 10_000_000
	for _, a := range k.Spec.CruiseControl.AutoRebalance {
		if a.Mode == mode {
			template := &apiv1.KafkaRebalance{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: a.Template.Name}}
			c.merge(template, map[string]any{"spec": map[string]any{"replicationThrottle": throttle}})
		}
	}
	// Polling could miss the KafkaRebalance, which is deleted as soon as it is done.
	watcher, err := client.NewWithWatch(c.plane.Config, client.Options{Scheme: c.client.Scheme()})
	if err != nil {
		c.t.Fatal(err)
	}
	events, err := watcher.Watch(ctx, &apiv1.KafkaRebalanceList{}, client.MatchingFields{"metadata.name": c.rebalanceOf(mode).Name})
	if err != nil {
		c.t.Fatal(err)
	}
	defer events.Stop()
	c.scale(examplePool, brokers)
	event := <-events.ResultChan()
	if r, ok := event.Object.(*apiv1.KafkaRebalance); !ok || r.Spec.ReplicationThrottle != throttle {
		c.t.Fatalf("want a KafkaRebalance with the template's throttle %d, got %+v", throttle, event.Object)
	}
	return throttle
}

func (c *cluster) exampleRecords() (records int64) {
	c.t.Helper()
	c.await(time.Minute, func(ctx context.Context) error {
		ends, err := c.kadm.ListEndOffsets(ctx, exampleTopic)
		if err != nil {
			return err
		}
		records = 0
		ends.Each(func(o kadm.ListedOffset) { records += o.Offset })
		return ends.Error()
	})
	return records
}
