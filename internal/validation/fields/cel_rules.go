package fields

import apiv1 "github.com/sluice-kafka/sluice/api/v1"

// broken describes the violation of a CEL rule: the field at fault, and the message for the user. If that field is missing from
// the object, the message continues the words "add this field", and so begins with punctuation.
type broken struct{ field, message string }

// celRules reimplement in Go the CEL validation rules (x-kubernetes-validations) of Strimzi's CRDs. The key is the CRC-32 of a
// rule's text, so a test fails if a new version of Strimzi adds or changes a rule. Each function gets the fields of the object
// that the rule applies to, and returns the zero value if the object follows the rule.
var celRules = map[string]func(given map[string]any) broken{
	// The rules for rack.
	"02411172": func(given map[string]any) broken {
		return needs(given, "topologyKey", given["type"] == nil || given["type"] == apiv1.RackTopologyLabel, "the label of nodes that has their rack")
	},
	"8b470f82": func(given map[string]any) broken {
		return needs(given, "envVarName", given["type"] == apiv1.RackEnvironmentVariable, "the variable that has the rack")
	},
	// The rules for metricsConfig.
	"e8405c00": func(given map[string]any) broken {
		return when(given["type"] == "jmxPrometheusExporter" && given["valueFrom"] == nil, "valueFrom", ": the exporter reads its rules from a ConfigMap")
	},
	"117600d4": func(given map[string]any) broken {
		return when(given["type"] == "strimziMetricsReporter", "type", "Cruise Control does not support it: use jmxPrometheusExporter")
	},
	// The rules for the authentication of a KafkaUser.
	"2b87e225": func(given map[string]any) broken {
		name := validityDays
		if given[name] == nil {
			name = renewalDays
		}
		return when(given["type"] != nil && given["type"] != "tls" && given[name] != nil, name, "only the type tls has validityDays and renewalDays: remove them")
	},
	"292d7a36": func(given map[string]any) broken {
		name, other := validityDays, renewalDays
		if given[name] != nil {
			name, other = other, name
		}
		return when(given["type"] == "tls" && given[name] == nil && given[other] != nil, name, ", or remove "+other)
	},
	"c518b8ac": func(given map[string]any) broken {
		validity, hasValidity := asFloat(given[validityDays])
		renewal, hasRenewal := asFloat(given[renewalDays])
		return when(given["type"] == "tls" && hasValidity && hasRenewal && renewal >= validity, renewalDays, "must be less than validityDays")
	},
}

const (
	validityDays = "validityDays"
	renewalDays  = "renewalDays"
)

func when(isBroken bool, field, message string) broken {
	if isBroken {
		return broken{field, message}
	}
	return broken{}
}

// needs returns a violation if needed is true and the string field is missing or empty. what describes the expected value, for
// the message.
func needs(given map[string]any, field string, needed bool, what string) broken {
	if given[field] == nil {
		return when(needed, field, ": "+what)
	}
	return when(needed && given[field] == "", field, "must be "+what)
}

func asFloat(value any) (float64, bool) {
	if n, ok := value.(int64); ok {
		return float64(n), true
	}
	n, ok := value.(float64)
	return n, ok
}

func (s *shape) brokenRules(given map[string]any) []broken {
	var all []broken
	for _, key := range s.rules {
		if b := celRules[key](given); b.field != "" {
			all = append(all, b)
		}
	}
	return all
}
