package validation

import "github.com/sluice-kafka/sluice/internal/validation/rule"

// WarnOnly implements the webhook's warn-only mode. It turns refusals into warnings, and also returns the original refusals in
// downgraded. A refusal stays a refusal if its rule gives a reason for that in AlwaysEnforcedBecause. The new warnings come first in
// result, because an admission response shows only the first few warnings.
func WarnOnly(r rule.Result) (result rule.Result, downgraded []rule.Finding) {
	for _, f := range r.Refusals {
		if RuleOf(f).AlwaysEnforcedBecause != "" {
			result.Refusals = append(result.Refusals, f)
			continue
		}
		downgraded = append(downgraded, f)
		f.Severity, f.Message = rule.Warn, "would be refused: "+f.Message
		result.Warnings = append(result.Warnings, f)
	}
	result.Warnings = append(result.Warnings, r.Warnings...)
	return result, downgraded
}
