package rebalance

import (
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

var excludedTopics = rule.Rule[input]{
	Name:    "rebalance-excluded-topics",
	Summary: "Without Cruise Control, `excludedTopics` must be a Go regular expression, which cannot contain lookaheads or backreferences.",
	Check:   checkExcludedTopics,
}

// checkExcludedTopics warns if spec.excludedTopics is not a valid Go regular expression. It does not refuse, because the
// rebalance may be meant for Cruise Control, whose Java regular expressions support more syntax than Go's.
func checkExcludedTopics(in input) []rule.Finding {
	topics := in.rebalance.Spec.ExcludedTopics
	_, err := placement.ParseTopics(topics)
	if err == nil || in.sluiceUsesCruiseControl() {
		return nil
	}
	return []rule.Finding{{Path: field.NewPath("spec", "excludedTopics"), Value: words.Quote(topics), Message: err.Error()}}
}
