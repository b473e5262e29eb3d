package plan

import (
	"fmt"
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/conditions"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// FillStatus sets the status of the Kafka except for its conditions. Fields that were not observed stay as they
// were.
func (p *Plan) FillStatus(s *State, observation observed.Cluster, status *apiv1.KafkaStatus) {
	status.ObservedGeneration = s.Kafka.Generation
	if p.NotStarted == nil { // NotStarted is the error that keeps a cluster without an ID from starting
		status.AutoRebalance = p.Rebalance.Status
		p.fillMetadataVersion(s, observation, status)
	}
	if len(p.Problems) > 0 || p.NotStarted != nil {
		return
	}
	if p.allNodesUpgraded(s, observation) {
		status.KafkaVersion = p.versions.desired
	}
	status.KafkaNodePools = nil
	for _, poolNodes := range p.nodeAssignment.pools {
		// Leave out a new pool that was refused because it would add controllers. The admission webhook treats each pool in
		// this list as part of the cluster, so it would accept the refused pool the next time that the pool is applied.
		if poolNodes.refusal == "" || len(poolNodes.Current) > 0 {
			status.KafkaNodePools = append(status.KafkaNodePools, apiv1.UsedNodePool{Name: poolNodes.pool.Name})
		}
	}
	status.Listeners = p.listenerStatuses()
}

// FillPoolStatus sets the status of a pool except for its conditions.
func (p *Plan) FillPoolStatus(pool *apiv1.KafkaNodePool) {
	pool.Status.ObservedGeneration = pool.Generation
	if len(p.Problems) > 0 || p.NotStarted != nil {
		return
	}
	cluster := pool.Labels[apiv1.LabelCluster]
	pool.Status.Replicas = int64(len(pool.Status.NodeIDs))
	pool.Status.LabelSelector = fmt.Sprintf("%s=%s,%s=%s-kafka,%s=%s",
		apiv1.LabelCluster, cluster, apiv1.LabelName, cluster, apiv1.LabelPoolName, pool.Name)
}

// Reasons of conditions, in addition to the reasons that the API package defines.
const (
	ReasonReconciliationFailed        = "ReconciliationFailed"
	ReasonPodsNotReady                = "PodsNotReady"
	ReasonLogDirOffline               = "LogDirOffline"
	ReasonDiskReturned                = "DiskReturned" // a removed volume was added back, and its old PVC is unsafe to mount
	ReasonStorageClassNotChanged      = "StorageClassNotChanged"
	ReasonRemoveNodeIDsSet            = "RemoveNodeIDsSet"
	reasonPlainListeners              = "PlainListeners"
	reasonEncryptingNodes             = "EncryptingNodes"
	reasonAuthorizationNotInEffect    = "AuthorizationNotInEffect"
	ReasonCordonAwaitsMetadataVersion = "CordonAwaitsMetadataVersion"
	ReasonCordonAwaitsDemotion        = "CordonAwaitsDemotion" // the broker must first stop being a preferred leader
	ReasonCordonRefused               = "CordonRefused"
	ReasonCordonUnsupported           = "CordonUnsupported"
	ReasonInvalidConfig               = apiv1.ReasonInvalidConfig
	ReasonIgnoredConfig               = "IgnoredConfig"
	reasonResourceMismatch            = "ResourceMismatch"
	ReasonKafkaUnreachable            = "KafkaUnreachable"
	ReasonRestartWaits                = "RestartWaits"
	ReasonScaleDownAwaitsRebalance    = "ScaleDownAwaitsRebalance"
	ReasonUnsupportedVersion          = "UnsupportedVersion"
	reasonMetadataVersionNotLowered   = "MetadataVersionNotLowered"
	ReasonBrokerWithoutPool           = "BrokerWithoutPool"
	ReasonPodInvalid                  = "PodInvalid"
	ReasonRevisionRemoved             = "RevisionRemoved" // pods have lost the annotation with their configuration hash
	ReasonRevisionUnreadable          = "RevisionUnreadable"
	ReasonClaimNotChanged             = "ClaimNotChanged"
	ReasonStrimziPodSetExists         = apiv1.ReasonStrimziPodSetExists
	ReasonStrimziPodsRemain           = apiv1.ReasonStrimziPodsRemain
	ReasonStrimziEntityOperatorRuns   = apiv1.ReasonStrimziEntityOperatorRuns
	ReasonNameTaken                   = "NameTaken" // somebody else's object has a name that the cluster needs
	ReasonAwaitsStrimzi               = "AwaitsStrimzi"
	ReasonClusterNotStarted           = "ClusterNotStarted"
	ReasonDiskOfAnotherCluster        = "DiskOfAnotherCluster"
	ReasonNewNodesWait                = "NewNodesWait"
	ReasonDiskTerminating             = "DiskTerminating"
	ReasonPoolOfAnotherCluster        = "PoolOfAnotherCluster"
	reasonMetadataLogNotMoved         = "MetadataLogStays"
	ReasonVolumesHoldReplicas         = "VolumesHoldReplicas"
	ReasonControllersCannotChange     = "ControllersCannotChange"
	ReasonMetadataMissing             = "MetadataMissing"
	ReasonMetadataEphemeral           = "MetadataEphemeral"
	ReasonListenerNotOpened           = "ListenerNotOpened"
	ReasonAddressPending              = "AddressPending"
	ReasonMetricsConfigIgnored        = "MetricsConfigIgnored"
)

// Conditions returns the Kafka's conditions:
//
//   - Ready.
//   - Rebalancing, while an automatic rebalance moves replicas.
//   - One Warning for each reason, which joins all messages with that reason.
//   - NotReady and Stalled, if the cluster will not become ready by itself.
//
// extraWarnings has the warnings that arose while the plan was carried out. They are added to the plan's own warnings.
func (p *Plan) Conditions(s *State, observation observed.Cluster, reconcileErr error, extraWarnings []Warning) []apiv1.Condition {
	ready, fault := p.readyCondition(s, observation, reconcileErr)
	list := []apiv1.Condition{ready}
	// Moving is the message of the Rebalancing condition, and MovingFor is its reason. Both are empty if no rebalance runs.
	if moving := p.Rebalance.Moving; moving != "" {
		list = append(list, Condition(apiv1.ConditionRebalancing, p.Rebalance.MovingFor, moving))
	}
	all := append(p.warnings(s, observation), extraWarnings...)
	slices.SortStableFunc(all, func(a, b Warning) int { return strings.Compare(a.Reason, b.Reason) })
	for i := 0; i < len(all); {
		reason, messages := all[i].Reason, []string(nil)
		for ; i < len(all) && all[i].Reason == reason; i++ {
			messages = append(messages, all[i].Message)
		}
		list = append(list, Condition(apiv1.ConditionWarning, reason, strings.Join(messages, "; ")))
	}
	if fault || !conditions.Ready(list) && slices.ContainsFunc(all, needsUserAction) {
		return conditions.WithNotReadyAndStalled(list)
	}
	return list
}

// Condition returns a condition with status True.
func Condition(kind, reason, message string) apiv1.Condition {
	return conditions.True(kind, reason, message)
}

func (p *Plan) warn(reason, format string, args ...any) {
	p.warningsAboutSettings = append(p.warningsAboutSettings, Warning{reason, fmt.Sprintf(format, args...)})
}

// warnings returns the warnings that follow from the plan itself.
func (p *Plan) warnings(s *State, observation observed.Cluster) []Warning {
	warnings := slices.Clone(p.warningsAboutSettings)
	add := func(reason, message string) {
		if message != "" {
			warnings = append(warnings, Warning{reason, message})
		}
	}
	add(p.describeEncryptionProgress(s))
	add(reasonAuthorizationNotInEffect, p.describeUnenforcedAuthorization(s))
	for _, w := range p.Certificates.Warnings {
		add(w.Reason, w.Message)
	}
	add(apiv1.ReasonScaleDownPreventionCheck, p.HeldMessage) // why brokers cannot be removed yet
	add(ReasonControllersCannotChange, p.describeRefusedControllerChanges())
	add(p.Rebalance.Warning.Reason, p.Rebalance.Warning.Message)
	add(ReasonScaleDownAwaitsRebalance, p.describeRemovalAwaitingRebalance())
	add(ReasonDiskOfAnotherCluster, p.describePVCsOfOtherClusters(s))
	add(ReasonPoolOfAnotherCluster, s.describeIgnoredPools())
	add(reasonMetadataLogNotMoved, p.describeUnmovedMetadataLogs())
	add(ReasonDiskTerminating, p.describeTerminatingPVCs(s))
	add(ReasonLogDirOffline, p.describeOfflineLogDirs(observation))
	add(ReasonDiskReturned, p.describeVolumesAddedBack())
	add(ReasonStorageClassNotChanged, p.describeStorageClassMismatches(s))
	add(ReasonMetadataEphemeral, p.describeEphemeralMetadata(s))
	add(ReasonVolumesHoldReplicas, p.describeRemovedVolumesWithReplicas(s, observation))
	add(reasonMetadataVersionNotLowered, p.versions.notLoweredWarning)
	add(ReasonRevisionUnreadable, s.describeUnreadableRevisions())
	add(ReasonStrimziPodsRemain, s.describeRemainingStrimziPods())
	add(ReasonStrimziEntityOperatorRuns, s.RemainingEntityOperator())
	add(ReasonAddressPending, p.describePendingAddresses(s))
	add(ReasonAddressOutdated, p.describeOutdatedAddresses(s))
	add(ReasonAddressShared, p.describeSharedAddresses(s))
	add(ReasonNewNodesWait, p.describePoolsAwaitingIDs(observation))
	return warnings
}

// PoolConditions returns the Warning conditions for the status of a pool.
func (p *Plan) PoolConditions(pool string) []apiv1.Condition {
	n := p.nodeAssignment.pools[slices.IndexFunc(p.nodeAssignment.pools, func(n poolNodes) bool { return n.pool.Name == pool })]
	var list []apiv1.Condition
	if message := p.HeldMessage; message != "" && len(n.Removed)+len(n.LosingBrokerRole) > 0 {
		list = append(list, Condition(apiv1.ConditionWarning, apiv1.ReasonScaleDownPreventionCheck, message))
	}
	if n.refusal != "" {
		list = append(list, Condition(apiv1.ConditionWarning, ReasonControllersCannotChange, n.refusal))
	}
	if message := n.describeLeftoverRemoveNodeIDs(); message != "" {
		list = append(list, Condition(apiv1.ConditionWarning, ReasonRemoveNodeIDsSet, message))
	}
	return list
}

// Warning is a condition of type Warning.
type Warning struct {
	Reason, Message string
}
