package rebalance

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/source"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
	"github.com/sluice-kafka/sluice/internal/words"
)

const (
	// sampleLimit bounds how long one cluster keeps a worker.
	sampleLimit = time.Minute
	// sampleRetry is the pause after a sample that failed.
	sampleRetry = 15 * time.Second
	// samplePatience is how long samples may fail without a warning: brokers restart.
	samplePatience = time.Minute
	// clientLifetime is when a client is replaced at the latest, so that changed Secrets are read.
	clientLifetime = 10 * time.Minute
)

// sampler measures the traffic of the clusters that ask for it. It has its own workers and clients, only reads, and
// takes no lock, so nothing else waits for it.
type sampler struct {
	opts     Options
	cached   client.Reader
	recorder events.Recorder
	// own and strimzi connect to clusters, depending on who runs them.
	own, strimzi *runner

	mu       sync.Mutex
	clusters map[key]*sampling
}

// sampling is that of one cluster. It is used by one worker at a time.
type sampling struct {
	target
	samples *traffic.Sampler
	due     time.Time
	// client is nil after a failure. It was made at a time, with some settings.
	client    Kafka
	dialledAt time.Time
	settings  accessSettings
	// workedAt is when a sample last succeeded, or sampling began.
	workedAt time.Time
	warned   bool
}

func newSampler(opts Options, from gatherer, own, strimzi *runner, recorder events.Recorder) *sampler {
	return &sampler{opts: opts, cached: from.cached, recorder: recorder, own: own, strimzi: strimzi, clusters: map[key]*sampling{}}
}

// samplingSources include the status of KafkaRebalances: one that has ended asks for no samples.
func (c *Controller) samplingSources() []source.TypedSource[key] {
	return []source.TypedSource[key]{
		source.TypedKind(c.cached, &apiv1.Kafka{}, handler.TypedEnqueueRequestsFromMapFunc(func(_ context.Context, k *apiv1.Kafka) []key {
			return []key{client.ObjectKeyFromObject(k)}
		}), predicate.Or(userChanges[*apiv1.Kafka](), clusterStarts())),
		source.TypedKind(c.cached, &apiv1.KafkaRebalance{}, handler.TypedEnqueueRequestsFromMapFunc(func(_ context.Context, r *apiv1.KafkaRebalance) []key {
			if name := kafkarebalance.KafkaOf(r); name != "" && kafkarebalance.AsksForSamples(r) {
				return []key{{Namespace: r.Namespace, Name: name}}
			}
			return nil
		})),
	}
}

// Reconcile takes a sample of a Kafka's cluster if one is due.
func (r *sampler) Reconcile(ctx context.Context, k key) (ctrl.Result, error) {
	kafka, err := get[apiv1.Kafka](ctx, r.cached, k)
	if err != nil {
		return ctrl.Result{}, err
	}
	asks, err := r.asks(ctx, kafka)
	if err != nil {
		return ctrl.Result{}, err
	}
	if !asks {
		r.end(k)
		if kafka == nil {
			r.opts.Metrics.ForgetCluster(k.Namespace, k.Name) // a sample may have ended after the deletion
		}
		return ctrl.Result{}, nil
	}
	s := r.samplingOf(target{name: k, id: kafka.Status.ClusterID})
	if !r.opts.Clock.Now().Before(s.due) {
		r.conclude(ctx, kafka, s, r.sample(ctx, kafka, s))
	}
	return ctrl.Result{RequeueAfter: max(s.due.Sub(r.opts.Clock.Now()), immediately)}, nil
}

// asks reports whether a Kafka, which may be nil, or one of its KafkaRebalances asks for samples.
func (r *sampler) asks(ctx context.Context, kafka *apiv1.Kafka) (bool, error) {
	switch {
	case kafka == nil || kafka.DeletionTimestamp != nil || kafka.Status.ClusterID == "":
		return false, nil
	case kafka.MeasuresTraffic():
		return true, nil
	case !kafka.HandedOver() || kafka.Annotations[apiv1.AnnotationCruiseControlURL] != "":
		return false, nil // Sluice does not plan its KafkaRebalances
	}
	var list apiv1.KafkaRebalanceList
	if err := r.cached.List(ctx, &list, client.InNamespace(kafka.Namespace), client.MatchingLabels{apiv1.LabelCluster: kafka.Name}); err != nil {
		return false, fmt.Errorf("listing the KafkaRebalances of Kafka %s: %w", kafka.Name, err)
	}
	return slices.ContainsFunc(list.Items, func(one apiv1.KafkaRebalance) bool { return kafkarebalance.AsksForSamples(&one) }), nil
}

