package annotations_test

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// object reads a manifest of the cluster shop.
func object(t *testing.T, manifest string) validation.Object {
	t.Helper()
	var kind metav1.TypeMeta
	if err := yaml.Unmarshal([]byte(manifest), &kind); err != nil {
		t.Fatal(err)
	}
	o := validation.NewObject(kind.Kind)
	o.SetName("shop")
	o.SetLabels(map[string]string{apiv1.LabelCluster: "shop"})
	if err := yaml.Unmarshal([]byte(manifest), o); err != nil {
		t.Fatal(err)
	}
	return o
}

// said returns the warnings of this package's rules. The old object and the Kafka may be empty.
func said(t *testing.T, manifest, old, kafka string) string {
	t.Helper()
	var was metav1.Object
	if old != "" {
		was = object(t, old)
	}
	var related rule.Related
	if kafka != "" {
		related.Kafka = object(t, kafka).(*apiv1.Kafka)
	}
	var texts []string
	for _, f := range validation.Validate(object(t, manifest), was, related, rule.Options{}).Warnings {
		if strings.HasPrefix(f.Rule, "annotation-") {
			texts = append(texts, f.Message)
		}
	}
	return strings.Join(texts, "\n")
}

func annotated(kind, annotations string) string {
	return `{kind: ` + kind + `, metadata: {annotations: {` + annotations + `}}}`
}

const managed = `sluice.dev/managed: "true"`

