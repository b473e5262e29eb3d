package e2e

import (
	"context"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cli/status"
	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestStatusCommandShowsHowToUnblockAStrimziCluster gets a cluster stuck in several ways, and frees it only with what `sluice
// status` prints. Each step continues where the last one ended.
func TestStatusCommandShowsHowToUnblockAStrimziCluster(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Health)
	c, operator := startImitation(t)
	b := &beside{cluster: c, strimzi: operator}
	b.createCluster()
	b.await(2*time.Minute, b.sluiceKnows(0, 1, 2))
	b.awaitQuietStatus()

	t.Log("a paused move")
	b.annotateKafka(apiv1.AnnotationPauseRebalance, "true")
	b.annotateKafka(apiv1.AnnotationReplicationThrottle, "1MB")
	b.scale("brokers", 4)
	b.await(3*time.Minute, b.registered(0, 1, 2, 3))
	b.awaitStatus("Paused").says("broker 3", apiv1.AnnotationPauseRebalance).paste("annotate")
	b.awaitStatus("FillingBrokers")
	b.annotateKafka(apiv1.AnnotationReplicationThrottle, nil)
	b.settlesWith(0, 1, 2, 3)

	t.Log("a proposal that waits for approval")
	b.putOn("bulk", slices.Repeat([][]int32{{0, 1, 2}}, besidePartitions)...)
	b.settlesWith(0, 1, 2, 3)
	b.annotateKafka(apiv1.AnnotationRebalanceRequest, "full")
	b.awaitStatus("ProposalReady").paste("get configmap").paste("annotate")
	b.await(2*time.Minute, b.stateIs("Ready"))
	b.annotateKafka(apiv1.AnnotationRebalanceRequest, nil)

	t.Log("a scale-down that does not fit")
	// Admission refuses the scale-down once it knows the topic, so the topic comes second, but before Strimzi's cordon.
	b.annotateKafka(apiv1.AnnotationPauseRebalance, "true")
	operator.hold(t)
	b.scale("brokers", 3)
	b.createTopic("wide", 1, 4)
	operator.release(t)
	b.annotateKafka(apiv1.AnnotationPauseRebalance, nil)
	b.awaitStatus("RebalanceFailed").says("broker 3", "wide").paste("scale")
	b.awaitQuietStatus()
	b.deleteTopics("wide")
	b.settlesWith(0, 1, 2, 3)
	b.await(2*time.Minute, func(context.Context) error {
		return kubectl(t, b.plane, "scale", "kafkanodepool", "brokers", "-n", namespace, "--replicas=3", "--dry-run=server").Run()
	})

	t.Log("a scale-down that nobody empties, and that then cannot connect")
	b.annotateKafka(apiv1.AnnotationSluiceRebalance, nil)
	b.annotateKafka(apiv1.AnnotationTopicsCredentials, nil)
	b.scale("brokers", 3)
	b.awaitStatus(apiv1.ReasonScaleDownPreventionCheck).paste("annotate")
	b.awaitStatus("NotObserved")
	b.awaitStatus("CannotConnect").says("broker 3", apiv1.AnnotationTopicsCredentials).paste("annotate")
	b.settlesWith(0, 1, 2)
	b.awaitQuietStatus()

	t.Log("a broker that was left demoted")
	b.annotateKafka(apiv1.AnnotationDemote, "1")
	b.awaitStatus("Demoted").says("broker 1").paste("annotate")
	b.await(2*time.Minute, b.isGone(&corev1.ConfigMap{}, name+"-sluice-leaders"))
	b.records.stopAndVerify()
}

