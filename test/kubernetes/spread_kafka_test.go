package kubernetes

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// spreadKafka is a cluster on several machines, to which a Java producer writes through a node port.
type spreadKafka struct {
	flags    string
	options  []kgo.Opt
	producer outsideClient
}

// slowMoves makes scaling take long enough to be disrupted.
const slowMoves = `kubectl apply -f - <<'END'
apiVersion: kafka.strimzi.io/v1
kind: KafkaRebalance
metadata: {name: slow, annotations: {strimzi.io/rebalance-template: "true"}}
spec: {replicationThrottle: 1000000}
END`

func startSpreadKafka(t *testing.T) *spreadKafka {
	t.Helper()
	run(t, `helm install sluice charts/sluice -n sluice --create-namespace --wait --timeout 10m --set image.repository="$IMAGE"`)
	commands := t.TempDir()
	run(t, `crane export "$IMAGE:`+chartVersion(t)+`" - | tar -x -C `+commands+" sluice")
	t.Setenv("PATH", commands+":"+os.Getenv("PATH"))
	run(t, slowMoves)
	startKafka(t, "replicas: 1", "replicas: 3", `"[0]"`, `"[0-2]"`,
		`encryption: "false"`, `encryption: "false", sluice.dev/disk-limit: "100%"`, // the volumes are on the host's disk, however full that is
		"tls: false}]", "tls: false}, {name: outside, port: 9094, type: nodeport, tls: true}]",
		"  kafka:\n", "  cruiseControl: {autoRebalance: [{mode: add-brokers, template: {name: slow}}, {mode: remove-brokers, template: {name: slow}}]}\n  kafka:\n",
		// By default, Kubernetes deletes the pods of an unreachable machine only after five minutes.
		"  storage:", "  template: {pod: {tolerations: [{key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 100}]}}\n  storage:")
	tool(t, "org.apache.kafka.tools.TopicCommand --create --topic backlog --partitions 12")
	tool(t, "org.apache.kafka.tools.ProducerPerformance --topic backlog --num-records 6000 --record-size 10000 --throughput -1")
	run(t, "kubectl delete pod tools")

	const listener = `kubectl get kafka c -o 'jsonpath={.status.listeners[?(@.name=="outside")]`
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM([]byte(run(t, listener+".certificates[0]}'")))
	c := &spreadKafka{flags: outsideFlags(t, "outside"), options: []kgo.Opt{
		kgo.SeedBrokers(strings.Split(run(t, listener+".bootstrapServers}'"), ",")...),
		kgo.DialTLSConfig(&tls.Config{RootCAs: trusted, MinVersion: tls.VersionTLS12}),
	}}
	// Without keys, the producer would stay with one partition for minutes.
	c.producer = startOutside(t, "VerifiableProducer --acks -1 --throughput 20 --repeating-keys 60 --topic orders"+c.flags)
	c.awaitWrites(t)
	return c
}

// connect returns a new client, which knows nothing about the machines that were there before.
func (c *spreadKafka) connect(t *testing.T, more ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(slices.Concat(c.options, more)...)
	if err != nil {
		t.Fatal(err)
	}
	return client
}

// ask waits for an answer from Kafka.
func ask[T any](t *testing.T, c *spreadKafka, request func(context.Context, *kgo.Client) (T, error)) (answer T) {
	t.Helper()
	await(t, "an answer from Kafka", func() bool {
		client := c.connect(t)
		defer client.Close()
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		defer cancel()
		var err error
		if answer, err = request(ctx, client); err != nil {
			t.Log(err)
		}
		return err == nil
	})
	return answer
}

// awaitWrites waits until each partition has acknowledged a new record.
func (c *spreadKafka) awaitWrites(t *testing.T) {
	t.Helper()
	since := time.Now().UnixMilli()
	await(t, "writes to all partitions", func() bool {
		partitions := map[int32]bool{}
		for _, e := range c.producer.events(t, acknowledged) {
			if e.Timestamp > since {
				partitions[e.Partition] = true
			}
		}
		return len(partitions) == 6
	})
}

// awaitHealthy waits until a drain could begin, which takes all nodes ready and in sync.
func (c *spreadKafka) awaitHealthy(t *testing.T) {
	t.Helper()
	await(t, "evictions to be granted", func() bool {
		return run(t, "kubectl get pdb c-kafka -o 'jsonpath={.status.disruptionsAllowed}'") == "1"
	})
	awaitReady(t)
	await(t, "sluice check to pass", func() bool {
		_, err := try("sluice check --disk-limit 100%" + c.flags)
		return err == nil
	})
}

