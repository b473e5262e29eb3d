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
	// earlierObservations has what package plan needs from earlier reconciliations, such as since when a broker that is being
	// removed has had no replicas.
	earlierObservations plan.Evidence
	// reportedStates remembers the ongoing states, such as an invalid resource, for which an Event was recorded, so that the
	// Event is not repeated.
	reportedStates events.Once[eventReason]
	// unconfirmedCordons has, by broker ID, the value of cordoned.log.dirs from the last request to change that config, if the
	// request got no response. An empty value means that the request was to uncordon the broker.
	unconfirmedCordons map[int32]string
	// recentChanges has the config changes and unregistrations that Kafka accepted, but that brokers may not report yet.
	recentChanges connection.RecentChanges
	// configsChangingSince is when dynamic broker configs began to change, if every reconciliation since then has changed some.
	// It is zero if the last reconciliation changed none.
	configsChangingSince time.Time
	// refusedPods are the pods that the API server refused to create.
	refusedPods refusedPods
	// waitingForStrimziSince is when Sluice began to delay the creation of a new cluster, to see whether Strimzi creates the
	// cluster first. It is zero if Sluice is not waiting.
	waitingForStrimziSince time.Time
	// faultSince is when the Kafka became unready because of a failure that may end by itself, such as a failed request or
	// image pull. It is zero if there is no such failure. See hideTransientFault.
	faultSince time.Time
}

func (r *reconciler) historyOf(kafka *apiv1.Kafka) *history {
	h := r.histories.Of(kafka)
	if h.unconfirmedCordons == nil {
		h.unconfirmedCordons, h.earlierObservations.RefusedOptions = map[int32]string{}, map[string]string{}
	}
	return h
}

// recordConfigChange remembers whether a reconciliation changed dynamic configs.
func (h *history) recordConfigChange(changed bool, now time.Time) {
	if !changed {
		h.configsChangingSince = time.Time{}
	} else if h.configsChangingSince.IsZero() {
		h.configsChangingSince = now
	}
}
