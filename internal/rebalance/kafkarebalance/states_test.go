package kafkarebalance

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
)

const digits = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

// newRebalance is in a state, with a proposal for what it asks for.
func newRebalance(state apiv1.RebalanceState, change ...func(*apiv1.KafkaRebalance)) *apiv1.KafkaRebalance {
	r := &apiv1.KafkaRebalance{ObjectMeta: metav1.ObjectMeta{
		Namespace: "kafka", Name: "even", Labels: map[string]string{apiv1.LabelCluster: "my-cluster"}, Annotations: map[string]string{},
	}}
	if state != "" {
		r.Status.Conditions = []apiv1.Condition{{Type: string(state), Status: "True"}}
		r.Status.SessionID = Session{Kafka: "my-cluster",
			SpecHash: HashSpec(r, cruisecontrol.Location{}), PlanLocation: PlanLocation{ConfigMapCount: 1, Hash: digits}}.String()
	}
	if state == apiv1.RebalanceRebalancing {
		r.Finalizers = []string{apiv1.FinalizerRebalance}
	}
	for _, c := range change {
		c(r)
	}
	return r
}

func annotate(name, value string) func(*apiv1.KafkaRebalance) {
	return func(r *apiv1.KafkaRebalance) { r.Annotations[name] = value }
}

func action(value string) func(*apiv1.KafkaRebalance) {
	return annotate(apiv1.AnnotationRebalance, value)
}

