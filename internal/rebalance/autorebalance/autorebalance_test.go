package autorebalance_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
)

const (
	idle = apiv1.AutoRebalanceIdle
	down = apiv1.AutoRebalanceOnScaleDown
	up   = apiv1.AutoRebalanceOnScaleUp
)

func TestDecideChoosesTheNextAutoRebalanceAction(t *testing.T) {
	t.Parallel()
	both34 := []int64{3, 4}
	for name, tc := range map[string]struct {
		in   []change
		want string
	}{
		"converged": {want: "Idle"},

		// Which modes are on.
		"both modes are on by default":                  {in: []change{going(3, 4)}, want: "create remove-brokers[3 4]; RebalanceOnScaleDown; remove-brokers[3 4]"},
		"none switches it off":                          {in: []change{annotated("none"), going(3, 4)}, want: "Idle"},
		"none switches it off while it runs":            {in: []change{annotated("none"), going(3, 4), rebalance(removal, "Rebalancing", both34)}, want: "delete remove-brokers; Idle"},
		"the annotation lists modes":                    {in: []change{annotated("add-brokers, remove-brokers"), going(3)}, want: "create remove-brokers[3]; RebalanceOnScaleDown; remove-brokers[3]"},
		"a mode that the annotation does not list":      {in: []change{annotated("remove-brokers"), gained(3)}, want: "Idle"},
		"a word that means nothing moves nothing":       {in: []change{annotated("off"), going(3)}, want: "Idle"},
		"spec.cruiseControl lists modes":                {in: []change{configured(apiv1.AutoRebalance{Mode: "add-brokers"}), going(3)}, want: "Idle"},
		"the annotation outranks spec.cruiseControl":    {in: []change{configured(apiv1.AutoRebalance{Mode: "add-brokers"}), annotated("remove-brokers"), going(3)}, want: "create remove-brokers[3]; RebalanceOnScaleDown; remove-brokers[3]"},
		"spec.cruiseControl without modes is a default": {in: []change{configured(), going(3)}, want: "create remove-brokers[3]; RebalanceOnScaleDown; remove-brokers[3]"},
		"a missing template: warn, stay Idle": {
			in:   []change{configured(apiv1.AutoRebalance{Mode: "remove-brokers", Template: template("gentle")}), going(3)},
			want: "Idle; remove-brokers[3]; warns RebalanceTemplateMissing",
		},

		// Idle.
		"Idle, not observed":                                        {in: []change{going(3), func(in *autorebalance.Input) { in.ScaleDown.Observed = false }}, want: "Idle; remove-brokers[3]"},
		"Idle, a scale-down comes before new brokers":               {in: []change{going(3), queued(4)}, want: "create remove-brokers[3]; RebalanceOnScaleDown; remove-brokers[3]; add-brokers[4]"},
		"Idle, added nodes":                                         {in: []change{gained(3), queued(4)}, want: "create add-brokers[3 4]; RebalanceOnScaleUp; add-brokers[3 4]"},
		"Idle, brokers that go are empty":                           {in: []change{leaving(3, 4)}, want: "Idle; remove-brokers[3 4]"},
		"nodes of a new cluster are not added":                      {in: []change{gained(3, 4), func(in *autorebalance.Input) { in.Kafka.Status = apiv1.KafkaStatus{} }}, want: "Idle"},
		"added nodes that go again are forgotten":                   {in: []change{queued(3, 4), leaving(3, 4)}, want: "Idle; remove-brokers[3 4]"},
		"added nodes that have not started are waited for":          {in: []change{queued(3, 4), fenced(4)}, want: "Idle; add-brokers[3 4]"},
		"one that another operator left behind in another state":    {in: []change{was("RebalanceOnImbalance")}, want: "Idle"},
		"the status says that one runs, and it vanished":            {in: []change{was(down), going(3)}, want: "create remove-brokers[3]; RebalanceOnScaleDown; remove-brokers[3]"},
		"the status says that one runs, it vanished, nothing to do": {in: []change{was(up)}, want: "Idle"},

		// RebalanceOnScaleDown.
		"Ready, and all is empty":                         {in: []change{was(down), leaving(3, 4), rebalance(removal, "Ready", both34)}, want: "delete remove-brokers; Idle; remove-brokers[3 4]"},
		"Ready, and a scale-up is queued":                 {in: []change{was(down), leaving(3), queued(4), rebalance(removal, "Ready", []int64{3})}, want: "delete remove-brokers; Idle; remove-brokers[3]; add-brokers[4]"},
		"Ready, and the requested removal changed":        {in: []change{was(down), going(2, 3), rebalance(removal, "Ready", []int64{3})}, want: "refresh remove-brokers[2 3]; RebalanceOnScaleDown; remove-brokers[2 3]"},
		"no status yet":                                   {in: []change{was(down), going(3, 4), rebalance(removal, "", both34)}, want: "RebalanceOnScaleDown; remove-brokers[3 4]"},
		"New":                                             {in: []change{was(down), going(3, 4), rebalance(removal, "New", both34)}, want: "RebalanceOnScaleDown; remove-brokers[3 4]"},
		"PendingProposal":                                 {in: []change{was(down), going(3, 4), rebalance(removal, "PendingProposal", both34)}, want: "RebalanceOnScaleDown; remove-brokers[3 4]"},
		"ProposalReady":                                   {in: []change{was(down), going(3, 4), rebalance(removal, "ProposalReady", both34)}, want: "RebalanceOnScaleDown; remove-brokers[3 4]"},
		"Rebalancing":                                     {in: []change{was(down), going(3, 4), rebalance(removal, "Rebalancing", both34)}, want: "RebalanceOnScaleDown; remove-brokers[3 4]"},
		"Rebalancing, and all brokers are empty":          {in: []change{was(down), leaving(3, 4), rebalance(removal, "Rebalancing", both34)}, want: "RebalanceOnScaleDown; remove-brokers[3 4]"},
		"Rebalancing, and the brokers are gone":           {in: []change{was(down), gone(3, 4), rebalance(removal, "Rebalancing", both34)}, want: "delete remove-brokers; Idle"},
		"Rebalancing, one is gone, and another leaves":    {in: []change{was(down), going(2), without(3), rebalance(removal, "Rebalancing", []int64{3})}, want: "refresh remove-brokers[2]; RebalanceOnScaleDown; remove-brokers[2]"},
		"Rebalancing, one is gone, and the other is not":  {in: []change{was(down), going(4), without(3), rebalance(removal, "Rebalancing", both34)}, want: "RebalanceOnScaleDown; remove-brokers[4]"},
		"Rebalancing, and the requested removal changed":  {in: []change{was(down), going(2, 4), rebalance(removal, "Rebalancing", both34)}, want: "refresh remove-brokers[2 4]; RebalanceOnScaleDown; remove-brokers[2 4]"},
		"Rebalancing, and one of two stays":               {in: []change{was(down), going(4), rebalance(removal, "Rebalancing", both34)}, want: "refresh remove-brokers[4]; RebalanceOnScaleDown; remove-brokers[4]"},
		"Rebalancing, one of two stays, the other: empty": {in: []change{was(down), leaving(4), rebalance(removal, "Rebalancing", both34)}, want: "delete remove-brokers; Idle; remove-brokers[4]"},
		"Rebalancing, and cancelled":                      {in: []change{was(down), rebalance(removal, "Rebalancing", both34)}, want: "delete remove-brokers; Idle"},
		"NotReady":                                        {in: []change{was(down), going(3, 4), rebalance(removal, "NotReady", both34)}, want: "delete remove-brokers; Idle; remove-brokers[3 4]; warns RebalanceFailed"},
		"NotReady, and all is empty":                      {in: []change{was(down), leaving(3, 4), rebalance(removal, "NotReady", both34)}, want: "delete remove-brokers; Idle; remove-brokers[3 4]"},
		"stopped by the user":                             {in: []change{was(down), going(3, 4), rebalance(removal, "Stopped", both34)}, want: "RebalanceOnScaleDown; remove-brokers[3 4]; warns RebalanceStopped"},
		"stopped by the user, and other brokers leave": {
			in: []change{was(down), going(2, 3), rebalance(removal, "Stopped", []int64{3})}, want: "RebalanceOnScaleDown; remove-brokers[2 3]; warns RebalanceStopped",
		},
		"being stopped by the user":         {in: []change{was(down), going(2, 3), rebalance(removal, "Rebalancing", []int64{3}, ask("stop"))}, want: "RebalanceOnScaleDown; remove-brokers[2 3]; warns RebalanceStopped"},
		"paused by the user":                {in: []change{was(down), going(3), rebalance(removal, "Rebalancing", []int64{2}, annotation(apiv1.AnnotationPauseReconciliation, "true"))}, want: "RebalanceOnScaleDown; remove-brokers[3]; warns RebalanceStopped"},
		"paused with a capital letter":      {in: []change{was(down), going(3), rebalance(removal, "Rebalancing", []int64{2}, annotation(apiv1.AnnotationPauseReconciliation, "True"))}, want: "RebalanceOnScaleDown; remove-brokers[3]; warns RebalanceStopped"},
		"stopped, and refreshed":            {in: []change{was(down), going(3), rebalance(removal, "Stopped", []int64{3}, ask("refresh"))}, want: "RebalanceOnScaleDown; remove-brokers[3]"},
		"stopped, and cancelled":            {in: []change{was(down), rebalance(removal, "Stopped", []int64{3})}, want: "delete remove-brokers; Idle"},
		"stopped, and the brokers are gone": {in: []change{was(down), gone(3), rebalance(removal, "Stopped", []int64{3})}, want: "delete remove-brokers; Idle"},
		"Ready before it was refreshed": {
			in: []change{was(down), leaving(3), rebalance(removal, "Ready", []int64{3}, func(r *apiv1.KafkaRebalance) { r.Generation++ })}, want: "RebalanceOnScaleDown; remove-brokers[3]",
		},
		"deleted by the user":                        {in: []change{was(down), queued(2), going(3), rebalance(removal, "Rebalancing", []int64{3}, deleted)}, want: "delete remove-brokers; RebalanceOnScaleDown; remove-brokers[3]; add-brokers[2]"},
		"deleted, and stopping":                      {in: []change{was(down), going(3), rebalance(removal, "Rebalancing", []int64{3}, deleted, releasedByUs)}, want: "RebalanceOnScaleDown; remove-brokers[3]"},
		"left over from another operator":            {in: []change{going(3), rebalance(removal, "NotReady", []int64{1})}, want: "refresh remove-brokers[3]; RebalanceOnScaleDown; remove-brokers[3]"},
		"left over, and it would never run":          {in: []change{going(3), rebalance(removal, "", []int64{3}, func(r *apiv1.KafkaRebalance) { r.Annotations = nil })}, want: "delete remove-brokers; Idle; remove-brokers[3]"},
		"left over, and a template":                  {in: []change{going(3), rebalance(removal, "", []int64{3}, func(r *apiv1.KafkaRebalance) { r.Annotations[apiv1.AnnotationRebalanceTemplate] = "true" })}, want: "delete remove-brokers; Idle; remove-brokers[3]"},
		"left over, and of another cluster":          {in: []change{going(3), rebalance(removal, "", []int64{3}, func(r *apiv1.KafkaRebalance) { r.Labels = nil })}, want: "delete remove-brokers; Idle; remove-brokers[3]"},
		"two at once":                                {in: []change{going(3), queued(4), rebalance(removal, "Rebalancing", []int64{3}), rebalance(addition, "Rebalancing", []int64{4})}, want: "delete add-brokers; RebalanceOnScaleDown; remove-brokers[3]; add-brokers[4]"},
		"brokers that are gone need no fill, either": {in: []change{was(up), queued(3), gone(3), rebalance(addition, "Rebalancing", []int64{3})}, want: "delete add-brokers; Idle"},

		// A removal is planned for the brokers that the cluster will have.
		"a new broker has not started":            {in: []change{going(3), queued(4), fenced(4)}, want: "Idle; remove-brokers[3]; add-brokers[4]"},
		"one is added while it runs":              {in: []change{was(down), going(3), gained(4), fenced(4), rebalance(removal, "Rebalancing", []int64{3}, plannedFor("0,1,2"))}, want: "delete remove-brokers; Idle; remove-brokers[3]; add-brokers[4]"},
		"one has started while it runs":           {in: []change{was(down), going(3), queued(4), rebalance(removal, "Rebalancing", []int64{3}, plannedFor("0,1,2"))}, want: "refresh remove-brokers[3]; RebalanceOnScaleDown; remove-brokers[3]; add-brokers[4]"},
		"one that it was planned for restarts":    {in: []change{was(down), going(3), queued(4), fenced(4), rebalance(removal, "Rebalancing", []int64{3}, plannedFor("0,1,2,4"))}, want: "RebalanceOnScaleDown; remove-brokers[3]; add-brokers[4]"},
		"it does not say what it was planned for": {in: []change{was(down), going(3), queued(4), rebalance(removal, "Rebalancing", []int64{3})}, want: "refresh remove-brokers[3]; RebalanceOnScaleDown; remove-brokers[3]; add-brokers[4]"},
		"a broker stays after all":                {in: []change{was(down), listed(3), rebalance(removal, "Rebalancing", []int64{3})}, want: "delete remove-brokers; Idle; add-brokers[3]"},
		"it stays after it was emptied":           {in: []change{listed(3)}, want: "create add-brokers[3]; RebalanceOnScaleUp; add-brokers[3]"},
		"it was removed":                          {in: []change{listed(3), gone(3)}, want: "Idle"},
		"stopped, and edited":                     {in: []change{was(down), going(2, 3), rebalance(removal, "Stopped", []int64{3}, ask("approve"))}, want: "RebalanceOnScaleDown; remove-brokers[2 3]; warns RebalanceStopped"},
		"a state that Strimzi's CRD refuses":      {in: []change{was("RebalanceOnImbalance"), func(in *autorebalance.Input) { in.ScaleDown.Observed = false }}, want: "Idle"},

		// RebalanceOnScaleUp.
		"adding":                                    {in: []change{was(up), queued(3, 4), rebalance(addition, "Rebalancing", both34)}, want: "RebalanceOnScaleUp; add-brokers[3 4]"},
		"added, and they hold their share":          {in: []change{was(up), queued(3, 4), rebalance(addition, "Ready", both34)}, want: "delete add-brokers; Idle"},
		"added, and another one is new":             {in: []change{was(up), queued(3), gained(4), rebalance(addition, "Rebalancing", []int64{3})}, want: "refresh add-brokers[3 4]; RebalanceOnScaleUp; add-brokers[3 4]"},
		"adding, and another one is starting":       {in: []change{was(up), queued(3), gained(4), fenced(4), rebalance(addition, "Rebalancing", []int64{3})}, want: "RebalanceOnScaleUp; add-brokers[3 4]"},
		"a scale-down wins, the queue is kept":      {in: []change{was(up), queued(3, 4), going(2), rebalance(addition, "Rebalancing", both34)}, want: "delete add-brokers; Idle; remove-brokers[2]; add-brokers[3 4]"},
		"the added ones go again":                   {in: []change{was(up), queued(3), going(3), rebalance(addition, "Rebalancing", []int64{3})}, want: "delete add-brokers; Idle; remove-brokers[3]"},
		"the added ones go again, and are empty":    {in: []change{was(up), queued(3), leaving(3), rebalance(addition, "Rebalancing", []int64{3})}, want: "delete add-brokers; Idle; remove-brokers[3]"},
		"one of the added goes again, and is empty": {in: []change{was(up), queued(3, 4), leaving(4), rebalance(addition, "Rebalancing", both34)}, want: "delete add-brokers; Idle; remove-brokers[4]; add-brokers[3]"},
		"NotReady: Idle, but keep the queue":        {in: []change{was(up), queued(3), rebalance(addition, "NotReady", []int64{3})}, want: "delete add-brokers; Idle; add-brokers[3]; warns RebalanceFailed"},
		"an add that was stopped is left alone":     {in: []change{was(up), queued(3), rebalance(addition, "Stopped", []int64{3})}, want: "RebalanceOnScaleUp; add-brokers[3]; warns RebalanceStopped"},
		"one that was stopped is not in the way":    {in: []change{was(up), queued(3), going(4), rebalance(addition, "Stopped", []int64{3})}, want: "create remove-brokers[4]; RebalanceOnScaleDown; remove-brokers[4]; add-brokers[3]"},
		"nor while the removal runs": {
			in:   []change{was(down), queued(3), going(4), rebalance(addition, "Stopped", []int64{3}), rebalance(removal, "Rebalancing", []int64{4}, plannedFor("0,1,2,3"))},
			want: "RebalanceOnScaleDown; remove-brokers[4]; add-brokers[3]",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got := summary(autorebalance.Decide(input(tc.in...))); got != tc.want {
				t.Errorf("got  %s\nwant %s", got, tc.want)
			}
		})
	}
}

