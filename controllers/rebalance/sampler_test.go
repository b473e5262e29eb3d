package rebalance

import (
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"
	ctrl "sigs.k8s.io/controller-runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/sampler"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// sampled is a sampler beside a reconciler. Each of the 15 partitions that broker 0 leads gets 100 kB/s, which one group reads.
type sampled struct {
	*sampler.Reconciler
	e        *env
	registry *prometheus.Registry
}

var sampledTarget = driver.Cluster{Name: kafkaKey, ID: simulated.ClusterID}

func (e *env) sampled() sampled {
	for p := range int32(15) {
		e.kafka.Write("orders", 2*p, 100_000)
	}
	e.kafka.Consume("billing", simulated.Group{Topics: []string{"orders"}})
	registry := prometheus.NewPedanticRegistry()
	shared := *e.shared
	shared.Metrics = metrics.NewRebalance(registry)
	s := sampled{sampler.New(&shared, e.measurements), e, registry}
	e.t.Cleanup(s.Close)
	return s
}

func (e *env) askForTraffic() {
	e.editKafka(func(k *apiv1.Kafka) { k.Annotations[apiv1.AnnotationTraffic] = "true" })
}

// run lets some time pass, unless the cluster is not sampled.
func (s sampled) run(d time.Duration) {
	s.e.t.Helper()
	for end := s.e.clock.Now().Add(d); !s.e.clock.Now().After(end); {
		result, err := s.Reconcile(ctrl.LoggerInto(s.e.t.Context(), logr.Discard()), kafkaKey)
		if s.e.must(err); result.RequeueAfter == 0 {
			return
		}
		s.e.kafka.Step(result.RequeueAfter)
	}
}

// series are named by the metric and the values of their own labels.
func (s sampled) series() map[string]float64 {
	families, err := s.registry.Gather()
	s.e.must(err)
	all := map[string]float64{}
	for _, f := range families {
		for _, m := range f.GetMetric() {
			name := []string{strings.TrimSuffix(strings.TrimPrefix(f.GetName(), "sluice_traffic_"), "_bytes_per_second")}
			for _, l := range m.GetLabel() {
				if l.GetName() != "namespace" && l.GetName() != "cluster" {
					name = append(name, l.GetValue())
				}
			}
			all[strings.Join(name, " ")] = m.GetGauge().GetValue()
		}
	}
	return all
}

func (s sampled) wantNothingKept() {
	s.e.t.Helper()
	if series := s.series(); len(series)+s.e.measurements.Len()+s.e.clients > 0 {
		s.e.t.Errorf("%d measurements, %d clients and these series are kept: %v", s.e.measurements.Len(), s.e.clients, series)
	}
}

func TestTrafficIsNotSampledForATemplateOrWithoutTheTrafficAnnotation(t *testing.T) {
	e := newEnv(t, newRebalance("plain"), newRebalance("template", apiv1.AnnotationTraffic, "true", apiv1.AnnotationRebalanceTemplate, "true"))
	s := e.sampled()
	if s.run(time.Minute); len(e.kafka.Calls()) > 0 {
		t.Errorf("Kafka was asked: %v", e.kafka.Calls())
	}
}

func TestTrafficMetricsAreExportedWhileARebalanceLocksTheCluster(t *testing.T) {
	e := newEnv(t)
	s := e.sampled()
	e.kafka.Write("orders", 28, 600_000)
	e.askForTraffic()
	e.shared.Locks.Acquire(simulated.ClusterID, "another")
	s.run(2 * time.Minute)
	got := s.series()
	for name, want := range map[string]float64{
		"broker 0 in": 2e6, "broker 0 leader_in": 2e6, "broker 0 out": 4e6, "broker 1 in": 2e6, "broker 1 out": 0, "broker 2 in": 0,
		"partition in 28 orders": 6e5, "partition out 0 orders": 1e5, "window_seconds": 120, "blind_spot ConsumersWithoutGroup": 1,
	} {
		if value, there := got[name]; !there || math.Abs(value-want) > want/100 {
			t.Errorf("%s is not %v: %v", name, want, got)
		}
	}
	if len(got) != 3*3+20+2+1 || len(e.writes)+len(e.events)+e.kafka.Writes() > 0 {
		t.Errorf("%d series, writes %v, Events %v, %d writes to Kafka", len(got), e.writes, e.events, e.kafka.Writes())
	}
	e.kafka.Kill(1)
	s.run(time.Minute)
	got = s.series()
	if _, there := got["broker 1 in"]; there || math.Abs(got["broker 0 out"]-2e6) > 2e4 {
		t.Errorf("a follower that is down still counts: %v", got)
	}
}

func TestTrafficSamplingStopsWhenItIsNoLongerRequested(t *testing.T) {
	for name, change := range map[string]func(*env){
		"with the annotation":     func(e *env) { e.editKafka(func(k *apiv1.Kafka) { delete(k.Annotations, apiv1.AnnotationTraffic) }) },
		"with the Kafka":          func(e *env) { e.must(e.store.Delete(e.user(), newKafka())) },
		"with another cluster ID": func(e *env) { e.editKafka(func(k *apiv1.Kafka) { k.Status.ClusterID = "another" }) },
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			s := e.sampled()
			e.askForTraffic()
			if s.run(2 * time.Minute); len(s.series()) == 0 {
				t.Fatal("nothing is measured")
			}
			change(e)
			s.run(0)
			s.wantNothingKept()
		})
	}
}

func TestStaleTrafficMeasurementIsDiscarded(t *testing.T) {
	e := newEnv(t)
	s := e.sampled()
	e.askForTraffic()
	s.run(10 * time.Minute)
	e.kafka.Fail(func(simulated.Call) simulated.Fault { return simulated.Fault{Err: errors.New("connection refused")} })
	s.run(sampler.StaleAfter + time.Minute)
	s.wantNothingKept()
	if len(e.events) != 1 || !strings.Contains(e.events[0], "connection refused") {
		t.Errorf("the Events are %q", e.events)
	}
	e.kafka.Fail(nil)
	s.run(2 * time.Minute)
	if m := e.measurements.LongTermMean(sampledTarget); m == nil || m.Window.Length() != 2*time.Minute {
		t.Errorf("after the outage the mean is %v", m)
	}
}
