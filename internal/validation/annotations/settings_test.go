package annotations_test

import (
	"context"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/test/settings"
)

const root = "../../.."

var checkedKinds = []string{
	apiv1.KindKafka, apiv1.KindKafkaNodePool, apiv1.KindKafkaTopic, apiv1.KindKafkaRebalance, apiv1.KindKafkaConnect, apiv1.KindKafkaMirrorMaker2,
	apiv1.KindKafkaConnector, apiv1.KindKafkaBridge, apiv1.KindKafkaUser,
}

func kafkaOf(t *testing.T, c settings.Case) *apiv1.Kafka {
	t.Helper()
	k := object(t, `{kind: Kafka, spec: {kafka: {listeners: [{name: plain, port: 9092, type: internal}, {name: other, port: 9093, type: internal},
		{name: scram, port: 9094, type: internal, authentication: {type: scram-sha-512}}]}}}`).(*apiv1.Kafka)
	c.Configure(k)
	return k
}

// onlyKafka is a validation.Source for a namespace that contains only a Kafka.
type onlyKafka struct {
	validation.Source
	kafka *apiv1.Kafka
}

func (s onlyKafka) Kafka(context.Context, string, string) (*apiv1.Kafka, error) { return s.kafka, nil }

func (onlyKafka) Connect(context.Context, string, string) (*apiv1.KafkaConnect, error) {
	return nil, nil
}

func (onlyKafka) Clusters(context.Context, metav1.Object) ([]string, error) { return nil, nil }

func (onlyKafka) Cluster(context.Context, string, string, *apiv1.Kafka) (rule.Related, error) {
	return rule.Related{}, nil
}

func (onlyKafka) Topics(context.Context, *apiv1.KafkaTopic) (rule.Related, error) {
	return rule.Related{}, nil
}

func (onlyKafka) AllTopics(context.Context, *apiv1.Kafka) ([]apiv1.KafkaTopic, error) {
	return nil, nil
}

func (onlyKafka) PoolsWithPodNames(context.Context, *apiv1.KafkaNodePool) ([]apiv1.KafkaNodePool, error) {
	return nil, nil
}

// warningsAbout returns the warnings and refusals that concern a setting or an annotation that it depends on, or that say that
// the whole resource is ignored.
func warningsAbout(t *testing.T, c settings.Case) (own, others []string) {
	t.Helper()
	k := kafkaOf(t, c)
	var o validation.Object = k
	if c.Kind != apiv1.KindKafka {
		o = object(t, "kind: "+c.Kind)
		c.Annotate(c.Kind, o)
	}
	related, err := validation.FindRelated(t.Context(), onlyKafka{kafka: k}, o, nil)
	if err != nil {
		t.Fatal(err)
	}
	result := validation.Validate(o, nil, related, rule.Options{})
	for _, f := range slices.Concat(result.Refusals, result.Warnings) {
		isOfRequirement := false
		for key := range c.With {
			isOfRequirement = isOfRequirement || f.Path.String() == rule.AnnotationPath(key).String()
		}
		switch {
		case f.Path.String() == rule.AnnotationPath(c.Key).String():
			own = append(own, f.Text())
		case isOfRequirement, f.Rule == "rebalance-without-cruise-control":
			others = append(others, f.Text())
		}
	}
	return own, others
}

func TestAnnotationGetsAWarningIfAndOnlyIfItHasNoEffect(t *testing.T) {
	t.Parallel()
	for _, s := range settings.All {
		for _, kind := range checkedKinds {
			for _, mode := range settings.Modes {
				c := settings.Case{Setting: s, Kind: kind, Mode: mode}
				own, others := warningsAbout(t, c)
				switch scene := s.SceneOf(kind, mode); {
				case scene != "" && len(own) > 0:
					t.Errorf("%s has an effect in %s, but gets the warning %s", c, scene, own)
				case scene == settings.ReadByStrimzi && !strings.HasPrefix(s.Key, "strimzi.io/"):
					t.Errorf("%s: Strimzi does not read this key", c)
				case scene == "" && len(own)+len(others) == 0 && !isDefaultPolicyOnTopic(c):
					t.Errorf("%s has neither an effect nor a warning", c)
				}
			}
		}
	}
}

// isDefaultPolicyOnTopic reports whether a case sets the value that exempts a PVC from protection on a topic, where it is the
// default anyway.
func isDefaultPolicyOnTopic(c settings.Case) bool {
	return c.Kind == apiv1.KindKafkaTopic && c.Key == apiv1.AnnotationDeletionPolicy && c.Value == apiv1.DeletionPolicyDelete
}

func TestSupportedAnnotationsMisplacedInLabelsOrPodTemplatesAreReported(t *testing.T) {
	t.Parallel()
	for _, s := range settings.All {
		entry := fmt.Sprintf("{%s: %q}", s.Key, s.Value)
		manifests := []string{
			`{kind: Kafka, spec: {kafka: {template: {pod: {metadata: {annotations: ` + entry + `}}}}}}`,
			`{kind: Kafka, spec: {entityOperator: {template: {pod: {metadata: {annotations: ` + entry + `}}}}}}`,
			`{kind: KafkaNodePool, spec: {template: {pod: {metadata: {labels: ` + entry + `}}}}}`,
			`{kind: KafkaConnect, spec: {template: {pod: {metadata: {annotations: ` + entry + `}}}}}`,
			`{kind: KafkaBridge, spec: {template: {deployment: {metadata: {annotations: ` + entry + `}}}}}`,
		}
		if s.SceneOf(settings.PVC, settings.RunsCluster) == "" {
			manifests = append(manifests, `{kind: KafkaNodePool, spec: {template: {persistentVolumeClaim: {metadata: {annotations: `+entry+`}}}}}`)
		}
		for _, kind := range checkedKinds {
			manifests = append(manifests, `{kind: `+kind+`, metadata: {labels: `+entry+`}}`)
		}
		for _, manifest := range manifests {
			result := validation.Validate(object(t, manifest), nil, rule.Related{}, rule.Options{})
			// Strimzi rejects labels with its own prefix.
			about := slices.DeleteFunc(slices.Concat(result.Warnings, result.Refusals), func(f rule.Finding) bool { return !strings.Contains(f.Path.String(), s.Key) })
			if len(about) != 1 || about[0].Severity == rule.Refuse && about[0].Rule != "label-reserved" {
				t.Errorf("%s: want one warning, got %+v", manifest, about)
			}
		}
	}
}