// gone are brokers that have been removed.
func gone(ids ...int32) change {
	return func(in *autorebalance.Input) { leaving(ids...)(in); in.ScaleDown.Cordon = nil }
}

// without removes brokers besides those that leave.
func without(ids ...int32) change {
	return func(in *autorebalance.Input) {
		cordon, drain := in.ScaleDown.Cordon, in.ScaleDown.Drain
		leaving(append(ids, cordon...)...)(in)
		in.ScaleDown.Cordon, in.ScaleDown.Drain = cordon, drain
	}
}

func fenced(id int32) change {
	return func(in *autorebalance.Input) {
		registration, _ := in.Observed.Registration.Get()
		for i := range registration.Brokers {
			registration.Brokers[i].Fenced = registration.Brokers[i].ID == id
		}
		in.Observed.Registration = observed.Known(registration)
	}
}

func TestCreatedRebalanceTakesItsSettingsFromTheTemplate(t *testing.T) {
	t.Parallel()
	gentle := rebalance("gentle", "", nil, func(r *apiv1.KafkaRebalance) {
		r.Labels = nil
		r.Annotations = map[string]string{apiv1.AnnotationRebalanceTemplate: "true", apiv1.AnnotationBalance: "8%", apiv1.AnnotationTraffic: "false"}
		r.Spec = apiv1.KafkaRebalanceSpec{ReplicationThrottle: 50_000_000}
	})
	d := autorebalance.Decide(input(going(3, 4), gentle, configured(apiv1.AutoRebalance{Mode: "remove-brokers", Template: template("gentle")})))
	r := d.Action.Rebalance
	if r == nil {
		t.Fatal(summary(d))
	}
	if r.Name != removal || r.Namespace != "kafka" || r.Labels[apiv1.LabelCluster] != "c" || r.Finalizers[0] != "strimzi.io/auto-rebalancing" ||
		r.Annotations["strimzi.io/rebalance-auto-approval"] != "true" || r.IsTemplate() || r.Annotations[apiv1.AnnotationBalance] != "8%" || r.Annotations[apiv1.AnnotationTraffic] != "false" {
		t.Errorf("metadata: %+v", r.ObjectMeta)
	}
	if r.Spec.Mode != apiv1.ModeRemoveBrokers || r.Spec.ReplicationThrottle != 50_000_000 {
		t.Errorf("spec: %+v", r.Spec)
	}
	if o := metav1.GetControllerOf(r); o == nil || o.UID != "the-kafka" || o.BlockOwnerDeletion != nil {
		t.Errorf("owner: %+v", o)
	}
}

