package kafkarebalance

import (
	"testing"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/gitops"
)

func TestFluxDerivesTheRightHealthFromEachRebalanceState(t *testing.T) {
	for _, tc := range []struct {
		state  apiv1.RebalanceState
		reason string
		want   gitops.Health
	}{
		{apiv1.RebalancePendingProposal, "", gitops.Progressing},
		{apiv1.RebalanceProposalReady, "", gitops.LeftAlone},
		{apiv1.RebalanceRebalancing, "", gitops.Progressing},
		{apiv1.RebalanceRebalancing, ReasonProposalUnreadable, gitops.Failed},
		{apiv1.RebalanceNotReady, ReasonClusterMissing, gitops.Progressing},
		{apiv1.RebalanceNotReady, apiv1.ReasonInvalidResourceException, gitops.Failed},
		{apiv1.RebalanceNotReady, ReasonExecutionFailed, gitops.Failed},
		{apiv1.RebalanceReady, "", gitops.Healthy},
		{apiv1.RebalanceStopped, "", gitops.LeftAlone},
		{apiv1.RebalancePaused, "", gitops.LeftAlone},
	} {
		r := newRebalance("")
		r.Status = Status(r, Report{State: apiv1.RebalanceNotReady, Message: "before"}, now)
		r.Status = Status(r, Report{State: tc.state, Reason: tc.reason, Message: "why"}, now)
		gitops.Want(t, string(tc.state)+" "+tc.reason, r, tc.want)
		if first := r.Status.Conditions[0].Type; first != string(tc.state) || r.State() != tc.state {
			t.Errorf("the first condition is %s and the state %s, want %s", first, r.State(), tc.state)
		}
		if r.Status.Conditions = r.Status.Conditions[1:]; r.State() != apiv1.RebalanceNew {
			t.Errorf("%s has a second state: %+v", tc.state, r.Status.Conditions)
		}
	}
}

func TestProposalIsInProgressOnlyWhileItIsApproved(t *testing.T) {
	for key, value := range map[string]string{apiv1.AnnotationRebalance: apiv1.RebalanceApprove, apiv1.AnnotationRebalanceAutoApproval: "true"} {
		r := newRebalance(apiv1.RebalanceProposalReady)
		r.Annotations = map[string]string{key: value}
		r.Status = Status(r, Report{State: apiv1.RebalanceProposalReady}, now)
		gitops.Want(t, "with "+key, r, gitops.Progressing)

		r.Annotations = nil
		r.Status = Status(r, Report{State: apiv1.RebalanceProposalReady}, now)
		gitops.Want(t, "after the removal of "+key, r, gitops.LeftAlone)
	}
}