// TestStatusCommandPrintsWorkingFixesForProblemsSuchAsTopicConflicts gets a cluster that Sluice runs stuck, and frees it only
// with what `sluice status` prints.
func TestStatusCommandPrintsWorkingFixesForProblemsSuchAsTopicConflicts(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Health)
	c := startCluster(t, clusterOptions{pools: twoBrokers(), kafka: oneReplica, byHand: true})
	create(t, c.client, kafkaTopicOf("orders", 4))
	c.awaitQuietStatus()
	c.fill("orders", 4, 100_000)

	t.Log("a conflict between topics")
	c.shell("kubectl label namespace kafka sluice.dev/admission=disabled")
	twin := kafkaTopicOf("twin", 4)
	twin.Spec.TopicName = new("orders")
	c.await(time.Minute, func(ctx context.Context) error { return c.client.Create(ctx, twin) })
	c.shell("kubectl label namespace kafka sluice.dev/admission-")
	c.awaitStatus(apiv1.ReasonResourceConflict).says("twin", "kafka/orders").paste("annotate")
	c.awaitQuietStatus()
	c.shell("kubectl delete kafkatopic twin -n kafka")
	c.holdsSomeOf("orders", 0, 1)

	t.Log("a KafkaRebalance that waits for approval, in a paused cluster")
	c.putOn("orders", []int32{1}, []int32{1}, []int32{1}, []int32{1})
	rebalance := &apiv1.KafkaRebalance{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "even", Labels: map[string]string{apiv1.LabelCluster: name}}}
	create(t, c.client, rebalance)
	proposal := c.awaitStatus("ProposalReady")
	c.annotateKafka(apiv1.AnnotationPauseReconciliation, "true")
	proposal.paste("describe").paste("annotate")
	c.awaitStatus(apiv1.ConditionReconciliationPaused).paste("annotate kafka ")
	c.await(2*time.Minute, c.rebalanceIs(rebalance, apiv1.RebalanceReady))

	t.Log("a user who may only read the Kafka resources")
	c.shell(`kubectl create role reader -n kafka --verb=list --resource=kafkas,kafkatopics
		kubectl create rolebinding reader -n kafka --role=reader --user=reader`)
	t.Log("\n" + c.shell(statusCommandAsReader))
	if r := c.statusReport(statusCommandAsReader); r.Clusters[0].Topics.Ready != 1 || r.Clusters[0].Health.State != health.Unknown ||
		!slices.Contains(r.FailedRequests, status.FailedRequest{Verb: "get", Resource: "configmaps", Namespace: namespace}) {
		t.Errorf("%+v", r)
	}

	t.Log("an operator that is down")
	c.shell("kubectl scale deployment sluice -n sluice --replicas=0")
	c.operator.Kill()
	c.awaitStatus("OperatorDown").says(string(health.Unknown)).paste("scale")
	c.shell("kubectl wait deployment sluice -n sluice --for=jsonpath={.spec.replicas}=1 --timeout=0")
	c.startOperator() // here it is a process, which no Deployment starts
	c.awaitQuietStatus()

	t.Log("a broker that was removed with the only replica of a partition")
	c.putOn("orders", []int32{0}, []int32{1}, []int32{1}, []int32{1})
	c.annotateKafka(apiv1.AnnotationSkipScaleDownCheck, "true")
	c.scale("brokers", 0)
	c.await(3*time.Minute, c.registered(1))
	c.await(time.Minute, c.warns("OfflinePartitions"))
	c.awaitStatus("OfflinePartitions").says("orders-0", apiv1.AnnotationNextNodeIDs)
	c.awaitFreeIDs(0)
	c.shell("kubectl annotate kafkanodepool brokers -n kafka 'strimzi.io/next-node-ids=[0]'")
	c.scale("brokers", 1)
	c.await(time.Minute, c.hasEvent("BrokerDiskEmpty", "orders-0"))
	c.awaitQuietStatus()

	t.Log("a broker that lost its disk")
	c.putOn("orders", []int32{1}, []int32{1}, []int32{1}, []int32{0})
	c.loseDisks(podOf("brokers", 0))
	c.await(time.Minute, c.hasEvent("BrokerDiskEmpty", "orders-3"))
}
