package integration

import (
	"io"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"k8s.io/client-go/util/jsonpath"
	"sigs.k8s.io/yaml"

	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

const namespacedValues = `watchNamespaces: [default], webhook: {enabled: false}, crds: {install: false}, metrics: {secure: false}, `

// inlineValues reads the entries of a YAML map in flow style.
func inlineValues(entries string) (values map[string]any) {
	if err := yaml.Unmarshal([]byte("{"+entries+"}"), &values); err != nil {
		panic(err)
	}
	return values
}

func TestChartValuesAppearInTheRenderedManifests(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Operator)
	t.Parallel()
	const (
		deployment = `[?(@.kind=="Deployment")].spec`
		pod        = deployment + ".template.spec"
		container  = pod + ".containers[0]"
		env        = container + ".env[*].value"
		policy     = `[?(@.kind=="NetworkPolicy")].spec`
		budget     = `[?(@.kind=="PodDisruptionBudget")].spec.maxUnavailable`
		validating = `[?(@.kind=="ValidatingWebhookConfiguration")]`
		mutating   = `[?(@.kind=="MutatingWebhookConfiguration")]`
		enforcer   = `.metadata.annotations.admissions\.enforcer/disabled`
		serving    = `[?(@.kind=="Certificate")].spec`
		aggregated = `[*].metadata.labels.rbac\.authorization\.k8s\.io/aggregate-to-`
	)
	digest := "sha256:" + strings.Repeat("0", 64)
	// The results of JSONPaths in the list of objects, by the values of the chart.
	for values, wants := range map[string]map[string]string{
		"": {
			pod + ".securityContext": `{"runAsNonRoot":true,"seccompProfile":{"type":"RuntimeDefault"}}`,
			env:                      "483183820", policy: "", budget: "1", deployment + ".strategy.rollingUpdate.maxUnavailable": "0",
		},
		"hostNetwork: true, health: {port: 9000}": {
			pod + ".dnsPolicy": "ClusterFirstWithHostNet", container + ".ports[*].containerPort": "9443 8443 9000",
			deployment + ".strategy.rollingUpdate": `{"maxSurge":0,"maxUnavailable":1}`,
		},
		"image: {repository: r, tag: t, digest: '" + digest + "'}":              {container + ".image": "r:t@" + digest},
		"extraEnv: [{name: A, value: b}], resources: {limits: {memory: 1.5Gi}}": {env: "1449551462 b"},
		"extraEnv: [{name: GOMEMLIMIT, value: 1GiB}]":                           {env: "1GiB"},
		"resources: {limits: {memory: 1000000000}}":                             {env: "900000000"},
		"resources: null, podDisruptionBudget: {enabled: false}":                {env: "", budget: ""},
		"extraVolumes: [{name: a}], extraVolumeMounts: [{name: a, mountPath: /a}]": {
			pod + ".volumes[*].name": "clusters a", container + ".volumeMounts[*].name": "clusters a",
		},
		"topologySpreadConstraints: [{topologyKey: a}, {topologyKey: b, labelSelector: {matchLabels: {c: d}}}]": {
			pod + ".topologySpreadConstraints[*].labelSelector.matchLabels.*": "sluice sluice d",
		},
		"metrics: {serviceMonitor: {enabled: true, metricRelabelings: [{targetLabel: a}]}}": {
			`[?(@.kind=="ServiceMonitor")].spec.endpoints[0].metricRelabelings[*].targetLabel`: "a",
		},
		"affinity: {}": {
			pod + ".affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution[*].podAffinityTerm": `{"labelSelector":{"matchLabels":` +
				`{"app.kubernetes.io/instance":"sluice","app.kubernetes.io/name":"sluice"}},` +
				`"matchLabelKeys":["pod-template-hash"],"topologyKey":"kubernetes.io/hostname"}`,
			pod + ".topologySpreadConstraints[*].topologyKey":       "kubernetes.io/hostname topology.kubernetes.io/zone",
			pod + ".topologySpreadConstraints[*].whenUnsatisfiable": "ScheduleAnyway ScheduleAnyway",
		},
		"affinity: {podAntiAffinity: {}}": {pod + ".affinity": `{"podAntiAffinity":{}}`},
		"webhook: {annotations: {a: b}}": {
			validating + enforcer: "true", mutating + enforcer: "true", mutating + ".metadata.annotations.a": "b", mutating + ".webhooks[0].namespaceSelector": "",
		},
		"controllers: [], webhook: {namespaceSelector: {matchLabels: {a: b}, matchExpressions: [{key: c, operator: Exists}]}, podNamespaceSelector: {matchLabels: {d: e}}}": {
			validating + ".webhooks[-1:].namespaceSelector.matchExpressions[*].key": "sluice.dev/admission c",
			validating + ".webhooks[0].namespaceSelector.matchLabels.a":             "b", mutating + ".webhooks[0].namespaceSelector.matchLabels.d": "e",
		},
		"certManager: {enabled: true}": {
			serving + ".commonName": "sluice.sluice.svc", serving + ".privateKey": `{"algorithm":"ECDSA","rotationPolicy":"Always","size":256}`,
		},
		"certManager: {enabled: true, privateKey: {algorithm: RSA}}": {serving + ".privateKey": `{"algorithm":"RSA","rotationPolicy":"Always","size":2048}`},
		"certManager: {enabled: true, privateKey: {size: 384}}":      {serving + ".privateKey.size": "384"},
		"rbac: {}":                    {aggregated + "view": "true", aggregated + "edit": "true", aggregated + "admin": ""},
		"rbac: {aggregateTo: null}":   {aggregated + "view": "", aggregated + "edit": "", aggregated + "admin": ""},
		"rbac: {aggregateTo: [view]}": {aggregated + "view": "true", aggregated + "edit": "", aggregated + "admin": ""},
		"networkPolicy: {enabled: true, metricsFrom: [{namespaceSelector: {}}], egress: [{}]}": {
			policy + ".ingress":        `[{"ports":[{"port":9443}]},{"from":[{"namespaceSelector":{}}],"ports":[{"port":8443}]}]`,
			policy + ".policyTypes[*]": "Ingress Egress",
		},
		namespacedValues: {policy + ".ingress": `[{"from":[{"podSelector":{}}],"ports":[{"port":8443}]}]`, policy + ".policyTypes[*]": "Ingress"},
		namespacedValues + "networkPolicy: {enabled: false}": {policy: ""},
	} {
		var objects []any
		for _, o := range render(t, inlineValues(values)) {
			objects = append(objects, o.Object)
		}
		for path, want := range wants {
			query := jsonpath.New(path).AllowMissingKeys(true)
			if err := query.Parse("{" + path + "}"); err != nil {
				t.Fatal(err)
			}
			var got strings.Builder
			if err := query.Execute(&got, objects); err != nil || got.String() != want {
				t.Errorf("with {%s}, %s is %q (%v), want %q", values, path, &got, err, want)
			}
		}
	}
}