// A rebalance that fails is tried again after pauses that grow; for other brokers at
// once.
func TestFailedRebalanceIsRetriedWithExponentialBackoff(t *testing.T) {
	t.Parallel()
	at, memory := start, autorebalance.Attempts{}
	look := func(changes ...change) autorebalance.Decision {
		in := input(changes...)
		in.Observed.At, in.RetryState = at, memory
		d := autorebalance.Decide(in)
		memory = d.Memory
		return d
	}
	for _, pause := range []time.Duration{5, 10, 20, 40, 80, 160, 300, 300} {
		if d := look(going(3), rebalance(removal, "NotReady", []int64{3})); !strings.Contains(d.Action.Note, "as said here") {
			t.Fatalf("nobody learns why it failed: %+v", d.Action)
		}
		if d := look(going(3)); d.Action.Verb != "" || d.RequeueAfter != pause*time.Second || !strings.Contains(d.Warning.Message, "as said here") {
			t.Fatalf("%s, looks again after %v, want %v", summary(d), d.RequeueAfter, pause*time.Second)
		}
		at = at.Add(pause * time.Second)
		if d := look(going(3)); d.Action.Verb != autorebalance.Create {
			t.Fatalf("after %v: %s", pause*time.Second, summary(d))
		}
	}
	look(going(3), rebalance(removal, "NotReady", []int64{3}))
	if d := look(going(2, 3)); d.Action.Verb != autorebalance.Create {
		t.Errorf("other brokers wait: %s", summary(d))
	}
}

