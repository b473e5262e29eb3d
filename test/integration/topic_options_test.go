package integration

import (
	"context"
	"fmt"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Topic configs that a reassignment tool sets.
const (
	leaderThrottled   = "leader.replication.throttled.replicas"
	followerThrottled = "follower.replication.throttled.replicas"
)

// topicOptions covers topic configs that are not changed, because of the operator's settings, the user's choice or their nature,
// and warnings about values that Kafka accepts silently.
func topicOptions(e *topicEnv) {
	e.start("--resync-interval=2s", "--alterable-topic-config= Retention.MS ,flush.ms")
	e.createWith(0, nil, map[string]string{"retention.ms": "3600000", "segment.bytes": "1048576"})
	e.waitTopics(1, func(kt *apiv1.KafkaTopic) bool { return isReady(kt) && warns(kt, "segment.bytes") })
	// The list limits what is altered, not what a topic is created with.
	e.waitOptions(0, map[string]string{"retention.ms": "3600000", "segment.bytes": "1048576"})
	// Change both configs directly in Kafka. The operator reverts only the config that it may alter.
	e.setOptions(0, map[string]string{"retention.ms": "7200000", "segment.bytes": "2097152", "flush.ms": "5000"})
	e.waitOptions(0, map[string]string{"retention.ms": "3600000", "segment.bytes": "2097152"})
	e.stop()

	e.start("--resync-interval=2s")
	// Now that the operator may alter all configs, it reverts the other config too.
	e.waitOptions(0, map[string]string{"retention.ms": "3600000", "segment.bytes": "1048576"})
	e.waitTopics(1, func(kt *apiv1.KafkaTopic) bool { return isReady(kt) && len(kt.Status.Conditions) == 1 })
	// A value that equals the cluster's default is still set on the topic, so it stays when the default changes.
	if err := e.patch(e.Context(), 0, `{"spec":{"config":{"delete.retention.ms":86400000}}}`); err != nil {
		e.Fatal(err)
	}
	e.waitOptions(0, map[string]string{"retention.ms": "3600000", "segment.bytes": "1048576", "delete.retention.ms": "86400000"})

	e.createWith(1, map[string]string{apiv1.AnnotationUnmanagedConfig: "max.message.bytes, retention.ms"}, map[string]string{"retention.ms": "3600000"})
	e.waitTopics(2, func(kt *apiv1.KafkaTopic) bool {
		return isReady(kt) && (kt.Name == "topic-0000" || warns(kt, "retention.ms"))
	})
	e.waitOptions(1, map[string]string{})
	e.setOptions(1, map[string]string{"max.message.bytes": "2000000", "flush.ms": "5000", leaderThrottled: "*", followerThrottled: "0:1"})
	e.waitOptions(1, map[string]string{"max.message.bytes": "2000000", leaderThrottled: "*", followerThrottled: "0:1"})
	e.idleResync()

	// A user who explicitly sets a throttle config gets the throttle, and a warning.
	if err := e.patch(e.Context(), 1, fmt.Sprintf(`{"spec":{"config":{%q:"0:1"}}}`, leaderThrottled)); err != nil {
		e.Fatal(err)
	}
	e.waitTopics(2, func(kt *apiv1.KafkaTopic) bool {
		return isReady(kt) && (kt.Name == "topic-0000" || warns(kt, leaderThrottled))
	})
	e.waitOptions(1, map[string]string{"max.message.bytes": "2000000", leaderThrottled: "0:1", followerThrottled: "0:1"})
	e.belowMinInSync()
}

// belowMinInSync raises the cluster's min.insync.replicas above the replicas of the
// topics.
func (e *topicEnv) belowMinInSync() {
	e.Helper()
	e.setClusterMinInSync(kadm.AlterConfig{Op: kadm.SetConfig, Name: "min.insync.replicas", Value: kadm.StringPtr("2")})
	e.createWith(2, nil, nil)
	e.waitTopics(3, func(kt *apiv1.KafkaTopic) bool { return isReady(kt) && warns(kt, "min.insync.replicas, which is 2") })
	// As the warning says, Kafka is satisfied with the existing replicas.
	producer, err := kgo.NewClient(kgo.SeedBrokers(e.kafka.BootstrapServers...), kgo.RequiredAcks(kgo.AllISRAcks()))
	if err != nil {
		e.Fatal(err)
	}
	defer producer.Close()
	if err := producer.ProduceSync(e.Context(), &kgo.Record{Topic: e.inKafka(2), Value: []byte("a")}).FirstErr(); err != nil {
		e.Errorf("writing with acks=all to a topic of one replica below min.insync.replicas: %v", err)
	}
	e.setClusterMinInSync(kadm.AlterConfig{Op: kadm.SetConfig, Name: "min.insync.replicas", Value: kadm.StringPtr("1")})
	e.waitTopics(3, func(kt *apiv1.KafkaTopic) bool { return isReady(kt) && !warns(kt, "min.insync.replicas") })
}

func (e *topicEnv) setClusterMinInSync(c kadm.AlterConfig) {
	e.Helper()
	answers, err := e.admin.AlterBrokerConfigs(e.Context(), []kadm.AlterConfig{c})
	if err != nil {
		e.Fatal(err)
	}
	for _, a := range answers {
		if a.Err != nil {
			e.Fatalf("%v: %s", a.Err, a.ErrMessage)
		}
	}
}

// createWith applies a topic with annotations and configs.
func (e *topicEnv) createWith(i int, annotations, options map[string]string) {
	e.Helper()
	kt := e.topic(i, apiv1.KafkaTopicSpec{Config: apiv1.Config{}})
	kt.Annotations = annotations
	for name, value := range options {
		kt.Spec.Config[name] = apiextensionsv1.JSON{Raw: fmt.Appendf(nil, "%q", value)}
	}
	if err := e.kube.Create(e.Context(), kt); err != nil {
		e.Fatal(err)
	}
}

// setOptions sets configs of a topic behind the operator's back.
func (e *topicEnv) setOptions(i int, options map[string]string) {
	e.Helper()
	var changes []kadm.AlterConfig
	for name, value := range options {
		changes = append(changes, kadm.AlterConfig{Op: kadm.SetConfig, Name: name, Value: &value})
	}
	answers, err := e.admin.AlterTopicConfigs(e.Context(), changes, e.inKafka(i))
	if err != nil {
		e.Fatal(err)
	}
	for _, a := range answers {
		if a.Err != nil {
			e.Fatalf("%v: %s", a.Err, a.ErrMessage)
		}
	}
}

// waitOptions waits until exactly these configs are set on a topic.
func (e *topicEnv) waitOptions(i int, want map[string]string) {
	e.Helper()
	var got map[string]string
	e.eventually(func(ctx context.Context) (bool, error) {
		configs, err := e.admin.DescribeTopicConfigs(ctx, e.inKafka(i))
		if err != nil {
			return false, err
		}
		config, err := configs.On(e.inKafka(i), nil)
		if err != nil {
			return false, err
		}
		got = map[string]string{}
		for _, c := range config.Configs {
			if c.Source.String() == "DYNAMIC_TOPIC_CONFIG" {
				got[c.Key] = c.MaybeValue()
			}
		}
		return fmt.Sprint(got) == fmt.Sprint(want), nil
	})
	if fmt.Sprint(got) != fmt.Sprint(want) {
		e.Fatalf("options that are set on topic %d: %v, want %v", i, got, want)
	}
}

// warns reports whether a resource has a warning with some text.
func warns(kt *apiv1.KafkaTopic, text string) bool {
	for _, c := range kt.Status.Conditions {
		if c.Type == apiv1.ConditionWarning && c.Reason == apiv1.ReasonInvalidConfig && strings.Contains(c.Message, text) {
			return true
		}
	}
	return false
}
