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

// strimziPrefix is the prefix of the variables of Strimzi's topic operator. Their names, meanings and
// defaults are those of TopicOperatorConfig in Strimzi 1.x, and in 0.51 for the TLS variables that 1.0
// dropped. An empty variable counts as not set, as in Strimzi.
const strimziPrefix = "STRIMZI_"

// strimziEnv reads the environment variables of Strimzi's topic operator.
type strimziEnv struct {
	env   map[string]string
	flags *pflag.FlagSet
	// known has the names of the variables that were read or need no note. Every other STRIMZI_ variable is reported as
	// ignored.
	known map[string]bool
	// given maps the name of a flag to the Strimzi variable that set it, so that errors can name the variable.
	given    map[string]string
	login    *TopicOnlyLogin
	notes    []Note
	failures []error
}

// withoutEffect are variables that are accepted but ignored, with the reason.
var withoutEffect = map[string]string{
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
	t.Namespace = s.required("STRIMZI_NAMESPACE", "set it to the namespace whose KafkaTopics are managed")
	s.given["namespace"] = "STRIMZI_NAMESPACE"
	t.BootstrapServers = s.servers("STRIMZI_KAFKA_BOOTSTRAP_SERVERS")
	t.ClientID = s.value("STRIMZI_CLIENT_ID")
	s.linger()
	s.flag("STRIMZI_RESOURCE_LABELS", "topic-selector", trimSelector)
	s.flag("STRIMZI_FULL_RECONCILIATION_INTERVAL_MS", "resync-interval", milliseconds)
	s.flag("STRIMZI_MAX_BATCH_SIZE", "max-batch-size", unchanged)
	s.flag("STRIMZI_MAX_BATCH_LINGER_MS", "max-batch-linger", milliseconds)
	s.flag("STRIMZI_USE_FINALIZERS", "use-finalizers", boolean)
	s.flag("STRIMZI_ALTERABLE_TOPIC_CONFIG", "alterable-topic-config", unchanged)
	s.flag("STRIMZI_SKIP_CLUSTER_CONFIG_REVIEW", "skip-cluster-config-review", boolean)
	s.flag("STRIMZI_LOG_LEVEL", "log-level", logLevel)
	s.readLogin(t.Namespace)
	t.CruiseControl = s.readCruiseControl()
	t.ClusterName = clusterName(t.Topics.Selector)
	s.noteIgnoredVariables()
}

// value returns the trimmed value of a variable, and marks the variable as known.
func (s *strimziEnv) value(name string) string {
	s.known[name] = true
	return strings.TrimSpace(s.env[name])
}

// secret returns the untrimmed value of a variable, and marks the variable as known.
func (s *strimziEnv) secret(name string) security.Secret {
	s.known[name] = true
	return security.Secret(s.env[name])
}

func (s *strimziEnv) isTrue(name string) bool {
	text, err := boolean(cmp.Or(s.value(name), "false"))
	if err != nil {
		s.wrong(name, err.Error())
	}
	return text == "true"
}

func (s *strimziEnv) required(name, what string) string {
	value := s.value(name)
	if value == "" {
		s.missing(name, what)
	}
	return value
}

// wrong records an error for an invalid value. right describes the valid values.
func (s *strimziEnv) wrong(name, right string) {
	s.failures = append(s.failures, fmt.Errorf("%s=%q: %s", name, s.env[name], right))
}

// missing records an error for a missing or invalid variable without quoting the value, which may be secret.
func (s *strimziEnv) missing(name, what string) {
	if s.env[name] == "" {
		what = "is missing: " + what
	}
	s.failures = append(s.failures, fmt.Errorf("%s %s", name, what))
}

func (s *strimziEnv) note(name, text string) {
	s.notes = append(s.notes, Note{Variable: name, Text: text})
}

