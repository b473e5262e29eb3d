package rule

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"
)

func refusal(update bool) *apierrors.StatusError {
	result := NewResult([]Finding{
		{Rule: "first", Severity: Refuse, Path: field.NewPath("spec", "partitions"), Value: "0", Message: "must be 1 or more"},
		{Rule: "second", Severity: Refuse, Path: field.NewPath("spec", "replicas"), Message: "set it"},
	})
	return &apierrors.StatusError{ErrStatus: result.Status(schema.GroupKind{Group: "kafka.strimzi.io", Kind: "KafkaTopic"}, "orders", update)}
}

func TestRefusedCreateReturns422AndRefusedUpdateReturns403WithTheSameCauses(t *testing.T) {
	t.Parallel()
	creation, update := refusal(false).ErrStatus, refusal(true).ErrStatus
	if creation.Code != http.StatusUnprocessableEntity || creation.Reason != metav1.StatusReasonInvalid || len(creation.Details.Causes) != 2 {
		t.Errorf("the creation is refused with %+v", creation)
	}
	if update.Code != http.StatusForbidden || update.Reason != metav1.StatusReasonForbidden {
		t.Errorf("the update is refused with %+v", update)
	}
	if diff := cmp.Diff(creation.Details, update.Details); diff != "" {
		t.Errorf("details (-creation +update):\n%s", diff)
	}
	want := []string{
		`KafkaTopic.kafka.strimzi.io "orders" is invalid:`,
		`* spec.partitions: Invalid value: "0": must be 1 or more [first]`,
		`* spec.replicas: Required value: set it [second]`,
	}
	if diff := cmp.Diff(want, strings.Split(update.Message, "\n")); diff != "" {
		t.Errorf("lines of the message (-want +got):\n%s", diff)
	}
}

func TestRBACForbiddenErrorIsNotMistakenForAValidationRefusal(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		err  error
		want bool
	}{
		"a refused creation":   {refusal(false), true},
		"a refused update":     {fmt.Errorf("patching: %w", refusal(true)), true},
		"a missing permission": {apierrors.NewForbidden(schema.GroupResource{Resource: "kafkatopics"}, "orders", errors.New("RBAC")), false},
		"no error":             {nil, false},
	} {
		if got := IsRefusal(tc.err); got != tc.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
