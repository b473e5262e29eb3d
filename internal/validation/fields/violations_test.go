package fields

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// listener returns a Kafka with one listener that has these fields.
func listener(fields string) string {
	return `{kind: Kafka, spec: {kafka: {listeners: [{name: a, port: 9092, ` + fields + `}]}}}`
}

// kafka returns a valid Kafka with more fields in spec.kafka, and in spec.
func kafka(inKafka, inSpec string) string {
	return `{kind: Kafka, spec: {kafka: {listeners: [{name: a, port: 9092, type: internal, tls: false}], ` + inKafka + `}, ` + inSpec + `}}`
}

func pool(fields string) string {
	return `{kind: KafkaNodePool, spec: {replicas: 1, roles: [broker], storage: {type: ephemeral}, ` + fields + `}}`
}

func variable(fields string) string {
	return pool(`template: {kafkaContainer: {env: [{name: A, ` + fields + `}]}}`)
}

func user(authentication string) string {
	return `{kind: KafkaUser, spec: {authentication: {` + authentication + `}}}`
}

func inV1beta2(object string) string { return "{apiVersion: kafka.strimzi.io/v1beta2, " + object[1:] }

// The outcomes of a violation with Sluice's CRDs.
const (
	warns   = "warns"
	refuses = "refuses"
	accepts = "accepts"
)

