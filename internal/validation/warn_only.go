package validation

import "github.com/sluice-kafka/sluice/internal/validation/rule"

// WarnOnly turns refusals into warnings, except for the rules that are always enforced, and also returns the refusals that it
// waived. The waived refusals come before the other warnings, because a response shows only a few.
func WarnOnly(r rule.Result) (result rule.Result, waived []rule.Finding) {
	for _, f := range r.Refusals {
		if RuleOf(f).AlwaysEnforced != "" {
			result.Refusals = append(result.Refusals, f)
			continue
		}
		waived = append(waived, f)
		f.Severity, f.Message = rule.Warn, "would be refused: "+f.Message
		result.Warnings = append(result.Warnings, f)
	}
	result.Warnings = append(result.Warnings, r.Warnings...)
	return result, waived
}
