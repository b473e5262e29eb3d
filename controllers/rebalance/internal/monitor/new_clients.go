package monitor

import (
	"context"
	"encoding/json"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/kube/brokerhosts"
)

// probe updates h.newClients every observed.ProbeInterval, and in every check while new clients fail.
func (h *history) probe(ctx context.Context, prober health.Prober, resource *apiv1.Kafka, now time.Time) error {
	h.newClients.At, h.newClients.RenewBefore = now, renewBefore(resource)
	if now.Sub(h.probedAt) < observed.ProbeInterval && !h.newClients.HaveFailed() {
		return nil
	}
	ctx = brokerhosts.WithSharedLookups(ctx)
	connections, err := prober.TryNewConnections(ctx)
	if err != nil || len(connections) == 0 {
		return err // if the API server has supplied no address, the last result counts, and the next check tries again
	}
	// Applications often use a TLS listener while Sluice uses another listener.
	var ports []int32
	for _, l := range resource.Spec.Kafka.Listeners {
		if l.TLS {
			ports = append(ports, int32(l.Port))
		}
	}
	certificates, err := prober.Certificates(ctx, ports)
	if err == nil {
		h.newClients.Connections, h.newClients.Certificates, h.probedAt = connections, certificates, now
	}
	return err
}

// renewBefore returns spec.clusterCa.renewalDays, or zero if it is not set.
func renewBefore(resource *apiv1.Kafka) time.Duration {
	var ca struct{ RenewalDays uint16 }
	if resource.Spec.ClusterCA == nil || json.Unmarshal(resource.Spec.ClusterCA.Raw, &ca) != nil {
		return 0
	}
	return time.Duration(ca.RenewalDays) * 24 * time.Hour
}