var violationCases = map[string]struct{ object, want, sluice string }{
	"no spec":                              {`{kind: KafkaTopic}`, "spec: add this field, even if it is only {}", warns},
	"no spec in v1beta2":                   {inV1beta2(`{kind: KafkaTopic}`), "", accepts},
	"an older version":                     {`{apiVersion: kafka.strimzi.io/v1alpha1, kind: KafkaTopic, spec: {partitions: 0}}`, "spec.partitions: must be 1 or more", warns},
	"no tls":                               {listener(`type: internal`), "spec.kafka.listeners[0].tls: add this field, with the value true or false", warns},
	"null is missing":                      {listener(`type: internal, tls: null`), "spec.kafka.listeners[0].tls: add this field, with the value true or false", warns},
	"null is dropped":                      {pool(`jvmOptions: null, resources: {limits: {cpu: null}}`), "", accepts},
	"a misspelt field is not also missing": {listener(`type: internal, tsl: true`), "", accepts},
	"no listeners":                         {`{kind: Kafka, spec: {kafka: {listeners: []}}}`, "spec.kafka.listeners: must have at least 1 item", warns},
	"no storage":                           {`{kind: KafkaNodePool, spec: {replicas: 1, roles: [broker]}}`, "spec.storage: add this field, with the field type", refuses},
	"no replicas":                          {`{kind: KafkaNodePool, spec: {roles: [broker], storage: {type: ephemeral}}}`, "spec.replicas: add this field, with a number", warns},
	"the status is ignored":                {`{kind: KafkaTopic, spec: {}, status: {observedGeneration: x}}`, "", accepts},

	"a number in quotes": {`{kind: KafkaConnector, spec: {tasksMax: "2"}}`, "spec.tasksMax: must be a whole number, and is a string: remove the quotes", warns},
	"null in a list":     {kafka(``, `maintenanceTimeWindows: [null]`), "spec.maintenanceTimeWindows[0]: must be a string, and is empty: write a single value", warns},
	"a value of a map":   {pool(`template: {pod: {metadata: {labels: {a.b: 1}}}}`), "spec.template.pod.metadata.labels[a.b]: must be a string, and is a number: put it in quotes", warns},
	"amounts":            {pool(`resources: {limits: {cpu: 2, memory: 4Gi}}`), "", accepts},
	"half a core":        {pool(`resources: {limits: {cpu: 0.5}}`), "spec.resources.limits[cpu]: must be a string or a whole number, and is a number: put it in quotes", warns},
	"a fraction":         {`{kind: KafkaUser, spec: {quotas: {controllerMutationRate: 0.5}}}`, "", accepts},

	"no amount":           {pool(`resources: {limits: {memory: 4GB}}`), "spec.resources.limits[memory]: must be an amount such as 500m, 2 or 4Gi", warns},
	"a heap in kilobytes": {pool(`jvmOptions: {-Xmx: 524288k}`), "spec.jvmOptions.-Xmx: must be a whole number with the unit m or g, such as 512m or 2g", warns},
	"too many replicas":   {`{kind: KafkaTopic, spec: {replicas: 32768}}`, "spec.replicas: must be 1 to 32767", warns},
	"an unknown authentication": {
		listener(`type: internal, tls: true, authentication: {type: scram-sha-256}`),
		`spec.kafka.listeners[0].authentication.type: ` + newestStrimzi + ` allows only tls, scram-sha-512 or custom: did you mean "scram-sha-512"?`, warns,
	},
	"a value that was removed": {
		listener(`type: internal, tls: true, authentication: {type: oauth}`),
		"spec.kafka.listeners[0].authentication.type: " + newestStrimzi + " allows only tls, scram-sha-512 or custom", warns,
	},
	"that value in v1beta2": {inV1beta2(listener(`type: internal, tls: true, authentication: {type: oauth}`)), "", accepts},
	"a mode of Sluice": {
		kafka(``, `cruiseControl: {autoRebalance: [{mode: imbalance}]}`),
		"spec.cruiseControl.autoRebalance[0].mode: " + newestStrimzi + " allows only add-brokers or remove-brokers", accepts,
	},
	"a medium of Kubernetes": {
		pool(`template: {pod: {volumes: [{name: a, emptyDir: {medium: ""}}]}}`),
		"spec.template.pod.volumes[0].emptyDir.medium: " + newestStrimzi + " allows only Memory", accepts,
	},

	"an empty variable":           {variable(`value: ""`), "", accepts},
	"two values":                  {variable(`value: a, valueFrom: {secretKeyRef: {}}`), "spec.template.kafkaContainer.env[0]: only one of these fields may be set: remove the other", warns},
	"no value":                    {variable(``), "spec.template.kafkaContainer.env[0]: add the field value or valueFrom", warns},
	"a field of the pod":          {variable(`valueFrom: {fieldRef: {fieldPath: status.podIP}}`), "spec.template.kafkaContainer.env[0].valueFrom: add the field secretKeyRef or configMapKeyRef", accepts},
	"a rack":                      {kafka(`rack: {topologyKey: zone}`, ``), "", accepts},
	"a rack without a key":        {kafka(`rack: {}`, ``), "spec.kafka.rack.topologyKey: add this field: the node label whose value is the rack", warns},
	"an empty variable of a rack": {kafka(`rack: {type: environment-variable, envVarName: ""}`, ``), "spec.kafka.rack.envVarName: must be the variable that has the rack", warns},
	"an exporter without rules": {
		kafka(`metricsConfig: {type: jmxPrometheusExporter}`, ``), "spec.kafka.metricsConfig.valueFrom: add this field: the exporter reads its rules from a ConfigMap", warns,
	},
	"a reporter in Cruise Control": {
		kafka(`metricsConfig: {type: strimziMetricsReporter}`, `cruiseControl: {metricsConfig: {type: strimziMetricsReporter}}`),
		"spec.cruiseControl.metricsConfig.type: Cruise Control does not support it: use jmxPrometheusExporter", warns,
	},
	"days of a certificate": {user(`type: tls, validityDays: 30, renewalDays: 29`), "", accepts},
	"days of a password":    {user(`type: scram-sha-512, renewalDays: 3`), "spec.authentication.renewalDays: only the type tls has validityDays and renewalDays: remove them", warns},
	"only one of the days":  {user(`type: tls, validityDays: 30`), "spec.authentication.renewalDays: add this field, or remove validityDays", warns},
	"renewed at once":       {user(`type: tls, validityDays: 30, renewalDays: 30`), "spec.authentication.renewalDays: must be less than validityDays", warns},
}