func TestDeletionPolicyDecidesWhetherADeletionIsRefused(t *testing.T) {
	t.Parallel()
	settings.Observe(t, settings.ObjectIsDeleted, func(t *testing.T, c settings.Case) string {
		k := kafkaOf(t, c)
		pool := object(t, `{kind: KafkaNodePool, metadata: {name: a}, spec: {replicas: 1, roles: [broker], storage: {type: persistent-claim}}, status: {nodeIds: [0]}}`)
		var o metav1.Object = k
		switch c.Kind {
		case apiv1.KindKafkaTopic:
			o = object(t, "kind: KafkaTopic")
		case settings.PVC:
			o = &metav1.PartialObjectMetadata{TypeMeta: metav1.TypeMeta{Kind: settings.PVC}, ObjectMeta: metav1.ObjectMeta{Name: "data-shop-a-0"}}
		}
		c.Annotate(c.Kind, o)
		return fmt.Sprint(validation.ValidateDeletion(o, rule.Related{Kafka: k, Pools: []apiv1.KafkaNodePool{*pool.(*apiv1.KafkaNodePool)}}).Errors())
	})
}

func read(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Clean(path))
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func glob(t *testing.T, pattern string) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(root, pattern))
	if err != nil || len(files) == 0 {
		t.Fatalf("no files match %s: %v", pattern, err)
	}
	return files
}

// documented returns the keys in the tables below a heading of the reference page.
func documented(t *testing.T, heading string) sets.Set[string] {
	t.Helper()
	_, section, _ := strings.Cut(read(t, root+"/docs/reference/annotations.md"), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	keys := sets.New[string]()
	for _, cell := range regexp.MustCompile(`(?m)^\| [^|]*`).FindAllString(section, -1) {
		for _, key := range regexp.MustCompile("`([^`]*/[^`]*)`").FindAllStringSubmatch(cell, -1) {
			keys.Insert(key[1])
		}
	}
	if len(keys) == 0 {
		t.Fatalf("the reference page has no keys below %q", heading)
	}
	return keys
}

func keysOfSettings() sets.Set[string] {
	keys := sets.New[string]()
	for _, s := range settings.All {
		if len(s.Effects) > 0 {
			keys.Insert(s.Key)
		}
	}
	return keys
}

func TestEveryAnnotationThatUsersCanSetIsDocumentedAndTested(t *testing.T) {
	t.Parallel()
	tried, bySluice := keysOfSettings(), documented(t, "Annotations that Sluice sets")
	if differing := tried.SymmetricDifference(documented(t, "Annotations that you set")); len(differing) > 0 {
		t.Errorf("only one of test/settings and docs/reference/annotations.md has %v", sets.List(differing))
	}
	for _, name := range glob(t, "api/v1/*.go") {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			spec, ok := node.(*ast.ValueSpec)
			if !ok || !strings.HasPrefix(spec.Names[0].Name, "Annotation") {
				continue
			}
			if literal, ok := spec.Values[0].(*ast.BasicLit); !ok || !tried.Union(bySluice).Has(strings.Trim(literal.Value, `"`)) {
				t.Errorf("%s needs a row in test/settings, unless docs/reference/annotations.md says that Sluice sets it", spec.Names[0].Name)
			}
		}
	}
}

// A scene that no test runs would count as an effect although nothing verifies that effect.
func TestEveryDeclaredEffectOfAnAnnotationHasATest(t *testing.T) {
	t.Parallel()
	for _, s := range settings.All {
		for _, e := range s.Effects {
			dir, name, _ := strings.Cut(string(e.Scene), " ")
			if e.Scene != settings.ReadByStrimzi && !strings.Contains(read(t, filepath.Join(root, dir, "settings_test.go")), "settings.Observe(t, settings."+name+",") {
				t.Errorf("%s/settings_test.go does not play the scene %s", dir, name)
			}
		}
	}
}

func TestAnnotationGetsNoWarningIfSluiceItselfWroteIt(t *testing.T) {
	t.Parallel()
	keys := documented(t, "Annotations that Sluice sets").Union(documented(t, "Labels"))
	for _, names := range glob(t, ".release/surface/*/names.txt") {
		for _, key := range regexp.MustCompile(`sluice\.dev/\S+`).FindAllString(read(t, names), -1) {
			if !keysOfSettings().Has(strings.TrimSuffix(key, "-")) { // as in a command that removes one
				keys.Insert(key)
			}
		}
	}
	for key := range keys.Delete(apiv1.LabelAdmission, apiv1.FinalizerNodePool) {
		entry := fmt.Sprintf("{%s: a}", key)
		for _, kind := range checkedKinds {
			if got := said(t, `{kind: `+kind+`, metadata: {annotations: `+entry+`, labels: `+entry+`}}`, "", ""); got != "" {
				t.Errorf("%s on a %s: %s", key, kind, got)
			}
		}
	}
}
