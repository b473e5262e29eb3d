package fields

import apiv1 "github.com/sluice-kafka/sluice/api/v1"

// celViolation describes the violation of a CEL rule: the field at fault, and the message for the user. For a missing field,
// the message is appended to the words "add this field", so it begins with punctuation, as in ", or remove renewalDays".
type celViolation struct{ field, message string }

// celRules reimplement in Go the CEL validation rules (x-kubernetes-validations) of Strimzi's CRDs. The key is the CRC-32 of a
// rule's text, so a test fails if a new version of Strimzi adds or changes a rule. Each function gets the fields of the object
// that the rule applies to, and returns the zero value if the object follows the rule.
var celRules = map[string]func(given map[string]any) celViolation{
	// The rules for rack.
	"02411172": func(given map[string]any) celViolation {
		return requireString(given, "topologyKey", given["type"] == nil || given["type"] == apiv1.RackTopologyLabel,
			"the node label whose value is the rack")
	},
	"8b470f82": func(given map[string]any) celViolation {
		return requireString(given, "envVarName", given["type"] == apiv1.RackEnvironmentVariable, "the variable that has the rack")
	},
	// The rules for metricsConfig.
	"e8405c00": func(given map[string]any) celViolation {
		return violationIf(given["type"] == "jmxPrometheusExporter" && given["valueFrom"] == nil, "valueFrom",
			": the exporter reads its rules from a ConfigMap")
	},
	"117600d4": func(given map[string]any) celViolation {
		return violationIf(given["type"] == "strimziMetricsReporter", "type",
			"Cruise Control does not support it: use jmxPrometheusExporter")
	},
	// The rules for the authentication of a KafkaUser.
	"2b87e225": func(given map[string]any) celViolation {
		name := validityDays
		if given[name] == nil {
			name = renewalDays
		}
		return violationIf(given["type"] != nil && given["type"] != "tls" && given[name] != nil, name,
			"only the type tls has validityDays and renewalDays: remove them")
	},
	"292d7a36": func(given map[string]any) celViolation {
		name, other := validityDays, renewalDays
		if given[name] != nil {
			name, other = other, name
		}
		return violationIf(given["type"] == "tls" && given[name] == nil && given[other] != nil, name, ", or remove "+other)
	},
	"c518b8ac": func(given map[string]any) celViolation {
		validity, hasValidity := asFloat(given[validityDays])
		renewal, hasRenewal := asFloat(given[renewalDays])
		return violationIf(given["type"] == "tls" && hasValidity && hasRenewal && renewal >= validity,
			renewalDays, "must be less than validityDays")
	},
}

const (
	validityDays = "validityDays"
	renewalDays  = "renewalDays"
)

func violationIf(isBroken bool, field, message string) celViolation {
	if isBroken {
		return celViolation{field, message}
	}
	return celViolation{}
}

// requireString returns a violation if isRequired is true and the string field is missing or empty. expectedValue describes the
// field's value, for the message.
func requireString(given map[string]any, field string, isRequired bool, expectedValue string) celViolation {
	if given[field] == nil {
		return violationIf(isRequired, field, ": "+expectedValue)
	}
	return violationIf(isRequired && given[field] == "", field, "must be "+expectedValue)
}

func asFloat(value any) (float64, bool) {
	if n, ok := value.(int64); ok {
		return float64(n), true
	}
	n, ok := value.(float64)
	return n, ok
}

// celViolations evaluates the CEL rules of a shape, which is the schema of one value in Strimzi's CRD. given has the fields of
// the object to check.
func (s *shape) celViolations(given map[string]any) []celViolation {
	var all []celViolation
	for _, key := range s.celRuleKeys {
		if b := celRules[key](given); b.field != "" {
			all = append(all, b)
		}
	}
	return all
}
