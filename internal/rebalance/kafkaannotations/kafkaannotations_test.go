package kafkaannotations

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

func TestEachAnnotationIsParsedOrReportedAsAProblem(t *testing.T) {
	const request, approve, throttle, pause = apiv1.AnnotationRebalanceRequest, apiv1.AnnotationRebalanceApprove,
		apiv1.AnnotationReplicationThrottle, apiv1.AnnotationPauseRebalance
	full, relief := placement.Operation{Mode: placement.Full}, placement.Operation{Mode: placement.RelieveDisks, DiskLimit: 0.7}
	for _, test := range []struct {
		name, text string
		want       Values
		problem    string
	}{
		{request, "", Values{}, ""},
		{request, "full", Values{Request: "full", Operation: full}, ""},
		{request, "full@12:30", Values{Request: "full@12:30", Operation: full}, ""},
		{request, "relieve", Values{Request: "relieve", Operation: placement.Operation{Mode: placement.RelieveDisks}}, ""},
		{request, "relieve:70%@2", Values{Request: "relieve:70%@2", Operation: relief}, ""},
		{request, "relieve:70", Values{Request: "relieve:70"}, "not a percentage"},
		{request, "full:70%", Values{Request: "full:70%"}, "write full, leaders, relieve or relieve:70%"},
		{request, "true", Values{Request: "true"}, "not a request"},
		{approve, "p-0123456789abcdef", Values{Approved: "p-0123456789abcdef"}, ""},
		{approve, "true", Values{}, "copy proposalId"},
		{throttle, "50MB", Values{Throttle: 50_000_000}, ""},
		{throttle, "50MiB/s", Values{Throttle: 50 << 20}, ""},
		{throttle, "2000KB", Values{Throttle: 2_000_000}, ""},
		{throttle, "50000000", Values{Throttle: 50_000_000}, ""},
		{throttle, "9e99", Values{Throttle: 1e15}, ""},
		{throttle, "50", Values{}, "1MB or more"},
		{throttle, "-50MB", Values{}, "1MB or more"},
		{throttle, "1e-999999999", Values{}, "1MB or more"},
		{throttle, "fast", Values{}, `"fast" is not a throttle`},
		{pause, "True", Values{Paused: true}, ""},
		{pause, "false", Values{}, ""},
		{pause, "yes", Values{}, `neither "true" nor "false"`},
	} {
		got, problems := Parse(map[string]string{test.name: test.text})
		if diff := cmp.Diff(test.want, got); diff != "" {
			t.Errorf("%s=%s (-want +got):\n%s", test.name, test.text, diff)
		}
		named := len(problems) == 1 && problems[0].Annotation == test.name && strings.Contains(problems[0].Message, test.problem)
		if named != (test.problem != "") {
			t.Errorf("%s=%s has the problems %q, want %q", test.name, test.text, problems, test.problem)
		}
	}
}

func TestRebalanceAnnotationIsRefusedIfItsValueIsTooLong(t *testing.T) {
	got, problems := Parse(map[string]string{apiv1.AnnotationRebalanceRequest: "full@" + strings.Repeat("x", 1000)})
	if len(problems) != 1 || got.Operation.Mode != "" || len(got.Request) > 2*maxRequestLength {
		t.Errorf("%+v, problems %q", got, problems)
	}
}
