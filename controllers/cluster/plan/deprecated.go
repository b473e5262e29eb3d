package plan

// Former names of the constants for condition reasons. They remain so that code that imports them still compiles.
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

// Memory is the former name of Evidence. Evidence is what one reconciliation of a cluster has observed and passes on to the
// next reconciliation, such as the time since which a broker has been empty.
//
// Deprecated: Use Evidence.
type Memory = Evidence

// UpdateMemory is the former name of UpdateEvidence.
//
// Deprecated: Use UpdateEvidence.
func (p *Plan) UpdateMemory(e *Evidence) { p.UpdateEvidence(e) }
