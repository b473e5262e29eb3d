package rebalance

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

const factsConfigMap = "my-cluster-sluice-facts"

// monitoredBesideStrimzi has three brokers in two racks, with the log directories that Strimzi gives them.
func monitoredBesideStrimzi(t *testing.T) *monitored {
	e := newStrimziEnv(t)
	var brokers []simulated.Broker
	for id := range int32(3) {
		brokers = append(brokers, simulated.Broker{
			ID: id, Rack: fmt.Sprint("zone-", id%2), LogDirs: []simulated.LogDir{{Path: brokerconfig.LogDirOf(4, id), Total: 100e9}},
		})
	}
	e.kafka = simulated.New(e.clock, simulated.Options{Brokers: brokers})
	e.kafka.Create("orders", [][]int32{{0, 1}, {1, 0}, {2, 1}}, 2e9)
	return e.monitored()
}

func (m *monitored) facts() facts.Cluster {
	m.t.Helper()
	cm := m.configMap(factsConfigMap)
	if cm == nil {
		m.t.Fatal("there are no facts")
	}
	published, err := facts.Decode(cm)
	m.must(err)
	return published
}

func TestSluiceWritesTheDiskUsageOfStrimziBrokersToAConfigMap(t *testing.T) {
	m := monitoredBesideStrimzi(t)
	m.run(0)
	published := m.facts()
	b, _ := published.Broker(0)
	want := facts.Volume{ID: 4, Replicas: 2, Bytes: 4e9, Capacity: 100e9, Used: 4e9}
	if b.Rack != "zone-0" || b.RackBoundReplicas != 2 || len(b.Volumes) != 1 || b.Volumes[0] != want || published.HighestFactor.Factor != 2 {
		t.Errorf("facts %+v", published)
	}
	if owner := metav1.GetControllerOf(m.configMap(factsConfigMap)); owner == nil || owner.Kind != apiv1.KindKafka {
		t.Errorf("the owner is %+v", owner)
	}

	m.kafka.Create("clicks", [][]int32{{0}}, 1000)
	m.run(0)
	if b, _ := m.facts().Broker(0); *b.Replicas != 3 || b.RackBoundReplicas != 2 {
		t.Errorf("after the next observation: %+v", b)
	}
}

func TestPublishedDiskUsageStaysValidWithFewWritesWhenTheClusterIsIdle(t *testing.T) {
	m := monitoredBesideStrimzi(t)
	for end := m.clock.Now().Add(2 * time.Hour); m.clock.Now().Before(end); {
		if m.run(0); !m.facts().ExpiresAt.After(m.clock.Now().Add(time.Minute)) {
			t.Fatalf("at %s, the facts expire at %s", m.clock.Now(), m.facts().ExpiresAt)
		}
	}
	if ofFacts := slices.DeleteFunc(m.writes, func(w string) bool { return strings.HasSuffix(w, healthConfigMap) }); len(ofFacts) > 12 {
		t.Errorf("want the facts every ten minutes, got %q", ofFacts)
	}
}

func TestPublishedDiskUsageExpiresWhileKafkaIsUnreachable(t *testing.T) {
	m := monitoredBesideStrimzi(t)
	m.want(health.Healthy)
	m.undialled = errors.New("connection refused")
	if m.run(0); m.facts().UnobservedSince == nil || len(m.facts().Brokers) != 3 {
		t.Errorf("facts %+v", m.facts())
	}
	if m.run(facts.LifetimeWithStrimzi); m.facts().ExpiresAt.After(m.clock.Now()) {
		t.Errorf("the facts are valid until %s", m.facts().ExpiresAt)
	}
	m.undialled = nil
	if m.run(0); m.facts().UnobservedSince != nil || !m.facts().ExpiresAt.After(m.clock.Now()) {
		t.Errorf("after Kafka has answered again: %+v", m.facts())
	}
}

func TestPublishingDiskUsageOverwritesAConfigMapOnlyIfSluiceLabeledIt(t *testing.T) {
	for isFacts, labels := range map[bool]map[string]string{true: facts.Labels("my-cluster"), false: nil} {
		m := monitoredBesideStrimzi(t)
		const left = `{"observedAt": "2026-01-01T00:00:00Z", "brokers": []}`
		m.must(m.store.Create(m.user(), &corev1.ConfigMap{
			ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: factsConfigMap, Labels: labels}, Data: map[string]string{facts.Key: left},
		}))
		m.want(health.Healthy)
		if replaced := m.facts().ExpiresAt != nil; replaced != isFacts {
			t.Errorf("with the labels %v: %+v", labels, m.facts())
		}
	}
}
