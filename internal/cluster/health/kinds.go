package health

import "cmp"

// Kind says what a Finding is about. The values are part of the output of `sluice check -o json`.
type Kind string

// Kinds of problems that exist now.
const (
	NoActiveController  Kind = "NoActiveController"
	OfflinePartitions   Kind = "OfflinePartitions"
	UnderMinISR         Kind = "UnderMinISR"
	UnderReplicated     Kind = "UnderReplicated"
	FollowersThrottled  Kind = "FollowersThrottled"
	BrokersDown         Kind = "BrokersDown"
	ReassignmentsStuck  Kind = "ReassignmentsStuck"
	ControllersBehind   Kind = "ControllersBehind"
	ControllersReplaced Kind = "ControllersReplaced"
	DisksOffline        Kind = "DisksOffline"

	CertificatesExpired      Kind = "CertificatesExpired"
	OffsetsTopicNotCreatable Kind = "OffsetsTopicNotCreatable"
)

// Kinds of risks.
const (
	SingleReplica     Kind = "SingleReplica"
	NoSpareReplica    Kind = "NoSpareReplica"
	TooFewRacks       Kind = "TooFewRacks"
	DependsOnOneRack  Kind = "DependsOnOneRack"
	DisksNearlyFull   Kind = "DisksNearlyFull"
	LeftoverThrottles Kind = "LeftoverThrottles"
	// DependsOnOneMachine is reported only by the operator, not by `sluice check`, because Kafka does not know which
	// Kubernetes nodes it runs on.
	DependsOnOneMachine Kind = "DependsOnOneMachine"
	// Only the operator reports these two kinds, and only for a Kafka resource that asks for racks.
	NodesInOneRack         Kind = "NodesInOneRack"
	UnknownControllerRacks Kind = "UnknownControllerRacks"
)

// Kinds of gaps in the observation.
const (
	StaleMetadata Kind = "StaleMetadata"
	UnknownQuorum Kind = "UnknownQuorum"
	HiddenTopics  Kind = "HiddenTopics"
	UnknownMinISR Kind = "UnknownMinISR"
	// UncappedMinISR means that min.insync.replicas is above the replication factor on Kafka 3. Some releases of Kafka 3 then
	// use the replication factor as the minimum, and others refuse every write with acks=all. Sluice cannot observe which
	// applies.
	UncappedMinISR      Kind = "UncappedMinISR"
	BrokersNotAnswering Kind = "BrokersNotAnswering"
	// BrokersCutOff means that brokers lag behind the controllers' metadata log, but are not fenced yet.
	BrokersCutOff    Kind = "BrokersCutOff"
	UnknownRacks     Kind = "UnknownRacks"
	UnknownDiskUsage Kind = "UnknownDiskUsage"
	UnknownThrottles Kind = "UnknownThrottles"
	NotRevealed      Kind = "NotRevealed"
	// NotObserved means that the operator could not list the brokers or the partitions. Only the operator reports it.
	NotObserved Kind = "NotObserved"
	// UnknownMachines means that the operator could not list the pods. Only the operator reports it.
	UnknownMachines Kind = "UnknownMachines"
	// NewConnectionsFail is a gap, because the cause may concern only the operator's credentials. Only the operator reports it.
	NewConnectionsFail  Kind = "NewConnectionsFail"
	UnknownOffsetsTopic Kind = "UnknownOffsetsTopic"
)

// Kinds of notices, about things that someone may have forgotten.
const (
	ReassignmentsInFlight Kind = "ReassignmentsInFlight"
	BrokersDemoted        Kind = "BrokersDemoted"
	CertificatesExpiring  Kind = "CertificatesExpiring"
)

// kindInfo holds the cluster state that a kind of finding causes, and the advice for fixing the problem.
type kindInfo struct {
	state State
	// expectedInRestart is set if an ordinary rolling restart can cause the finding.
	expectedInRestart bool
	remedy            string
}

const raiseReplicationFactor = "Raise the replication factor. If the topic has a KafkaTopic, set spec.replicas there."

const renewCertificate = "Renew the certificate, and have the brokers load it. If Strimzi or cert-manager should have renewed it, check why they have not."

