package flux

import (
	"testing"

	fluxerrors "github.com/fluxcd/pkg/ssa/errors"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rulesdoc"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// recreates reports whether Flux with force would delete the object after this refusal.
func recreates(found []rule.Finding, kind string, update bool) bool {
	status := rule.NewResult(found).Status(schema.GroupKind{Group: apiv1.Group, Kind: kind}, "example", update)
	return fluxerrors.IsImmutableError(&apierrors.StatusError{ErrStatus: status})
}

// A rule whose example only causes a warning may refuse other values, so its message counts as a refusal too.
func TestFluxRecreatesNoResourceAfterAnyAdmissionRefusal(t *testing.T) {
	t.Parallel()
	for _, d := range validation.Rules() {
		t.Run(d.Name, func(t *testing.T) {
			t.Parallel()
			messages, err := rulesdoc.MessagesOfExample(t.Context(), d)
			if err != nil || len(messages) == 0 {
				t.Fatalf("the example gives no message: %v", err)
			}
			var found []rule.Finding
			for _, m := range messages {
				found = append(found, rule.Finding{Severity: rule.Refuse, Path: field.NewPath(m.Path), Message: m.Text})
			}
			if recreates(found, d.Kinds[0], true) {
				t.Errorf("Flux would recreate the object after %v", messages)
			}
			if !recreates(found, d.Kinds[0], false) {
				t.Error("Flux does not recreate an object after the status Invalid either, so this test shows nothing")
			}
		})
	}
}

func TestFluxDoesNotRecreateAResourceWhenARefusalQuotesTheWordImmutable(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"retention is immutable", "an immutable field", "is immutable field", "this is immutable, and is immutable"} {
		if !fluxerrors.IsImmutableError(apierrors.NewBadRequest(text)) {
			t.Errorf("Flux does not react to %q, so this test shows nothing", text)
		}
		for where, f := range map[string]rule.Finding{
			"key":     {Path: field.NewPath("spec", "config").Key(text), Value: "1"},
			"value":   {Path: field.NewPath("spec"), Value: text},
			"message": {Path: field.NewPath("spec"), Message: text},
		} {
			f.Severity = rule.Refuse
			if recreates([]rule.Finding{f}, apiv1.KindKafkaTopic, true) {
				t.Errorf("Flux would recreate the object because of %q in the %s", text, where)
			}
		}
	}
}