func TestRebalanceThatARestartHasSpoiledIsRepeatedWithoutAFailure(t *testing.T) {
	t.Parallel()
	const (
		waits   = "Idle; remove-brokers[3]"
		creates = "create remove-brokers[3]; RebalanceOnScaleDown; remove-brokers[3]"
	)
	type look struct {
		after time.Duration
		in    []change
		// want is the summary of the decision, unless it deletes the KafkaRebalance with wantEvent.
		want      string
		wantEvent autorebalance.Event
	}
	failed := rebalance(removal, "NotReady", []int64{3})
	for name, looks := range map[string][]look{
		"the broker returns": {
			{in: []change{fenced(1), failed}, wantEvent: autorebalance.Stopped},
			{after: 4 * time.Minute, in: []change{fenced(1)}, want: waits},
			{after: 4 * time.Minute, want: creates},
			{after: 4 * time.Minute, in: []change{failed}, wantEvent: autorebalance.Failed},
		},
		"the broker is back before the attempt ends": {
			{in: []change{fenced(1)}, want: creates},
			{in: []change{failed}, wantEvent: autorebalance.Stopped},
			{want: creates},
		},
		"the broker stays down": {
			{in: []change{fenced(1), failed}, wantEvent: autorebalance.Stopped},
			{after: 5 * time.Minute, in: []change{fenced(1)}, want: creates},
			{after: 5 * time.Minute, in: []change{fenced(1), failed}, wantEvent: autorebalance.Failed},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var memory autorebalance.Attempts
			for i, l := range looks {
				in := input(append([]change{going(3)}, l.in...)...)
				in.Observed.At, in.RetryState = start.Add(l.after), memory
				d := autorebalance.Decide(in)
				memory = d.Memory
				if l.want != "" && summary(d) != l.want || l.want == "" && d.Action.Event != l.wantEvent ||
					(d.Warning.Reason != "") != (l.wantEvent == autorebalance.Failed) {
					t.Fatalf("observation %d: %s, with the Event %q", i, summary(d), d.Action.Event)
				}
			}
		})
	}
}

