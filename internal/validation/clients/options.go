package clients

import (
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/untyped"
)

// filter describes which keys Strimzi drops from a config (see AbstractConfiguration and the constants in Strimzi's API).
type filter struct {
	// Strimzi drops the keys that begin with one of prefixes, except for the keys in exceptions.
	prefixes, exceptions []string
	// only, if set, makes Strimzi drop every key that does not have one of these prefixes.
	only []string
	// fields has the keys that Strimzi drops because it sets them itself. Each key maps to the field next to "config" that the
	// user should set instead, or to an empty string if there is no such field.
	fields map[string]string
	// optionalFields is like fields, but Strimzi drops the key only if the field is set. In v1beta2, the field may be missing.
	optionalFields map[string]string
}

var (
	clientPrefixes   = []string{"ssl.", "sasl.", "security.", "bootstrap.servers"}
	clientExceptions = []string{"ssl.endpoint.identification.algorithm", "ssl.cipher.suites", "ssl.protocol", "ssl.enabled.protocols"}
	workerPrefixes   = slices.Concat(clientPrefixes, []string{"listeners", "plugin.path", "rest.", "consumer.interceptor.classes", "producer.interceptor.classes"})
	workerFields     = map[string]string{
		"bootstrap.servers": "bootstrapServers", "group.id": "groupId",
		"config.storage.topic": "configStorageTopic", "offset.storage.topic": "offsetStorageTopic", "status.storage.topic": "statusStorageTopic",
	}

	ofConnect = filter{
		prefixes: slices.Concat(workerPrefixes, []string{"prometheus.metrics.reporter."}), exceptions: clientExceptions, optionalFields: workerFields,
	}
	ofMirrorMaker          = filter{prefixes: workerPrefixes, exceptions: clientExceptions, optionalFields: workerFields}
	ofConnector            = filter{fields: map[string]string{"name": "", "connector.class": "class", "tasks.max": "tasksMax", "connector.plugin.version": "version"}}
	ofCustomAuthentication = filter{only: []string{"sasl.", "ssl.keystore."}}
	ofBridge               = map[string]filter{
		"":            {prefixes: []string{"kafka.", "http.", "bridge.metrics."}, fields: map[string]string{"bridge.id": "", "bridge.tracing": "", "bridge.metrics": ""}},
		"adminClient": {prefixes: clientPrefixes, exceptions: clientExceptions},
		"producer":    {prefixes: clientPrefixes, exceptions: clientExceptions},
		"consumer":    {prefixes: slices.Concat(clientPrefixes, []string{"group.id"}), exceptions: clientExceptions},
		"http.tls":    {prefixes: []string{"ssl."}, exceptions: []string{"ssl.enabled.cipher.suites", "ssl.enabled.protocols"}},
	}
)

// config is one config map in a spec, with the filter that Strimzi applies to it.
type config struct {
	// parent is the object that contains the field "config".
	parent untyped.Value
	filter
	// unused reports that Strimzi might never read this config.
	unused bool
}

func (in input) configs() []config {
	var all []config
	for _, c := range in.connections() {
		if auth := c.Get("authentication"); auth.Get("type").Text() == "custom" {
			all = append(all, config{parent: auth, filter: ofCustomAuthentication, unused: c.unused})
		}
		if in.kind == apiv1.KindKafkaMirrorMaker2 {
			all = append(all, configOfCluster(c))
		}
	}
	for _, c := range in.connectors() {
		all = append(all, config{parent: c.Value, filter: ofConnector})
	}
	switch in.kind {
	case apiv1.KindKafkaConnect:
		all = append(all, config{parent: in.spec, filter: ofConnect})
	case apiv1.KindKafkaBridge:
		for path, f := range ofBridge {
			c := config{parent: in.spec, filter: f}
			if path != "" {
				c.parent = in.spec.Get(path)
			}
			all = append(all, c)
		}
	}
	return all
}

// configOfCluster returns the config of one MirrorMaker 2 cluster. Strimzi filters the config for the workers, but passes all
// keys to the connectors.
func configOfCluster(c connection) config {
	if c.ofPods {
		return config{parent: c.Value, filter: ofMirrorMaker}
	}
	return config{parent: c.Value, unused: c.unused}
}

var optionValue = rule.Rule[input]{
	Name:    "client-option-value",
	Summary: "A config value must be a string, a number or a boolean. A null value only causes a warning, because `kubectl apply` can drop it.",
	Kinds:   allKinds,
	Reads:   rule.ReadsValue,
	Check:   checkOptionValues,
}

// checkOptionValues reports config values that are not a string, a number or a boolean, which Strimzi rejects
// (OrderedProperties.addIterablePairs).
func checkOptionValues(in input) []rule.Finding {
	var found []rule.Finding
	for _, c := range in.configs() {
		options := c.parent.Get("config")
		for _, key := range options.Keys() {
			const noScalar = "Strimzi rejects lists and maps in options: write one string, with commas between the items of a list"
			switch option := options.Key(key); {
			case option.IsScalar():
			case !option.Exists():
				found = append(found, option.Warn(`Strimzi rejects an option without a value: remove it, or write "" for an empty one`))
			case c.unused:
				found = append(found, option.Warn(noScalar))
			default:
				found = append(found, option.Refuse(noScalar))
			}
		}
	}
	return found
}

var optionIgnored = rule.Rule[input]{
	Name:    "client-option-ignored",
	Summary: "Strimzi ignores configs that it manages itself, such as the TLS and SASL configs or a connector's `tasks.max`.",
	Kinds:   allKinds,
	Check:   checkOptionsIgnored,
}

func checkOptionsIgnored(in input) []rule.Finding {
	var found []rule.Finding
	for _, c := range in.configs() {
		options := c.parent.Get("config")
		for _, key := range options.Keys() {
			option := options.Key(key)
			if fix := c.fix(key, option.Text()); fix != "" && !in.repeatsName(key, option) {
				found = append(found, option.Warn("Strimzi ignores this option: "+fix))
			}
		}
	}
	return found
}

// repeatsName reports whether a config entry only repeats the name that the connector already has.
func (in input) repeatsName(key string, option untyped.Value) bool {
	return key == "name" && option.Text() == in.meta.Name
}

// fix returns advice for a key that Strimzi drops. It returns an empty string if Strimzi keeps the key, or if the field that
// replaces the key has the same value.
func (c config) fix(key, value string) string {
	lower := strings.ToLower(key)
	begins := func(prefix string) bool { return strings.HasPrefix(lower, prefix) }
	field, replaced := c.fields[lower]
	if optional := c.optionalFields[lower]; c.parent.Has(optional) {
		field, replaced = optional, true
	}
	switch {
	case replaced && field != "":
		if c.parent.Get(field).Text() == value {
			return ""
		}
		return "set the field " + field + " instead"
	case c.only != nil && !slices.ContainsFunc(c.only, begins):
		return "remove it; only options that begin with " + strings.Join(c.only, " or ") + " work here"
	case replaced, slices.ContainsFunc(c.prefixes, begins) && !slices.Contains(c.exceptions, key):
		return "remove it, and use the fields of the resource for what it should set"
	}
	return ""
}
