package connection

// Reasons why a cluster has no engine that changes replication factors, for Cluster.NoEngine. Each
// continues "… on partitions 0-2, and".
const (
	// NoEngineExternal is for a cluster in externalClusters.
	NoEngineExternal = "Sluice moves replicas in an external cluster only if its entry in the chart's externalClusters has replicasEngine: builtin"
	// noEngineCruiseControl is for a Kafka with a Cruise Control whose URL is not known.
	noEngineCruiseControl = "Sluice does not know the URL of the cluster's Cruise Control (annotate the Kafka with sluice.dev/cruise-control-url, " +
		"or with sluice.dev/rebalance-engine: builtin to let Sluice move the replicas itself)"
	// NoEngineTopicOnly is for the topic-only mode.
	NoEngineTopicOnly = "the standalone topic operator moves replicas only with STRIMZI_CRUISE_CONTROL_ENABLED=true"
)
