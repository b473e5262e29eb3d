package rebalance

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/monitor"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/records"
	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

const healthConfigMap = "my-cluster-sluice-health"

// monitored is the reconciler of the health, with its own metrics and the types of its Events.
type monitored struct {
	*env
	monitor    *monitor.Reconciler
	registry   *prometheus.Registry
	eventTypes []string
}

func (e *env) monitored() *monitored {
	m := &monitored{env: e, registry: prometheus.NewPedanticRegistry()}
	shared := *e.shared
	shared.Metrics, shared.Recorder = metrics.NewRebalance(m.registry), m
	m.monitor = monitor.New(&shared, true)
	return m
}

func (m *monitored) Eventf(_, _ runtime.Object, eventType, reason, _, _ string, _ ...any) {
	m.eventTypes = append(m.eventTypes, eventType+" "+reason)
}

// run reconciles for some time, at least once, and returns the stored record.
func (m *monitored) run(d time.Duration) (record health.Record) {
	m.t.Helper()
	for end := m.clock.Now().Add(d); !m.clock.Now().After(end); {
		result, err := m.monitor.Reconcile(logr.NewContext(m.t.Context(), logr.Discard()), kafkaKey)
		if m.must(err); result.RequeueAfter == 0 {
			break
		}
		m.kafka.Step(result.RequeueAfter)
	}
	if cm := m.configMap(healthConfigMap); cm != nil {
		record, _ = health.ParseRecord(cm.Data)
	}
	return record
}

func (m *monitored) series() map[string]float64 {
	return sampled{e: m.env, registry: m.registry}.series()
}

func (m *monitored) want(state health.State, events ...string) health.Record {
	m.t.Helper()
	record := m.run(2 * time.Minute)
	if record.State != state || m.series()["sluice_health_state "+string(state)] != 1 || !slices.Equal(m.eventTypes, events) {
		m.t.Fatalf("want %s and %q, got %+v, %q and %v", state, events, record, m.eventTypes, m.series())
	}
	m.eventTypes = nil
	return record
}

func TestOperatorRestartDoesNotRewriteAnUnchangedHealthReport(t *testing.T) {
	for name, e := range map[string]*env{"own": newEnv(t), "beside Strimzi": newStrimziEnv(t).env} {
		e.kafka.Create("scratch", [][]int32{{2}}, 1000)
		e.kafka.Write("orders", 0, 1_000_000)
		// Both checks come before the first heartbeat.
		for range 2 {
			if record := e.monitored().run(5 * time.Second); record.State != health.Healthy {
				t.Errorf("%s: %+v", name, record)
			}
		}
		ofHealth := slices.DeleteFunc(slices.Clone(e.writes), func(w string) bool { return w == "create ConfigMap "+factsConfigMap && name != "own" })
		if len(ofHealth) != 1 || e.kafka.Writes() > 0 {
			t.Errorf("%s: writes %q, and %d to Kafka", name, e.writes, e.kafka.Writes())
		}
	}
}

func TestBrokerRestartCausesNoWarningEvent(t *testing.T) {
	m := newEnv(t).monitored()
	m.want(health.Healthy)
	for broker := range int32(2) {
		m.kafka.Kill(broker)
		m.kafka.Step(time.Minute)
		m.want(health.Degraded, "Normal HealthChanged")
		// The alerts are timed for each broker.
		if s := m.series(); s[fmt.Sprintf("sluice_health_problem %d UnderReplicated", broker)] != 1 || s[fmt.Sprintf("sluice_health_problem %d UnderReplicated", 1-broker)] != 0 {
			t.Errorf("while broker %d is down: %v", broker, s)
		}
		m.kafka.Start(broker)
		m.want(health.Healthy, "Normal HealthChanged")
	}
}

func TestOfflinePartitionIsReportedOnceAndKeepsItsStartTimeAcrossOperatorRestarts(t *testing.T) {
	m := newEnv(t).monitored()
	m.kafka.Create("scratch", [][]int32{{2}}, 1000)
	m.kafka.Wipe(2)
	first := m.want(health.Unavailable, "Warning HealthChanged")
	if p := first.Problems[0]; p.Kind != health.OfflinePartitions || !strings.Contains(p.Message, "scratch-0") || m.series()["sluice_health_partitions OfflinePartitions"] != 1 {
		t.Errorf("%+v, %v", first, m.series())
	}
	later := m.env.monitored().want(health.Unavailable)
	if first.ObservedAt = later.ObservedAt; !reflect.DeepEqual(first, later) {
		t.Errorf("after a restart, %+v became %+v", first, later)
	}
}

