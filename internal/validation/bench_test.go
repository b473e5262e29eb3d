package validation_test

import (
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	topicrules "github.com/sluice-kafka/sluice/internal/validation/topic"
	"github.com/sluice-kafka/sluice/test/bench/workload"
)

// BenchmarkKafkaTopic validates an update of one topic among many. The other topics are found by an index, as in the webhook's
// cache, so their number must not affect the time.
func BenchmarkKafkaTopic(b *testing.B) {
	for _, others := range []int{0, 100, 10_000} {
		b.Run(fmt.Sprintf("others=%d", others), func(b *testing.B) {
			byMetric := map[string][]apiv1.KafkaTopic{}
			for i := range others {
				t := *topic(resourceName("kafka", fmt.Sprintf("orders.%d", i)), partitions(3), replicas(3))
				name := topicrules.MetricName(t.ClaimedName())
				byMetric[name] = append(byMetric[name], t)
			}
			old := topic(partitions(12), replicas(3), option("retention.ms", "604800000"), created("orders", 12))
			obj := topic(partitions(12), replicas(3), option("retention.ms", "86400000"), created("orders", 12))
			b.ReportAllocs()
			for b.Loop() {
				known := rule.Related{Topics: byMetric[topicrules.MetricName(obj.ClaimedName())]}
				if r := validation.Validate(obj, old, known, rule.Options{}); len(r.Refusals) > 0 {
					b.Fatal(r.Errors())
				}
			}
		})
	}
}

// BenchmarkKafka validates a new Kafka and an update, with 50 templated volumes and
// 20 pools.
func BenchmarkKafka(b *testing.B) {
	obj := workload.SetKafkaOption(workload.Kafka("bench"), 1)
	facts := rule.Related{HasAllPools: true}
	for _, p := range workload.NodePools("bench") {
		facts.Pools = append(facts.Pools, *p)
	}
	for name, old := range map[string]*apiv1.Kafka{"create": nil, "update": workload.Kafka("bench")} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if r := validation.Validate(obj, old, facts, rule.Options{}); len(r.Refusals) > 0 {
					b.Fatal(r.Errors())
				}
			}
		})
	}
}

// TestResourcesUsedInBenchmarksPassValidation keeps the benchmarks from measuring refusals.
func TestResourcesUsedInBenchmarksPassValidation(t *testing.T) {
	t.Parallel()
	var facts rule.Related
	k := workload.Kafka("bench")
	for _, p := range workload.NodePools("bench") {
		facts.Pools = append(facts.Pools, *p)
	}
	wantFindings(t, validation.Validate(k, nil, facts, rule.Options{}))
	for i := range facts.Pools {
		wantFindings(t, validation.Validate(&facts.Pools[i], nil, rule.Related{Kafka: k, Pools: facts.Pools}, rule.Options{}))
	}
	wantFindings(t, validation.Validate(workload.Topic("bench", 7), nil, rule.Related{Kafka: k}, rule.Options{}))
}

// TestValidatingTenThousandVolumesOrTopicConfigsTakesBoundedTime validates objects of about the largest size that the API server
// accepts, in the most expensive forms. The time limit is generous, because quadratic work would take minutes.
func TestValidatingTenThousandVolumesOrTopicConfigsTakesBoundedTime(t *testing.T) {
	t.Parallel()
	const n = 10_000
	many := &apiv1.KafkaTemplate{Pod: &apiv1.PodTemplate{}, KafkaContainer: &apiv1.ContainerTemplate{}}
	items := secret("big", "x")
	ids := make([]int64, n)
	for i := range n {
		many.Pod.TemplatedVolumes = append(many.Pod.TemplatedVolumes, secret(fmt.Sprintf("v%d", i), "x-{nodePodName}-{nodeId}"))
		many.KafkaContainer.VolumeMounts = append(many.KafkaContainer.VolumeMounts, corev1.VolumeMount{Name: fmt.Sprintf("w%d", i)})
		items.Secret.Items = append(items.Secret.Items, item("k", "same"))
		ids[i] = int64(i)
	}
	many.Pod.TemplatedVolumes = append(many.Pod.TemplatedVolumes, items)
	p := pool("brokers", n, poolTemplate(many), nodeIDs(ids...))
	config := topic()
	config.Spec.Config = apiv1.Config{}
	for i := range n {
		config.Spec.Config[fmt.Sprint(i)] = apiv1.Config{}["null"]
	}
	start := time.Now()
	r := validation.Validate(p, p.DeepCopy(), rule.Related{Kafka: kafka(kafkaTemplate(many))}, rule.Options{})
	if len(r.Refusals) > 0 {
		t.Errorf("an unchanged pool is refused: %v", r.Errors()[0])
	}
	r = validation.Validate(p, nil, rule.Related{}, rule.Options{})
	if len(r.Refusals) < 2*n {
		t.Errorf("got %d refusals of at least %d", len(r.Refusals), 2*n)
	}
	r = validation.Validate(config, nil, rule.Related{}, rule.Options{})
	if len(r.Refusals) != n {
		t.Errorf("got %d refusals of %d", len(r.Refusals), n)
	}
	if took := time.Since(start); took > timeLimit {
		t.Errorf("took %v", took)
	}
}

// BenchmarkScaleDown validates a pool that loses ten of 200 brokers, with their facts.
func BenchmarkScaleDown(b *testing.B) {
	kafka, old, published, err := workload.LargeCluster("large")
	if err != nil {
		b.Fatal(err)
	}
	monitored, err := facts.Decode(published)
	if err != nil {
		b.Fatal(err)
	}
	pool := old.DeepCopy()
	*pool.Spec.Replicas -= 10
	related := rule.Related{Kafka: kafka, Pools: []apiv1.KafkaNodePool{*old}, StrimziClusterFacts: &monitored}
	for b.Loop() {
		if r := validation.Validate(pool, old, related, rule.Options{}); len(r.Warnings) != 1 || len(r.Refusals) > 0 {
			b.Fatalf("%+v", r)
		}
	}
}