// Replicas that came to brokers after the plan was made are moved, too. The first observation
// after the end may be older than it.
func TestFinishedRebalanceIsPlannedAgainIfALeavingBrokerStillHasReplicas(t *testing.T) {
	t.Parallel()
	in := input(was(down), going(3, 4), rebalance(removal, "Ready", []int64{3, 4}))
	d := autorebalance.Decide(in)
	if d.Action.Verb != "" || d.RequeueAfter != 5*time.Second || d.Warning.Reason != "" {
		t.Errorf("at once: %s, looks again after %v", summary(d), d.RequeueAfter)
	}
	in.RetryState, in.Observed.At = d.Memory, start.Add(5*time.Second)
	if got := summary(autorebalance.Decide(in)); got != "refresh remove-brokers[3 4]; RebalanceOnScaleDown; remove-brokers[3 4]" {
		t.Error(got)
	}
}

// Brokers that do not start keep others from their share for a quarter of an hour.
func TestNewBrokerThatNeverStartsDelaysTheAddBrokersRebalanceOnlyUntilATimeout(t *testing.T) {
	t.Parallel()
	in := input(queued(3, 4), fenced(4))
	d := autorebalance.Decide(in)
	if d.RequeueAfter != 5*time.Second {
		t.Errorf("looks again after %s: Kafka sends no event when a broker has started", d.RequeueAfter)
	}
	in.RetryState, in.Observed.At = d.Memory, start.Add(15*time.Minute)
	if got := summary(autorebalance.Decide(in)); got != "create add-brokers[3]; RebalanceOnScaleUp; add-brokers[3 4]" {
		t.Error(got)
	}
}

