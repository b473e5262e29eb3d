package kafkatest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/util/wait"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/kafka/transport"
	"github.com/sluice-kafka/sluice/test/kafka"
)

// Traits are behaviors of real Kafka that a fake may lack.
type Traits struct {
	// NormalisesValues: "0.50" is read back as "0.5".
	NormalisesValues bool
	// ChecksOptions: an unknown config or a bad value is refused.
	ChecksOptions bool
	// KnowsAutoCreate: auto.create.topics.enable is among the broker configs.
	KnowsAutoCreate bool
	// RefusesSameCount: adding no partition is an error.
	RefusesSameCount bool
	// TellsDefaults: the response to CreateTopics includes the default configs, and marks the configs that were set.
	TellsDefaults bool
	// ChecksRequests: a request that names a topic or a config twice is refused.
	ChecksRequests bool
	// Version is the Kafka version whose topic configs the cluster supports. It is empty if the cluster supports only some
	// configs.
	Version string
}

// Real are the traits of Apache Kafka, Fake those of kfake.
var (
	Real = Traits{
		NormalisesValues: true, ChecksOptions: true, KnowsAutoCreate: true, RefusesSameCount: true, TellsDefaults: true, ChecksRequests: true,
		Version: kafka.DefaultVersion,
	}
	Fake = Traits{}
)

// TopicAdmin has the calls that the topic controller makes.
type TopicAdmin interface {
	DescribeTopics(ctx context.Context, names []string) (map[string]kafkaclient.TopicDescription, error)
	DescribeTopicConfigs(ctx context.Context, names []string, options ...string) (map[string]kafkaclient.TopicConfig, error)
	CreateTopics(ctx context.Context, topics []kafkaclient.NewTopic) (map[string]kafkaclient.CreatedTopic, error)
	CreatePartitions(ctx context.Context, growth []kafkaclient.PartitionGrowth) (map[string]error, error)
	ValidatePartitions(ctx context.Context, growth []kafkaclient.PartitionGrowth) (map[string]error, error)
	AlterTopicConfigs(ctx context.Context, changes []kafkaclient.TopicConfigChange) (map[string]error, error)
	ValidateTopicConfigs(ctx context.Context, changes []kafkaclient.TopicConfigChange) (map[string]error, error)
	DeleteTopics(ctx context.Context, topics []kafkaclient.TopicDeletion) (map[string]error, error)
	Written(ctx context.Context, topics map[string]int32) (map[string]observed.Value[bool], error)
	DescribeCluster(ctx context.Context) (observed.Registration, error)
	BrokerOptions(ctx context.Context, names []string) (map[string]string, error)
	ClusterID(ctx context.Context) (string, error)
	Reassignments(ctx context.Context, topics []string) (map[string][]observed.Partition, error)
	Close()
}

// Imitation is a fake that replaces both the client and the cluster, without a network.
type Imitation struct {
	Admin TopicAdmin
	// Produce writes a record to a topic.
	Produce func(t *testing.T, topic string)
}

// Contract checks that the client's calls about topics keep their promises against the
// cluster, which must have fewer than 100 brokers. Its topics begin with
// "contract".
func Contract(t *testing.T, bootstrap []string, traits Traits) {
	s := newSuite(t, bootstrap, traits)
	s.run(t)
	t.Run("an empty call sends no request", s.nothing)
	t.Run("a closed client makes no calls", s.closed)
}

// ImitationContract checks a fake against what Contract expects of Apache Kafka, except for requests and connections, which the
// fake does not have.
func ImitationContract(t *testing.T, imitation Imitation) {
	s := &suite{client: imitation.Admin, produce: imitation.Produce, traits: Real, calls: &Calls{}, inProcess: true}
	s.run(t)
}

func (s *suite) run(t *testing.T) {
	t.Run("a mixed batch is created and described", s.createMixed)
	t.Run("a bad topic fails alone at creation", s.createBad)
	t.Run("unknown topics are distinguished from known ones", s.describeUnknown)
	t.Run("values are read as Kafka keeps them", s.values)
	t.Run("options are set and deleted topic by topic", s.alter)
	if s.traits.Version != "" {
		t.Run("options that are not set have their defaults", s.defaults)
	}
	if s.traits.ChecksOptions {
		t.Run("names that Kafka cannot have are refused", s.badNames)
		t.Run("the options of a topic are accepted or refused together", s.verdicts)
		t.Run("tiered storage has conditions", s.tieredStorage)
	}
	if s.traits.ChecksRequests {
		t.Run("what a request names twice is refused", s.repeated)
	}
	t.Run("partitions grow topic by topic", s.grow)
	t.Run("a validation of partitions adds none", s.validateGrowth)
	t.Run("a topic has at most one replica on each broker", s.replicas)
	t.Run("topics are deleted one by one", s.delete)
	t.Run("a topic that is created again is another one", s.recreate)
	t.Run("topics that were written to are distinguished from others", s.written)
	t.Run("options in effect at the brokers are read", s.brokerOptions)
	t.Run("topics at rest have no reassignments", s.atRest)
	t.Run("a cluster has an ID that stays", s.identity)
}

// Calls counts requests by the name of their API.
type Calls struct {
	mu     sync.Mutex
	counts map[string]int
}

// Observe counts a request. Pass it to the client's configuration.
func (c *Calls) Observe(api string, _ time.Duration, _ error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.counts == nil {
		c.counts = map[string]int{}
	}
	c.counts[api]++
}

// Take returns the counts since the last Take.
func (c *Calls) Take() map[string]int {
	c.mu.Lock()
	defer c.mu.Unlock()
	counts := c.counts
	c.counts = nil
	return counts
}

