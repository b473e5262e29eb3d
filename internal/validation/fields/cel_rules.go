package fields

import apiv1 "github.com/sluice-kafka/sluice/api/v1"

// broken names a field that breaks a CEL rule. If the field is missing, the message is appended to "add this field".
type broken struct{ field, message string }

// celRules reimplement the CEL rules of Strimzi's CRDs. The key is the CRC-32 of a rule's text, so a test fails if a new version
// of Strimzi adds or changes a rule. Each function returns the zero value for an object that follows the rule.
var celRules = map[string]func(given map[string]any) broken{
	// rack
	"02411172": func(given map[string]any) broken {
		return needs(given, "topologyKey", given["type"] == nil || given["type"] == apiv1.RackTopologyLabel, "the label of nodes that has their rack")
	},
	"8b470f82": func(given map[string]any) broken {
		return needs(given, "envVarName", given["type"] == apiv1.RackEnvironmentVariable, "the variable that has the rack")
	},
	// metricsConfig
	"e8405c00": func(given map[string]any) broken {
		return when(given["type"] == "jmxPrometheusExporter" && given["valueFrom"] == nil, "valueFrom", ": the exporter reads its rules from a ConfigMap")
	},
	"117600d4": func(given map[string]any) broken {
		return when(given["type"] == "strimziMetricsReporter", "type", "Cruise Control does not support it: use jmxPrometheusExporter")
	},
	// authentication of a KafkaUser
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

// needs requires a string field to be present and not empty if needed is true.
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
