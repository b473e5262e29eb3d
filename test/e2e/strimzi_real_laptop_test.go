package e2e

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestRealStrimziClusterIsReachedWithOnlyAKubeconfig installs nothing of Sluice. The Kafka users have the ACLs of the example.
func TestRealStrimziClusterIsReachedWithOnlyAKubeconfig(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Strimzi)
	c, strimzi := startKubernetesForStrimzi(t)
	strimzi.install(t)
	create(t, c.client, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}})
	b := &beside{cluster: c, strimzi: strimzi}
	alice := b.userOfTheExample()
	alice.SetName("alice")
	alice.Object["spec"].(map[string]any)["authentication"] = map[string]any{"type": "tls"}
	b.createClusterWith(b.userOfTheExample(), alice)

	// The Kafka's annotation names the Secret with the password.
	withPassword := func(b *beside) { b.openLaptop("sluice").RunsAllCommands(b.t) }
	withCertificate := func(b *beside) { b.openLaptop("alice", "--secret", "alice").RunsAllCommands(b.t) }
	b.play("password", withPassword)
	b.play("client certificate", withCertificate)
	b.play("Kafka's tools", func(b *beside) { b.openLaptop("sluice").RunsPrintedKafkaTools(b.t) })
	b.play("failed reconciliation", func(b *beside) {
		b.patch(map[string]any{"spec": map[string]any{"kafka": map[string]any{"version": "4.1.0"}}})
		b.await(time.Minute, b.statusIs(statusOutline{
			Conditions: []string{"NotReady=True UnsupportedKafkaVersionException"}, ClusterID: true, KafkaVersion: true, Current: true,
		}))
		withPassword(b)
	})
	b.play("paused reconciliation", func(b *beside) {
		b.annotateKafka(apiv1.AnnotationPauseReconciliation, "true")
		b.await(time.Minute, b.statusIs(statusOutline{Conditions: []string{"ReconciliationPaused=True"}, ClusterID: true, Current: true}))
		withCertificate(b)
	})
	b.nothingIsThrottled()
	b.records.stopAndVerify()
}