type suite struct {
	client  TopicAdmin
	produce func(t *testing.T, topic string)
	traits  Traits
	calls   *Calls
	// inProcess reports that calls are answered without requests.
	inProcess bool
}

// anyHost resolves every host to itself, whether it is an IP address or a name. A client that is restricted to certain hosts also
// limits the size of the responses that it reads.
type anyHost struct{}

func (anyHost) Check(context.Context, string) error { return nil }

func (anyHost) Lookup(_ context.Context, host, port string) (transport.Host, error) {
	return transport.Host{IP: host, Port: port}, nil
}

func newSuite(t *testing.T, bootstrap []string, traits Traits) *suite {
	t.Helper()
	s := &suite{traits: traits, calls: &Calls{}, produce: producer(bootstrap)}
	var err error
	if s.client, err = kafkaclient.New(kafkaclient.Config{BootstrapServers: bootstrap, Observe: s.calls.Observe, Hosts: anyHost{}, Timeout: Timeout}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.client.Close)
	return s
}

// wantCalls fails the test unless exactly these requests were sent since the
// last call.
func (s *suite) wantCalls(t *testing.T, want map[string]int) {
	t.Helper()
	if diff := cmp.Diff(want, s.calls.Take()); diff != "" && !s.inProcess {
		t.Errorf("requests (-want +got):\n%s", diff)
	}
}

// create makes topics of one partition that later steps need.
func (s *suite) create(t *testing.T, names ...string) {
	t.Helper()
	var topics []kafkaclient.NewTopic
	for _, name := range names {
		topics = append(topics, kafkaclient.NewTopic{Name: name, Partitions: 1, ReplicationFactor: 1})
	}
	created, err := s.client.CreateTopics(t.Context(), topics)
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range created {
		if c.Err != nil {
			t.Fatalf("creating %s: %v", name, c.Err)
		}
	}
	s.shown(t, names...)
	s.calls.Take()
}

// shown waits until the metadata shows the topics that the test has created.
func (s *suite) shown(t *testing.T, names ...string) {
	t.Helper()
	Eventually(t, func(ctx context.Context) error {
		seen, err := s.client.DescribeTopics(ctx, names)
		if err != nil {
			return err
		}
		for _, name := range names {
			if seen[name].Err != nil {
				return seen[name].Err
			}
		}
		return nil
	})
}

// patience bounds every wait; a loaded machine takes many times as long as an idle one.
const patience = 6 * time.Minute

// Timeout is for clients of real brokers, in tests that are not about timeouts. The product's
// default lets a broker take five seconds for some answers, which one on a busy machine exceeds.
const Timeout = 3 * time.Minute

// Eventually repeats a check until it passes, and fails the test if it does not in a long
// time.
func Eventually(tb testing.TB, check func(context.Context) error) {
	tb.Helper()
	var last error
	err := wait.PollUntilContextTimeout(tb.Context(), 50*time.Millisecond, patience, true, func(ctx context.Context) (bool, error) {
		err := check(ctx)
		// The error of a check that the deadline interrupted would hide which condition was not met.
		if last == nil || ctx.Err() == nil {
			last = err
		}
		return err == nil, nil
	})
	if err != nil {
		tb.Fatalf("not reached: %v (%v)", last, err)
	}
}

// wantErrors fails the test unless each name has the expected error.
func wantErrors(t *testing.T, got, want map[string]error) {
	t.Helper()
	if len(got) != len(want) {
		t.Errorf("%d answers, want %d: %v", len(got), len(want), got)
	}
	for name, w := range want {
		g, ok := got[name]
		switch {
		case !ok:
			t.Errorf("%s: no answer", name)
		case !errors.Is(g, w):
			t.Errorf("%s: got error %v, want %v", name, g, w)
		case g != nil && (!strings.Contains(g.Error(), name) || !isKafkas(g)):
			t.Errorf("%s: the error does not name the topic and carry Kafka's own: %v", name, g)
		}
	}
}

func isKafkas(err error) bool {
	e, ok := errors.AsType[*kafkaclient.Error](err)
	return ok && e.Code != 0 && e.Name != "" && e.Message != ""
}

func createErrors(created map[string]kafkaclient.CreatedTopic) map[string]error {
	out := map[string]error{}
	for name, c := range created {
		out[name] = c.Err
	}
	return out
}

func partitionIDs(d kafkaclient.TopicDescription) []int32 {
	ids := []int32{}
	for _, p := range d.Partitions {
		ids = append(ids, p.ID)
	}
	return ids
}

// wantReplicas fails the test unless each partition has the given number of replicas.
func wantReplicas(t *testing.T, name string, d kafkaclient.TopicDescription, rf int) {
	t.Helper()
	for _, p := range d.Partitions {
		if len(p.Replicas) != rf || len(slices.Compact(slices.Sorted(slices.Values(p.Replicas)))) != rf {
			t.Errorf("%s-%d: replicas %v, want %d different ones", name, p.ID, p.Replicas, rf)
		}
	}
}

// wantEntry fails the test unless the config has this value and is dynamic or not, as given.
func wantEntry(t *testing.T, c kafkaclient.TopicConfig, option, value string, dynamic bool) {
	t.Helper()
	e, ok := c.Entries[option]
	if !ok {
		t.Errorf("%s: not described", option)
		return
	}
	if got, want := fmt.Sprintf("%q dynamic=%t", e.Value, e.Dynamic), fmt.Sprintf("%q dynamic=%t", value, dynamic); got != want {
		t.Errorf("%s: got %s, want %s", option, got, want)
	}
}
