package validate

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// allowEmptyConfigs turns the refusal of a topic config without a value, such as "retention.ms:", into a warning. The admission
// webhook would refuse such a key. But since version 1.31, kubectl apply drops the key before sending the object, so the manifest
// may well be accepted.
func allowEmptyConfigs(r rule.Result) rule.Result {
	r.Refusals = slices.DeleteFunc(r.Refusals, func(f rule.Finding) bool {
		empty := f.Value == "null" && f.Rule == "topic-config-shape"
		if empty {
			f.Severity, f.Message = rule.Warn, "has no value: set one, or remove the key; kubectl apply drops it, but other ways to apply are refused"
			r.Warnings = append(r.Warnings, f)
		}
		return empty
	})
	return r
}
