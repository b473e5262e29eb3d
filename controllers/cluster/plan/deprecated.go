package plan

// Names that these reasons had in earlier releases.
const (
	// Deprecated: Use ReasonReconciliationFailed.
	ReasonFailed = ReasonReconciliationFailed
	// Deprecated: Use ReasonStorageClassNotChanged.
	ReasonClassKept = ReasonStorageClassNotChanged
	// Deprecated: Use ReasonRemoveNodeIDsSet.
	ReasonRemovalChosen = ReasonRemoveNodeIDsSet
	// Deprecated: Use ReasonCordonAwaitsMetadataVersion.
	ReasonCordonWaits = ReasonCordonAwaitsMetadataVersion
	// Deprecated: Use ReasonCordonRefused.
	ReasonCordonFailed = ReasonCordonRefused
	// Deprecated: Use ReasonKafkaUnreachable.
	ReasonUnreachable = ReasonKafkaUnreachable
	// Deprecated: Use ReasonScaleDownAwaitsRebalance.
	ReasonRemovalWaits = ReasonScaleDownAwaitsRebalance
	// Deprecated: Use ReasonUnsupportedVersion.
	ReasonVersionUnsupported = ReasonUnsupportedVersion
	// Deprecated: Use ReasonBrokerWithoutPool.
	ReasonStrayBroker = ReasonBrokerWithoutPool
	// Deprecated: Use ReasonClaimNotChanged.
	ReasonClaimUnchanged = ReasonClaimNotChanged
	// Deprecated: Use ReasonStrimziPodSetExists.
	ReasonStrimziRuns = ReasonStrimziPodSetExists
	// Deprecated: Use ReasonClusterNotStarted.
	ReasonNotStarted = ReasonClusterNotStarted
	// Deprecated: Use ReasonDiskOfAnotherCluster.
	ReasonForeignDisk = ReasonDiskOfAnotherCluster
	// Deprecated: Use ReasonPoolOfAnotherCluster.
	ReasonPoolOfAnother = ReasonPoolOfAnotherCluster
	// Deprecated: Use ReasonVolumesHoldReplicas.
	ReasonVolumesInUse = ReasonVolumesHoldReplicas
	// Deprecated: Use ReasonControllersCannotChange.
	ReasonControllersKept = ReasonControllersCannotChange
)

// Memory is what earlier plans of a cluster have found out.
//
// Deprecated: Use Evidence.
type Memory = Evidence

// UpdateMemory stores what the plan has found out.
//
// Deprecated: Use UpdateEvidence.
func (p *Plan) UpdateMemory(e *Evidence) { p.UpdateEvidence(e) }
