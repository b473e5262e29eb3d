package executor

// Reason is why steps wait. It is the label of a metric, too.
type Reason = string

// Reasons to wait.
const (
	BrokerDown        Reason = "BrokerDown"
	Cordoned          Reason = "Cordoned"
	DiskFull          Reason = "DiskFull"
	DiskOffline       Reason = "DiskOffline"
	DiskUnknown       Reason = "DiskUnknown"
	NoLeader          Reason = "NoLeader"
	NotShown          Reason = "NotShown"
	OtherReassignment Reason = "OtherReassignment"
	OutOfSync         Reason = "OutOfSync"
	Refused           Reason = "Refused"
	// Slowed: the rate is kept low, because a replica that is not being moved falls behind.
	Slowed Reason = "Slowed"
	// Stalled: a copy has gained nothing for two minutes, and none of the other reasons says why.
	Stalled         Reason = "Stalled"
	ThrottleUnknown Reason = "ThrottleUnknown"
)