// A parent chart passes its condition down, and YAML would read these names as a number and a boolean.
func TestChartQuotesAReleaseNameOrNamespaceThatYAMLWouldMisread(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Operator)
	t.Parallel()
	helm, chart, err := harness.Helm(t.Context(), io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), helm, "template", "on", chart, "--namespace", "2024", "--values", "-")
	cmd.Stdin = strings.NewReader(`{enabled: true, certManager: {enabled: true}, networkPolicy: {enabled: true}, clusters: {namespaces: ["2024"]},
		topics: {credentials: {secrets: [{namespace: "2024", name: s}]}},
		metrics: {serviceMonitor: {enabled: true}, prometheusRule: {enabled: true}, dashboard: {enabled: true}}}`)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if unquoted := regexp.MustCompile(`(?m)^.*(: |- |\[)(2024|on)\]?$`).FindAll(out, -1); len(unquoted) > 0 {
		t.Errorf("these are no strings: %q", unquoted)
	}
}

func TestChartRefusesATagOrDigestInTheImageRepository(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Operator)
	t.Parallel()
	digest := "@sha256:" + strings.Repeat("0", 64)
	for repository, refused := range map[string]bool{
		"sluice":                      false,
		"registry.example.com/sluice": false,
		"localhost:5001/sluice":       false,
		"192.0.2.1:5001/team/sluice":  false,
		// With the digits of a digest in image.tag, this is a valid reference.
		"sluice@sha256": false,

		"sluice:0.3.0":                 true,
		"localhost:5001/sluice:latest": true,
		"sluice" + digest:              true,
		"sluice:0.3.0" + digest:        true,
	} {
		_, err := harness.RenderChart(t.Context(), io.Discard, map[string]any{"image": map[string]any{"repository": repository}})
		if (err != nil) != refused || refused && !strings.Contains(err.Error(), "set image.tag or image.digest instead") {
			t.Errorf("%s: error %v, want a refusal with advice: %v", repository, err, refused)
		}
	}
}

func TestChartRefusesValuesThatCannotWork(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Operator)
	t.Parallel()
	for values, wants := range map[string][]string{
		"watchNamespaces: [a]":                                                                         {"webhook.enabled: ", "crds.install: ", "metrics.secure: "},
		"watchNamespaces: ['']":                                                                        {"schema"},
		"controllers: [], clusters: {namespaces: [a]}":                                                 {"clusters.namespaces: no clusters are run"},
		namespacedValues + "clusters: {namespaces: [b]}":                                               {"clusters.namespaces: b is not watched"},
		"webhook: {podNamespaceSelector: {matchLabels: {a: b}}}":                                       {"webhook.podNamespaceSelector: "},
		"certManager: {privateKey: {algorithm: RSA, size: 256}}":                                       {"256 is no size of RSA"},
		"metrics: {port: 9443}":                                                                        {"metrics.port: 9443 is also webhook.port"},
		"health: null, networkPolicy: null, podDisruptionBudget: null, rbac: null":                     {"--reset-then-reuse-values"},
		namespacedValues + "hostNetwork: true, debug: {enabled: true}, controllers: [volumes]":         {"networkPolicy.enabled: ", "debug.enabled: ", "controllers: "},
		namespacedValues + "externalClusters: [{name: c, namespaces: [b], bootstrapServers: ['h:1']}]": {"c has topics in namespace b"},
		namespacedValues + "topics: {credentials: {secrets: [{namespace: b, name: s}]}}":               {"s is in namespace b"},
	} {
		_, err := harness.RenderChart(t.Context(), io.Discard, inlineValues(values))
		for _, want := range wants {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("with {%s}: error %v, want %q", values, err, want)
			}
		}
	}
}
