package options

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

// In topic-only mode, Sluice replaces Strimzi's topic operator in an existing Deployment. This file translates that
// operator's environment variables into Sluice's options. An invalid value is an error. A note only tells the
// user about variables that are ignored or behave differently.

// strimziPrefix is the prefix of the variables of Strimzi's topic operator. Their names, meanings and defaults follow
// TopicOperatorConfig in Strimzi 1.x. The TLS variables that Strimzi 1.0 dropped follow version 0.51. An empty variable
// counts as not set, as in Strimzi.
const strimziPrefix = "STRIMZI_"

// strimziEnv reads the environment variables of Strimzi's topic operator.
type strimziEnv struct {
	env   map[string]string
	flags *pflag.FlagSet
	// handledVariables has the names of the variables that Sluice recognizes. Every other STRIMZI_ variable is reported as
	// ignored.
	handledVariables map[string]bool
	// variableByFlag maps the name of a flag to the Strimzi variable that set it, so that errors can name the variable.
	variableByFlag map[string]string
	// tlsAndSASL receives the settings with which the operator connects and authenticates to Kafka.
	tlsAndSASL *TopicOnlyLogin
	notes      []Note
	failures   []error
}

// ignoredVariableReasons explains, for each of Strimzi's variables that has no effect in Sluice, why it is ignored.
var ignoredVariableReasons = map[string]string{
	"STRIMZI_MAX_QUEUE_SIZE":                    "a topic is queued only once however often it changes, so the queue needs no limit",
	"STRIMZI_ENABLE_ADDITIONAL_METRICS":         "all metrics are always on",
	"STRIMZI_FEATURE_GATES":                     "Sluice does not have Strimzi's feature gates",
	"STRIMZI_TOPIC_OPERATIONS_THREAD_POOL_SIZE": "Sluice has no thread pool",
	"STRIMZI_JAVA_OPTS":                         "Sluice does not run on a JVM",
	"STRIMZI_JAVA_SYSTEM_PROPERTIES":            "Sluice does not run on a JVM",
	"STRIMZI_GC_LOG_ENABLED":                    "Sluice does not run on a JVM",
	"STRIMZI_DNS_CACHE_TTL":                     "Sluice has no DNS cache",
	"STRIMZI_LABELS_EXCLUSION_PATTERN":          "Sluice copies no labels",
	"STRIMZI_VERSION":                           "it is the version of Strimzi's image",
	"STRIMZI_HOME":                              "it is a directory in Strimzi's image",
}

func (s *strimziEnv) read(t *TopicOnly) {
	t.Namespace = s.requiredValue("STRIMZI_NAMESPACE", "set it to the namespace whose KafkaTopics are managed")
	s.variableByFlag["namespace"] = "STRIMZI_NAMESPACE"
	t.BootstrapServers = s.readBootstrapServers("STRIMZI_KAFKA_BOOTSTRAP_SERVERS")
	t.ClientID = s.value("STRIMZI_CLIENT_ID")
	s.readUnprefixedBatchLinger()
	s.setFlagFromVariable("STRIMZI_RESOURCE_LABELS", "topic-selector", trimSelector)
	s.setFlagFromVariable("STRIMZI_FULL_RECONCILIATION_INTERVAL_MS", "resync-interval", convertMilliseconds)
	s.setFlagFromVariable("STRIMZI_MAX_BATCH_SIZE", "max-batch-size", keepValue)
	s.setFlagFromVariable("STRIMZI_MAX_BATCH_LINGER_MS", "max-batch-linger", convertMilliseconds)
	s.setFlagFromVariable("STRIMZI_USE_FINALIZERS", "use-finalizers", convertBool)
	s.setFlagFromVariable("STRIMZI_ALTERABLE_TOPIC_CONFIG", "alterable-topic-config", keepValue)
	s.setFlagFromVariable("STRIMZI_SKIP_CLUSTER_CONFIG_REVIEW", "skip-cluster-config-review", convertBool)
	s.setFlagFromVariable("STRIMZI_LOG_LEVEL", "log-level", convertLogLevel)
	s.readTLSAndSASL(t.Namespace)
	t.CruiseControl = s.readCruiseControl()
	t.ClusterName = clusterNameFromSelector(t.Topics.Selector)
	s.noteIgnoredVariables()
}

// value returns the trimmed value of a variable, and marks the variable as handled.
func (s *strimziEnv) value(name string) string {
	s.handledVariables[name] = true
	return strings.TrimSpace(s.env[name])
}

// secretValue returns the untrimmed value of a variable, and marks the variable as handled.
func (s *strimziEnv) secretValue(name string) security.Secret {
	s.handledVariables[name] = true
	return security.Secret(s.env[name])
}

func (s *strimziEnv) isTrue(name string) bool {
	text, err := convertBool(cmp.Or(s.value(name), "false"))
	if err != nil {
		s.reportInvalid(name, err.Error())
	}
	return text == "true"
}

func (s *strimziEnv) requiredValue(name, advice string) string {
	value := s.value(name)
	if value == "" {
		s.reportWithoutValue(name, advice)
	}
	return value
}

// reportInvalid records an error that quotes the invalid value of a variable. requirement describes the valid values.
func (s *strimziEnv) reportInvalid(name, requirement string) {
	s.failures = append(s.failures, fmt.Errorf("%s=%q: %s", name, s.env[name], requirement))
}

