package cluster

import (
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/connection"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/kube/events"
)

// history remembers what earlier reconciliations of a cluster observed, sent and reported. It is kept only in memory. After a
// restart of the operator, waiting periods start over, and Events about ongoing problems are recorded once more.
type history struct {
	// evidence is what each plan passes on to the next plan, such as since when a leaving broker has been empty.
	evidence plan.Evidence
	// reported remembers the ongoing states, such as an invalid resource, for which an Event was recorded, so that the Event is
	// not repeated.
	reported events.Once[reason]
	// unconfirmedCordons has an entry for each broker whose last request to set or lift its cordon got no response. The value
	// is the requested value of cordoned.log.dirs, which is empty for lifting the cordon.
	unconfirmedCordons map[int32]string
	// sent has the config changes and unregistrations that Kafka accepted, but that brokers may not report yet.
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