func TestAnnotationWarningsEndWithAFix(t *testing.T) {
	t.Parallel()
	own, ofStrimzi := annotated("Kafka", managed), `{kind: Kafka, spec: {entityOperator: {topicOperator: {}}}}`
	pvcTemplate := func(policy string) string {
		return `{kind: KafkaNodePool, spec: {template: {persistentVolumeClaim: {metadata: {annotations: {sluice.dev/deletion-policy: ` + policy + `}}}}}}`
	}
	for name, c := range map[string]struct{ manifest, kafka, want string }{
		"an underscore":             {annotated("KafkaTopic", "sluice.dev/deletion_policy: protect"), "", "did you mean the annotation sluice.dev/deletion-policy?"},
		"camel case":                {annotated("Kafka", "sluice.dev/autoRebalance: none"), "", "sluice.dev/auto-rebalance?"},
		"a part of a name":          {annotated("Kafka", "sluice.dev/throttle: 50MB"), "", "sluice.dev/replication-throttle?"},
		"the kind decides a tie":    {annotated("KafkaTopic", "sluice.dev/manage: a"), "", "strimzi.io/managed?"},
		"a typo on another kind":    {annotated("KafkaNodePool", "sluice.dev/cordn: a"), "", "sluice.dev/cordon on a Kafka?"},
		"our prefix, Strimzi's key": {annotated("Kafka", "sluice.dev/pause-reconciliation: a"), "", "strimzi.io/pause-reconciliation?"},
		"Strimzi's prefix, our key": {annotated("KafkaTopic", "strimzi.io/deletion-policy: protect"), "", "sluice.dev/deletion-policy?"},
		"another top-level domain":  {annotated("KafkaTopic", "sluice.io/deletion-policy: protect"), "", "sluice.dev/deletion-policy?"},
		"a typo in the prefix":      {annotated("KafkaTopic", "sluiec.dev/deletion-policy: protect"), "", "sluice.dev/deletion-policy?"},
		"nothing similar":           {annotated("Kafka", "sluice.dev/owner: me"), "", "docs/reference/annotations.md"},
		"the keys of others":        {annotated("Kafka", "example.com/managed: a, managed: a, strimzi.io/in-place-resizing: a, sluice.example.com/start: a"), "", ""},

		"a label":                  {`{kind: KafkaTopic, metadata: {labels: {sluice.dev/deletion-policy: protect}}}`, "", "move it to metadata.annotations"},
		"a misspelled label":       {`{kind: KafkaTopic, metadata: {labels: {sluice.dev/deletion_policy: protect}}}`, "", "the annotation sluice.dev/deletion-policy?"},
		"a copy for selectors":     {`{kind: Kafka, metadata: {labels: {` + managed + `}, annotations: {` + managed + `}}}`, "", ""},
		"the label of a namespace": {`{kind: Kafka, metadata: {labels: {sluice.dev/admission: disabled}}}`, "", "set the label sluice.dev/admission on a namespace"},
		"the namesake of a kind":   {annotated("KafkaTopic", `sluice.dev/managed: "false"`), "", "on a Kafka, or use strimzi.io/managed here"},
		"protection of new PVCs":   {pvcTemplate("protect"), "", `set "protect" on the Kafka`},
		"an exemption of new PVCs": {pvcTemplate("delete"), "", ""},

		"a topic that Strimzi deletes": {annotated("KafkaTopic", "sluice.dev/deletion-policy: retain"), ofStrimzi, `strimzi.io/managed: "false"`},
		"a topic that Strimzi ignores": {annotated("KafkaTopic", `sluice.dev/deletion-policy: retain, strimzi.io/managed: "false"`), ofStrimzi, ""},
		"a topic of an unknown Kafka":  {annotated("KafkaTopic", "sluice.dev/deletion-policy: retain"), "", ""},
		"topics that Strimzi keeps": {
			`{kind: Kafka, metadata: {annotations: {sluice.dev/topics: "true"}}, spec: {entityOperator: {topicOperator: {}}}}`, "", "remove spec.entityOperator.topicOperator",
		},
		"a rebalance of an unknown Kafka": {annotated("KafkaRebalance", "sluice.dev/balance: 3%"), "", ""},
		"what a template does not pass on": {
			annotated("KafkaRebalance", `strimzi.io/rebalance-template: "true", sluice.dev/balance: 3%, sluice.dev/relieve: 70%`), "", "from their template: remove it",
		},
		"a pool without templated volumes": {annotated("KafkaNodePool", `strimzi.io/pause-reconciliation: "true"`), ofStrimzi, "set it on the Kafka"},
		"two issuers": {
			`{kind: Kafka, metadata: {annotations: {` + managed + `, sluice.dev/cluster-issuer: a}}, spec: {clusterCa: {type: cert-manager.io, certManager: {issuerRef: {name: b}}}}}`,
			"", "remove one of the two",
		},
		"credentials for sampling":         {annotated("Kafka", `sluice.dev/traffic: "true", sluice.dev/topics-credentials: a`), "", ""},
		"a case that only Strimzi reads":   {annotated("KafkaRebalance", `strimzi.io/rebalance-auto-approval: "True"`), ofStrimzi, ""},
		"a case that Sluice does not read": {annotated("KafkaRebalance", `strimzi.io/rebalance-auto-approval: "True"`), own, `not "True": correct or remove it`},
		"an opt-in cannot opt out":         {annotated("Kafka", managed+`, sluice.dev/external-access: "false"`), "", `must be "true", not "false": correct or remove it`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got := said(t, c.manifest, "", c.kafka); !strings.HasSuffix(got, c.want) || (got == "") != (c.want == "") || strings.Contains(got, "\n") {
				t.Errorf("got %q, want one warning that ends with %q", got, c.want)
			}
		})
	}
}

func TestUpdateWarnsOnlyAboutNewAnnotationMistakes(t *testing.T) {
	t.Parallel()
	const mistakes = `sluice.dev/keep_balanced: "true", sluice.dev/balance: 3%, sluice.dev/encryption: "true"`
	for name, c := range map[string]struct {
		old, now string
		want     int
	}{
		"a write of the operator":       {mistakes, mistakes + ", sluice.dev/volume-restarts: a", 0},
		"another value for a wrong key": {mistakes, strings.Replace(mistakes, "3%", "4%", 1), 1},
		"another mode":                  {mistakes + ", " + managed, mistakes, 1},
	} {
		got := said(t, annotated("Kafka", c.now), annotated("Kafka", c.old), "")
		if strings.Count(got, "has no effect") != c.want {
			t.Errorf("%s: got %q, want %d warnings", name, got, c.want)
		}
	}
}