func TestBrokerRemovalWaitsBrieflyForAConflictingRebalance(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		in    []change
		waits bool
	}{
		"the rebalance that empties them": {in: []change{leaving(3), rebalance(removal, "Rebalancing", []int64{3})}},
		"the same, not begun":             {in: []change{leaving(3), rebalance(removal, "", []int64{3})}},
		"one that was planned for others": {in: []change{leaving(2, 3), rebalance(removal, "Rebalancing", []int64{3})}, waits: true},
		"one that is being planned again": {in: []change{leaving(3), rebalance(removal, "Rebalancing", []int64{3}, ask("refresh"))}, waits: true},
		"one that fills them":             {in: []change{leaving(3), rebalance(addition, "Rebalancing", []int64{3, 4})}, waits: true},
		"one that fills others":           {in: []change{leaving(3), rebalance(addition, "Rebalancing", []int64{4})}},
		"one that has filled them":        {in: []change{leaving(3), rebalance(addition, "Ready", []int64{3})}},
		"one that is stopping":            {in: []change{leaving(3), rebalance(addition, "Rebalancing", []int64{3}, deleted, releasedByUs)}, waits: true},
		"one that has stopped":            {in: []change{leaving(3), rebalance(addition, "Rebalancing", []int64{3}, deleted)}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			in := input(tc.in...)
			d := autorebalance.Decide(in)
			if (d.RemovalWaits != "") != tc.waits {
				t.Errorf("waits for %q", d.RemovalWaits)
			}
			in.RetryState, in.Observed.At = d.Memory, start.Add(2*time.Minute)
			if d := autorebalance.Decide(in); d.RemovalWaits != "" {
				t.Errorf("after two minutes still: %s", d.RemovalWaits)
			}
		})
	}
}

func TestStatusMessageDescribesTheAutoRebalance(t *testing.T) {
	t.Parallel()
	far := func(r *apiv1.KafkaRebalance) {
		r.Status.Progress = &apiv1.RebalanceProgress{Moved: "42%", Rate: "12 MB/s", TimeLeft: "6m"}
	}
	for name, tc := range map[string]struct {
		in   []change
		want string
	}{
		"removing":              {[]change{going(3, 4), rebalance(removal, "Rebalancing", []int64{3, 4}, far)}, "Removing brokers 3, 4: 42% moved, 12 MB/s, 6m left (KafkaRebalance " + removal + ")"},
		"adding":                {[]change{queued(3), rebalance(addition, "Rebalancing", []int64{3}, far)}, "Adding broker 3: 42% moved, 12 MB/s, 6m left (KafkaRebalance " + addition + ")"},
		"with Strimzi's schema": {[]change{going(3), rebalance(removal, "Rebalancing", []int64{3})}, "Removing broker 3: as said here (KafkaRebalance " + removal + ")"},
		"created":               {[]change{going(3)}, "Removing broker 3: waiting for a plan (KafkaRebalance " + removal + ")"},
		"stopping what fills":   {[]change{was(down), going(3, 4), rebalance(addition, "Rebalancing", []int64{4}, deleted, releasedByUs)}, "Removing brokers 3, 4: waiting until KafkaRebalance " + addition + " has stopped"},
		"nothing":               {nil, ""},
		"pending":               {[]change{going(3), rebalance(removal, "PendingProposal", []int64{3})}, "Removing broker 3: as said here (KafkaRebalance " + removal + ")"},
		"starting":              {[]change{queued(4), fenced(4)}, "Adding broker 4: waiting for new brokers: broker 4 is fenced"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got := autorebalance.Decide(input(tc.in...)).Moving; got != tc.want {
				t.Errorf("got  %s\nwant %s", got, tc.want)
			}
		})
	}
}