func TestDecideChoosesTheNextStateOfAKafkaRebalance(t *testing.T) {
	const (
		isNew, pending, proposed, moving = apiv1.RebalanceNew, apiv1.RebalancePendingProposal, apiv1.RebalanceProposalReady, apiv1.RebalanceRebalancing
		stopped, ready, notReady, asleep = apiv1.RebalanceStopped, apiv1.RebalanceReady, apiv1.RebalanceNotReady, apiv1.RebalancePaused
	)
	auto := annotate(apiv1.AnnotationRebalanceAutoApproval, "true")
	pause := annotate(apiv1.AnnotationPauseReconciliation, "true")
	template := annotate(apiv1.AnnotationRebalanceTemplate, "true")
	held := func(r *apiv1.KafkaRebalance) { r.Finalizers = []string{apiv1.FinalizerRebalance} }
	free := func(r *apiv1.KafkaRebalance) { r.Finalizers = nil }
	deleted := func(r *apiv1.KafkaRebalance) { r.DeletionTimestamp = &metav1.Time{Time: time.Unix(1, 0)} }
	otherBrokers := func(r *apiv1.KafkaRebalance) { r.Spec.Mode, r.Spec.Brokers = apiv1.ModeAddBrokers, []int64{3} }
	throttled := func(r *apiv1.KafkaRebalance) {
		r.Spec.ReplicationThrottle, r.Spec.ConcurrentLeaderMovements = 5_000_000, 10
		r.Spec.ConcurrentPartitionMovementsPerBroker, r.Spec.ConcurrentIntraBrokerPartitionMovements = 1, 1
	}
	relabelled := func(r *apiv1.KafkaRebalance) { r.Labels[apiv1.LabelCluster] = "other" }
	byCruiseControl := func(r *apiv1.KafkaRebalance) { r.Status.SessionID = "94b4b2e2-5eaa-4a8b-9d3c-0a2f3c7a1d11" }
	clusterMissing := func(r *apiv1.KafkaRebalance) { r.Status.Conditions[0].Reason = ReasonClusterMissing }

	tests := map[string]struct {
		r       *apiv1.KafkaRebalance
		cluster ClusterOwnership
		do      Verb
		next    apiv1.RebalanceState
		// acted: the annotation is removed; rejected is part of what is said about it.
		acted    bool
		rejected string
	}{
		"a new one":                        {r: newRebalance(""), do: EnterState, next: pending},
		"a new one, as its status says":    {r: newRebalance(isNew), do: EnterState, next: pending},
		"a new one that was stopped":       {r: newRebalance("", action("stop")), do: EnterState, next: pending},
		"a proposal is asked for":          {r: newRebalance(pending), do: Propose, next: proposed},
		"asked for twice":                  {r: newRebalance(pending, action("refresh")), do: Propose, next: proposed, acted: true},
		"stopped before it has a proposal": {r: newRebalance(pending, action("stop")), do: EnterState, next: stopped, acted: true},
		"approved before it was shown":     {r: newRebalance(pending, action("approve")), do: Propose, next: proposed, acted: true, rejected: "PendingProposal"},

		"a proposal waits":                  {r: newRebalance(proposed), do: EnterState, next: proposed},
		"approved":                          {r: newRebalance(proposed, action("approve")), do: Move, next: ready, acted: true},
		"approved by itself":                {r: newRebalance(proposed, auto), do: Move, next: ready},
		"refreshed":                         {r: newRebalance(proposed, action("refresh")), do: EnterState, next: pending, acted: true},
		"refreshed, and approved by itself": {r: newRebalance(proposed, auto, action("refresh")), do: EnterState, next: pending, acted: true},
		"a proposal is stopped":             {r: newRebalance(proposed, action("stop")), do: EnterState, next: proposed, acted: true, rejected: "approve or refresh"},
		"mistyped":                          {r: newRebalance(proposed, action("aprove")), do: EnterState, next: proposed, acted: true, rejected: "aprove"},
		"approved for other brokers":        {r: newRebalance(proposed, otherBrokers, action("approve")), do: EnterState, next: pending},
		"a proposal of Cruise Control":      {r: newRebalance(proposed, byCruiseControl, action("approve")), do: EnterState, next: pending},
		"a throttle before the approval":    {r: newRebalance(proposed, throttled), do: EnterState, next: proposed},

		"it moves":                        {r: newRebalance(moving), do: Move, next: ready},
		"the operator died at its start":  {r: newRebalance(moving, free, action("approve")), do: Move, next: ready, acted: true},
		"throttled while it moves":        {r: newRebalance(moving, throttled), do: Move, next: ready},
		"other brokers while it moves":    {r: newRebalance(moving, otherBrokers), do: StopMoves, next: pending},
		"another Kafka while it moves":    {r: newRebalance(moving, relabelled), do: StopMoves, next: pending},
		"refreshed while it moves":        {r: newRebalance(moving, action("refresh")), do: StopMoves, next: pending, acted: true},
		"stopped while it moves":          {r: newRebalance(moving, action("stop")), do: StopMoves, next: stopped, acted: true},
		"mistyped while it moves":         {r: newRebalance(moving, action("halt")), do: Move, next: ready, acted: true, rejected: "refresh or stop"},
		"paused while it moves":           {r: newRebalance(moving, pause), do: StopMoves, next: asleep},
		"made a template while it moves":  {r: newRebalance(moving, template), do: StopMoves, next: stopped},
		"deleted while it moves":          {r: newRebalance(moving, deleted), do: StopMoves},
		"deleted and paused":              {r: newRebalance(moving, pause, deleted), do: StopMoves},
		"deleted, and held by others":     {r: newRebalance(moving, free, deleted), do: LeaveAlone},
		"run by Cruise Control before":    {r: newRebalance(moving, free, byCruiseControl), do: RemoveFinalizer, next: pending},
		"the operator died at its end":    {r: newRebalance(ready, held), do: RemoveFinalizer, next: ready},
		"the operator died at the stop":   {r: newRebalance(stopped, held, action("stop")), do: RemoveFinalizer, next: stopped},
		"deleted at its end":              {r: newRebalance(ready, held, deleted), do: RemoveFinalizer, next: ready},
		"a user adds the finalizer":       {r: newRebalance("", held), do: RemoveFinalizer, next: isNew},
		"a user adds it, and it is asked": {r: newRebalance(pending, held), do: RemoveFinalizer, next: pending},

		"done":                          {r: newRebalance(ready), do: EnterState, next: ready},
		"done, refreshed":               {r: newRebalance(ready, action("refresh")), do: EnterState, next: pending, acted: true},
		"done, approved again":          {r: newRebalance(ready, action("approve")), do: EnterState, next: ready, acted: true, rejected: "use refresh"},
		"done, approved by itself":      {r: newRebalance(ready, auto), do: EnterState, next: ready},
		"done, then other brokers":      {r: newRebalance(ready, otherBrokers), do: EnterState, next: pending},
		"done, then throttled":          {r: newRebalance(ready, throttled), do: EnterState, next: ready},
		"stopped":                       {r: newRebalance(stopped), do: EnterState, next: stopped},
		"stopped twice":                 {r: newRebalance(stopped, action("stop")), do: EnterState, next: stopped, acted: true},
		"stopped, refreshed":            {r: newRebalance(stopped, action("refresh")), do: EnterState, next: pending, acted: true},
		"stopped, approved":             {r: newRebalance(stopped, action("approve")), do: EnterState, next: stopped, acted: true, rejected: "use refresh"},
		"invalid":                       {r: newRebalance(notReady), do: EnterState, next: notReady},
		"invalid, refreshed":            {r: newRebalance(notReady, action("refresh")), do: EnterState, next: pending, acted: true},
		"invalid, corrected":            {r: newRebalance(notReady, otherBrokers), do: EnterState, next: pending},
		"its Kafka is there now":        {r: newRebalance(notReady, clusterMissing), do: EnterState, next: pending},
		"paused":                        {r: newRebalance(proposed, pause), do: EnterState, next: asleep},
		"paused with True":              {r: newRebalance(proposed, annotate(apiv1.AnnotationPauseReconciliation, "True")), do: EnterState, next: asleep},
		"still paused":                  {r: newRebalance(asleep, pause, action("approve")), do: EnterState, next: asleep},
		"not paused any more":           {r: newRebalance(asleep), do: EnterState, next: pending},
		"a template":                    {r: newRebalance("", template), do: LeaveAlone},
		"a template that is refreshed":  {r: newRebalance("", template, action("refresh")), do: LeaveAlone},
		"being deleted":                 {r: newRebalance(proposed, deleted), do: LeaveAlone},
		"Strimzi runs the cluster":      {r: newRebalance("", action("approve")), cluster: RunByOtherOperator, do: LeaveAlone},
		"Strimzi takes the cluster":     {r: newRebalance(moving), cluster: RunByOtherOperator, do: RemoveFinalizer},
		"there is no Kafka":             {r: newRebalance(""), cluster: KafkaMissingOrNotEnabled, do: EnterState, next: notReady},
		"there is none for a template":  {r: newRebalance("", template), cluster: KafkaMissingOrNotEnabled, do: LeaveAlone},
		"its Kafka goes while it moves": {r: newRebalance(moving), cluster: KafkaMissingOrNotEnabled, do: EnterState, next: moving},
		"stopped after its Kafka went":  {r: newRebalance(moving, action("stop")), cluster: KafkaMissingOrNotEnabled, do: RemoveFinalizer},
		"another Kafka after it went":   {r: newRebalance(moving, relabelled), cluster: KafkaMissingOrNotEnabled, do: RemoveFinalizer},
		"taken back from Sluice":        {r: newRebalance(moving), cluster: SluiceDisabledAfterStart, do: StopMoves},
		"taken back at its end":         {r: newRebalance(ready, held), cluster: SluiceDisabledAfterStart, do: RemoveFinalizer},
		"the namespace goes":            {r: newRebalance(moving, deleted), cluster: KafkaMissingOrNotEnabled, do: RemoveFinalizer},
		"deleted without a Kafka":       {r: newRebalance(ready, deleted), cluster: KafkaMissingOrNotEnabled, do: LeaveAlone},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			got := Decide(Input{Rebalance: tc.r, Ownership: tc.cluster, KafkaProblem: "there is none"})
			if got.Verb != tc.do || got.NextState != tc.next || got.RemovesRebalanceAnnotation != tc.acted {
				t.Errorf("got %+v, want %s, then %q; acted %v", got, tc.do, tc.next, tc.acted)
			}
			if tc.rejected == "" && got.AnnotationWarning != "" || !strings.Contains(got.AnnotationWarning, tc.rejected) {
				t.Errorf("rejected since %q, want %q in it", got.AnnotationWarning, tc.rejected)
			}
		})
	}
}

