package integration

import (
	"testing"

	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/sequences"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestProtectedTopicLosesNoRecordsBesideStrimzisTopicOperator is TestProtectedTopicLosesNoRecordsOnARealAPIServerAndBroker with
// Strimzi's own Topic Operator. Most scenarios start with it, and the others may hand their topics over to it.
func TestProtectedTopicLosesNoRecordsBesideStrimzisTopicOperator(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Strimzi, suite.Heavy)
	stage := newSearchStage(t, harness.TopicOperatorJars(t))
	playAndCompare(t, stage, "contract", sequences.StrimziContract(), &sequences.Totals{})
	search(t, stage, suite.Rounds(t, 20, 100), sequences.Strimzi, sequences.Strimzi, sequences.Strimzi, sequences.Strimzi, sequences.Sluice)
}
