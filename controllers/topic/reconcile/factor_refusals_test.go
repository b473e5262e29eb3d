package reconcile_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
)

func TestStatusShowsNoReplicationFactorErrorWhileABrokerRestarts(t *testing.T) {
	for name, test := range map[string]struct {
		brokers int
		// refused is how long Kafka refuses the factor, and wrong is whether the status should report the refusal.
		refused time.Duration
		wrong   bool
		// onlyRunning makes Kafka list only the running brokers.
		onlyRunning bool
	}{
		"enough are registered, and one is restarted":    {3, 20 * time.Second, false, false},
		"enough are registered, but one does not return": {3, 3 * time.Minute, true, false},
		"fewer are registered":                           {2, time.Second, true, false},
		"Kafka 3 does not list the one that restarts":    {2, 20 * time.Second, false, true},
		"their number is not known":                      {0, 20 * time.Second, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			e.Create(aTopic("grown"))
			e.turn()
			three := e.kafka.Topics()["grown"]
			three.Replicas = 3
			e.kafka.SetTopic("grown", three)
			e.kafka.Brokers, e.kafka.OnlyRunning = test.brokers, test.onlyRunning
			e.kafka.TopicErrs[fake.CreateTopics+" new"] = fake.ErrInvalidFactor
			e.kafka.TopicErrs[fake.CreatePartitions+" grown"] = fake.ErrInvalidFactor
			e.Create(aTopic("new", replicas(3)))
			e.Change("grown", partitions(2))
			e.turn()
			for range int(test.refused / time.Second) {
				e.clock.Step(time.Second)
				e.turn()
			}
			for _, kt := range []string{"new", "grown"} {
				if test.wrong {
					if message := e.WantReason(kt, apiv1.ReasonKafkaError); !strings.Contains(message, "INVALID_REPLICATION_FACTOR (38)") {
						t.Errorf("message %q does not carry Kafka's code", message)
					}
				} else if c := mainCondition(e.Get(kt)); c.Status == "False" {
					t.Errorf("%s was reported as not ready: %+v", kt, c)
				}
			}
			if n := count(e.kafka.Calls(), fake.DescribeCluster); n > 10 {
				t.Errorf("the brokers were counted %d times, want at most once a try", n)
			}
			e.kafka.Reset()
			e.clock.Step(time.Minute)
			e.resync()
			e.WantReady("new", "grown")
		})
	}
}

func (e *env) publish(f facts.Cluster) {
	e.T.Helper()
	cm, err := facts.Encode("ns", "east", f)
	if err != nil {
		e.T.Fatal(err)
	}
	e.CreateObject(cm)
}

func TestStatusListsTheCordonedBrokersWhenKafkaRejectsTheReplicationFactor(t *testing.T) {
	brokers := func(cordoned *bool) facts.Cluster {
		return facts.Cluster{ObservedAt: fake.Start, Brokers: []facts.Broker{{ID: 0}, {ID: 10, Cordoned: cordoned}, {ID: 2, Cordoned: cordoned}}}
	}
	for name, test := range map[string]struct {
		change    func(*env)
		published *facts.Cluster
		// want is a part of the condition, and wantTries the tries within 100 s.
		want      string
		wantTries int
	}{
		"while brokers are cordoned":            {ofAKafka, ptr.To(brokers(ptr.To(true))), "scale-down is in progress or somebody cordoned them: 2 10", 7},
		"while none is":                         {ofAKafka, ptr.To(brokers(ptr.To(false))), "INVALID_REPLICATION_FACTOR", 7},
		"while it is not known whether any is":  {ofAKafka, ptr.To(brokers(nil)), "INVALID_REPLICATION_FACTOR", 7},
		"while nothing is published":            {ofAKafka, nil, "INVALID_REPLICATION_FACTOR", 7},
		"in a cluster that Sluice does not run": {func(*env) {}, ptr.To(brokers(ptr.To(true))), "INVALID_REPLICATION_FACTOR", 7},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t, test.change)
			if test.published != nil {
				e.publish(*test.published)
			}
			e.Create(aTopic("grown", partitions(1)))
			e.turn()
			e.kafka.Brokers = 1
			e.kafka.TopicErrs[fake.CreatePartitions+" grown"] = fake.ErrInvalidFactor
			e.Create(aTopic("new", replicas(3)))
			e.Change("grown", partitions(2))
			for range 26 {
				e.turn()
				e.clock.Step(4 * time.Second)
			}
			for _, kt := range []string{"new", "grown"} {
				if message := e.WantReason(kt, apiv1.ReasonKafkaError); !strings.Contains(message, test.want) || !strings.Contains(message, "INVALID_REPLICATION_FACTOR (38)") {
					t.Errorf("message %q lacks %q", message, test.want)
				}
			}
			if n := count(e.kafka.Calls(), fake.CreateTopics) - 1; n != test.wantTries {
				t.Errorf("tried %d times in 100 s, want %d", n, test.wantTries)
			}
			e.kafka.Reset()
			e.clock.Step(time.Minute)
			e.resync()
			e.WantReady("new", "grown")
		})
	}
}

func TestCordonedBrokersAreLookedUpOnlyWhenKafkaRejectsTheReplicationFactor(t *testing.T) {
	e := newEnv(t, ofAKafka)
	e.publish(facts.Cluster{ObservedAt: fake.Start, Brokers: []facts.Broker{{ID: 0, Draining: true}}})
	var reads []string
	fails := errors.New("the API server is busy")
	failing := false
	e.config.Client = interceptor.NewClient(e.Client, interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, k client.ObjectKey, o client.Object, opts ...client.GetOption) error {
			if _, ok := o.(*corev1.ConfigMap); ok {
				if reads = append(reads, k.String()); failing {
					return fails
				}
			}
			return c.Get(ctx, k, o, opts...)
		},
	})
	e.Create(aTopic("a"), aTopic("b"))
	e.turn()
	if len(reads) > 0 {
		t.Errorf("read %v for nothing", reads)
	}
	e.kafka.TopicErrs[fake.CreateTopics+" c"], e.kafka.TopicErrs[fake.CreateTopics+" d"] = fake.ErrInvalidFactor, fake.ErrInvalidFactor
	e.Create(aTopic("c"), aTopic("d"))
	e.turn()
	if !slices.Equal(reads, []string{"ns/east-sluice-facts"}) {
		t.Errorf("read %v, want the facts once", reads)
	}
	failing = true
	e.clock.Step(time.Second)
	e.turn()
	if message := e.WantReason("c", apiv1.ReasonKafkaError); strings.Contains(message, "scale-down") {
		t.Errorf("message %q names what could not be read", message)
	}
}