// reportWithoutValue records an error for a missing or invalid variable without quoting the value, which may be secret.
func (s *strimziEnv) reportWithoutValue(name, advice string) {
	if s.env[name] == "" {
		advice = "is missing: " + advice
	}
	s.failures = append(s.failures, fmt.Errorf("%s %s", name, advice))
}

func (s *strimziEnv) addNote(name, text string) {
	s.notes = append(s.notes, Note{Variable: name, Text: text})
}

// setFlagFromVariable sets a flag from a Strimzi variable, unless the command line or the flag's SLUICE_ variable has already
// set it.
func (s *strimziEnv) setFlagFromVariable(name, flag string, convert func(string) (string, error)) {
	value := s.value(name)
	if value == "" {
		return
	}
	if s.flags.Changed(flag) {
		s.addNote(name, fmt.Sprintf("--%s (or %s) is also set, and takes precedence", flag, envName(flag)))
		return
	}
	text, err := convert(value)
	if err == nil {
		err = s.flags.Set(flag, text)
		if invalid, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
			err = invalid.Unwrap()
		}
	}
	if err != nil {
		s.reportInvalid(name, err.Error())
		return
	}
	s.variableByFlag[flag] = name
}

func keepValue(value string) (string, error) { return value, nil }

// trimSelector removes trailing commas from a label selector, as Strimzi does (Labels.fromString).
func trimSelector(value string) (string, error) { return strings.TrimRight(value, ", "), nil }

func convertBool(value string) (string, error) {
	switch text := strings.ToLower(value); text {
	case "true", "false":
		return text, nil
	}
	return "", errors.New("must be true or false")
}

func convertMilliseconds(value string) (string, error) {
	n, err := strconv.ParseInt(value, 10, 64)
	if err != nil || n < 1 || n > int64(time.Duration(1<<63-1)/time.Millisecond) {
		return "", errors.New("must be a number of milliseconds, 1 or more")
	}
	return (time.Duration(n) * time.Millisecond).String(), nil
}

// convertLogLevel translates a Log4j level. Sluice has no warning level and logs warnings at info, so WARN maps to info. The
// info level is still quiet, because a reconciliation with nothing to do logs nothing.
func convertLogLevel(value string) (string, error) {
	switch strings.ToUpper(value) {
	case "OFF", "FATAL", "ERROR":
		return "error", nil
	case "WARN", "WARNING", "INFO":
		return "info", nil
	case "DEBUG":
		return "debug", nil
	case "TRACE", "ALL":
		return "4", nil
	}
	return "", errors.New("must be ERROR, WARNING, INFO, DEBUG or TRACE")
}

// readUnprefixedBatchLinger reads MAX_BATCH_LINGER_MS. Strimzi's documentation uses that name for STRIMZI_MAX_BATCH_LINGER_MS
// (in the section with the anchor #con-tuning-topic-request-batches), although Strimzi's operator never read it.
func (s *strimziEnv) readUnprefixedBatchLinger() {
	const unprefixedName, prefixedName = "MAX_BATCH_LINGER_MS", "STRIMZI_MAX_BATCH_LINGER_MS"
	switch {
	case s.env[unprefixedName] == "":
	case s.env[prefixedName] == "":
		s.setFlagFromVariable(unprefixedName, "max-batch-linger", convertMilliseconds)
	default:
		s.addNote(unprefixedName, prefixedName+" is also set, and takes precedence")
	}
}

// readBootstrapServers reads a list of host:port. Like Kafka's clients (Utils.getHost), it ignores a protocol prefix such as
// SSL://.
func (s *strimziEnv) readBootstrapServers(name string) []string {
	const expectedFormat = "name at least one broker as host:port; several are separated by commas"
	var list []string
	for server := range strings.SplitSeq(s.requiredValue(name, expectedFormat), ",") {
		server = strings.TrimSpace(server)
		if _, after, ok := strings.Cut(server, "://"); ok {
			server = after
		}
		if server == "" {
			continue
		}
		if !isHostPort(server) {
			s.reportInvalid(name, fmt.Sprintf("%q is not host:port: %s", server, expectedFormat))
		}
		list = append(list, server)
	}
	if len(list) == 0 && s.value(name) != "" {
		s.reportInvalid(name, expectedFormat)
	}
	return list
}

// clusterNameFromSelector returns the value of strimzi.io/cluster in the selector, as Strimzi's Deployment sets it, or else
// "kafka". The name is used only in logs, metrics and conditions.
func clusterNameFromSelector(selector string) string {
	const defaultName = "kafka"
	parsed, err := labels.Parse(selector)
	if err != nil {
		return defaultName
	}
	requirements, _ := parsed.Requirements()
	for _, r := range requirements {
		if r.Key() == apiv1.LabelCluster && (r.Operator() == selection.Equals || r.Operator() == selection.DoubleEquals) {
			return cmp.Or(r.Values().UnsortedList()[0], defaultName)
		}
	}
	return defaultName
}

// noteIgnoredVariables adds a note for each STRIMZI_ variable that is set but was not read. The note says why it is ignored.
func (s *strimziEnv) noteIgnoredVariables() {
	for name, value := range s.env {
		if s.handledVariables[name] || !strings.HasPrefix(name, strimziPrefix) || value == "" {
			continue
		}
		s.addNote(name, cmp.Or(ignoredVariableReasons[name], "Sluice does not know this variable of Strimzi's topic operator"))
	}
}

func (s *strimziEnv) sortedNotes() []Note {
	slices.SortFunc(s.notes, func(a, b Note) int {
		return cmp.Or(strings.Compare(a.Variable, b.Variable), strings.Compare(a.Text, b.Text))
	})
	return s.notes
}
