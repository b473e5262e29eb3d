package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	eventsv1 "k8s.io/api/events/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

// helmVersion is a Helm, with the flags that differ between its major versions.
type helmVersion struct {
	name, path string
	// rollbackOnFailure is the flag that undoes a failed installation or upgrade.
	rollbackOnFailure string
	// adopt are the flags that adopt resources which kubectl has created.
	adopt []string
}

func (c *cluster) helmVersions() []helmVersion {
	c.t.Helper()
	path, err := harness.Program(c.t.Context(), os.Stderr, harness.HelmCommand)
	all := []helmVersion{{"helm4", path, "--rollback-on-failure", []string{"--take-ownership", "--server-side=false"}}}
	if suite.Reaches(suite.Nightly) && err == nil {
		path, err = harness.Helm3(c.t.Context(), os.Stderr)
		all = append(all, helmVersion{"helm3", path, "--atomic", []string{"--take-ownership"}})
	}
	if err != nil {
		c.t.Fatal(err)
	}
	return all
}

func (c *cluster) runHelm(h helmVersion, args ...string) outcome {
	c.t.Helper()
	return c.toolAt(h.path, nil, slices.Concat(args, []string{"--namespace", namespace})...)
}

// Annotations, for the manifests below.
const (
	policyProtect = "sluice.dev/deletion-policy: protect"
	policyDelete  = "sluice.dev/deletion-policy: delete"
)

// declaredTopic is the manifest of a KafkaTopic. The annotations and the config are entries of YAML maps. By default, the
// resource is beside the Kafka.
type declaredTopic struct{ name, namespace, cluster, annotations, config string }

func (d declaredTopic) key() types.NamespacedName {
	if d.namespace == "" {
		d.namespace = namespace
	}
	return types.NamespacedName{Namespace: d.namespace, Name: d.name}
}

func (d declaredTopic) String() string {
	if d.cluster == "" {
		d.cluster = name
	}
	return fmt.Sprintf(`
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata: {name: %s, namespace: %s, labels: {strimzi.io/cluster: %s}, annotations: {%s}}
spec: {partitions: 1, config: {%s}}
`, d.name, d.key().Namespace, d.cluster, d.annotations, d.config)
}

// fileOf joins manifests, which are strings or have a String method.
func fileOf(manifests ...any) (file []byte) {
	for _, m := range manifests {
		file = fmt.Appendf(file, "---%s", m)
	}
	return file
}

func (c *cluster) applyFile(manifests ...any) outcome {
	c.t.Helper()
	return c.tool(harness.Kubectl, fileOf(manifests...), "apply", "-f", "-")
}

// deleteFile does not wait for finalizers.
func (c *cluster) deleteFile(manifests ...any) outcome {
	c.t.Helper()
	return c.tool(harness.Kubectl, fileOf(manifests...), "delete", "--wait=false", "-f", "-")
}

// declare applies topics, and waits until they are ready.
func (c *cluster) declare(topics ...declaredTopic) {
	c.t.Helper()
	for _, d := range topics {
		c.succeeds(c.applyFile(d))
	}
	for _, d := range topics {
		c.await(2*time.Minute, c.topicHas(d, "True", ""))
	}
}

// retire deletes resources on purpose, together with their topics.
func (c *cluster) retire(topics ...declaredTopic) {
	c.t.Helper()
	for _, d := range topics {
		c.succeeds(c.tool(harness.Kubectl, fileOf(d), "annotate", "--overwrite", "-f", "-", "sluice.dev/deletion-policy=delete"))
		c.succeeds(c.deleteFile(d))
		c.awaitDeletionOf(d)
	}
}

func (c *cluster) awaitDeletionOf(topics ...declaredTopic) {
	c.t.Helper()
	for _, d := range topics {
		c.await(2*time.Minute, func(ctx context.Context) error {
			if err := c.client.Get(ctx, d.key(), &apiv1.KafkaTopic{}); err != nil {
				return client.IgnoreNotFound(err)
			}
			return fmt.Errorf("KafkaTopic %s still exists", d.key())
		})
	}
}

