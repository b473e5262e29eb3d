package rebalance

import (
	"context"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kube/podsets"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
)

// missing says why Sluice does not run a cluster; empty if it does.
func missing(name string, kafka *apiv1.Kafka) string {
	switch {
	case name == "":
		return fmt.Sprintf("metadata.labels: %s is missing; set it to the name of a Kafka", apiv1.LabelCluster)
	case kafka == nil || kafka.DeletionTimestamp != nil:
		return fmt.Sprintf("there is no Kafka %s in this namespace; create it, or correct the label %s", name, apiv1.LabelCluster)
	case !kafka.HandedOver():
		return fmt.Sprintf("no operator runs Kafka %s; for Sluice to run it, annotate it with %s: \"true\"", name, apiv1.AnnotationSluiceManaged)
	}
	return ""
}

// withoutSluice finds out who runs a cluster that Sluice does not run.
func (g gatherer) withoutSluice(ctx context.Context, s *state) (kafkarebalance.Cluster, error) {
	if s.begun && s.kafka != nil && s.kafka.DeletionTimestamp == nil {
		sets, err := podsets.Of(ctx, g.mapper, g.live, client.ObjectKeyFromObject(s.kafka))
		if len(sets) > 0 {
			return kafkarebalance.Foreign, err
		}
		return kafkarebalance.TakenBack, err
	}
	served, err := podsets.Served(g.mapper)
	if served && !s.begun { // Strimzi reports the missing Kafka
		return kafkarebalance.Foreign, err
	}
	return kafkarebalance.Missing, err
}
