package cluster

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
)

// eventReason is the reason field of an Event.
type eventReason string

const (
	reasonClusterCreated              eventReason = "ClusterCreated"
	reasonClusterRestored             eventReason = "ClusterRestored" // a cluster starts from existing disks
	reasonClusterNotStarted           eventReason = "ClusterNotStarted"
	reasonStrimziPodSetExists         eventReason = plan.ReasonStrimziPodSetExists
	reasonStrimziPodsRemain           eventReason = plan.ReasonStrimziPodsRemain
	reasonEntityOperatorRuns          eventReason = plan.ReasonStrimziEntityOperatorRuns
	reasonNoOperator                  eventReason = "NoOperator" // neither Sluice nor Strimzi runs the Kafka
	reasonInvalidResource             eventReason = "InvalidResource"
	reasonCordoned                    eventReason = "Cordoned"
	reasonUncordoned                  eventReason = "Uncordoned"
	reasonCordonRefused               eventReason = "CordonRefused"
	reasonBrokerConfigsChanged        eventReason = "OptionsChanged" // dynamic broker configs were changed
	reasonBrokerConfigRefused         eventReason = "OptionRefused"  // Kafka refused a dynamic broker config
	reasonScaleDownHeld               eventReason = "ScaleDownHeld"  // brokers are not known to be empty yet
	reasonDrained                     eventReason = "Drained"
	reasonBrokerRemovalReverted       eventReason = "BrokerRestored" // a broker got replicas during its removal
	reasonRebalancing                 eventReason = "Rebalancing"
	reasonRebalanced                  eventReason = "Rebalanced"
	reasonRebalanceStopped            eventReason = "RebalanceStopped"
	reasonRebalanceFailed             eventReason = "RebalanceFailed"
	reasonRebalanceControllerDisabled eventReason = autorebalance.ReasonRebalanceControllerDisabled // the rebalance controller is disabled
	reasonBrokerRemoved               eventReason = "BrokerRemoved"
	reasonBrokerUnregistered          eventReason = "BrokerUnregistered"
	reasonRestarting                  eventReason = "Restarting"
	reasonMetadataVersionRaised       eventReason = "MetadataVersionRaised"
	reasonVersionRefused              eventReason = "VersionRefused"
	reasonEmptyDiskFormatted          eventReason = "EmptyDiskFormatted"
	reasonBrokerDiskEmpty             eventReason = "BrokerDiskEmpty"
)

// action returns the Event's action field, which the Events API requires. It says what the controller was doing.
func (r eventReason) action() string {
	switch r {
	case reasonCordoned, reasonUncordoned, reasonCordonRefused, reasonBrokerConfigsChanged, reasonBrokerConfigRefused:
		return "Configure"
	case reasonScaleDownHeld, reasonDrained, reasonBrokerRemovalReverted, reasonBrokerRemoved, reasonBrokerUnregistered:
		return "ScaleDown"
	case reasonRebalancing, reasonRebalanced, reasonRebalanceStopped, reasonRebalanceFailed, reasonRebalanceControllerDisabled:
		return "Rebalance"
	case reasonRestarting:
		return "Restart"
	case reasonMetadataVersionRaised, reasonVersionRefused:
		return "Upgrade"
	}
	return "Reconcile"
}

// isWarning reports whether the Event has type Warning.
func (r eventReason) isWarning() bool {
	switch r {
	case reasonEmptyDiskFormatted, reasonClusterNotStarted, reasonStrimziPodSetExists, reasonNoOperator, reasonInvalidResource, reasonCordonRefused, reasonBrokerConfigRefused,
		reasonVersionRefused, reasonRebalanceFailed, reasonRebalanceControllerDisabled, reasonStrimziPodsRemain, reasonEntityOperatorRuns, reasonBrokerDiskEmpty:
		return true
	}
	return false
}

// record records an Event with this reason.
func (r eventReason) record(recorder events.Recorder, regarding, related runtime.Object, note string, args ...any) {
	eventType := corev1.EventTypeNormal
	if r.isWarning() {
		eventType = corev1.EventTypeWarning
	}
	recorder.Eventf(regarding, related, eventType, string(r), r.action(), note, args...)
}

// recordEvent records an Event about the Kafka. related is a second object that the Event concerns, such as a pod, or nil.
func (r *reconciliation) recordEvent(related runtime.Object, reason eventReason, note string, args ...any) {
	reason.record(r.recorder, r.state.Kafka, related, note, args...)
}

// podOrReference returns the pod that an Event is related to, or a stub with the pod's name if the pod does not exist.
func (r *reconciliation) podOrReference(name string) runtime.Object {
	if pod := r.state.Pods[name]; pod != nil {
		return pod
	}
	return &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: r.key.Namespace, Name: name}}
}

// recordEventOnce records an Event about a state that lasts for many reconciliations, such as an invalid resource, and does
// not repeat the Event until its note changes. An empty note means that the state has ended, and is the same as calling
// allowEventAgain.
func (r *reconciliation) recordEventOnce(reason eventReason, note string) {
	if r.history.reportedStates.IsNew(reason, note) {
		r.recordEvent(nil, reason, "%s", note)
	}
}

// allowEventAgain marks the state behind an Event as ended, so that recordEventOnce records the Event again if the state returns.
func (r *reconciliation) allowEventAgain(reason eventReason) { r.recordEventOnce(reason, "") }