// kindInfos has an entry for every Kind. `sluice check` and `sluice status` add the commands that carry out a remedy.
var kindInfos = map[Kind]kindInfo{
	NoActiveController: {Unavailable, false, "Start the controllers that are down, or repair their network. " +
		"Do not restart a broker, because it cannot start without an active controller."},
	OfflinePartitions:   {Unavailable, false, "Start the brokers that were last in sync, with the same disks."},
	UnderMinISR:         {Unavailable, false, "Writes resume when enough replicas have caught up."},
	UnderReplicated:     {Degraded, true, "Followers catch up once their brokers and disks work. If a follower stays behind, read its broker's log."},
	FollowersThrottled:  {Degraded, true, "If the followers do not catch up, raise or remove the throttle."},
	BrokersDown:         {Degraded, true, "Start each broker that is down. If it is already running, repair its connection to the controllers."},
	ReassignmentsStuck:  {Degraded, true, "The reassignments continue when the brokers that are down are back."},
	ControllersBehind:   {Degraded, true, "Start each listed controller. If it is already running, check its network and its log."},
	ControllersReplaced: {Degraded, false, "Remove the old voter with kafka-metadata-quorum.sh remove-controller, and then run add-controller on the node."},
	DisksOffline: {Degraded, false, "If the disk is full, free some space, and otherwise repair it. Then restart the broker. " +
		"Do not replace the disk while partitions are offline, because it may hold their only copy."},
	CertificatesExpired:      {Unavailable, false, renewCertificate},
	OffsetsTopicNotCreatable: {Unavailable, false, "Add brokers, or lower " + offsetsFactorConfig + " in the brokers' config, which takes a restart."},

	DisksNearlyFull:   {Degraded, false, "Enlarge the disks, shorten the retention, or move replicas to disks that have room."},
	SingleReplica:     {Healthy, false, raiseReplicationFactor},
	NoSpareReplica:    {Healthy, false, raiseReplicationFactor},
	TooFewRacks:       {Healthy, false, "A rebalance spreads the replicas over the racks."},
	DependsOnOneRack:  {Healthy, false, "Add brokers in another rack and rebalance, or change the replication factor or min.insync.replicas so that enough replicas are left without any one rack."},
	LeftoverThrottles: {Healthy, false, "Unless a rebalance is still running, remove the throttles."},
	DependsOnOneMachine: {Healthy, false, "Move pods to other machines, one at a time, or make each machine a rack and rebalance. " +
		"The steps, also for volumes that are bound to their machine, are in docs/guides/spreading.md."},
	NodesInOneRack:         {Healthy, false, "Spread the pods over at least three racks. The steps, also for volumes that are bound to their zone, are in docs/guides/spreading.md."},
	UnknownControllerRacks: {Healthy, false, "Allow the operator to get Nodes, as docs/reference/health.md shows, or check the controllers' zones yourself."},

	StaleMetadata:       {Unknown, true, "Check again. If the same broker is named each time, read its log, and restart it."},
	UnknownQuorum:       {Unknown, true, "Check again. An election takes some seconds."},
	HiddenTopics:        {Unknown, false, "Grant the user DESCRIBE and DESCRIBE_CONFIGS on all topics."},
	UnknownMinISR:       {Unknown, false, "Grant the user DESCRIBE_CONFIGS on all topics. If a topic was just created, check again."},
	UncappedMinISR:      {Unknown, false, raiseReplicationFactor},
	BrokersNotAnswering: {Unknown, true, "Make sure that each listed broker is running and reachable at its advertised address, and check again."},
	BrokersCutOff:       {Unknown, true, "Check again in ten seconds. By then, Kafka fences a broker that cannot reach the controllers. If this lasts, read the broker's log."},
	UnknownRacks:        {Unknown, false, "Set broker.rack on every broker."},
	UnknownDiskUsage:    {Unknown, false, "Check the free space on the broker's host."},
	UnknownThrottles:    {Unknown, false, "Grant the user DESCRIBE_CONFIGS on all topics, or check again."},
	NotRevealed:         {Unknown, false, "Hosted services often withhold this information. Look for it in the provider's own monitoring."},
	NotObserved:         {Unknown, false, "Unless a certificate or the credentials are the cause, make sure that the brokers run, and that the operator can connect to them."},
	UnknownMachines:     {Unknown, false, "Make sure that the operator may list the pods in the namespace of the Kafka."},
	NewConnectionsFail:  {Unknown, false, "Correct this before the operator or a broker restarts. Other clients may be failing for the same reason."},
	UnknownOffsetsTopic: {Unknown, true, "Grant the user DESCRIBE_CONFIGS on the cluster, or check again after a consumer group has run."},

	ReassignmentsInFlight: {Healthy, false, "Wait until the reassignments end. The command sluice rebalance copies nothing before that, but the operator may. If the process that began them is gone, sluice rebalance --stop helps to end them."},
	BrokersDemoted:        {Healthy, false, "When the maintenance is over, promote each demoted broker."},
	CertificatesExpiring:  {Healthy, false, renewCertificate},
}

// State returns the state of a cluster that has only this kind of problem. It returns Unknown for an unrecognized kind,
// which a later release of Sluice may have written.
func (k Kind) State() State { return cmp.Or(kindInfos[k].state, Unknown) }

// IsPartOfARestart reports whether an ordinary rolling restart can cause this kind of problem.
func (k Kind) IsPartOfARestart() bool { return kindInfos[k].expectedInRestart }

// Remedy says what to do about this kind of problem. The advice applies whether or not Kafka runs on Kubernetes.
func (k Kind) Remedy() string { return kindInfos[k].remedy }