func TestParseSessionAcceptsOnlySessionIDsInSluicesOwnFormat(t *testing.T) {
	for _, s := range []Session{
		{Kafka: "my.cluster-1", SpecHash: "0123456789abcdef", PlanLocation: PlanLocation{First: 12, ConfigMapCount: 3, Hash: digits}},
		{Kafka: "k", SpecHash: "0123456789abcdef"},
	} {
		if got := ParseSession(s.String()); got != s {
			t.Errorf("%s is read as %+v", s, got)
		}
	}
	for _, text := range []string{"", "94b4b2e2-5eaa-4a8b-9d3c-0a2f3c7a1d11", "k/0123456789abcdef/0+999999999/", "a b/0123456789abcdef/0+1/"} {
		if got := ParseSession(text); got != (Session{}) {
			t.Errorf("%q is read as %+v", text, got)
		}
	}
}

// What moves replicas of one Kafka does so until it has stopped, whatever the label says.
func TestRunningRebalanceStaysWithItsOriginalKafkaIfItsClusterLabelChanges(t *testing.T) {
	r := newRebalance(apiv1.RebalanceRebalancing)
	r.Labels[apiv1.LabelCluster] = "other"
	if got := KafkaOf(r); got != "my-cluster" {
		t.Errorf("works on %s", got)
	}
	r.Finalizers = nil
	if got := KafkaOf(r); got != "other" {
		t.Errorf("works on %s once it has stopped", got)
	}
}
