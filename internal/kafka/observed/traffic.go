package observed

// Group is a group of consumers, as its coordinator shows it.
type Group struct {
	Name string
	// Assigned are the partitions that its members have, sorted.
	Assigned []TopicPartition
	// Commits are sorted by partition. A share group has none.
	Commits []Commit
	// Err is why assignments or commits are missing.
	Err error
}

// Commit is the offset that a group reads next.
type Commit struct {
	TopicPartition
	Offset int64
}

// Storage is what brokers do to the records of a topic.
type Storage struct {
	// Compacted reports that cleanup.policy has "compact".
	Compacted bool
	// Recompressed reports that compression.type is not "producer".
	Recompressed bool
}