func TestHealthReportListsTheControllerPodsWhenNoControllerIsActive(t *testing.T) {
	e := newStrimziEnv(t)
	e.editPool(func(p *apiv1.KafkaNodePool) { p.Spec.Roles = append(p.Spec.Roles, apiv1.RoleController) })
	e.kafka.Fail(func(call simulated.Call) (f simulated.Fault) {
		if call.Name == "Quorum" || call.Name == "Partitions" {
			f.Err = errors.New("timeout")
		}
		return f
	})
	m := e.monitored()
	record := m.want(health.Unavailable, "Warning HealthChanged")
	if p := record.Problems[0]; p.Kind != health.NoActiveController || !strings.Contains(p.Message, "my-cluster-brokers-2") {
		t.Errorf("%+v", record)
	}
}

func TestHealthBecomesUnknownOnlyIfObservingKafkaKeepsFailing(t *testing.T) {
	m := newEnv(t).monitored()
	m.want(health.Healthy)
	m.undialled = errors.New("connection refused")
	m.run(0)
	m.undialled = nil
	m.want(health.Healthy)

	m.undialled = errors.New("connection refused")
	m.want(health.Unknown, "Warning HealthChanged")
	if _, isCounted := m.series()["sluice_health_partitions OfflinePartitions"]; isCounted {
		t.Error("partitions are counted without an answer")
	}
}

func TestHealthIsUnknownIfACLsHideTopicsOrBrokersBelongToAnotherCluster(t *testing.T) {
	for _, change := range []func(*env){
		func(e *env) { e.kafka.Hide("orders", true) },
		func(e *env) { e.editKafka(func(k *apiv1.Kafka) { k.Status.ClusterID = "another" }) },
	} {
		m := newEnv(t).monitored()
		m.want(health.Healthy)
		change(m.env)
		m.want(health.Unknown, "Warning HealthChanged")
	}
}

func TestThrottlesOfARunningRebalanceAreNotReportedAsLeftovers(t *testing.T) {
	m := newEnv(t).monitored()
	m.kafka.SetLists("orders", "0:0", "0:2")
	m.shared.Locks.Acquire(simulated.ClusterID, "a run")
	during := m.want(health.Healthy)
	m.shared.Locks.Release(simulated.ClusterID, "a run")
	if after := m.want(health.Healthy); len(during.Problems) != 0 || len(after.Problems) != 1 || after.Problems[0].Kind != health.LeftoverThrottles {
		t.Errorf("during the run %+v, afterwards %+v", during, after)
	}
}

func TestHealthConfigMapAndMetricsAreRemovedWhenSluiceStopsMonitoringAStrimziCluster(t *testing.T) {
	for _, annotations := range []map[string]string{nil, {apiv1.AnnotationSluiceManaged: "true"}} {
		m := newStrimziEnv(t).monitored()
		m.want(health.Healthy)
		m.editKafka(func(k *apiv1.Kafka) { k.Annotations = annotations })
		if m.run(0); m.configMap(healthConfigMap) != nil || len(m.series()) > 0 {
			t.Errorf("with %v, these are left: %v, %v", annotations, m.configMaps(), m.series())
		}
	}
}

func TestHealthMetricsAreExportedEvenIfTheReportCannotBeStored(t *testing.T) {
	for _, owners := range [][]metav1.OwnerReference{nil, {records.OwnerReference(apiv1.KindKafka, newKafka())}} {
		m := newEnv(t, &corev1.ConfigMap{
			ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: healthConfigMap, OwnerReferences: owners}, Data: map[string]string{"state": "Splendid"},
		}).monitored()
		if m.run(time.Minute); len(m.writes) > 0 || m.series()["sluice_health_state Healthy"] != 1 || !slices.Equal(m.eventTypes, []string{"Warning RecordUnreadable"}) {
			t.Errorf("writes %q, series %v, Events %q", m.writes, m.series(), m.eventTypes)
		}
	}
}