// topicHas checks the condition Ready at the latest generation. The empty reason stands for any reason.
func (c *cluster) topicHas(d declaredTopic, ready, reason string) func(context.Context) error {
	return func(ctx context.Context) error {
		t := &apiv1.KafkaTopic{}
		if err := c.client.Get(ctx, d.key(), t); err != nil {
			return err
		}
		for _, cond := range t.Status.Conditions {
			if cond.Type == apiv1.ConditionReady && cond.Status == ready && (reason == "" || cond.Reason == reason) && t.Status.ObservedGeneration == t.Generation {
				return nil
			}
		}
		return fmt.Errorf("KafkaTopic %s has this status at generation %d: %+v", d.key(), t.Generation, t.Status)
	}
}

// awaitKept waits until the resources are gone, and Sluice has reported that it kept their topics.
func (c *cluster) awaitKept(topics ...declaredTopic) {
	c.t.Helper()
	c.awaitDeletionOf(topics...)
	for _, d := range topics {
		c.await(time.Minute, func(ctx context.Context) error {
			var events eventsv1.EventList
			if err := c.client.List(ctx, &events, client.InNamespace(d.key().Namespace)); err != nil {
				return err
			}
			var reasons []string
			for _, e := range events.Items {
				if e.Regarding.Kind == apiv1.KindKafkaTopic && e.Regarding.Name == d.name {
					reasons = append(reasons, e.Reason)
				}
			}
			if !slices.Contains(reasons, "TopicKept") {
				return fmt.Errorf("KafkaTopic %s has the Events %v, and not TopicKept", d.key(), reasons)
			}
			return nil
		})
	}
}

// awaitRefusedDryRun repeats a dry run until a rule refuses it. Admission reads other objects from a cache, which is a moment behind.
func (c *cluster) awaitRefusedDryRun(rule string, manifests []byte, args ...string) {
	c.t.Helper()
	c.await(time.Minute, func(context.Context) error {
		if o := c.tool(harness.Kubectl, manifests, slices.Concat(args, []string{"--dry-run=server", "-f", "-"})...); o.err == nil || !o.names(rule) {
			return fmt.Errorf("the dry run was not refused by %s: %s", rule, o.output)
		}
		return nil
	})
}

// awaitAcceptedDryRun is the opposite of awaitRefusedDryRun.
func (c *cluster) awaitAcceptedDryRun(manifests []byte, args ...string) {
	c.t.Helper()
	c.await(time.Minute, func(context.Context) error {
		return c.tool(harness.Kubectl, manifests, slices.Concat(args, []string{"--dry-run=server", "-f", "-"})...).err
	})
}

func (o outcome) names(rule string) bool { return strings.Contains(o.output, "["+rule+"]") }

// recordsInEachTopic is the number of records that fillTopics writes.
const recordsInEachTopic = 1000

// fillTopics writes records of some age. It uses a new client, because an old one refuses to write to a topic that was recreated.
func (c *cluster) fillTopics(age time.Duration, topics ...declaredTopic) {
	c.t.Helper()
	producer, err := kgo.NewClient(c.options(kgo.UnknownTopicRetries(-1), kgo.MetadataMinAge(100*time.Millisecond))...)
	if err != nil {
		c.t.Fatal(err)
	}
	defer producer.Close()
	var records []*kgo.Record
	for _, d := range topics {
		for range recordsInEachTopic {
			records = append(records, &kgo.Record{Topic: d.name, Value: []byte("record"), Timestamp: time.Now().Add(-age)})
		}
	}
	ctx, cancel := context.WithTimeout(c.t.Context(), within)
	defer cancel()
	if err := producer.ProduceSync(ctx, records...).FirstErr(); err != nil {
		c.t.Fatal(err)
	}
}

