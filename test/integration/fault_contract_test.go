package integration

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/kafka/security"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
)

// realFaults causes on real brokers what kafkatest.FaultContract asks for.
type realFaults struct {
	*moved
	// user begins without any permission.
	user     *kafkaclient.Client
	producer *kgo.Client
}

func newFaults(t *testing.T, r *moved) *realFaults {
	t.Helper()
	user, err := kafkaclient.New(kafkaclient.Config{BootstrapServers: r.cluster.At("LOGIN"), Timeout: kafkatest.Timeout, Security: security.Config{
		SASL: &security.SASL{Mechanism: security.MechanismPlain, Username: "sluice", Password: "sluice-secret"},
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(user.Close)
	producer, err := kgo.NewClient(kgo.SeedBrokers(r.cluster.Bootstrap()...), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.DisableIdempotentWrite(), kgo.RecordRetries(2), kgo.MetadataMinAge(100*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(producer.Close)
	return &realFaults{moved: r, user: user, producer: producer}
}

func (f *realFaults) faulty(movable kafkatest.Movable, version string) kafkatest.Faulty {
	faulty := kafkatest.Faulty{
		Movable: movable, User: f.user, Produce: f.produce, WaitsForAllReplicas: strings.HasPrefix(version, "4.2."),
		Hide: func(t *testing.T, topic string) { f.addACL(t, denied().Topics(topic)) },
		Retain: func(t *testing.T, topic string, bytes int64) {
			f.setOption(t, topic, "segment.bytes", "1048576")
			f.setOption(t, topic, "retention.bytes", strconv.FormatInt(bytes, 10))
		},
		MinInSync: func(t *testing.T, topic string, replicas int) {
			f.setOption(t, topic, "min.insync.replicas", strconv.Itoa(replicas))
		},
		SetLeaders: func(t *testing.T, topic, text string) {
			f.setOption(t, topic, "leader.replication.throttled.replicas", text)
		},
		Break: func(t *testing.T, _ int32, path string) {
			// Permissions would not stop a broker that runs as root.
			if err := errors.Join(os.Rename(path, path+".broken"), os.WriteFile(path, nil, 0o600)); err != nil {
				t.Fatal(err)
			}
		},
		Kill: f.killUnnoticed,
	}
	if !faulty.WaitsForAllReplicas {
		faulty.Cordon = f.cordonDir
	}
	return faulty
}

// killUnnoticed first restarts the controller with sessions that outlast the test, however slow the
// machine is. No broker could restart with them.
func (f *realFaults) killUnnoticed(t *testing.T, id int32) {
	t.Helper()
	quorum, err := f.Quorum(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(
		f.cluster.Configure(map[string]string{"broker.session.timeout.ms": "3600000"}),
		f.cluster.StopNode(t.Context(), quorum.Leader), f.cluster.StartNode(t.Context(), quorum.Leader),
	); err != nil {
		t.Fatal(err)
	}
	// StartNode does not wait for a dedicated controller, and a broker gives up a forwarded request after a minute.
	kafkatest.Eventually(t, func(ctx context.Context) error {
		_, err := f.Quorum(ctx)
		return err
	})
	if err := f.cluster.KillNode(id); err != nil {
		t.Fatal(err)
	}
}

func (f *realFaults) produce(ctx context.Context, p observed.TopicPartition, records int) error {
	batch := make([]*kgo.Record, records)
	for i := range batch {
		batch[i] = &kgo.Record{Topic: p.Topic, Partition: p.Partition, Value: make([]byte, kafkatest.RecordBytes)}
	}
	err := f.producer.ProduceSync(ctx, batch...).FirstErr()
	if errors.Is(err, kerr.NotEnoughReplicas) {
		return kafkatest.ErrTooFewInSync
	}
	return err
}

// setOption returns when every running broker shows the value.
func (f *realFaults) setOption(t *testing.T, topic, name, value string) {
	t.Helper()
	answers, err := f.AlterTopicConfigs(t.Context(), []kafkaclient.TopicConfigChange{{Name: topic, Ops: []kafkaclient.ConfigOp{{Name: name, Value: value}}}})
	if err := errors.Join(err, answers[topic]); err != nil {
		t.Fatal(err)
	}
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic, ConfigNames: []string{name}}}
	f.onEveryBroker(t, func(ctx context.Context, broker *kgo.Broker) error {
		resp, err := req.RequestWith(ctx, broker)
		if err != nil {
			return err
		}
		if got := resp.Resources[0].Configs; len(got) != 1 || *got[0].Value != strings.ReplaceAll(value, " ", "") {
			return fmt.Errorf("%s of %s is not %q yet", name, topic, value)
		}
		return nil
	})
}

// onEveryBroker waits until a check passes on all brokers that are not fenced.
func (f *realFaults) onEveryBroker(t *testing.T, check func(context.Context, *kgo.Broker) error) {
	t.Helper()
	kafkatest.Eventually(t, func(ctx context.Context) error {
		registration, err := f.DescribeCluster(ctx)
		for _, b := range registration.Brokers {
			if !b.Fenced {
				err = errors.Join(err, check(ctx, f.raw.Broker(int(b.ID))))
			}
		}
		return err
	})
}

func (f *realFaults) cordonDir(t *testing.T, id int32, path string) {
	t.Helper()
	if err := f.AlterBrokerConfig(t.Context(), id, []kafkaclient.ConfigOp{{Name: observed.CordonedLogDirs, Value: path, Delete: path == ""}}); err != nil {
		t.Fatal(err)
	}
	kafkatest.Eventually(t, func(ctx context.Context) error {
		dirs, err := f.LogDirs(ctx, id)
		for _, d := range dirs {
			if d.Cordoned != (d.Path == path) {
				return fmt.Errorf("broker %d says: %+v", id, d)
			}
		}
		return err
	})
}

func allowed() *kadm.ACLBuilder {
	return kadm.NewACLs().Allow("User:sluice").AllowHosts("*").Operations(kmsg.ACLOperationAll).ResourcePatternType(kadm.ACLPatternLiteral)
}

func denied() *kadm.ACLBuilder {
	return kadm.NewACLs().Deny("User:sluice").DenyHosts("*").Operations(kmsg.ACLOperationAll).ResourcePatternType(kadm.ACLPatternLiteral)
}

// addACL returns when every broker has the ACL.
func (f *realFaults) addACL(t *testing.T, acl *kadm.ACLBuilder) {
	t.Helper()
	created, err := kadm.NewClient(f.raw).CreateACLs(t.Context(), acl)
	if err != nil || len(created) != 1 || created[0].Err != nil {
		t.Fatalf("%+v, %v", created, err)
	}
	f.awaitACLs(t, created[0].Name, 1)
}

// awaitACLs waits until every broker has ACLs for the given number of resources with a name.
func (f *realFaults) awaitACLs(t *testing.T, name string, want int) {
	t.Helper()
	req := kmsg.NewPtrDescribeACLsRequest()
	req.ResourceType, req.ResourceName, req.ResourcePatternType = kmsg.ACLResourceTypeAny, &name, kmsg.ACLResourcePatternTypeAny
	req.Operation, req.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
	f.onEveryBroker(t, func(ctx context.Context, broker *kgo.Broker) error {
		resp, err := req.RequestWith(ctx, broker)
		if err == nil && len(resp.Resources) != want {
			err = fmt.Errorf("the ACLs of %s are %+v", name, resp.Resources)
		}
		return err
	})
}

// missingPermissions makes each call of the executor without any permission.
func (f *realFaults) missingPermissions(t *testing.T) {
	const topic = "refused"
	f.topic(t, topic, []int32{0})
	ctx, u, p := t.Context(), f.user, observed.TopicPartition{Topic: topic}
	one, entries := []observed.TopicPartition{p}, map[string]observed.ThrottledReplicas{topic: {Leaders: []string{"0:0"}}}
	whole := func(_ any, err error) error { return err }
	ofPartition := func(answers map[observed.TopicPartition]error, err error) error { return errors.Join(err, answers[p]) }
	ofTopic := func(answers map[string]error, err error) error { return errors.Join(err, answers[topic]) }
	lists, unread := u.ThrottledReplicas(ctx, []string{topic})
	for call, got := range map[string]struct {
		err   error
		needs string
	}{
		"Partitions":              {whole(u.Partitions(ctx)), "DESCRIBE on the cluster"},
		"Replicas":                {whole(u.Replicas(ctx, 0)), "DESCRIBE on the cluster"},
		"Quorum":                  {whole(u.Quorum(ctx)), "DESCRIBE on the cluster"},
		"HiddenPattern":           {whole(u.HiddenPattern(ctx)), "DESCRIBE on the cluster"},
		"BrokerConfig":            {whole(u.BrokerConfig(ctx, 0)), "DESCRIBE_CONFIGS on the cluster"},
		"ThrottleRates":           {whole(u.ThrottleRates(ctx, 0)), "DESCRIBE_CONFIGS on the cluster"},
		"SetThrottleRates":        {u.SetThrottleRates(ctx, 0, observed.ThrottleRates{}), "ALTER_CONFIGS on the cluster"},
		"Reassign":                {whole(u.Reassign(ctx, map[string]map[int32][]int32{topic: {0: {1}}})), "ALTER on the cluster"},
		"CancelReassignments":     {ofPartition(u.CancelReassignments(ctx, one)), "ALTER on the cluster"},
		"ElectLeaders":            {ofPartition(u.ElectLeaders(ctx, one)), "ALTER on the cluster"},
		"AlterReplicaLogDirs":     {ofPartition(u.AlterReplicaLogDirs(ctx, 0, map[observed.TopicPartition]string{p: "/data"})), "ALTER on the cluster"},
		"EndOffsets":              {whole(u.EndOffsets(ctx, 0, one)), "DESCRIBE on the topic"},
		"StartOffsets":            {whole(u.StartOffsets(ctx, 0, one)), "DESCRIBE on the topic"},
		"MinInSyncReplicas":       {whole(u.MinInSyncReplicas(ctx, []string{topic})), "DESCRIBE_CONFIGS on the topic"},
		"ThrottledReplicas":       {errors.Join(unread, lists[topic].Err()), "DESCRIBE_CONFIGS on the topic"},
		"AddThrottledReplicas":    {ofTopic(u.AddThrottledReplicas(ctx, entries)), "DESCRIBE_CONFIGS on the topic"},
		"RemoveThrottledReplicas": {ofTopic(u.RemoveThrottledReplicas(ctx, entries)), "ALTER_CONFIGS on the topic"},
	} {
		if !errors.Is(got.err, observed.ErrAuthorization) || !strings.Contains(got.err.Error(), "needs "+got.needs) {
			t.Errorf("%s needs %s, but says: %v", call, got.needs, got.err)
		}
	}
}

// hiddenPatterns leaves the user with all permissions.
func (f *realFaults) hiddenPatterns(t *testing.T) {
	want := func(user *kafkaclient.Client, pattern string) {
		t.Helper()
		if got, err := user.HiddenPattern(t.Context()); got != pattern || err != nil {
			t.Errorf("got %q, %v, want %q", got, err, pattern)
		}
	}
	f.addACL(t, allowed().Clusters())
	// The name that stands for all other topics must not begin with a prefix that is allowed.
	f.addACL(t, allowed().Topics("a").ResourcePatternType(kadm.ACLPatternPrefixed))
	want(f.user, "*")
	f.addACL(t, allowed().Topics("*"))
	// No topic can have this name: in a literal, "*" is no wildcard.
	f.addACL(t, denied().Topics("old*"))
	want(f.user, "")
	prefix := denied().Topics("pay").ResourcePatternType(kadm.ACLPatternPrefixed)
	f.addACL(t, prefix)
	want(f.user, "pay*")
	want(f.Client, "") // a super user
	if _, err := kadm.NewClient(f.raw).DeleteACLs(t.Context(), prefix); err != nil {
		t.Fatal(err)
	}
	f.awaitACLs(t, "pay", 0)
}