func TestViolationsOfStrimzisCRDsAreReported(t *testing.T) {
	t.Parallel()
	for name, tc := range violationCases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := parse(t, tc.object)
			found := FindInvalidValues(o, nil, Schema{}, false)
			if got := strings.Join(said(found), "\n"); got != tc.want {
				t.Errorf("got  %s\nwant %s", got, tc.want)
			}
			for _, f := range found {
				if (f.Value == "") != (f.Rule == ruleRequired) || f.ShowAsForbiddenField {
					t.Errorf("only what is missing has no value: %+v", f)
				}
			}
			got, inSluice := accepts, said(FindInvalidValues(o, nil, Schema{}, true))
			if len(inSluice) > 0 {
				got = map[bool]string{true: warns, false: refuses}[strings.HasPrefix(inSluice[0], "warn ")]
			}
			if got != tc.sluice {
				t.Errorf("want that Sluice %s it, got %q", tc.sluice, inSluice)
			}
			scannerAgrees(t, o)
		})
	}
}

// scannerAgrees compares the fast scanner with the checks of decoded objects. The scanner may reject fields that only Kubernetes has.
func scannerAgrees(t *testing.T, o *unstructured.Unstructured) {
	t.Helper()
	raw, err := json.Marshal(o.Object)
	if err != nil {
		t.Fatal(err)
	}
	faults := len(findUnknownFields(o, Schema{})) + len(runChecker(o, Schema{}, false).found)
	if Conforms(o.GetKind(), o.GroupVersionKind().Version, raw) != (faults == 0) {
		t.Errorf("the scanner does not agree that there are %d faults in %s", faults, raw)
	}
}

// least returns the smallest value that has a shape.
func least(s *shape) any {
	switch s.typeName {
	case typeArray:
		return []any{least(s.element)}
	case typeObject:
		o := map[string]any{}
		for _, name := range slices.Concat(s.required, s.oneOf[:min(1, len(s.oneOf))]) {
			o[name] = least(s.fields[name].shape)
		}
		for _, b := range s.celViolations(o) {
			o[b.field] = least(s.fields[b.field].shape)
		}
		return o
	case typeString, typeIntOrString:
		texts := slices.Concat(s.enum, []string{"10", "1KB/s", "https://a"})
		return texts[slices.IndexFunc(texts, func(text string) bool { return s.pattern == nil || s.pattern.MatchString(text) })]
	case typeBoolean:
		return true
	}
	if s.minimum != nil {
		return int64(*s.minimum)
	}
	return int64(1)
}

// eachShape visits each shape once, with its place and a function that returns a resource with a value in that place.
func eachShape(visit func(s *shape, place string, with func(any) *unstructured.Unstructured)) {
	done := map[*shape]bool{}
	var walk func(s *shape, place string, with func(any) *unstructured.Unstructured)
	walk = func(s *shape, place string, with func(any) *unstructured.Unstructured) {
		if done[s] || s.typeName == typeAny {
			return
		}
		done[s] = true
		if place != "" {
			visit(s, place, with)
		}
		if s.typeName == typeArray {
			walk(s.element, place, func(v any) *unstructured.Unstructured { return with([]any{v}) })
		} else if s.element != nil {
			walk(s.element, place, func(v any) *unstructured.Unstructured { return with(map[string]any{"a": v}) })
		}
		for _, name := range slices.Sorted(maps.Keys(s.fields)) {
			walk(s.fields[name].shape, place+"."+name, func(v any) *unstructured.Unstructured {
				o := least(s).(map[string]any)
				o[name] = v
				return with(o)
			})
		}
	}
	for _, kind := range Kinds() {
		for _, version := range []string{v1, v1beta2} {
			walk(loadCRDTable().shapes[kindVersion{kind, version}], "", func(v any) *unstructured.Unstructured {
				o := &unstructured.Unstructured{Object: v.(map[string]any)}
				o.SetAPIVersion("kafka.strimzi.io/" + version)
				o.SetKind(kind)
				return o
			})
		}
	}
}

func TestFastJSONScannerAgreesWithTheFullSchemaCheckOnEveryFieldType(t *testing.T) {
	t.Parallel()
	eachShape(func(s *shape, _ string, with func(any) *unstructured.Unstructured) {
		for _, value := range []any{least(s), nil, "", "x y", int64(-1), int64(1 << 40), 0.5, true, []any{}, []any{nil}, map[string]any{}, map[string]any{"x": 1.5}} {
			scannerAgrees(t, with(value))
		}
	})
}