// samplingOf begins again for a Kafka that has another cluster now.
func (r *sampler) samplingOf(t target) *sampling {
	r.mu.Lock()
	s := r.clusters[t.name]
	r.mu.Unlock()
	if s != nil && s.target == t {
		return s
	}
	r.end(t.name)
	s = &sampling{target: t, samples: traffic.NewSampler(nil, traffic.Options{Clock: r.opts.Clock}), workedAt: r.opts.Clock.Now()}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.clusters[t.name] = s
	return s
}

// sample publishes a measurement whenever the sample has shown where the partitions are.
func (r *sampler) sample(ctx context.Context, kafka *apiv1.Kafka, s *sampling) error {
	ctx, cancel := context.WithTimeout(ctx, sampleLimit)
	defer cancel()
	if err := r.connect(ctx, kafka, s); err != nil {
		return err
	}
	// The interface Kafka was released without these calls.
	calls, can := s.client.(traffic.Kafka)
	if !can {
		return errors.New("the client of this program cannot read offsets and groups")
	}
	seen := &sampledCluster{Kafka: calls, target: s.target}
	s.samples.SetKafka(seen)
	defer s.samples.SetKafka(nil) // frees the partitions
	if err := s.samples.Sample(ctx); err != nil || !seen.listed {
		return err
	}
	if m := s.samples.Measurement(); m != nil {
		r.opts.measurements.put(s.target, m)
		r.opts.Metrics.Traffic(s.name.Namespace, s.name.Name, m, seen.registration, seen.partitions)
	}
	return nil
}

func (r *sampler) connect(ctx context.Context, kafka *apiv1.Kafka, s *sampling) error {
	if s.client != nil && s.settings == accessSettingsOf(kafka) && r.opts.Clock.Since(s.dialledAt) < clientLifetime {
		return nil
	}
	s.disconnect()
	through := r.strimzi
	if kafka.HandedOver() {
		through = r.own
	}
	fresh, err := through.connect(ctx, s.target)
	if err == nil {
		s.client, s.settings, s.dialledAt = fresh, accessSettingsOf(kafka), r.opts.Clock.Now()
	}
	return err
}

func (s *sampling) disconnect() {
	if s.client != nil {
		s.client.Close()
		s.client = nil
	}
}

// conclude schedules the next sample, and warns once of failures that last.
func (r *sampler) conclude(ctx context.Context, kafka *apiv1.Kafka, s *sampling, err error) {
	if r.opts.measurements.latest(s.target) == nil {
		r.withdraw(s.target)
	}
	now := r.opts.Clock.Now()
	if err == nil {
		s.due, s.workedAt, s.warned = s.samples.Next(), now, false
		return
	}
	s.disconnect() // the nodes may have other addresses now
	s.due = now.Add(sampleRetry)
	ctrl.LoggerFrom(ctx).V(1).Info("Failed to sample the traffic", "kafka", s.name.String(), "error", err.Error())
	if !s.warned && now.Sub(s.workedAt) >= samplePatience {
		s.warned = true
		fix := "Check that the brokers run"
		if !kafka.HandedOver() {
			fix += fmt.Sprintf(", and that the annotations %s and %s name a listener and a login with Describe on the cluster, its topics and its groups",
				apiv1.AnnotationTopicsListener, apiv1.AnnotationTopicsCredentials)
		}
		r.recorder.Eventf(kafka, nil, reasonTrafficNotMeasured.eventType(), string(reasonTrafficNotMeasured), "Sample",
			"Traffic is not measured: %s. %s", words.CutBytes(err.Error(), maxCause), fix)
	}
}

func (r *sampler) withdraw(t target) {
	r.opts.measurements.forget(t)
	r.opts.Metrics.ForgetTraffic(t.name.Namespace, t.name.Name)
}

// end drops all that is known of the traffic of a cluster.
func (r *sampler) end(k key) {
	r.mu.Lock()
	s := r.clusters[k]
	delete(r.clusters, k)
	r.mu.Unlock()
	if s != nil {
		s.disconnect()
		r.withdraw(s.target)
	}
}

// endAll is for when the workers have stopped.
func (r *sampler) endAll() {
	for _, k := range slices.Collect(maps.Keys(r.clusters)) {
		r.end(k)
	}
}

// sampledCluster keeps the brokers and partitions that a sample reads, so that the metrics need no requests of their own.
type sampledCluster struct {
	traffic.Kafka
	target       target
	registration observed.Registration
	partitions   []observed.Partition
	listed       bool
}

// DescribeCluster fails for the brokers of another cluster.
func (c *sampledCluster) DescribeCluster(ctx context.Context) (_ observed.Registration, err error) {
	if c.registration, err = c.Kafka.DescribeCluster(ctx); err == nil {
		err = c.target.is(c.registration.ClusterID)
	}
	return c.registration, err
}

// Partitions implements traffic.Kafka.
func (c *sampledCluster) Partitions(ctx context.Context) (_ []observed.Partition, err error) {
	c.partitions, err = c.Kafka.Partitions(ctx)
	c.listed = err == nil
	return c.partitions, err
}
