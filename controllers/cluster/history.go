package cluster

import (
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/connection"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/kube/events"
)

// history remembers what earlier reconciliations of a cluster observed, sent and reported. It is kept only in memory. If it
// is lost, the evidence is gathered again, and Events about lasting states are recorded again.
type history struct {
	// evidence is what the next plan builds on.
	evidence plan.Evidence
	// reported are the lasting states that Events have reported.
	reported events.Once[reason]
	// unconfirmedCordons has the requested cordon (see brokerconfig.File) of each broker for which a request to set or lift
	// the cordon got no response.
	unconfirmedCordons map[int32]string
	// sent are changes that brokers may not show yet.
	sent connection.RecentChanges
	// optionsChangingSince is the start of the current series of reconciliations that all changed dynamic configs. It is
	// zero if the last reconciliation changed none.
	optionsChangingSince time.Time
	// refused are pods that the API server refused.
	refused refusedPods
	// awaitsStrimziSince is when a new cluster began to wait in case Strimzi creates it; zero if it does not wait.
	awaitsStrimziSince time.Time
	// faultSince is when the current, possibly transient fault began; zero if the cluster has none.
	faultSince time.Time
}

func (r *reconciler) historyOf(kafka *apiv1.Kafka) *history {
	h := r.histories.Of(kafka)
	if h.unconfirmedCordons == nil {
		h.unconfirmedCordons, h.evidence.RefusedOptions = map[int32]string{}, map[string]string{}
	}
	return h
}

// recordOptionChange remembers whether a reconciliation changed dynamic configs.
func (h *history) recordOptionChange(changed bool, now time.Time) {
	if !changed {
		h.optionsChangingSince = time.Time{}
	} else if h.optionsChangingSince.IsZero() {
		h.optionsChangingSince = now
	}
}
