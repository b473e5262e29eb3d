package autorebalance

import (
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Enabled reports whether a mode of auto-rebalance is on.
func Enabled(k *apiv1.Kafka, mode string) bool {
	if value, set := k.Annotations[apiv1.AnnotationAutoRebalance]; set {
		return slices.Contains(Modes(value), mode)
	}
	listed := configured(k)
	return len(listed) == 0 && mode != apiv1.ModeImbalance || slices.ContainsFunc(listed, func(a apiv1.AutoRebalance) bool { return a.Mode == mode })
}

// Modes returns the modes in the annotation.
func Modes(value string) []string {
	var words []string
	for word := range strings.SplitSeq(value, ",") {
		words = append(words, strings.TrimSpace(word))
	}
	return words
}

func configured(k *apiv1.Kafka) []apiv1.AutoRebalance {
	if k.Spec.CruiseControl == nil {
		return nil
	}
	return k.Spec.CruiseControl.AutoRebalance
}
