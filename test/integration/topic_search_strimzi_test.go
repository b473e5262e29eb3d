//go:build strimzi

package integration

import (
	"testing"

	"github.com/sluice-kafka/sluice/test/sequences"
)

// TestProtectedTopicLosesNoRecordsBesideStrimzisTopicOperator is TestProtectedTopicLosesNoRecordsOnARealAPIServerAndBroker with
// Strimzi's own Topic Operator. Most scenarios start with it, and the others may hand their topics over to it.
func TestProtectedTopicLosesNoRecordsBesideStrimzisTopicOperator(t *testing.T) {
	if *topicOperatorJars == "" {
		t.Fatal("-topic-operator is missing: run make test-protection STRIMZI_HOME=DIR")
	}
	stage := newSearchStage(t, *topicOperatorJars)
	playAndCompare(t, stage, "contract", sequences.StrimziContract(), &sequences.Totals{})
	search(t, stage, sequences.Strimzi, sequences.Strimzi, sequences.Strimzi, sequences.Strimzi, sequences.Sluice)
}
