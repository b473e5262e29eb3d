// Package settings checks that every user annotation either has an effect or causes a warning, on each kind and in each mode.
//
// All names the scenes in which an annotation has an effect. A scene runs the code of a controller, and so is a test in
// that controller's package, which calls Observe. Everywhere else, admission has to warn, which a test in
// internal/validation/annotations checks.
package settings

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Mode is what Sluice does for a cluster.
type Mode string

// Modes. Strimzi runs the cluster in all but the first, and manages the topics unless Sluice does.
const (
	RunsCluster         Mode = "Sluice runs the cluster"
	MovesReplicas       Mode = "Sluice moves replicas"
	ManagesTopics       Mode = "Sluice manages topics"
	OnlyChecks          Mode = "Sluice only checks"
	BesideCruiseControl Mode = "Strimzi runs Cruise Control"
)

// Modes are all modes.
var Modes = []Mode{RunsCluster, MovesReplicas, ManagesTopics, OnlyChecks, BesideCruiseControl}

// Kinds of Kubernetes that have annotations for Sluice. Admission does not see their changes.
const (
	Pod       = "Pod"
	PVC       = "PersistentVolumeClaim"
	Namespace = "Namespace"
)

// Scene names a test that shows effects.
type Scene string

// Setting is an annotation with a value, and where that has an effect.
type Setting struct {
	Key, Value string
	// With are the annotations of the Kafka that the setting needs.
	With    map[string]string
	Effects []Effect
}

// Effect says which scene shows the effect of a setting on some kinds in some modes.
type Effect struct {
	Kinds []string
	Modes []Mode
	Scene Scene
}

// SceneOf returns the scene that shows the effect on a kind in a mode; empty if there is no effect.
func (s Setting) SceneOf(kind string, mode Mode) Scene {
	for _, e := range s.Effects {
		if slices.Contains(e.Kinds, kind) && slices.Contains(e.Modes, mode) {
			return e.Scene
		}
	}
	return ""
}

// Case is a setting on one kind in one mode. Without a Key, it is the same situation without the setting.
type Case struct {
	Setting
	Kind string
	Mode Mode
}

// String names a subtest.
func (c Case) String() string {
	return fmt.Sprintf("%s=%.20s on a %s while %s", c.Key, c.Value, c.Kind, c.Mode)
}

// Configure puts a Kafka into the mode, and annotates it if the case is about a Kafka.
func (c Case) Configure(k *apiv1.Kafka) {
	k.Annotations = map[string]string{}
	switch c.Mode {
	case RunsCluster:
		k.Annotations[apiv1.AnnotationSluiceManaged] = "true"
	case MovesReplicas:
		k.Annotations[apiv1.AnnotationSluiceRebalance] = "true"
	case ManagesTopics:
		k.Annotations[apiv1.AnnotationSluiceTopics] = "true"
	case BesideCruiseControl:
		k.Spec.CruiseControl = &apiv1.CruiseControlSpec{}
	case OnlyChecks:
	}
	maps.Copy(k.Annotations, c.With)
	if !k.TopicsHandedOver() {
		k.Spec.EntityOperator = &apiv1.EntityOperatorSpec{TopicOperator: &apiextensionsv1.JSON{Raw: []byte("{}")}}
	}
	c.Annotate(apiv1.KindKafka, k)
}

// Annotate gives an object the setting if the case is about its kind.
func (c Case) Annotate(kind string, o metav1.Object) {
	if kind != c.Kind || c.Key == "" {
		return
	}
	all := map[string]string{}
	maps.Copy(all, o.GetAnnotations())
	all[c.Key] = c.Value
	o.SetAnnotations(all)
}

// Observe plays a scene with and without each setting that names it, and demands different outcomes. The outcome is what
// the controller has decided or written, and must not contain the annotated object's own annotations.
func Observe(t *testing.T, scene Scene, play func(*testing.T, Case) string) {
	t.Helper()
	without := map[string]string{}
	for _, c := range casesOf(scene) {
		t.Run(c.String(), func(t *testing.T) {
			bare := Case{Setting: Setting{With: c.With}, Kind: c.Kind, Mode: c.Mode}
			situation := fmt.Sprint(c.With, c.Kind, c.Mode)
			if _, isKnown := without[situation]; !isKnown {
				without[situation] = play(t, bare)
				if again := play(t, bare); again != without[situation] {
					t.Fatalf("the outcome varies by itself, so a difference would show nothing:\n%s\n%s", without[situation], again)
				}
			}
			with := play(t, c)
			if with == without[situation] {
				t.Errorf("the annotation has no effect: honor it, or add a warning in internal/validation/annotations. The outcome is:\n%s", with)
			}
			t.Logf("without: %s\nwith:    %s", without[situation], with)
		})
	}
	if len(casesOf(scene)) == 0 {
		t.Errorf("no setting names the scene %s", scene)
	}
}

func casesOf(scene Scene) (cases []Case) {
	for _, s := range All {
		for _, e := range s.Effects {
			if e.Scene != scene {
				continue
			}
			for _, kind := range e.Kinds {
				for _, mode := range e.Modes {
					cases = append(cases, Case{Setting: s, Kind: kind, Mode: mode})
				}
			}
		}
	}
	return cases
}
