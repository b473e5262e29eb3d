package component

import (
	"errors"
	"fmt"
	"regexp/syntax"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var loggingMetricsIncomplete = rule.Rule[Spec]{
	Name: "logging-metrics-incomplete",
	Summary: "You must specify a ConfigMap name and key if `logging` has the type `external`, or if `metricsConfig` has the type `jmxPrometheusExporter`. " +
		"An `allowList` needs at least one regular expression.",
	Clusters:               rule.RunByStrimzi,
	ChecksPartialManifests: rule.ExceptPatches,
	BlocksPodUpdates:       true,
	Check:                  checkLoggingAndMetrics,
}

// loggingOrMetrics is the decoded form of a component's logging or metricsConfig, which share most of their fields.
type loggingOrMetrics struct {
	Type      string `json:"type"`
	ValueFrom struct {
		ConfigMapKeyRef KeyReference `json:"configMapKeyRef"`
	} `json:"valueFrom"`
	Values struct {
		AllowList []string `json:"allowList"`
	} `json:"values"`
}

// KeyReference names a key of a ConfigMap or a Secret.
type KeyReference struct {
	Name string `json:"name"`
	Key  string `json:"key"`
}

// Check refuses a reference without a name or a key. For the message, kind is the kind of the referenced object, and content
// describes what the object contains.
func (r KeyReference) Check(path *field.Path, kind, content string) []rule.Finding {
	f := rule.Finding{Severity: rule.Refuse, Path: path, DedupKey: path.String()}
	switch {
	case r.Name == "" && r.Key == "":
		f.Message = fmt.Sprintf("set the name of the %s that contains %s, and the key within it", kind, content)
	case r.Name == "":
		f.Path, f.Message = path.Child("name"), fmt.Sprintf("set the name of the %s that contains %s", kind, content)
	case r.Key == "":
		f.Path, f.Message = path.Child("key"), fmt.Sprintf("set the key under which the %s has %s", kind, content)
	default:
		return nil
	}
	return []rule.Finding{f}
}

// checkLoggingAndMetrics reports an incomplete ConfigMap reference in logging or metricsConfig, and an invalid allowList.
// Strimzi has these checks in LoggingUtils, JmxPrometheusExporterModel and StrimziMetricsReporterModel.
func checkLoggingAndMetrics(s Spec) []rule.Finding {
	var found []rule.Finding
	if logging := Decode[loggingOrMetrics](s.Logging); logging.Type == "external" {
		found = logging.ValueFrom.ConfigMapKeyRef.Check(s.Path.Child("logging", "valueFrom", "configMapKeyRef"), "ConfigMap", "the configuration of Log4j")
	}
	switch metrics := Decode[loggingOrMetrics](s.MetricsConfig); metrics.Type {
	case "jmxPrometheusExporter":
		path := s.Path.Child("metricsConfig", "valueFrom", "configMapKeyRef")
		found = append(found, metrics.ValueFrom.ConfigMapKeyRef.Check(path, "ConfigMap", "the rules of the exporter")...)
	case "strimziMetricsReporter":
		found = append(found, checkAllowList(s.Path.Child("metricsConfig", "values", "allowList"), metrics.Values.AllowList)...)
	}
	return found
}

// sharedSyntaxErrors are the errors of Go's regular expression parser that are also errors in Java, which Strimzi uses. Even
// these errors cause only a warning, because the two parsers can disagree inside nested character classes.
var sharedSyntaxErrors = []syntax.ErrorCode{
	syntax.ErrMissingBracket, syntax.ErrMissingParen, syntax.ErrUnexpectedParen, syntax.ErrMissingRepeatArgument, syntax.ErrTrailingBackslash,
}

// maxRegexpBytes limits how many bytes of regular expressions are parsed, because parsing a single Unicode class such as \pL
// takes kilobytes of memory.
const maxRegexpBytes = 8 << 10

// JavaRegexpProblem says why Java probably rejects a regular expression. The result is empty if no such error is found.
func JavaRegexpProblem(expression string) string {
	if len(expression) > maxRegexpBytes {
		return ""
	}
	_, err := syntax.Parse(expression, syntax.Perl)
	if e, ok := errors.AsType[*syntax.Error](err); ok && slices.Contains(sharedSyntaxErrors, e.Code) {
		return e.Code.String()
	}
	return ""
}

func checkAllowList(path *field.Path, list []string) []rule.Finding {
	if list != nil && len(list) == 0 {
		return []rule.Finding{{
			Severity: rule.Refuse, Path: path, DedupKey: path.String(), Value: "[]",
			Message: "must not be empty: add a regular expression, or remove the list to get the default metrics",
		}}
	}
	var found []rule.Finding
	parsedBytes := 0
	for i, expression := range list {
		if parsedBytes += len(expression) + 1; parsedBytes > maxRegexpBytes {
			break
		}
		if fault := JavaRegexpProblem(expression); fault != "" {
			found = append(found, rule.Finding{
				Path: path.Index(i), DedupKey: path.String(), Value: expression,
				Message: fmt.Sprintf("Strimzi rejects this invalid regular expression (%s): write a valid one, such as kafka_server.*", fault),
			})
		}
	}
	return found
}