// flag sets a flag from a Strimzi variable, unless the command line or the flag's SLUICE_ variable has already set it.
func (s *strimziEnv) flag(name, flag string, convert func(string) (string, error)) {
	value := s.value(name)
	if value == "" {
		return
	}
	if s.flags.Changed(flag) {
		s.note(name, fmt.Sprintf("--%s (or %s) is also set, and takes precedence", flag, envName(flag)))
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
		s.wrong(name, err.Error())
		return
	}
	s.given[flag] = name
}

func unchanged(value string) (string, error) { return value, nil }

// trimSelector removes trailing commas from a label selector, as Strimzi does (Labels.fromString).
func trimSelector(value string) (string, error) { return strings.TrimRight(value, ", "), nil }

func boolean(value string) (string, error) {
	switch text := strings.ToLower(value); text {
	case "true", "false":
		return text, nil
	}
	return "", errors.New("must be true or false")
}

func milliseconds(value string) (string, error) {
	n, err := strconv.ParseInt(value, 10, 64)
	if err != nil || n < 1 || n > int64(time.Duration(1<<63-1)/time.Millisecond) {
		return "", errors.New("must be a number of milliseconds, 1 or more")
	}
	return (time.Duration(n) * time.Millisecond).String(), nil
}

// logLevel translates a Log4j level. Sluice has no warning level and logs warnings at info, so WARN maps to info. That level is
// still quiet, because a reconciliation with nothing to do logs nothing.
func logLevel(value string) (string, error) {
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

// linger reads MAX_BATCH_LINGER_MS. Strimzi's documentation uses that name for STRIMZI_MAX_BATCH_LINGER_MS
// (con-tuning-topic-request-batches), although Strimzi's operator never read it.
func (s *strimziEnv) linger() {
	const documented, read = "MAX_BATCH_LINGER_MS", "STRIMZI_MAX_BATCH_LINGER_MS"
	switch {
	case s.env[documented] == "":
	case s.env[read] == "":
		s.flag(documented, "max-batch-linger", milliseconds)
	default:
		s.note(documented, read+" is also set, and takes precedence")
	}
}

// servers reads a list of host:port. Like Kafka's clients (Utils.getHost), it ignores a protocol prefix such as SSL://.
func (s *strimziEnv) servers(name string) []string {
	const form = "name at least one broker as host:port; several are separated by commas"
	var list []string
	for server := range strings.SplitSeq(s.required(name, form), ",") {
		server = strings.TrimSpace(server)
		if _, after, ok := strings.Cut(server, "://"); ok {
			server = after
		}
		if server == "" {
			continue
		}
		if !isServer(server) {
			s.wrong(name, fmt.Sprintf("%q is not host:port: %s", server, form))
		}
		list = append(list, server)
	}
	if len(list) == 0 && s.value(name) != "" {
		s.wrong(name, form)
	}
	return list
}

// clusterName returns the value of strimzi.io/cluster in the selector, as Strimzi's Deployment sets it, or else "kafka". The
// name is used only in logs, metrics and conditions.
func clusterName(selector string) string {
	const any = "kafka"
	parsed, err := labels.Parse(selector)
	if err != nil {
		return any
	}
	requirements, _ := parsed.Requirements()
	for _, r := range requirements {
		if r.Key() == apiv1.LabelCluster && (r.Operator() == selection.Equals || r.Operator() == selection.DoubleEquals) {
			return cmp.Or(r.Values().UnsortedList()[0], any)
		}
	}
	return any
}

// noteIgnoredVariables adds a note for each STRIMZI_ variable that is set but was not read, which says why it is ignored.
func (s *strimziEnv) noteIgnoredVariables() {
	for name, value := range s.env {
		if s.known[name] || !strings.HasPrefix(name, strimziPrefix) || value == "" {
			continue
		}
		s.note(name, cmp.Or(withoutEffect[name], "Sluice does not know this variable of Strimzi's topic operator"))
	}
}

func (s *strimziEnv) sortedNotes() []Note {
	slices.SortFunc(s.notes, func(a, b Note) int {
		return cmp.Or(strings.Compare(a.Variable, b.Variable), strings.Compare(a.Text, b.Text))
	})
	return s.notes
}
