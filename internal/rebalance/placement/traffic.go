package placement

// TargetMaxTrafficRatio is the traffic limit that a plan tries to keep each broker below, as a multiple of the mean of all brokers.
const TargetMaxTrafficRatio = 1.05

// Traffic is the traffic of a broker in bytes per second.
type Traffic struct {
	// In is what all replicas on the broker receive, from producers or from leaders. A leader change does not affect it;
	// only moving replicas does.
	In float64 `json:"in"`
	// LeaderIn is what producers send to the broker.
	LeaderIn float64 `json:"leaderIn"`
	// Out is what the broker sends to consumers and followers.
	Out float64 `json:"out"`
}

// ReplicaTraffic returns the traffic that one replica of a partition causes on its broker. bytesIn and bytesOut are the
// partition's traffic from producers and to consumers, replicas is its replication factor, and leads says whether this
// replica is the leader.
func ReplicaTraffic(bytesIn, bytesOut float64, replicas int, leads bool) Traffic {
	if !leads {
		return Traffic{In: bytesIn}
	}
	return Traffic{In: bytesIn, LeaderIn: bytesIn, Out: bytesOut + bytesIn*float64(replicas-1)}
}

// Add adds other traffic, or subtracts it if sign is -1.
func (t *Traffic) Add(other Traffic, sign float64) {
	t.In += sign * other.In
	t.LeaderIn += sign * other.LeaderIn
	t.Out += sign * other.Out
}

// HotPartition is a partition whose traffic alone puts its leader above TargetMaxTrafficRatio, so no placement can balance it.
type HotPartition struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	// RatioToMean is the traffic that the partition puts on its leader, as a multiple of the mean of the brokers.
	RatioToMean float64 `json:"times"`
}
