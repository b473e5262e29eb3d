package validation

import "github.com/sluice-kafka/sluice/internal/validation/rule"

// WarnOnly implements the webhook's warn-only mode. It turns refusals into warnings, except for the rules that have
// AlwaysEnforced set. waived has the refusals that became warnings. In result, they come before the other warnings, because an
// admission response shows only the first few.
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