// Without the controller that carries KafkaRebalances out one would wait for ever.
func TestScalingDoesNotWaitForeverWithoutARebalanceController(t *testing.T) {
	t.Parallel()
	holds := func(r *apiv1.KafkaRebalance) { r.Finalizers = append(r.Finalizers, apiv1.FinalizerRebalance) }
	for name, tc := range map[string]struct {
		in   []change
		want string
		says string
	}{
		"nothing to do":           {want: "Idle"},
		"brokers leave":           {in: []change{going(3, 4)}, want: "Idle; warns NobodyMovesReplicas", says: "--remove-brokers 3,4"},
		"brokers go, empty":       {in: []change{leaving(3, 4)}, want: "Idle"},
		"brokers are new":         {in: []change{gained(3), queued(4)}, want: "Idle; add-brokers[3 4]; warns NobodyMovesReplicas", says: "--add-brokers 3,4"},
		"auto-rebalance is off":   {in: []change{annotated("none"), going(3)}, want: "Idle"},
		"one was created before":  {in: []change{going(3), rebalance(removal, "", []int64{3})}, want: "delete remove-brokers; Idle; warns NobodyMovesReplicas"},
		"one was under way":       {in: []change{going(3), rebalance(removal, "Rebalancing", []int64{3}, holds)}, want: "Idle; warns NobodyMovesReplicas"},
		"one goes, held by us":    {in: []change{rebalance(addition, "", []int64{3}, deleted)}, want: "delete add-brokers; Idle"},
		"uneven disks stay as is": {in: []change{annotated("imbalance")}, want: "Idle"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			in := input(tc.in...)
			in.NoRebalanceReconciler = true
			d := autorebalance.Decide(in)
			if got := summary(d); got != tc.want {
				t.Errorf("got  %s\nwant %s", got, tc.want)
			}
			if !strings.Contains(d.Warning.Message, tc.says) {
				t.Errorf("%q does not say %s", d.Warning.Message, tc.says)
			}
		})
	}
}

