package moves

import "time"

// UnansweredStopLimit is how long a stop waits for a Kafka or a Cruise Control that does not answer. The run then
// ends, and reports what it leaves behind, so that it does not block the cluster. The engines bound a stop that
// gets answers.
const UnansweredStopLimit = 5 * time.Minute
