package rulesdoc

import (
	"io/fs"
	"os"
	"regexp"
	"testing"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"

	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// A forced apply deletes a resource whose update is refused as Invalid. That is the default reason of a validation, and the only
// reason of an expression that fails.
func TestNoExamplePolicyMakesAForcedApplyDeleteAResource(t *testing.T) {
	t.Parallel()
	boundary := regexp.MustCompile("(?m)^(---|\\s*```.*|.*<<.*END.*|END)$")
	isPolicy := regexp.MustCompile(`kind"?: *"?ValidatingAdmissionPolicy\b`)
	repository, policies := os.DirFS("../.."), 0
	for _, root := range []string{"README.md", "charts", "docs", "examples"} {
		if err := fs.WalkDir(repository, root, func(path string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			text, err := fs.ReadFile(repository, path)
			for _, document := range boundary.Split(string(text), -1) {
				if isPolicy.MatchString(document) {
					policies++
					checkExamplePolicy(t, path, document)
				}
			}
			return err
		}); err != nil {
			t.Fatal(err)
		}
	}
	if policies == 0 {
		t.Error("no example was found")
	}
}

func checkExamplePolicy(t *testing.T, path, document string) {
	t.Helper()
	var p admissionregistrationv1.ValidatingAdmissionPolicy
	if err := yaml.UnmarshalStrict([]byte(document), &p); err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	if ptr.Deref(p.Spec.FailurePolicy, "") != admissionregistrationv1.Ignore {
		t.Errorf("%s: %s needs failurePolicy: Ignore", path, p.Name)
	}
	for i, v := range p.Spec.Validations {
		if ptr.Deref(v.Reason, "") != metav1.StatusReasonForbidden {
			t.Errorf("%s: validation %d of %s needs reason: Forbidden", path, i, p.Name)
		}
		if text := v.Message + v.MessageExpression; rule.MaskFluxRecreateTriggers(text) != text {
			t.Errorf("%s: Flux recreates a resource after the message %q", path, text)
		}
	}
}