func TestUnevenDisksStartARebalanceIfAutomaticBalancingIsEnabled(t *testing.T) {
	t.Parallel()
	const balance = "c-auto-rebalancing-imbalance"
	on := configured(apiv1.AutoRebalance{Mode: "imbalance"}, apiv1.AutoRebalance{Mode: "remove-brokers"}, apiv1.AutoRebalance{Mode: "add-brokers"})
	used := func(percent ...int64) change {
		return func(in *autorebalance.Input) {
			in.Observed.LogDirs = map[int32]observed.Value[[]observed.LogDir]{}
			for id, p := range percent {
				in.Observed.LogDirs[int32(id)] = observed.Known([]observed.LogDir{{Total: 1e12, Usable: (100 - p) * 1e10}})
			}
		}
	}
	full := func(r *apiv1.KafkaRebalance) { r.Spec.Mode = apiv1.ModeFull }
	uneven := used(50, 50, 50, 50, 90)
	window := func(hour int) change {
		return func(in *autorebalance.Input) {
			in.Kafka.Spec.MaintenanceTimeWindows = &apiextensionsv1.JSON{Raw: fmt.Appendf(nil, `["* * %d * * ?"]`, hour)}
		}
	}
	opens := start.UTC().Truncate(time.Hour).Add(3 * time.Hour)
	open, closed := window(start.UTC().Hour()), window(opens.Hour())
	if d := autorebalance.Decide(input(on, uneven, closed)); d.RequeueAfter != opens.Sub(start) || !strings.HasSuffix(d.Moving, opens.Format(time.RFC3339)) {
		t.Errorf("the window opens at %s, but it waits for %s and says %q", opens, d.RequeueAfter, d.Moving)
	}
	for name, tc := range map[string]struct {
		in   []change
		want string
	}{
		"uneven":                          {in: []change{on, uneven}, want: "create imbalance[]; Idle"},
		"even":                            {in: []change{on, used(50, 51, 50, 52, 50)}, want: "Idle"},
		"uneven, and nobody asked for it": {in: []change{uneven}, want: "Idle"},
		"one broker has not answered":     {in: []change{on, used(50, 50, 50, 90)}, want: "Idle"},
		"scaled or balanced a moment ago": {in: []change{on, uneven, func(in *autorebalance.Input) {
			in.Kafka.Status.AutoRebalance.LastTransitionTime = start.Format(time.RFC3339)
		}}, want: "Idle"},
		"brokers leave":                    {in: []change{on, uneven, leaving(3)}, want: "Idle; remove-brokers[3]"},
		"a new broker is starting":         {in: []change{on, uneven, queued(4), fenced(4)}, want: "Idle; add-brokers[4]"},
		"a user's rebalance runs":          {in: []change{on, uneven, rebalance("mine", "Rebalancing", nil)}, want: "Idle"},
		"it has just ended":                {in: []change{on, uneven, rebalance("mine", "Ready", nil, since(start.Add(-59*time.Minute)))}, want: "Idle"},
		"it has ended an hour ago":         {in: []change{on, uneven, rebalance("mine", "Ready", nil, since(start.Add(-time.Hour)))}, want: "create imbalance[]; Idle"},
		"one of another cluster runs":      {in: []change{on, uneven, rebalance("mine", "Rebalancing", nil, func(r *apiv1.KafkaRebalance) { r.Labels = nil })}, want: "create imbalance[]; Idle"},
		"the odd one is cordoned":          {in: []change{on, uneven, func(in *autorebalance.Input) { in.Kafka.Annotations = map[string]string{apiv1.AnnotationCordon: "4"} }}, want: "Idle"},
		"new brokers come first":           {in: []change{on, uneven, queued(4)}, want: "create add-brokers[4]; RebalanceOnScaleUp; add-brokers[4]"},
		"it goes on":                       {in: []change{on, was("RebalanceOnImbalance"), rebalance(balance, "Rebalancing", nil, full)}, want: "Idle"},
		"it is over":                       {in: []change{on, was("RebalanceOnImbalance"), rebalance(balance, "Ready", nil, full)}, want: "delete imbalance; Idle"},
		"it failed":                        {in: []change{on, was("RebalanceOnImbalance"), rebalance(balance, "NotReady", nil, full)}, want: "delete imbalance; Idle"},
		"it was stopped":                   {in: []change{on, was("RebalanceOnImbalance"), rebalance(balance, "Stopped", nil, full)}, want: "Idle; warns RebalanceStopped"},
		"it is switched off":               {in: []change{rebalance(balance, "Rebalancing", nil, full)}, want: "delete imbalance; Idle"},
		"a scale-down stops it":            {in: []change{on, going(3), rebalance(balance, "Rebalancing", nil, full)}, want: "delete imbalance; Idle; remove-brokers[3]"},
		"a scale-down, and it was stopped": {in: []change{on, going(3), rebalance(balance, "Stopped", nil, full)}, want: "delete imbalance; Idle; remove-brokers[3]"},
		"the annotation lists it, too":     {in: []change{annotated("imbalance"), uneven}, want: "create imbalance[]; Idle"},
		"inside a window":                  {in: []change{on, uneven, open}, want: "create imbalance[]; Idle"},
		"outside of it":                    {in: []change{on, uneven, closed}, want: "Idle"},
		"the window is unreadable":         {in: []change{on, uneven, window(24)}, want: "Idle; warns NoMaintenanceWindow"},
		"it closes during the moves":       {in: []change{on, closed, rebalance(balance, "Rebalancing", nil, full)}, want: "Idle"},
		"it closes before them":            {in: []change{on, closed, rebalance(balance, "PendingProposal", nil, full)}, want: "delete imbalance; Idle"},
		"scaling needs no window":          {in: []change{on, closed, queued(4)}, want: "create add-brokers[4]; RebalanceOnScaleUp; add-brokers[4]"},
		"none switches it off":             {in: []change{on, annotated("none"), uneven}, want: "Idle"},
		"there is one broker":              {in: []change{on, used(50), gone(1, 2, 3, 4)}, want: "Idle"},
		"nothing is known of the disks":    {in: []change{on, func(in *autorebalance.Input) { in.Observed.LogDirs = nil }}, want: "Idle"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got := summary(autorebalance.Decide(input(tc.in...))); got != tc.want {
				t.Errorf("got  %s\nwant %s", got, tc.want)
			}
		})
	}
}