// A new version of Strimzi can add a CEL rule or a pattern.
func TestEveryCELRuleAndRegexInStrimzisCRDsHasAnErrorMessage(t *testing.T) {
	t.Parallel()
	for line := range strings.Lines(tableText) {
		for part := range strings.FieldsSeq(line) {
			if key, ok := strings.CutPrefix(part, "rule="); ok && celRules[key] == nil {
				t.Fatalf("add the rule %s to celRules: %s", key, line)
			}
		}
	}
	eachShape(func(s *shape, place string, _ func(any) *unstructured.Unstructured) {
		if s.pattern != nil && strings.Contains(position{shape: s, pathWithoutIndexes: place}.describePatternMismatch(), s.pattern.String()) {
			t.Errorf("add the pattern of %s to forms", place)
		}
	})
}

func TestUpdateReportsOnlyTheCRDSchemaViolationsThatItIntroduces(t *testing.T) {
	t.Parallel()
	listeners := func(list string) string { return `{kind: Kafka, spec: {kafka: {listeners: [` + list + `]}}}` }
	const good, bad = `{name: a, port: 9092, type: internal, tls: true}`, `{name: b, port: 9093, type: internal}`
	for name, tc := range map[string]struct {
		old, object string
		want        int
	}{
		"a list in another order": {listeners(good + "," + bad), listeners(bad + "," + good), 0},
		"one more in a list":      {listeners(bad), listeners(bad + "," + bad), 1},
		"another invalid value":   {user(`type: a`), user(`type: b`), 1},
		"a field is removed":      {pool(``), `{kind: KafkaNodePool, spec: {replicas: 1, roles: [broker]}}`, 1},
		"converted to v1":         {inV1beta2(`{kind: KafkaTopic}`), `{kind: KafkaTopic}`, 1},
		"being deleted":           {"", `{kind: KafkaTopic, metadata: {deletionTimestamp: "2026-01-31T12:00:00Z"}}`, 0},
		"very many":               {"", listeners(strings.Repeat(bad+",", 2*maxFindings)), maxFindings},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got := said(FindInvalidValues(parse(t, tc.object), parse(t, tc.old), Schema{}, false)); len(got) != tc.want {
				t.Errorf("got %d, want %d: %q", len(got), tc.want, got)
			}
		})
	}
}

func TestCRDSchemaFromTheAPIServerOverridesTheBuiltInSchema(t *testing.T) {
	t.Parallel()
	const newer = `{"type":"object","properties":{"spec":{"type":"object","properties":{
		"quotas":{"type":"object","properties":{"producerByteRate":{"type":"integer","minimum":-1}}},
		"authentication":{"type":"object","properties":{"type":{"type":"string","enum":["tls","kerberos"]}}}}}}}`
	for name, tc := range map[string]struct{ served, object, want string }{
		"a new value":        {newer, user(`type: kerberos`), ""},
		"an unknown value":   {newer, user(`type: ldap`), "spec.authentication.type: the cluster's CRD allows only tls or kerberos"},
		"no longer required": {newer, user(``), ""},
		"a wider range":      {newer, `{kind: KafkaUser, spec: {quotas: {producerByteRate: -1}}}`, ""},
		"Sluice's CRD": {
			`{"type":"object","properties":{"spec":{"type":"object","x-kubernetes-preserve-unknown-fields":true}}}`, `{kind: KafkaTopic}`,
			"warn spec: Strimzi would refuse the resource without it: add this field, even if it is only {}",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var served Schema
			if err := json.Unmarshal([]byte(tc.served), &served); err != nil {
				t.Fatal(err)
			}
			if got := strings.Join(said(FindInvalidValues(parse(t, tc.object), nil, served, false)), "\n"); got != tc.want {
				t.Errorf("got  %s\nwant %s", got, tc.want)
			}
		})
	}
}