// createInKafka creates topics without a resource, as an application does.
func (c *cluster) createInKafka(config map[string]*string, topics ...declaredTopic) {
	c.t.Helper()
	for _, d := range topics {
		c.await(time.Minute, func(ctx context.Context) error {
			if _, err := c.kadm.CreateTopic(ctx, 1, 1, config, d.name); !errors.Is(err, kerr.TopicAlreadyExists) {
				return err
			}
			return nil
		})
	}
}

// count returns the number of records in a topic with one partition.
func (c *cluster) count(ctx context.Context, d declaredTopic) (int64, error) {
	starts, startErr := c.kadm.ListStartOffsets(ctx, d.name)
	ends, endErr := c.kadm.ListEndOffsets(ctx, d.name)
	return ends[d.name][0].Offset - starts[d.name][0].Offset, errors.Join(startErr, endErr, starts.Error(), ends.Error())
}

var controlTopics atomic.Int32

// awaitRetention waits until the broker has applied all changes so far, which it reads in order, and has then checked the retention
// of all topics. The check that empties the first control topic may have passed the other topics already, so there is a second one.
func (c *cluster) awaitRetention() {
	c.t.Helper()
	for range 2 {
		control := declaredTopic{name: fmt.Sprint("control-", controlTopics.Add(1))}
		c.createInKafka(map[string]*string{"retention.ms": new("1000")}, control)
		c.fillTopics(time.Hour, control)
		c.await(time.Minute, func(ctx context.Context) error {
			n, err := c.count(ctx, control)
			if err == nil && n == recordsInEachTopic {
				return fmt.Errorf("the broker has not deleted the expired records of %s", control.name)
			}
			return err
		})
	}
}

// haveAllRecords fails unless the topics have all records that fillTopics has written.
func (c *cluster) haveAllRecords(topics ...declaredTopic) {
	c.t.Helper()
	c.awaitRetention()
	for _, d := range topics {
		var n int64
		c.await(time.Minute, func(ctx context.Context) (err error) {
			if n, err = c.count(ctx, d); errors.Is(err, kerr.UnknownTopicOrPartition) {
				c.t.Fatalf("the topic %s was deleted", d.name)
			}
			return err
		})
		if c.t.Logf("%s has %d of %d records", d.name, n, recordsInEachTopic); n != recordsInEachTopic {
			c.t.Fatalf("the topic %s has lost records", d.name)
		}
	}
}

// awaitDeletedInKafka waits until the resources and their topics are gone.
func (c *cluster) awaitDeletedInKafka(topics ...declaredTopic) {
	c.t.Helper()
	c.awaitDeletionOf(topics...)
	c.await(time.Minute, func(ctx context.Context) error {
		all, err := c.kadm.ListTopics(ctx)
		if i := slices.IndexFunc(topics, func(d declaredTopic) bool { return all.Has(d.name) }); i >= 0 {
			return fmt.Errorf("the topic %s still exists in Kafka", topics[i].name)
		}
		return err
	})
}

// retentionIs checks the retention that a topic has in Kafka, and whether the topic inherits it.
func (c *cluster) retentionIs(d declaredTopic, want time.Duration, inherited bool) func(context.Context) error {
	return func(ctx context.Context) error {
		described, err := c.kadm.DescribeTopicConfigs(ctx, d.name)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(described[0].Configs, func(config kadm.Config) bool { return config.Key == "retention.ms" })
		if i < 0 {
			return errors.Join(fmt.Errorf("the broker reports no retention of %s", d.name), described[0].Err)
		}
		got := described[0].Configs[i]
		if got.MaybeValue() != fmt.Sprint(want.Milliseconds()) || (got.Source != kmsg.ConfigSourceDynamicTopicConfig) != inherited {
			return fmt.Errorf("%s has retention.ms=%s from %s", d.name, got.MaybeValue(), got.Source)
		}
		return nil
	}
}
