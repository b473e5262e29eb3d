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

// checkExcludedTopics only warns, because Cruise Control uses Java's regular expressions, which support more syntax than Go's.
func checkExcludedTopics(in input) []rule.Finding {
	topics := in.rebalance.Spec.ExcludedTopics
	_, err := placement.ParseTopics(topics)
	if err == nil || in.usesCruiseControl() {
		return nil
	}
	return []rule.Finding{{Path: field.NewPath("spec", "excludedTopics"), Value: words.Quote(topics), Message: err.Error()}}
}
