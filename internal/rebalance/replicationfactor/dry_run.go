package replicationfactor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
)

// errOtherCluster means that the result of a dry run does not match this Kafka cluster. The check is needed because Cruise
// Control knows topics only by their names (RunnableUtils.topicsForReplicationFactorChange), and does not report the ID of
// its cluster. A misconfigured Cruise Control would change topics of the same name in another cluster.
var errOtherCluster = errors.New("no replicas are changed, because Cruise Control may serve another Kafka cluster")

// verifyClusterByDryRun checks that Cruise Control serves this Kafka cluster, before it is asked to change a batch of topics.
// It sends the batch as a dry run, and compares the brokers in the response with those in Kafka.
func (e *Engine) verifyClusterByDryRun(ctx context.Context, batch *cruiseControlBatch) error {
	result, err := batch.execution.CruiseControl.Submit(ctx, batch.request(), batch.dryRunTask)
	if errors.Is(err, cruisecontrol.ErrPending) {
		batch.dryRunTask = result.Task
		return err
	}
	batch.dryRunTask = ""
	if err != nil {
		return err
	}
	settings, err := e.opts.ClusterSettings(ctx)
	if err != nil {
		return err
	}
	registration, err := e.kafka.DescribeCluster(ctx)
	if err != nil {
		return err
	}
	partitions, err := e.kafka.Partitions(ctx)
	if err != nil {
		return err
	}
	if err := cmp.Or(checkBrokerHosts(settings, result), checkBrokerIDs(registration, partitions, result)); err != nil {
		return fmt.Errorf("%w: %w", errOtherCluster, err)
	}
	batch.isClusterVerified = true
	return nil
}

// checkBrokerHosts returns an error if the brokers' host names in the result of a dry run belong to another Kafka resource.
// The type Limits holds all settings of the cluster, including the namespace and name of its Kafka resource. If the cluster
// has no Kafka resource, nothing is checked.
func checkBrokerHosts(settings Limits, result cruisecontrol.Result) error {
	if settings.Name == "" {
		return nil
	}
	return kafkarebalance.CheckCluster(&apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: settings.Namespace, Name: settings.Name}}, result)
}

// checkBrokerIDs returns an error if the broker IDs in the result of a dry run differ from those in Kafka. Only brokers with
// replicas are compared, because Cruise Control notices added and removed brokers only after a delay.
func checkBrokerIDs(registration observed.Registration, partitions []observed.Partition, result cruisecontrol.Result) error {
	hasReplicas := map[int32]bool{}
	for i := range partitions {
		for _, id := range partitions[i].Replicas {
			hasReplicas[id] = true
		}
	}
	for _, load := range result.Brokers {
		if _, registered := registration.Broker(load.Broker); load.Replicas > 0 && !registered && !hasReplicas[load.Broker] {
			return fmt.Errorf("it reports replicas on broker %d, which this cluster does not have; check its bootstrap.servers",
				load.Broker)
		}
	}
	for _, broker := range registration.Brokers {
		if hasReplicas[broker.ID] && !broker.Fenced &&
			!slices.ContainsFunc(result.Brokers, func(b cruisecontrol.BrokerLoad) bool { return b.Broker == broker.ID }) {
			return fmt.Errorf("it does not know broker %d; unless that broker is new, check its bootstrap.servers", broker.ID)
		}
	}
	return nil
}