// readBack reads the topic from its beginning, and fails unless each acknowledged record is at the offset that Kafka gave it.
func (c *spreadKafka) readBack(t *testing.T, sceneBegan time.Time) {
	t.Helper()
	c.awaitWrites(t)
	type position struct {
		partition int32
		offset    int64
	}
	written := c.producer.events(t, acknowledged)
	unread := map[position]string{}
	lastWrite := map[int32]int64{}
	var longestPause int64
	for _, e := range written {
		at := position{e.Partition, e.Offset}
		if other, taken := unread[at]; taken {
			t.Fatalf("the records %s and %s were both acknowledged at %v", other, e.Value, at)
		}
		unread[at] = e.Value
		longestPause = max(longestPause, e.Timestamp-max(lastWrite[e.Partition], sceneBegan.UnixMilli()))
		lastWrite[e.Partition] = e.Timestamp
	}
	consumer := c.connect(t, kgo.ConsumeTopics("orders"))
	defer consumer.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	for len(unread) > 0 && ctx.Err() == nil {
		consumer.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
			if at := (position{r.Partition, r.Offset}); unread[at] == string(r.Value) {
				delete(unread, at)
			}
		})
	}
	if len(unread) > 0 {
		t.Fatalf("%d of %d acknowledged records are lost", len(unread), len(written))
	}
	t.Logf("all %d acknowledged records were read back, and %d writes have failed so far; in this scene, a partition took no writes for at most %s",
		len(written), len(c.producer.events(t, refused)), time.Duration(longestPause)*time.Millisecond)
}

func (c *spreadKafka) machineOfActiveController(t *testing.T) string {
	t.Helper()
	quorum := ask(t, c, func(ctx context.Context, client *kgo.Client) (*kmsg.DescribeQuorumResponse, error) {
		request := kmsg.NewPtrDescribeQuorumRequest()
		request.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: "__cluster_metadata", Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)}}
		return request.RequestWith(ctx, client)
	})
	return machineOf(t, fmt.Sprint("c-controllers-", quorum.Topics[0].Partitions[0].LeaderID))
}

// addBroker adds broker 103 unless it exists.
func (c *spreadKafka) addBroker(t *testing.T) {
	t.Helper()
	run(t, `kubectl annotate kafkanodepool brokers --overwrite 'strimzi.io/next-node-ids=[103]'; kubectl scale kafkanodepool brokers --replicas 4
		kubectl wait pod c-brokers-103 --for create --timeout 5m; kubectl wait pod c-brokers-103 --for condition=Ready --timeout 10m`)
}

func (c *spreadKafka) topics(t *testing.T) kadm.TopicDetails {
	t.Helper()
	return ask(t, c, func(ctx context.Context, client *kgo.Client) (kadm.TopicDetails, error) {
		return kadm.NewClient(client).ListTopics(ctx, "orders", "backlog")
	})
}

func (c *spreadKafka) replicasOn(t *testing.T, broker int32) (n int) {
	t.Helper()
	c.topics(t).EachPartition(func(p kadm.PartitionDetail) {
		if slices.Contains(p.Replicas, broker) {
			n++
		}
	})
	return n
}

// awaitMoves waits until a partition of the backlog is being copied.
func (c *spreadKafka) awaitMoves(t *testing.T) {
	t.Helper()
	await(t, "replicas to move", func() bool {
		return slices.ContainsFunc(c.topics(t)["backlog"].Partitions.Sorted(), func(p kadm.PartitionDetail) bool { return len(p.Replicas) > 3 })
	})
}

// throttles lists the throttles that are set on brokers and topics.
func (c *spreadKafka) throttles(t *testing.T) (set []string) {
	t.Helper()
	resources := ask(t, c, func(ctx context.Context, client *kgo.Client) (kadm.ResourceConfigs, error) {
		admin := kadm.NewClient(client)
		brokers, err := admin.ListBrokers(ctx)
		if err != nil {
			return nil, err
		}
		ofBrokers, err := admin.DescribeBrokerConfigs(ctx, brokers.NodeIDs()...)
		if err != nil {
			return nil, err
		}
		ofTopics, err := admin.DescribeTopicConfigs(ctx, "orders", "backlog")
		return append(ofBrokers, ofTopics...), err
	})
	for _, r := range resources {
		if r.Err != nil {
			t.Fatalf("the configs of %s: %v", r.Name, r.Err)
		}
		for _, config := range r.Configs {
			if strings.Contains(config.Key, "replication.throttled") && config.Source != kmsg.ConfigSourceDefaultConfig {
				set = append(set, r.Name+": "+config.Key)
			}
		}
	}
	return set
}

// awaitEndOfRebalance fails if a throttle outlives the rebalance.
func (c *spreadKafka) awaitEndOfRebalance(t *testing.T) {
	t.Helper()
	run(t, "kubectl wait kafka c --for 'jsonpath={.status.autoRebalance.state}=Idle' --timeout 10m")
	c.awaitHealthy(t)
	if left := c.throttles(t); len(left) > 0 {
		t.Errorf("throttles are left: %v", left)
	}
}
