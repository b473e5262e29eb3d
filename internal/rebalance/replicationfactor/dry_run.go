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

// dryRun finds out whether Cruise Control serves this cluster, before it executes anything.
func (e *Engine) dryRun(ctx context.Context, d *delegation) error {
	result, err := d.execution.CruiseControl.Submit(ctx, d.request(), d.dryRunTask)
	if errors.Is(err, cruisecontrol.ErrPending) {
		d.dryRunTask = result.Task
		return err
	}
	d.dryRunTask = ""
	if err != nil {
		return err
	}
	limits, err := e.opts.Limits(ctx)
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
	if err := cmp.Or(sameHosts(limits, result), sameBrokers(registration, partitions, result)); err != nil {
		return fmt.Errorf("%w: %w", errOtherCluster, err)
	}
	d.sameCluster = true
	return nil
}

// sameHosts returns an error if the brokers' host names in the result of a dry run do not belong to the Kafka resource. It
// checks nothing for a cluster without a Kafka resource.
func sameHosts(limits Limits, result cruisecontrol.Result) error {
	if limits.Name == "" {
		return nil
	}
	return kafkarebalance.CheckCluster(&apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: limits.Namespace, Name: limits.Name}}, result)
}

// sameBrokers returns an error if the broker IDs in the result of a dry run differ from those in Kafka. Only brokers with
// replicas are compared, because Cruise Control notices added and removed brokers only after a delay.
func sameBrokers(registration observed.Registration, partitions []observed.Partition, result cruisecontrol.Result) error {
	used := map[int32]bool{}
	for i := range partitions {
		for _, id := range partitions[i].Replicas {
			used[id] = true
		}
	}
	for _, theirs := range result.Brokers {
		if _, registered := registration.Broker(theirs.Broker); theirs.Replicas > 0 && !registered && !used[theirs.Broker] {
			return fmt.Errorf("it has replicas on broker %d, which this cluster does not have; check its bootstrap.servers", theirs.Broker)
		}
	}
	for _, ours := range registration.Brokers {
		if used[ours.ID] && !ours.Fenced && !slices.ContainsFunc(result.Brokers, func(b cruisecontrol.BrokerLoad) bool { return b.Broker == ours.ID }) {
			return fmt.Errorf("it does not know broker %d; unless that broker is new, check its bootstrap.servers", ours.ID)
		}
	}
	return nil
}
