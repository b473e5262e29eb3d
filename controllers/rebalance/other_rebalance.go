package rebalance

import (
	"context"
	"errors"
	"fmt"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
)

// busyRetry is how often to try again while something else moves replicas.
const busyRetry = 10 * time.Second

// errBusy means that something else moves replicas of the cluster.
var errBusy = errors.New("replicas of this cluster are being moved by")

// checkOthers returns errBusy if another KafkaRebalance moves replicas of the cluster.
func (r *reconciliation) checkOthers(ctx context.Context) error {
	other, err := r.gatherer.otherRebalance(ctx, r.state)
	if other != "" {
		return fmt.Errorf("%w %s", errBusy, other)
	}
	return err
}

// otherRebalance returns another KafkaRebalance that is moving replicas of the same cluster; empty if there is
// none. It has priority even if this process has not continued it yet.
func (g gatherer) otherRebalance(ctx context.Context, s *state) (string, error) {
	var list apiv1.KafkaRebalanceList
	if err := g.cached.List(ctx, &list, client.InNamespace(s.Rebalance.Namespace)); err != nil {
		return "", fmt.Errorf("listing the KafkaRebalances of Kafka %s: %w", s.kafka.Name, err)
	}
	for i := range list.Items {
		r := &list.Items[i]
		if r.Name != s.Rebalance.Name && r.State() == apiv1.RebalanceRebalancing && kafkarebalance.KafkaOf(r) == s.kafka.Name &&
			kafkarebalance.Decide(kafkarebalance.Input{Rebalance: r}).Verb != kafkarebalance.Leave {
			return holder(r), nil
		}
	}
	return "", nil
}

// holder is the name of a KafkaRebalance in the messages of others that wait for it.
func holder(r *apiv1.KafkaRebalance) string {
	return "KafkaRebalance " + r.Namespace + "/" + r.Name
}
