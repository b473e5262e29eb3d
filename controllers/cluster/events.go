package cluster

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
)

// reason is the reason field of an Event.
type reason string

const (
	reasonClusterCreated        reason = "ClusterCreated"
	reasonClusterRestored       reason = "ClusterRestored"
	reasonClusterNotStarted     reason = "ClusterNotStarted"
	reasonStrimziPodSetExists   reason = plan.ReasonStrimziPodSetExists
	reasonStrimziPodsRemain     reason = plan.ReasonStrimziPodsRemain
	reasonEntityOperatorRuns    reason = plan.ReasonStrimziEntityOperatorRuns
	reasonNoOperator            reason = "NoOperator"
	reasonInvalidResource       reason = "InvalidResource"
	reasonCordoned              reason = "Cordoned"
	reasonUncordoned            reason = "Uncordoned"
	reasonCordonRefused         reason = "CordonRefused"
	reasonOptionsChanged        reason = "OptionsChanged"
	reasonOptionRefused         reason = "OptionRefused"
	reasonScaleDownHeld         reason = "ScaleDownHeld"
	reasonDrained               reason = "Drained"
	reasonBrokerRestored        reason = "BrokerRestored"
	reasonRebalancing           reason = "Rebalancing"
	reasonRebalanced            reason = "Rebalanced"
	reasonRebalanceStopped      reason = "RebalanceStopped"
	reasonRebalanceFailed       reason = "RebalanceFailed"
	reasonNobodyMovesReplicas   reason = autorebalance.ReasonNobodyMoves
	reasonBrokerRemoved         reason = "BrokerRemoved"
	reasonBrokerUnregistered    reason = "BrokerUnregistered"
	reasonRestarting            reason = "Restarting"
	reasonMetadataVersionRaised reason = "MetadataVersionRaised"
	reasonVersionRefused        reason = "VersionRefused"
	reasonEmptyDiskFormatted    reason = "EmptyDiskFormatted"
	reasonBrokerDiskEmpty       reason = "BrokerDiskEmpty"
)

// action returns the Event's action field, which the Events API requires. It says what the controller was doing.
func (r reason) action() string {
	switch r {
	case reasonCordoned, reasonUncordoned, reasonCordonRefused, reasonOptionsChanged, reasonOptionRefused:
		return "Configure"
	case reasonScaleDownHeld, reasonDrained, reasonBrokerRestored, reasonBrokerRemoved, reasonBrokerUnregistered:
		return "ScaleDown"
	case reasonRebalancing, reasonRebalanced, reasonRebalanceStopped, reasonRebalanceFailed, reasonNobodyMovesReplicas:
		return "Rebalance"
	case reasonRestarting:
		return "Restart"
	case reasonMetadataVersionRaised, reasonVersionRefused:
		return "Upgrade"
	}
	return "Reconcile"
}

// isWarning reports whether the Event has type Warning.
func (r reason) isWarning() bool {
	switch r {
	case reasonEmptyDiskFormatted, reasonClusterNotStarted, reasonStrimziPodSetExists, reasonNoOperator, reasonInvalidResource, reasonCordonRefused, reasonOptionRefused,
		reasonVersionRefused, reasonRebalanceFailed, reasonNobodyMovesReplicas, reasonStrimziPodsRemain, reasonEntityOperatorRuns, reasonBrokerDiskEmpty:
		return true
	}
	return false
}

// record records an Event about something that just happened.
func (r reason) record(to events.Recorder, about, related runtime.Object, note string, args ...any) {
	eventType := corev1.EventTypeNormal
	if r.isWarning() {
		eventType = corev1.EventTypeWarning
	}
	to.Eventf(about, related, eventType, string(r), r.action(), note, args...)
}

// event records an Event about the Kafka.
func (r *reconciliation) event(related runtime.Object, why reason, note string, args ...any) {
	why.record(r.recorder, r.state.Kafka, related, note, args...)
}

// podOrReference returns the pod that an Event is related to, or a stub with the pod's name if the pod does not exist.
func (r *reconciliation) podOrReference(name string) runtime.Object {
	if pod := r.state.Pods[name]; pod != nil {
		return pod
	}
	return &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: r.key.Namespace, Name: name}}
}

// eventOnce records an Event about a state that lasts for many reconciliations, such as an invalid resource, and does not
// repeat the Event until its note changes. An empty note means that the state has ended.
func (r *reconciliation) eventOnce(why reason, note string) {
	if r.history.reported.IsNew(why, note) {
		r.event(nil, why, "%s", note)
	}
}
