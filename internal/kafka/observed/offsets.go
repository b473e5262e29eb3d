package observed

// Timestamps with a special meaning in a search for an offset (ListOffsetsRequest in Kafka).
const (
	// EndOfLog finds the high watermark.
	EndOfLog = -1
	// StartOfLog finds the first offset, even if that offset is only in remote storage.
	StartOfLog = -2
	// NewestRecord finds the record with the highest timestamp.
	NewestRecord = -3
)

// Offset is the result of a search by timestamp. Both fields are -1 if no record matches.
type Offset struct {
	Offset int64
	// Timestamp of the record, in milliseconds since the epoch.
	Timestamp int64
}
